# yaml-language-server: $schema=../../scenario.schema.json
name: soak-asynchronous
about: A parameter server applies the updates of two workers as they come. A delay on the workers' links sets the pace.
nodes: { parameter-server: 1, async-worker: 2 }
asynchronous: { model: bowl, dimensions: 2000, rounds: 1000000, localSteps: 2, buffer: 2, retryAfter: 8s }
faults:
  - { id: pace, at: 0s, link: { from: { async-worker: all }, to: { parameter-server: all }, delay: 4s } }
expect:
  - always: each update counts at most once
  - sometimes: buffer-applied
