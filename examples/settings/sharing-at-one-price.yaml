# yaml-language-server: $schema=../../scenario.schema.json
name: sharing-at-one-price
about: Two providers share a job, and the requester pays no more than it would pay one.
nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true }
network: { profile: lan }
ledger: { market: { segments: 2, samples: 2, beaconMembers: 2 } }
market: { jobs: 0, workerStake: 100000 }
requesters:
  tables: { biopsies: { dataset: breast-cancer } }
  # The default, matched, adds steps until the model learns as on one provider. This keeps the price, and learns less.
  tuning: scaled
operate:
  - { at: 1s, name: market.post, input: { name: shared, table: biopsies, providers: 2, queue: true }, expect: answered }
limits: { virtualTime: 15s }
expect:
  - eventually: every job of a present requester is settled
