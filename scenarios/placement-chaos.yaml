# yaml-language-server: $schema=../scenario.schema.json
name: placement-chaos
about: >-
  Each seed draws other faults for four servers that can each hold half of a model, while they divide it and fetch its
  weights. In the end they hold every layer, and no server changes its layers any more.
nodes: { layer-server: 4, inference-client: 1 }
inference:
  weightsOn: [0, 1]
  cacheTokens: 64
  verifyEvery: off
  requests:
    - { at: 50s, prompt: Mars, tokensMax: 1 }
placement: { askEvery: 3s, gatherFor: 1s }
devices:
  - { nodes: { layer-server: all }, memory: 1300 KiB }
network: { latency: 20ms }
chaos:
  until: 15s
  lasting: 100ms..12s
  atOnce: { layer-server: all }
  dead: { layer-server: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
limits: { virtualTime: 3m }
expect:
  - always: servers stop moving within 30 s of a change
  - always: honest servers hold every layer at the end
  - sometimes: a server fetched weights from a peer that had fetched them
  - eventually: every request for tokens is completed
