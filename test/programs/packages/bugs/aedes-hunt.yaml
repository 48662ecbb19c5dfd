name: aedes-hunt
about: Network faults and pauses for an MQTT broker and its clients. None is killed, since their sessions are in memory.
roles:
  server: { program: ./aedes/server.mjs }
  publisher: { program: ./aedes/publisher.mjs }
  client: { program: ./aedes/client.mjs }
nodes: { server: 1, publisher: 1, client: 1 }
chaos: { until: 10s, atOnce: { server: 1, publisher: 1, client: 1 }, kinds: [pause, partition, gate, link] }
expect:
  - sometimes: ready
limits: { virtualTime: 15s }
