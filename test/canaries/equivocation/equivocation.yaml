name: equivocation
about: A proposer exists twice under one key. Acceptors that do not compare accept two values in one round.
roles: { acceptor: ./acceptor.ts, proposer: ./proposer.ts }
nodes: { acceptor: 3, proposer: 1 }
network: { profile: wan }
wrap: { proposer: { count: 1, as: twins, sides: [[acceptor-00], [acceptor-01, acceptor-02]] } }
chaos: { until: 6s, kinds: [pause, slow, link], atOnce: { acceptor: 1 }, strikes: 1..4 }
expect:
  - always: acceptors accept one value a round
  - sometimes: a value was accepted
limits: { virtualTime: 60s }
