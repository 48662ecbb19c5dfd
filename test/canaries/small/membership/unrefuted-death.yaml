name: membership-unrefuted-death
about: A member loses its latest epoch in a crash, and ignores the news of its death for ever.
roles: { member: ./membership.ts }
nodes: { member: 3 }
membership: { bug: unrefuted-death }
chaos: { until: 8s, atOnce: { member: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - eventually: all members know each other alive after 10 s
limits: { virtualTime: 13s }
