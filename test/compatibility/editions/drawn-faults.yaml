name: drawn-faults
about: Chaos draws faults for a training beside nodes that send datagrams.
draws: 3
salt: 2
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1, gossiper: 3 }
training: { model: bowl, rounds: 12 }
chaos:
  until: 6s
  strikes: 30
  lasting: 100ms..3s
  atOnce: { worker: all, gossiper: all }
  kinds: [link, pause, partition, slow, compute]
  at: [round-opened]
  strength: { slow: 2.5, fail: 0.5% }
limits: { virtualTime: 60s }
expect: [{ eventually: training finished }]
