# yaml-language-server: $schema=../scenario.schema.json
name: global-observer
about: >-
  An observer sees every link of a mixnet, and one mix tells it all that it knows. Delays and cover traffic leave it unsure who sent a
  message, and in these few seconds its attacks name the wrong contact for many clients.
nodes: { mix-directory: 1, mix: 6, mix-client: 12, mix-observer: 1 }
mixnet: { size: 64 B, delay: 300ms, sendEvery: 250ms, loopEvery: 2s, mixLoopEvery: 4s }
mix-client: { messages: 4, writeEvery: 1s }
wrap:
  mix-observer: { as: link-observer, count: 1 }
  mix: { as: curious-mix, count: 1 }
limits: { virtualTime: 12s }
expect:
  - sometimes: mix-message-answered
  - eventually: { sender-anonymity: ">= 0.8" }
  - eventually: { sender-identified: "<= 0.4" }
  - eventually: { flow-correlation: "<= 0.7" }
  - eventually: { statistical-disclosure: "<= 0.7" }
