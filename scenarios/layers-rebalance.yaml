# yaml-language-server: $schema=../scenario.schema.json
name: layers-rebalance
about: >-
  Servers that can each hold half of a model divide it. One announces all layers without having them, and one was set to more memory
  than its device has. Two newcomers arrive at the same moment, and two servers die. Holes are repaired, and then no server moves.
nodes: { layer-server: 6, inference-client: 1 }
inference:
  cacheTokens: 64
  verifyEvery: off
  requests:
    - { at: 2s, prompt: An orrery is, tokensMax: 3 }
    - { at: 60s, prompt: The Sun is, tokensMax: 3 }
placement:
  askEvery: 3s
  gatherFor: 1s
  servers: { layer-server-02: { memory: 1 GiB } }
devices:
  - { nodes: { layer-server: all }, memory: 1300 KiB }
network: { latency: 20ms }
wrap:
  layer-server: { ids: [layer-server-03], as: false-memory }
faults:
  - { id: newcomers, at: 16ms, kill: { ids: [layer-server-04, layer-server-05] }, restart: 12s }
  - { id: first-death, at: 15s, kill: { id: layer-server-01 } }
  - { id: second-death, at: 17s, powerOff: { id: layer-server-02 } }
expect:
  - always: servers stop moving within 30 s of a change
  - always: honest servers hold every layer at the end
  - sometimes: layers-misconfigured
  - sometimes: layers-doubted
  - sometimes: a server fetched weights from a peer that had fetched them
  - eventually: every request for tokens is completed
limits: { virtualTime: 3m }
