name: inference-on-devices
about: >-
  What twelve requests of 24 tokens cost on ten phones that share a language model, with the device policy and without it. Four phones are
  plugged in, or nearly empty, or put into the sun after 15 s. In the mixed fleet charges differ, and three phones each are plugged in, warm
  or on a metered link. It was studied first; the other three were added to show each cause alone. Every token is computed twice.
  The figures of the devices are assumptions, scaled to a tiny model, without idle power.
scenario: common/ten-servers.yaml
axes:
  fleet:
    title: fleet
    values:
      - { label: plugged in, set: { devices.1.plugged: true } }
      - { label: nearly empty, set: { devices.1.charge: { least: 5%, most: 30% } } }
      - { label: in the sun, set: { faults: [{ id: sun, at: 15s, surroundings: { nodes: { layer-server: 4 }, ambient: 50 } }] } }
      - label: mixed
        set:
          devices.0.charge: { least: 5%, most: 100% }
          devices.1: { nodes: { layer-server: 3 }, plugged: true }
          devices.2.ambient: 40
          devices.3.metered: true
  policy:
    title: device policy
    values:
      - { label: "off", set: { inference.devicePolicy: "off" } }
      - { label: "on", set: { inference.devicePolicy: {} } }
seeds: 1..8
measures:
  - { measure: mean-of, with: { of: tokensPerSecond }, as: tokens-a-second }
  - { measure: longestPauseSeconds, as: longest-pause }
  - { measure: count, with: { of: inference-timed }, as: requests-completed }
  - device-joules
  - battery-joules
  - metered-bytes
  - throttled-seconds
  - devices-emptied
  - device-fairness
contrasts:
  - { as: speed-ratio, of: tokens-a-second, baseline: { policy: "off" }, relative: true }
  - { as: energy-ratio, of: device-joules, baseline: { policy: "off" }, relative: true }
  - { as: battery-ratio, of: battery-joules, baseline: { policy: "off" }, relative: true }
  - { as: pause-change, of: longest-pause, baseline: { policy: "off" } }
charts:
  - { chart: study-bars, title: Energy from batteries, x: fleet, y: battery-joules, colour: policy }
  - { chart: study-bars, title: Longest pause between two tokens, x: fleet, y: longest-pause, colour: policy }
  - { chart: study-bars, title: Tokens a second, x: fleet, y: tokens-a-second, colour: policy }
small:
  set: { inference.requests: [{ at: 5s, prompt: An orrery is, tokensMax: 8 }] }
  axes: { fleet: [plugged in] }
  seeds: 1
