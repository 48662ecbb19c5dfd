# yaml-language-server: $schema=../scenario.schema.json
name: invited-hospital
about: >-
  Three hospitals train on made-up patients. A fourth, which can reach them only through a tunnel, joins by invitation
  in mid-training. It outlasts a restart of the registrar, takes part in a second, private training, and is removed.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4, tunnel-client: 1, tunnel-server: 1 }
invite: worker
machines:
  - [worker-03, tunnel-client-00]
  - [bootstrap-00, aggregator-00, client-00, tunnel-server-00]
carry:
  - { nodes: { id: worker-03 }, over: tunnels }
tunnels:
  routes:
    - { name: web, address: "websocket://127.0.0.1:8443/feed" }
training:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 20
  quorum: 60%
  secureAggregation: { protocol: secagg }
  siteMetrics: local
network: { latency: 40ms }
operate:
  - { id: invite, at: round 2, node: client-00, name: roster.invite, input: { role: worker }, expect: answered }
  - { id: join, node: worker-03, name: roster.join, expect: answered }
  - id: submit
    node: client-00
    name: training.submit
    input:
      set:
        - name=private
        - training.rounds=4
        - "training.privacy={ mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 7, samplingRate: 50% }"
  - id: remove
    at: { observe: queue-delivered, where: { node: worker-03, number: 2 } }
    node: client-00
    name: roster.remove
    input: { node: worker-03 }
    expect: answered
faults:
  - { id: registrar-restarts, at: round 16, kill: { id: client-00 }, restart: 1s }
chaos:
  until: 30s
  strikes: 2..8
  atOnce: { bootstrap: 1, aggregator: 1, client: 1, worker: all, tunnel-client: 1, tunnel-server: 1, gateway: 1 }
  kinds: [kill, powerOff, pause, partition, link, disk]
  at: [roster-adopted, queue-changed, round-opened]
limits: { virtualTime: 20m }
expect:
  - always: a roster never rolls back
  - always: an invitation admits one key
  - always: a removed site gets nothing new
  - always: a training runs once
  - always: no budget is spent twice
  - always: nothing goes around the carrier
  - eventually: training finished
  - eventually: every site has the model
