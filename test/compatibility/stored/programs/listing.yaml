name: listing
roles:
  lister: { program: ./lister.bundle }
nodes: { lister: 1 }
expect:
  - sometimes: program-exited
