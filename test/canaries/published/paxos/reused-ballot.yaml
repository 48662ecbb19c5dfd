# Source: github.com/Tencent/phxpaxos/issues/145, 2018; the rule is in L. Lamport, "Paxos Made Simple", section 2.5.
# The thread gives the counterexample, and explains that PhxPaxos itself does not have the bug.
name: paxos-reused-ballot
about: A proposer forgets its ballot in a crash, and proposes a second command with the same ballot.
roles: { acceptor: ./paxos.ts, proposer: ./paxos.ts }
nodes: { acceptor: 3, proposer: 2 }
paxos: { bug: reused-ballot }
chaos: { until: 8s, atOnce: { acceptor: 1, proposer: 1 } }
expect:
  - always: proposers learn the same command in each slot
  - eventually: a proposer has all its commands chosen
limits: { virtualTime: 1m }
