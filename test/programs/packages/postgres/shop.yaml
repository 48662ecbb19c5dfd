name: shop
roles:
  api:
    program: ./shop.mjs
    env: { WAY: keyed-retry }
    http: { port: 8080, operations: { add: 'POST /{value}', list: 'GET /' } }
  postgres: { program: ./shop.sql }
nodes: { api: 2, postgres: 1 }
workload: { calls: 100 }
chaos: { until: 8s, atOnce: { api: 1, postgres: 1 } }
expect:
  - always: set
  - eventually: recovers
