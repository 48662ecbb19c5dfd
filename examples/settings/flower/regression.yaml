# yaml-language-server: $schema=../../../scenario.schema.json
name: regression
about: Runs a Flower app unchanged, and says what a hunt is to expect of it. It needs Python with flwr.
nodes: { superlink: 1, supernode: 3 }
flower:
  project: .
  # These replace the app's run_config, and add to each node's node_config.
  config: { rounds: 4 }
  nodeConfig: { samples: 50 }
  # The virtual time of one call of the ClientApp.
  clientTime: 5s
  # An exception in a client, and NaN in the model, both fail the run.
  clientsMayRaise: false
  arraysMayBeNonFinite: false
  # This server keeps no checkpoint, so no fault kills it.
  serverRestarts: false
  # A hunt learns rules of training from a run without faults. Turn off those that your app breaks on purpose.
  rules: { rejoin: false }
# Runs with an even seed also give the app's own generators another seed.
vary: [flower.seed]
chaos:
  until: 20s
  atOnce: { supernode: 1 }
  kinds: [kill]
  lasting: 1s..5s
  # Half of the seeds kill a node just when it has got work.
  observers: { supernode: flower-pulled }
expect:
  - sometimes: flower-pushed
