name: missing-timeout
about: A counter restarts with an order on its way. A customer without a time-out waits for ever.
roles: { counter: ./counter.ts, customer: ./customer.ts }
nodes: { counter: 1, customer: 2 }
network: { profile: wan }
chaos: { until: 8s, kinds: [kill, powerOff, pause, link], atOnce: { counter: 1 }, strikes: 2..6, lasting: 100ms..1s }
expect:
  - eventually: every customer is served
  - sometimes: an order was placed
limits: { virtualTime: 60s }
