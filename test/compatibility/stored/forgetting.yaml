name: forgetting
about: A counter that answers before its disk has kept anything, and loses power.
seed: 1
roles: { counter: ./hasty-counter.ts, counter-client: ./counter-client.ts }
nodes: { counter: 1, counter-client: 3 }
network: { profile: lan }
disk: { save: 20ms }
faults:
  - { id: outage, at: { observe: increment-answered, after: 1ms }, powerOff: { id: counter-00 }, restart: 500ms }
expect:
  - always: each total is given once
  - sometimes: an increment was answered
