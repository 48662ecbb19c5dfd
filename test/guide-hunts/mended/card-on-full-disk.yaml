name: card-on-full-disk
about: A phone whose disk is full gets a card that replaces a saved one.
seed: 1962718348
salt: 902
nodes: { gateway: 2, phone: [ 0, 2 ], tunnel-client: 1, tunnel-server: 1 }
mesh: { neighbours: line, messages: 0, posts: 0 }
tunnels:
  routes:
    - name: uplink
      costPerMb: 0
      joulesPerMb: 1
      watts: 0
      privacy: 1
      needsInternet: true
    - name: mesh
      costPerMb: 0
      joulesPerMb: 1
      watts: 0
      privacy: 1
      needsInternet: false
      probeEvery: 688ms
      probeSpareEvery: 2752ms
      silenceFloor: 3621ms
      giveUpAfter: 30s
  workload:
    flows: 1
    messages: 12
    every: 2s
    bytes: 200
disk: { save: 100ms }
faults:
  - { id: disk-2, at: 270us, for: 6s, drawn: true, disk: { nodes: { id: tunnel-server-00 }, full: true } }
  - { id: disk-24, at: 9037210us, for: 6s, drawn: true, disk: { nodes: { id: tunnel-client-00 }, full: true } }
  - { id: kill-25, at: 9712594us, drawn: true, kill: { id: tunnel-server-00 }, restart: 100ms }
finally: { heal: 19999268us, settle: 30s }
machines:
  - - gateway-01
    - phone-02
    - tunnel-server-00
  - - phone-00
    - tunnel-client-00
carry:
  - { nodes: { ids: [ gateway-01 ] }, over: mesh }
expect:
  - eventually: recovers
  - eventually: every tunnel delivers all its messages
