name: buffered
about: >-
  The one parameter server of systems/asynchronous/README.md.
nodes: { parameter-server: 1, async-worker: 4 }
asynchronous: { model: bowl, dimensions: 8, localSteps: 2, buffer: 2, rounds: 30 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { parameter-server: all, async-worker: all }
  dead: { async-worker: 3 }
  at: [round-opened, buffer-applied]
limits: { virtualTime: 15m }
expect:
  - eventually: the last buffer was applied
  - eventually: recovers
