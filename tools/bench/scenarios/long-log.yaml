name: long-log
about: One node appends to a log of constant length, in its state and on its disk.
roles: { log-keeper: ../log-keeper.ts }
nodes: { log-keeper: 1 }
disk: { save: 100us }
expect:
  - sometimes: logged
limits: { virtualTime: 1h }
