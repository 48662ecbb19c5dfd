name: d-psgd
about: Six peers on a ring train without a server. One of them restarts.
draws: 5
roles: { member: ./d-psgd.ts }
nodes: { member: 6 }
training: { dataset: digits, model: softmax, rounds: 8 }
faults:
  - { id: one-restarts, at: round 3, kill: { member: 1 }, restart: 500ms }
expect:
  - sometimes: mixed
  - atEnd: { accuracy: ">= baseline - 0.05" }
