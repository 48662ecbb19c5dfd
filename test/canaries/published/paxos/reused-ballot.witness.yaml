# The times of the faults fit this seed. With `--set paxos.bug=none` the run passes.
name: paxos-reused-ballot-witness
about: Faults that show the bug of reused-ballot.yaml.
seed: 3
roles: { acceptor: ./paxos.ts, proposer: ./paxos.ts }
nodes: { acceptor: 3, proposer: 2 }
paxos: { bug: reused-ballot }
faults:
  # A proposal of proposer-00 reaches only acceptor-00, and the proposer crashes before it tries again.
  - id: accept-lost
    at: 1s
    for: 200ms
    link: { from: { id: proposer-00 }, to: { ids: [acceptor-01, acceptor-02] }, messages: [Accept], loss: 100% }
  - { id: crash, at: 1200ms, kill: { id: proposer-00 }, restart: 100ms }
  # With the same ballot, the other two acceptors choose another command.
  - id: first-copy-missed
    at: 1300ms
    for: 700ms
    link: { from: { id: proposer-00 }, to: { id: acceptor-00 }, loss: 100% }
  # proposer-01 comes to the slot later, hears of both commands with equal ballots, and takes the first.
  - id: rival-held-up
    at: 700ms
    for: 1300ms
    link: { from: { id: proposer-01 }, to: { acceptor: all }, loss: 100% }
  - id: late-promises
    at: 2s
    for: 1500ms
    link: { from: { ids: [acceptor-01, acceptor-02] }, to: { id: proposer-01 }, messages: [Promise], delay: 50ms }
expect:
  - always: proposers learn the same command in each slot
  - eventually: a proposer has all its commands chosen
limits: { virtualTime: 1m }
