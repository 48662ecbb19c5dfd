name: replaced-vote-keys
about: >-
  A chain of 0.4.0 adopts rules 2, and two validators move to spare nodes with new vote keys, as in operate/runbook.md.
  The thief of the second key signs double votes for the epochs before and after that. Any node may be down or cut off
  meanwhile.
roles: { validator: ../canaries/keys/validator.ts }
nodes: { validator: 6, light-client: 3 }
simplex: { delta: 200ms, emptyBlockAfter: 300ms }
chain: { snapshotEvery: 8, keepBlocks: 8 }
ledger: { rules: 1, validators: 4, epochBlocks: 5, timelockBlocks: 1 }
wrap: { validator: { ids: [validator-02], as: key-thief } }
lightClients:
  transfers: { payers: 1, count: 10, every: 2s }
  script:
    - account: validator-00
      label: rules
      do: { council: { signers: [council-a, council-b, council-c], schedule: { changes: { ledgerRules: 2 } } } }
    - { account: validator-01, label: lost, when: { proposal: rules, is: executed }, do: { register: validator-04 } }
    - { at: 21, account: validator-02, after: lost, do: { register: validator-05 } }
disk: { save: 30ms }
chaos:
  until: 20s
  strikes: 8..24
  lasting: 100ms..6s
  kinds: [kill, powerOff, partition]
  atOnce: { validator: all, light-client: all }
finally: { settle: 30s }
expect:
  - always: a replaced vote key counts in no later epoch
  - eventually: the script ends
  - eventually: every transfer is confirmed
  - eventually: recovers
    with: { progress: { validator: block-finalized } }
  - sometimes: a double vote was slashed
