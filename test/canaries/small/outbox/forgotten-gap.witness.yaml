# A search found these faults. With `--set outbox.bug=none` the run passes.
name: outbox-forgotten-gap-witness
about: Faults that show the bug of forgotten-gap.yaml.
seed: 706071403
roles: { producer: ./outbox.ts, consumer: ./outbox.ts }
nodes: { producer: 1, consumer: 1 }
outbox: { bug: forgotten-gap }
faults:
  - { id: powerOff-1, at: 1002us, drawn: true, powerOff: { id: producer-00 }, restart: 343620us }
  - { id: kill-2, at: 594644us, drawn: true, kill: { id: producer-00 }, restart: 120417us }
  - { id: link-3, at: 967080us, for: 65133us, drawn: true, link: { from: { id: producer-00 }, to: { id: consumer-00 }, delay: 2452us } }
  - { id: disk-4, at: 1008853us, for: 22343us, drawn: true, disk: { nodes: { id: consumer-00 }, stall: true } }
  - { id: kill-5, at: 1031194us, drawn: true, kill: { id: consumer-00 }, restart: 1ms }
  - { id: link-60, at: 1259923us, for: 384314us, drawn: true, link: { from: { id: consumer-00 }, to: { id: producer-00 }, messages: [ Booked ], loss: 100% } }
  - { id: powerOff-61, at: 1262925us, drawn: true, powerOff: { id: consumer-00 }, restart: 1ms }
reseed:
  - { at: 0us, salt: 244391406 }
expect:
  - always: a payment is booked once
  - sometimes: booked
limits: { virtualTime: 12s }
