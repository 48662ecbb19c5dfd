name: double-count
about: Voters repeat a ballot that nobody took in time. A box that remembers nothing counts it twice.
roles: { ballot-box: ./box.ts, voter: ./voter.ts }
nodes: { ballot-box: 1, voter: 3 }
network: { profile: wan }
chaos: { until: 6s, kinds: [pause, slow, link], atOnce: { ballot-box: 1, voter: 2 }, strikes: 3..8 }
expect:
  - always: a ballot is counted once
  - sometimes: a ballot was repeated
limits: { virtualTime: 60s }
