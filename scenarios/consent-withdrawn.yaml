# yaml-language-server: $schema=../scenario.schema.json
name: consent-withdrawn
about: >-
  Before round 3 a fifth of all persons revoke their consent, and before round 4 all persons of one worker have their rows deleted.
  No later round uses those rows, not even after a power cut.
nodes: { bootstrap: 1, aggregator: 3, worker: 8, client: 1 }
training:
  model: softmax
  rounds: 6
  consent:
    purpose: digit-recognition
    rowsPerPerson: 25
    withdrawals:
      - { round: 3, persons: 20% }
      - { round: 4, workers: [worker-00], delete: true }
faults:
  - { id: power-cut, at: round 5, powerOff: { worker: 3 }, restart: 1s }
expect:
  - always: no row is used after its consent ended
  - sometimes: consent-revoked
  - sometimes: rows-deleted
  - eventually: training finished
