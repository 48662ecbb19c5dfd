name: lost-update
about: Adders read a total and write it back one higher. A till that does not compare loses additions.
roles: { till: ./till.ts, adder: ./adder.ts }
nodes: { till: 1, adder: 3 }
network: { profile: wan }
chaos: { until: 8s, kinds: [pause, link], atOnce: { adder: 2 }, strikes: 2..6 }
expect:
  - always: no addition is lost
  - sometimes: a total was written
limits: { virtualTime: 60s }
