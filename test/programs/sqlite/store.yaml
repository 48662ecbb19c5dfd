name: store
roles:
  store:
    program: ./store.mjs
    env: { PRAGMAS: pragma synchronous = extra }
    http:
      port: 8080
      operations:
        put: { request: 'PUT /{key}', body: '{value}' }
        get: 'GET /{key}'
nodes: { store: 1 }
workload: { calls: 60 }
chaos: { until: 2s, atOnce: { store: 1 }, lasting: 50ms..200ms, kinds: [kill, powerOff, disk] }
expect:
  - always: linearizable
