# Source: github.com/tikv/tikv/issues/15035, 2023.
# Held out
name: leader-lease-vote-after-restart
about: A follower renews the leader's lease, restarts and votes at once, so two leaders hold a lease.
roles: { server: ./leader-lease.ts, client: ./leader-lease.ts }
nodes: { server: 3, client: 1 }
leader-lease: { bug: vote-after-restart }
chaos: { until: 8s, atOnce: { server: 1 } }
expect:
  - always: no leader serves a read after its successor has
  - eventually: a read is answered after 9 s
limits: { virtualTime: 1m }
