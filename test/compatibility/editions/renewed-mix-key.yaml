name: renewed-mix-key
about: A mix replaces its key before the cover traffic has filled it.
edition: 6
nodes: { mix-directory: 1, mix: 2, mix-client: 2 }
mixnet: { layers: 2, format: kem, size: 64 B, sendEvery: 250ms, tagsMax: 120 }
mix-client: { messages: 1 }
limits: { virtualTime: 15s }
expect: [{ sometimes: mix-key-renewed }, { sometimes: mix-message-answered }]
