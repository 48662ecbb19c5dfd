# yaml-language-server: $schema=../scenario.schema.json
name: late-quorum-swing
about: >-
  A whale gives its own proposal a quorum just before the vote ends. The vote is extended, and the validators defeat the proposal after
  its first deadline. They pass another one, which changes the fee at one height everywhere.
nodes: { validator: 4, light-client: 1 }
ledger: { balances: { whale: 100000 }, votingBlocks: 10, lateQuorumBlocks: 12, timelockBlocks: 3 }
simplex: { delta: 100ms }
chain: { statusEvery: 400ms }
lightClients:
  script:
    - { account: whale, do: { stake: 30000 } }
    - { account: whale, label: grab, do: { propose: { title: Only whales may propose, changes: { proposalThreshold: 30000 } } } }
    - { account: whale, label: swing, when: { proposal: grab, blocksLeft: 3 }, do: { vote: { proposal: grab, choice: for } } }
    - { account: validator-00, after: swing, label: fee, do: { propose: { title: Double the fee, changes: { minimumFee: 2 } } } }
    - { account: validator-00, do: { vote: { proposal: fee, choice: for } } }
    - { account: validator-01, do: { vote: { proposal: fee, choice: for } } }
    - { account: validator-02, do: { vote: { proposal: fee, choice: for } } }
    - { account: validator-00, when: { proposal: grab, blocksLeft: 6 }, do: { vote: { proposal: grab, choice: against } } }
    - { account: validator-01, when: { proposal: grab, blocksLeft: 6 }, do: { vote: { proposal: grab, choice: against } } }
    - { account: validator-02, when: { proposal: grab, blocksLeft: 6 }, do: { vote: { proposal: grab, choice: against } } }
    - { account: validator-03, after: fee, when: { proposal: grab, blocksLeft: 6 }, do: { vote: { proposal: grab, choice: against } } }
    - { account: whale, when: { proposal: grab, is: defeated }, do: { unstake: 30000 } }
    - { account: validator-03, when: { proposal: fee, is: executed }, do: { transfer: { to: whale, amount: 1 } } }
network: { profile: lan }
limits: { virtualTime: 6500ms }
expect:
  - always: every step of the script ends as it expects
  - sometimes: a vote was extended by a late quorum
  - sometimes: a proposal was defeated
  - sometimes: a parameter changed
  - eventually: the script ends
