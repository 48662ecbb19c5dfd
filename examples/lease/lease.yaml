name: lease
about: A keeper lends one lease to twelve borrowers, twenty times. It crashes a moment after it lent, and no lease has two borrowers.
roles: { lease-keeper: ./lease-keeper.ts, lease-borrower: ./lease-borrower.ts }
nodes: { lease-keeper: 1, lease-borrower: 12 }
lease: { leases: 20, holdFor: 200ms }
network: { profile: wan, loss: 0.5% }
disk: { save: 60ms }
faults:
  - { id: crash, at: { observe: lease-lent, where: { lease: 9 }, after: 50ms }, kill: { lease-keeper: 1 }, restart: 150ms }
expect:
  - always: a lease has one borrower
  - sometimes: somebody asked for the lease in vain
  - eventually: all leases were lent
