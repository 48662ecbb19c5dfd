name: busy-mixnet
about: The cover traffic of three clients is many times what one key of a mix accepts.
nodes: { mix-directory: 1, mix: 2, mix-client: 3 }
mixnet: { layers: 2, format: kem, size: 64 B, sendEvery: 250ms, tagsMax: 160 }
mix-client: { messages: 4 }
limits: { virtualTime: 40s }
expect:
  - sometimes: mix-message-answered
