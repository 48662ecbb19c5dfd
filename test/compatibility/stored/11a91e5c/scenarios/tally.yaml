name: tally
about: Two callers add to a number. The service reads it without a lock, and loses an update.
draws: 5
roles:
  api:
    program: ../tally
    env: { DATABASE_URL: 'postgres://tally:throwaway-password@postgres/tally' }
    http:
      port: 3000
      operations:
        add: POST /tally
        read: GET /tally
  postgres: { program: ../tally/schema.sql }
nodes: { api: 1, postgres: 1 }
workload: { mix: { add: 1 }, clients: 2, calls: 8, every: 20ms }
expect:
  - always: counter
  - eventually: recovers
