name: training-on-devices
about: >-
  What twenty rounds cost on 24 phones when the selection of workers uses their reports of battery, heat and link, and when it does not.
  In the mixed fleet a quarter each is plugged in, in the sun or on a metered link. In the other all are cool, on batteries and on
  free links. Rounds have no time-out, and the energy includes the idle power of all phones until the training ends.
  The data are split by Dirichlet 0.3. The figures of the devices are assumptions.
scenario: common/mixed-phones.yaml
axes:
  fleet:
    title: fleet
    values:
      - { label: mixed, set: { name: mixed-phones } }
      - label: all alike
        set: { devices: [{ nodes: { worker: all }, profile: phone, speed: 2 MFLOP/s, battery: 2000 }] }
  selection: { path: training.selection.by, values: [random, oort] }
  policy:
    title: device policy
    values:
      - { label: "off", set: { training.selection: { workers: 6 } } }
      - { label: "on", set: { training.selection: { workers: 6, devices: {} } } }
seeds: 1..8
alsoSeeded: [training.seed]
measures: [virtual-seconds, device-joules, battery-joules, metered-bytes, throttled-seconds, devices-emptied, accuracy, device-fairness]
contrasts:
  - { as: time-ratio, of: virtual-seconds, baseline: { policy: "off" }, relative: true }
  - { as: energy-ratio, of: device-joules, baseline: { policy: "off" }, relative: true }
  - { as: battery-ratio, of: battery-joules, baseline: { policy: "off" }, relative: true }
  - { as: accuracy-change, of: accuracy, baseline: { policy: "off" } }
charts:
  - { chart: study-bars, title: Energy from batteries, x: fleet, y: battery-joules, colour: policy }
  - { chart: study-bars, title: Time of twenty rounds, x: fleet, y: virtual-seconds, colour: policy }
  - { chart: study-bars, title: Accuracy after twenty rounds, x: fleet, y: accuracy, colour: policy }
small:
  set: { training.rounds: 3 }
  axes: { fleet: [mixed], selection: [random] }
  seeds: 1
