name: saves
about: How long the ids take by the time that a save takes.
scenario: scenarios/ids.yaml
axes:
  save: { path: disk.save, values: [1ms, 20ms] }
seeds: 1..2
measures: [virtual-seconds, { measure: count, as: grants, with: { of: granted } }]
charts:
  - { chart: study-lines, x: save, y: virtual-seconds }
