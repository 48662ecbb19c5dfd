name: feed
about: Readers of a compressed stream over ws get each entry once and in order.
roles:
  source: { program: ./feed/source.mjs }
  reader: { program: ./feed/reader.mjs }
nodes: { source: 1, reader: 3 }
network: { loss: 2% }
faults:
  - { id: power, at: 4s, powerOff: { id: source-00 }, restart: 3s }
  - { id: split, at: 12s, for: 5s, partition: [{ id: reader-01 }, rest] }
  - { id: crash, at: 20s, kill: { id: source-00 }, restart: 1s }
expect:
  - eventually: result
limits: { virtualTime: 70s }
