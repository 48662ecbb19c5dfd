name: replaced-registrar-key
about: The registrar's key is replaced before the other deployed nodes have heard of the spare keys.
seed: 75564653
nodes: { aggregator: 1, bootstrap: 1, client: 1, worker: 4 }
training: { model: bowl, rounds: 3, quorum: 50% }
operate:
  - { id: call-1, at: 1s, node: client-00, name: roster.prepareKeys, timeout: 5m }
  - { id: call-2, at: 3s, node: client-00, name: training.submit, input: { set: [ name=second ], scenario: '{"name":"replaced-registrar-key","training":{"model":"bowl","rounds":3,"quorum":"50%"},"network":{"latency":"40ms"}}' }, timeout: 5m }
  - { id: call-3, at: 4s, node: client-00, name: roster.replaceKey, timeout: 5m }
  - { id: call-4, at: 7s, node: client-00, name: roster.invite, input: { role: worker }, timeout: 5m }
  - { id: call-5, at: 9s, node: client-00, name: roster.remove, input: { node: worker-01 }, timeout: 5m }
  - { id: call-6, at: 12s, node: client-00, name: roster.replaceKey, timeout: 5m }
  - { id: call-7, at: 14s, node: client-00, name: training.submit, input: { set: [ name=third ], scenario: '{"name":"replaced-registrar-key","training":{"model":"bowl","rounds":3,"quorum":"50%"},"network":{"latency":"40ms"}}' }, timeout: 5m }
network: { latency: 40ms }
disk: { save: 30ms }
faults:
  - { id: kill-2, at: 4042us, drawn: true, kill: { id: client-00 }, restart: 500ms }
  - { id: powerOff-3, at: 6042us, drawn: true, powerOff: { id: worker-00 }, restart: 500ms }
  - { id: kill-4, at: 7042us, drawn: true, kill: { id: worker-01 }, restart: 500ms }
  - { id: kill-1, at: 662234us, drawn: true, kill: { id: bootstrap-00 }, restart: 6901605us }
  - { id: powerOff-5, at: 714219us, drawn: true, powerOff: { id: client-00 }, restart: 7603993us }
  - { id: powerOff-6, at: 998062us, drawn: true, powerOff: { id: worker-02 }, restart: 500ms }
  - { id: kill-7, at: 6604671us, drawn: true, kill: { id: worker-02 }, restart: 756512us }
  - { id: kill-8, at: 6725074us, drawn: true, kill: { id: worker-01 }, restart: 4374617us }
  - { id: kill-9, at: 7361225us, drawn: true, kill: { id: worker-02 }, restart: 3847060us }
  - { id: kill-10, at: 7563982us, drawn: true, kill: { id: bootstrap-00 }, restart: 1150946us }
  - { id: kill-11, at: 8323954us, drawn: true, kill: { id: client-00 }, restart: 10s }
  - { id: kill-13, at: 11208286us, drawn: true, kill: { id: worker-00 }, restart: 500ms }
  - { id: kill-12, at: 11506757us, drawn: true, kill: { id: worker-03 }, restart: 1702995us }
  - { id: kill-15, at: 12358345us, drawn: true, kill: { id: bootstrap-00 }, restart: 7270323us }
  - { id: kill-14, at: 12439208us, drawn: true, kill: { id: worker-00 }, restart: 3390265us }
  - { id: powerOff-16, at: 13209753us, drawn: true, powerOff: { id: worker-01 }, restart: 2619762us }
  - { id: kill-18, at: 15829516us, drawn: true, kill: { id: worker-02 }, restart: 990060us }
  - { id: kill-17, at: 16064253us, drawn: true, kill: { id: worker-00 }, restart: 500ms }
  - { id: powerOff-19, at: 16564295us, drawn: true, powerOff: { id: worker-00 }, restart: 500ms }
  - { id: kill-20, at: 16819577us, drawn: true, kill: { id: worker-01 }, restart: 2180425us }
  - { id: powerOff-21, at: 17656825us, drawn: true, powerOff: { id: worker-00 }, restart: 500ms }
  - { id: kill-22, at: 18324016us, drawn: true, kill: { id: client-00 }, restart: 500ms }
  - { id: kill-23, at: 18500003us, drawn: true, kill: { id: worker-02 }, restart: 500060us }
  - { id: powerOff-24, at: 18824058us, drawn: true, powerOff: { id: client-00 }, restart: 1175942us }
  - { id: powerOff-25, at: 19000473us, drawn: true, powerOff: { id: worker-03 }, restart: 500ms }
  - { id: kill-26, at: 19310887us, drawn: true, kill: { id: worker-01 }, restart: 689113us }
reseed:
  - { at: 0us, salt: 2124066917 }
invite:
  - worker
expect:
  - always: a replaced key of the registrar is refused
  - sometimes: queue-delivered
limits: { virtualTime: 20m }
