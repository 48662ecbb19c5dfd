# Found by a guided hunt of lottery with seed 1 (key 5d256768-f5ddc385).
# fail "the ServerApp raises no exception": ValueError at app.py:37: a failed client
# To remove what the failure does not need: npx orrery shrink hunts/lottery/found/the-serverapp-raises-no-exception-1.yaml
name: lottery
seed: 75564653
edition: 4
nodes: { superlink: 1, supernode: 8 }
flower:
  project: .
  config:
    case: sampled
  order: 4
  knownFailures: true
  timeout: 90s
  baseline:
    nodes: 8
    replies: 2
    aggregation:
      of:
        - mean weighted by num-examples
        - mean
    order: true
    recovery: {}
    seed: 0
faults:
  - { id: chaos-kill-01, at: 140255411us, drawn: true, kill: { ids: [ supernode-00, supernode-01, supernode-02, supernode-03, supernode-05, supernode-06, supernode-07 ] }, restart: 39744589us }
  - { id: chaos-slow-03, at: 7740508us, for: 39711660us, drawn: true, slow: { nodes: { id: supernode-06 }, factor: 595 } }
programFolder: ../../../actors/flower/projects/lottery
expect:
  - eventually: the ServerApp ends
limits: { virtualTime: 24h, stalledAfter: certain, events: 100000000 }
