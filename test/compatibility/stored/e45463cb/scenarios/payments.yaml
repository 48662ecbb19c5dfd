name: payments
about: Callers pay while the service is killed and its database loses power.
draws: 4
roles:
  api:
    program: ../shop
    files: [../shop/price.json]
    restart: on-failure
    env: { DATABASE_URL: 'postgres://shop:throwaway-password@postgres/shop' }
    http:
      port: 3000
      operations:
        pay: { request: POST /payments, body: { invoice: '{invoice}' } }
        list: GET /payments
  postgres: { program: ../shop/schema.sql }
nodes: { api: 1, postgres: 1 }
workload: { mix: { pay: 1 }, clients: 2, calls: 12, every: 500ms, timeout: 1s, retries: 3 }
faults:
  - { id: crash, at: 1s, kill: { api: 1 }, restart: 200ms }
  - { id: cut, at: 2s, powerOff: { postgres: 1 }, restart: 200ms }
expect:
  - { always: set, with: { add: pay } }
  - eventually: recovers
