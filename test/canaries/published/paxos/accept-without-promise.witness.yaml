# The times of the faults fit this seed. With `--set paxos.bug=none` the run passes.
name: paxos-accept-without-promise-witness
about: Faults that show the bug of accept-without-promise.yaml.
seed: 1
roles: { acceptor: ./paxos.ts, proposer: ./paxos.ts }
nodes: { acceptor: 3, proposer: 2 }
paxos: { bug: accept-without-promise }
faults:
  # proposer-00 has its promises, but its proposal is late.
  - id: late-accept
    at: 1s
    for: 300ms
    link: { from: { id: proposer-00 }, to: { acceptor: all }, messages: [Accept], delay: 300ms }
  # proposer-01 prepares a higher ballot without acceptor-02, and has its command chosen without acceptor-00.
  - id: prepare-lost
    at: 1s
    for: 600ms
    link: { from: { id: proposer-01 }, to: { id: acceptor-02 }, messages: [Prepare], loss: 100% }
  - id: accept-lost
    at: 1s
    for: 600ms
    link: { from: { id: proposer-01 }, to: { id: acceptor-00 }, messages: [Accept], loss: 100% }
  # The late proposal replaces that command at acceptor-02. The next ballot misses the only copy that is left.
  - id: last-copy-unheard
    at: 1300ms
    for: 1s
    link: { from: { id: acceptor-01 }, to: { id: proposer-00 }, messages: [Promise], loss: 100% }
expect:
  - always: proposers learn the same command in each slot
  - eventually: a proposer has all its commands chosen
limits: { virtualTime: 1m }
