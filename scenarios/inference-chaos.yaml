# yaml-language-server: $schema=../scenario.schema.json
name: inference-chaos
about: >-
  Each seed draws other faults for a client, and for servers with overlapping spans of layers. Every request ends with
  the tokens that one machine computes.
nodes: { layer-server: 5, inference-client: 1 }
inference:
  weightsOn: [0, 1, 2, 3, 4]
  cacheTokens: 128
  chunkTokens: 2
  verifyEvery: 2
  patience: 60s
  requests:
    - { at: 500ms, prompt: Mars is, tokensMax: 4, temperature: 1.5, times: 2, every: 1s }
placement:
  askEvery: 2s
  servers:
    layer-server-00: { layers: [0, 4] }
    layer-server-01: { layers: [0, 5] }
    layer-server-02: { layers: [4, 8] }
    layer-server-03: { layers: [3, 8] }
    layer-server-04: { layers: [0, 8] }
network: { profile: wan }
chaos:
  until: 5s
  atOnce: { layer-server: all, inference-client: 1 }
  dead: { layer-server: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  at: [inference-begun, inference-replaced, work-accepted]
limits: { virtualTime: 10m }
expect:
  - always: every released token is what one machine computes
  - sometimes: a dead server was replaced
  - sometimes: a slow server was replaced
  - eventually: every request for tokens is completed
