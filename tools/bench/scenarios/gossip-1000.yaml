# yaml-language-server: $schema=../../../scenario.schema.json
name: gossip-1000
about: A thousand nodes send ten datagrams a second each, of which one in a hundred is lost, and a tenth of them is cut off once.
nodes: { gossiper: 1000 }
gossip: { tellers: 2, rumours: 8, tellEvery: 1s, fanOut: 7, compareEvery: 500ms }
network: { latency: { exponential: { mean: 20ms, min: 1ms } }, loss: 1% }
start: { stagger: 100us }
faults:
  - { id: cut, at: 2s, partition: [{ gossiper: 900..999 }, rest], for: 2s }
limits: { virtualTime: 10s }
expect:
  - sometimes: a rumour was heard by comparing
  - eventually: every rumour reaches every living node
