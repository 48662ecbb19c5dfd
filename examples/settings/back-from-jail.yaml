# yaml-language-server: $schema=../../scenario.schema.json
name: back-from-jail
about: A validator is down for a second and is jailed for it. Its owner brings it back, while a sponsor has a model trained.
nodes: { validator: 5, light-client: 2, sponsor: 1, contributor: 2 }
ledger: { epochBlocks: 4, downtimeWindowTurns: 2, downtimeMissesMax: 1, jailBlocks: 2 }
simplex: { delta: 50ms, emptyBlockAfter: 50ms }
network: { profile: lan }
chainTraining:
  model: bowl
  dimensions: 8
  rounds: 2
  # Only the first light client fetches and verifies each model, which spares the others the download.
  watchers: 1
lightClients:
  # A jailed validator does not return by itself, even after `jailBlocks`.
  script: [{ at: 20, account: validator-04, do: { unjail: true } }]
faults: [{ id: down, at: 100ms, kill: { id: validator-04 }, restart: 1s }]
limits: { virtualTime: 3s }
expect:
  - sometimes: a validator joined the set
  - eventually: the script ends
  - eventually: a light client verifies the last model
