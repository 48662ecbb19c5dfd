name: bank
about: Two customers make deposits while one of three replicas crashes, pauses or is cut off.
roles: { bank: ../src/bank.ts, customer: ../src/bank.ts }
nodes: { bank: 3, customer: 2 }
network: { profile: lan }
# Each seed draws other faults within these bounds.
chaos:
  until: 4s
  atOnce: { bank: 1 }
  strikes: 4..8
  lasting: 100ms..1s
  recovery: 100ms
  kinds: [kill, pause, partition]
finally: { settle: 6s }
expect:
  - always: a deposit is credited once
  - sometimes: confirmed
  - eventually: recovers # After the faults, every customer finishes.
  - eventually: converges # All replicas end with the same accounts.
    with: { state: { bank: [applied.state.accounts] } }
limits: { virtualTime: 1m } # Replicas never rest, so a run that hangs ends here.
