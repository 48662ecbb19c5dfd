name: averaging
about: Four learners train a small neural network while some of them crash or straggle.
roles: { server: ../src/averaging.ts, learner: ../src/averaging.ts }
nodes: { server: 1, learner: 4 }
network: { profile: lan }
# To train on your own table, name its file and the column to predict.
training: { dataset: "csv:fruit.csv", label: kind, model: mlp, hidden: 16, rounds: 12 }
# Each seed draws other faults within these bounds.
chaos:
  until: 4s
  atOnce: { learner: 2 }
  strikes: 4..8
  lasting: 100ms..800ms
  recovery: 100ms
  kinds: [kill, pause]
finally: { settle: 1s }
expect:
  - always: updates are no staler than declared
  - sometimes: averaged
  - atEnd: { loss: "<= 0.5" } # Of the last model.
  - eventually: recovers # After the faults, every learner trains again, and the server finishes.
    with: { progress: { learner: trained, server: averaged } }
