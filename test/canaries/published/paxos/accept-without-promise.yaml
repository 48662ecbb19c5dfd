# Source: stackoverflow.com/questions/29880949; M. Brooker, "The Bug in Paxos Made Simple", 2021.
name: paxos-accept-without-promise
about: An acceptor does not raise its promise when it accepts, so a late lower ballot replaces a chosen command.
roles: { acceptor: ./paxos.ts, proposer: ./paxos.ts }
nodes: { acceptor: 3, proposer: 2 }
paxos: { bug: accept-without-promise }
chaos: { until: 8s, atOnce: { acceptor: 1, proposer: 1 } }
expect:
  - always: proposers learn the same command in each slot
  - eventually: a proposer has all its commands chosen
limits: { virtualTime: 1m }
