name: trainer
about: Another process trains, and the run keeps its answers.
draws: 2
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { trainer: node trainer.mjs, dataset: "csv:sites/", label: species, rounds: 2 }
expect:
  - sometimes: { attendance: ">= 2" }
  - eventually: training finished
