# yaml-language-server: $schema=../../scenario.schema.json
name: smollm2-on-phones
about: >-
  The faults of model-on-phones with SmolLM2-135M-Instruct and phones of real speed and battery, of which each can hold half of the model.
  The model comes from the Hugging Face hub; `--set inference.model=FOLDER` reads it from a folder.
nodes: { layer-server: 8, inference-client: 1 }
inference:
  model: HuggingFaceTB/SmolLM2-135M-Instruct
  precision: int8
  cacheTokens: 256
  requests:
    - { at: 40s, prompt: What is an orrery?, chat: true, tokensMax: 36 }
placement:
  servers: { layer-server-01: { layers: [0, 16] }, layer-server-02: { layers: [16, 32] }, layer-server-03: { layers: [16, 32] } }
devices:
  - { nodes: { layer-server: all }, profile: phone, memory: 200 MiB, charge: 80% }
  # Clients prefer phones that are plugged in.
  - { nodes: { layer-server: 1..3 }, plugged: true }
network: { latency: 15ms, bandwidth: 300 Mbit/s }
wrap:
  layer-server: { ids: [layer-server-01], as: false-activations }
faults:
  - { id: phone-dies, at: { observe: inference-token, where: { index: 8 } }, kill: { id: layer-server-02 } }
  - { id: phone-slows, at: { observe: inference-token, where: { index: 16 } }, slow: { nodes: { id: layer-server-03 }, factor: 500 } }
expect:
  - always: every released token is what one machine computes
  - always: the next token comes within 2 s of a kill
  - sometimes: a Byzantine server was convicted
  - sometimes: a dead server was replaced
  - sometimes: a slow server was replaced
  - eventually: every request for tokens is completed
limits: { virtualTime: 5m }
