name: clients
roles:
  app: { program: ./clients.mjs }
  db: { program: ./schema.sql }
nodes: { app: 1, db: 1 }
expect: [{ sometimes: program-exited }]
limits: { virtualTime: 10s }
