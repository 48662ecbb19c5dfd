# yaml-language-server: $schema=../../../scenario.schema.json
name: timers
about: Clocks are wound again before they ring. Every step arms three timers and cancels two.
roles: { alarm-clock: ../alarm-clock.ts }
nodes: { alarm-clock: 500 }
limits: { virtualTime: 60s }
expect:
  - sometimes: an alarm rang
