# yaml-language-server: $schema=../../scenario.schema.json
name: small-mixes
about: A mixnet on machines with little memory, whose clients soon avoid a mix that loses packets.
nodes: { mix-directory: 1, mix: 6, mix-client: 3 }
mixnet:
  size: 64 B
  sendEvery: 500ms
  # A mix holds this many packets, and remembers this many for each key, to refuse replays.
  queueMax: 128
  tagsMax: 10000
  suspectAfter: 2
mix-client: { messages: 2, writeEvery: 1s, contacts: 2 }
limits: { virtualTime: 15s }
expect:
  - always: no mix forwards a packet twice
  - eventually: every mixed message is answered
