name: moves
about: A node is killed while atomic saves are under way.
roles: { mover: ./mover.ts }
nodes: { mover: 1 }
disk: { save: 30ms }
faults:
  - { id: cut, at: { observe: moved, where: { place: 3 } }, kill: { mover: 1 }, restart: 100ms }
expect:
  - sometimes: moved
