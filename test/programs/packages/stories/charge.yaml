name: charge
roles:
  api: { program: ./api.mjs, env: { DATABASE_URL: 'postgres://shop:hidden-url@db/shop' } }
  buyer: { program: ./buyer.mjs }
  db: { program: ./schema.sql }
nodes: { api: 1, buyer: 1, db: 1 }
network: { latency: 10ms }
faults:
  - { id: cut, at: 2s, for: 400ms, link: { from: { db: all }, to: { api: all }, messages: [Data], break: 100% } }
expect: [{ sometimes: program-exited }]
limits: { virtualTime: 6s }
