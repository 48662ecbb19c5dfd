# yaml-language-server: $schema=../scenario.schema.json
name: bring-your-own-trainer
about: A Python process trains a softmax regression. Needs python3 with NumPy; its run replays without.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training: { trainer: python3 trainers/numpy_softmax.py, dataset: digits, rounds: 8 }
network: { profile: wan }
expect:
  - always: one model per round
  - sometimes: { attendance: ">= 6" }
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.85" }
