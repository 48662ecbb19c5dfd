name: latency-anonymity-bandwidth
about: >-
  What anonymity costs in a mixnet of 12 clients and 6 honest mixes, against an observer of all links. Each client writes a message every
  4 s for about 40 s. Longer delays and more cover traffic both raise the entropy over senders, whose maximum is 3.58 bit.
scenario: ../scenarios/global-observer.yaml
set:
  wrap.mix.count: 0
  mix-client: { messages: 10, writeEvery: 4s }
  mixnet: { loopEvery: 'off', mixLoopEvery: 'off' }
  network.latency: 10ms
  limits.virtualTime: 40s
  expect: [{ sometimes: mix-message-answered }]
axes:
  rate:
    title: packets that a client sends
    values:
      - { label: no cover, set: { mixnet.sendEvery: 'off' } }
      - { label: 1 a second, set: { mixnet.sendEvery: 1s } }
      - { label: 2 a second, set: { mixnet.sendEvery: 500ms } }
      - { label: 5 a second, set: { mixnet.sendEvery: 200ms } }
  delay:
    title: mean delay at a mix
    values:
      - { label: 0 ms, set: { mixnet.delay: 0ms } }
      - { label: 30 ms, set: { mixnet.delay: 30ms } }
      - { label: 100 ms, set: { mixnet.delay: 100ms } }
      - { label: 300 ms, set: { mixnet.delay: 300ms } }
      - { label: 1000 ms, set: { mixnet.delay: 1s } }
seeds: 1..5
measures: [mix-latency, mix-bandwidth, sender-entropy, sender-surprisal, flow-correlation, statistical-disclosure, contact-chance]
charts:
  - { chart: study-trade-off, title: Anonymity against latency for each rate of cover, x: mix-latency, y: sender-entropy, colour: rate }
  - { chart: study-trade-off, title: Anonymity against bandwidth for each delay, x: mix-bandwidth, y: sender-entropy, colour: delay }
  - { chart: study-lines, title: How often flow correlation names a contact, x: delay, y: flow-correlation, colour: rate }
small:
  set: { limits.virtualTime: 10s }
  axes: { rate: [no cover, 2 a second], delay: [0 ms, 300 ms] }
  seeds: 1..2
