name: transactions
about: Two transactions interleave, and both read the same number.
draws: 5
roles:
  app: { program: ./programs/tally.mjs }
  postgres: { program: ./programs/tally.sql }
nodes: { app: 1, postgres: 1 }
network: { latency: 1ms }
expect: [{ sometimes: incremented }]
