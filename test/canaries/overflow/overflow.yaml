name: overflow
about: Two consumers use drawn amounts. A meter of 32 bits wraps around where they are large.
roles: { meter: ./meter.ts, consumer: ./consumer.ts }
nodes: { meter: 1, consumer: 2 }
network: { profile: lan }
chaos: { until: 3s, kinds: [pause, slow, link], atOnce: { consumer: 1 }, strikes: 1..3, lasting: 100ms..500ms }
expect:
  - always: a total never falls
  - sometimes: an amount was metered
limits: { virtualTime: 60s }
