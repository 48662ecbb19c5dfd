# yaml-language-server: $schema=../../scenario.schema.json
name: phones-take-turns
about: Selects the workers of each round among phones, and spares those that are nearly empty, hot or on a metered link.
nodes: { bootstrap: 1, aggregator: 1, worker: 6, client: 1 }
dataFolder: data
training:
  dataset: digits
  model: softmax
  rounds: 4
  localSteps: 5
  selection:
    workers: 3
    # Oort prefers workers whose data still teach the model something. A higher penalty avoids slow ones more.
    by: oort
    stragglerPenalty: 3
    availability: availability.csv
    devices:
      declineBelow: 30% # of the charge: a phone takes no new work
      leaveBelow: 10% # it also gives up the work that it has
      headroom: 3 # degrees Celsius below throttling
      reserve: 20 MiB # of a metered link's allowance
      # Work counts this many times its cost on mains power and on Wi-Fi.
      batteryCost: 3
      meteredCost: 6
devices:
  # The profile sets every key. Replace those that you have measured.
  - { nodes: { worker: all }, profile: phone, charge: 80%, heating: 4, throttle: 42 }
  - { nodes: { worker: 0..1 }, plugged: true, charger: 10 }
  - { nodes: { id: worker-04 }, metered: true, allowance: 100 MiB }
  - { nodes: { id: worker-05 }, charge: 25% }
expect:
  - eventually: training finished
