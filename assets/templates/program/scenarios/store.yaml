name: store
about: Four clients write and read while the store is killed and loses power.
roles:
  store:
    program: ../src/store.ts
    env: { PORT: 8080 }
    http:
      port: 8080
      operations:
        put: { request: 'PUT /kv/{key}', body: '{value}' }
        get: 'GET /kv/{key}'
nodes: { store: 1 }
# A slow disk makes requests overlap.
disk: { save: 250ms }
workload: { clients: 4, keys: 4, every: 1s }
# Each seed draws other faults within these bounds.
chaos:
  until: 20s
  atOnce: { store: 1 }
  strikes: 2..4
  lasting: 100ms..500ms
  kinds: [kill, powerOff]
expect:
  - always: linearizable
  - sometimes: listening
  - eventually: recovers # After the faults, every key is read, and both operations succeed again.
