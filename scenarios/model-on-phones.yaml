# yaml-language-server: $schema=../scenario.schema.json
name: model-on-phones
about: >-
  Six phones share a language model of which each can hold half, and two of them compute every token. One forges its activations and is
  outvoted, one dies in the middle of a sentence, one slows down, and a newcomer fetches its layers from the others. The text is that of
  one machine. With `--set inference.verifyEvery=off` the forgery gets through.
nodes: { layer-server: 7, inference-client: 1 }
inference:
  model: tiny
  cacheTokens: 128
  requests:
    - { at: 1500ms, prompt: An orrery is, tokensMax: 36 }
    - { at: 2s, prompt: What is an orrery?, chat: true, tokensMax: 24 }
placement:
  gatherFor: 500ms
  # The phones that go wrong keep their layers, so that the story is the same with every seed. The others choose theirs.
  servers: { layer-server-01: { layers: [0, 4] }, layer-server-02: { layers: [4, 8] }, layer-server-03: { layers: [4, 8] } }
devices:
  # The model is tiny, so memory, speed, battery and the time to cool are scaled down too.
  # A real model needs real phones: see models/smollm2-on-phones.yaml.
  - { nodes: { layer-server: all }, profile: phone, memory: 1400 KiB, speed: 50 MFLOP/s, battery: 200, charge: 80%, cooling: 5s }
  # Clients prefer phones that are plugged in.
  - { nodes: { layer-server: 1..3 }, plugged: true }
  # One lies in the sun, and one is nearly empty.
  - { nodes: { layer-server: 4..4 }, ambient: 39 }
  - { nodes: { layer-server: 5..5 }, charge: 21% }
receipts: { giveUpAfter: 1s }
network: { latency: 15ms }
wrap:
  layer-server: { ids: [layer-server-01], as: false-activations }
faults:
  - { id: newcomer, at: 16ms, kill: { id: layer-server-06 }, restart: 2s }
  - { id: phone-dies, at: { observe: inference-token, where: { index: 8 } }, kill: { id: layer-server-02 } }
  - { id: phone-slows, at: { observe: inference-token, where: { index: 16 } }, slow: { nodes: { id: layer-server-03 }, factor: 500 } }
expect:
  - always: every released token is what one machine computes
  - always: the next token comes within 2 s of a kill
  - sometimes: a Byzantine server was convicted
  - sometimes: a dead server was replaced
  - sometimes: a slow server was replaced
  - eventually: every request for tokens is completed
limits: { virtualTime: 2m }
