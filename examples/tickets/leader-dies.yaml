name: tickets
about: Three offices sell tickets out of one book. The leading one burns down for a while, then another one, and no ticket is sold twice.
roles: { ticket-office: ./ticket-office.ts, ticket-buyer: ./ticket-buyer.ts }
nodes: { ticket-office: 3, ticket-buyer: 4 }
tickets: { each: 30 }
network: { profile: wan }
faults:
  - { id: fire, at: { observe: ticket-bought, where: { request: 5 } }, kill: { ticket-office: leader }, restart: 3s }
  - { id: second-fire, at: { observe: ticket-bought, where: { request: 20 } }, kill: { ticket-office: leader }, restart: 3s }
expect:
  - always: each ticket is sold once
  - sometimes: a leader was elected again
  - sometimes: a member restored from its own disk
