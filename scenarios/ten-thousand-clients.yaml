# yaml-language-server: $schema=../scenario.schema.json
name: ten-thousand-clients
about: Ten thousand workers join, and a seeded 1% of them trains the quadratic model in each round. A tenth of all dies on the way.
nodes: { bootstrap: 1, aggregator: 3, worker: 10000, client: 1 }
start: { stagger: 50us }
training:
  model: bowl
  dimensions: 64
  rounds: 10
  selection: { fraction: 1% }
  roundTimeout: 1s
  joinTimeout: 30s
  # Most workers are idle, and their heartbeats would be most of the run.
  heartbeatEvery: 1m
  retryAfter: 10s
membership: { announceEvery: 1m, presenceTimeout: 3m }
network: { profile: wan }
faults:
  - { id: a-tenth-dies, at: round 4, kill: { worker: 9000..9999 } }
expect:
  - always: one model per round
  - sometimes: workers were selected
  - sometimes: a round closed without full attendance
  - eventually: training finished
limits: { virtualTime: 3m }
