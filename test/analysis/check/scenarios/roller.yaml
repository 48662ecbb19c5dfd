name: roller
roles: { roller: ./small-roles.ts }
nodes: { roller: 1 }
expect:
  - sometimes: done
