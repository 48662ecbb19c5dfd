# A search found these faults. With `--set credits.bug=none` the run passes.
name: credits-leaked-credit-witness
about: Faults that show the bug of leaked-credit.yaml.
seed: 733012275
roles: { dispatcher: ./credits.ts, runner: ./credits.ts }
nodes: { dispatcher: 1, runner: 2 }
credits: { bug: leaked-credit }
faults:
  - { id: powerOff-2, at: 641894us, drawn: true, powerOff: { id: runner-01 }, restart: 1ms }
  - { id: kill-5, at: 1256193us, drawn: true, kill: { id: runner-00 }, restart: 82533us }
  - { id: kill-8, at: 6359157us, drawn: true, kill: { id: runner-00 }, restart: 1ms }
  - { id: kill-9, at: 6592902us, drawn: true, kill: { id: runner-00 }, restart: 1ms }
reseed:
  - { at: 0us, salt: 1125669684 }
expect:
  - eventually: all jobs are done
limits: { virtualTime: 30s }
