name: mixnet
about: >-
  systems/mixnet/README.md: two clients and six mixes with the default settings. One mix may leave for good.
nodes: { mix-directory: 1, mix: 6, mix-client: 2 }
mix-client: { messages: 4, writeEvery: 3s }
disk: { save: 100ms }
chaos:
  until: 12s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { mix-directory: all, mix: all, mix-client: all }
  dead: { mix: 1 }
finally: { settle: 40s }
expect:
  - eventually: recovers
    with: { progress: { mix-client: mix-packet-sent } }
  - eventually: every mixed message is answered
