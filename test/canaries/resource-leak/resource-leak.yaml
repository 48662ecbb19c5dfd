name: resource-leak
about: Guests fall over between coming and going. A lobby that waits for goodbyes fills up.
roles: { lobby: ./lobby.ts, guest: ./guest.ts }
nodes: { lobby: 1, guest: 3 }
network: { profile: lan }
chaos: { until: 8s, kinds: [kill, powerOff, pause, link], atOnce: { guest: 2 }, strikes: 4..10, lasting: 100ms..1s }
expect:
  - always: a lobby holds no more than there are guests
  - sometimes: a guest came
limits: { virtualTime: 60s }
