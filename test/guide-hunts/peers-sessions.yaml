name: peers-sessions
about: >-
  systems/peers/README.md: three peers probe each other, and one may leave for good.
nodes: { peer: 3 }
sessions: { probeEvery: 250ms }
network: { profile: wan }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { peer: all }
  dead: { peer: 1 }
finally: { settle: 1m }
expect:
  - eventually: all honest peers reach each other
