name: scaffold-against-fedavg
about: >-
  Accuracy after ten rounds under SCAFFOLD and under FedAvg, with the same rates, by how unlike the data of ten workers are.
scenario: ../scenarios/drifting-clients.yaml
axes:
  strategy: { title: strategy, path: training.strategy, values: [fedavg, scaffold] }
  alpha: { title: Dirichlet α, path: training.alpha, values: [0.1, 1] }
seeds: 1..5
alsoSeeded: [training.seed]
measures:
  - accuracy
  - loss
charts:
  - { chart: study-lines, title: Accuracy by strategy and α, x: alpha, y: accuracy, colour: strategy }
small:
  axes: { strategy: [fedavg, scaffold], alpha: [0.1] }
  seeds: 1
