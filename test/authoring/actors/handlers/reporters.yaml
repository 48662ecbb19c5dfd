name: reporters
roles: { reporter: ./reporters.ts, reader: ./reporters.ts }
nodes: { gossiper: 2, reporter: 2, reader: 1 }
gossip: { rumours: 1, tellEvery: 50ms }
faults:
  - { id: dies, at: { observe: elected, where: { incarnation: 0 } }, kill: { reporter: leader }, restart: 100ms }
  - { id: cut, at: { observe: elected, where: { incarnation: 1 } }, partition: [{ reporter: leader }, rest], for: 1s }
expect:
  - sometimes: a rumour is read, signed
  - sometimes: label-gained
