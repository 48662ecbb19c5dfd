# yaml-language-server: $schema=../scenario.schema.json
name: governance-attacks
about: Borrowed votes, spam, a copied proposal, a lowered quorum and forged orders of the council all fail, each for its own reason.
nodes: { validator: 4, light-client: 1 }
ledger:
  balances: { borrower: 500000, spammer: 5000, copier: 5000, clerk: 1000 }
  votingBlocks: 24
  lateQuorumBlocks: 0
  timelockBlocks: 8
simplex: { delta: 100ms }
chain: { statusEvery: 400ms }
lightClients:
  script:
    # A flash loan: stake that is bought after the snapshot has no vote.
    - { account: validator-00, label: reward, do: { propose: { title: Reward proposers, changes: { blockReward: 5 } } } }
    - { account: borrower, after: reward, do: { stake: 400000 } }
    - { account: borrower, do: { vote: { proposal: reward, choice: for } }, refused: noVotingStake }
    # The quorum falls to 10% during the vote. The proposal keeps that of its snapshot, so one vote of four does not pass it.
    - { account: validator-00, do: { vote: { proposal: reward, choice: for } } }
    - { account: validator-00, do: { vote: { proposal: reward, choice: for } }, refused: alreadyVoted }
    - account: validator-01
      after: reward
      label: lower
      do: { council: { signers: [council-a, council-b, council-c], schedule: { changes: { quorumBps: 1000 } } } }
    - { account: validator-01, when: { proposal: lower, is: executed }, do: { vote: { proposal: lower, choice: for } }, refused: votingClosed }
    - { account: validator-02, when: { proposal: reward, is: defeated }, do: { vote: { proposal: reward, choice: for } }, refused: votingClosed }
    # Spam: a proposal needs stake, and an account has one at a time.
    - { account: spammer, do: { propose: { changes: { minimumFee: 0 } } }, refused: belowThreshold }
    - { account: spammer, do: { stake: 1000 } }
    - { account: spammer, do: { propose: { changes: { minimumFee: 0 } } } }
    - { account: spammer, do: { propose: { changes: { minimumFee: 3 } } }, refused: alreadyProposing }
    # Front-running: a copy has an id of its own, so it does not block the original.
    - { account: copier, do: { stake: 1000 } }
    - { account: copier, label: copy, do: { propose: { title: Longer jail, changes: { jailBlocks: 700 } } } }
    - { account: validator-03, after: copy, do: { propose: { title: Longer jail, changes: { jailBlocks: 700 } } } }
    # The multisig: too few, one signer twice, a replayed nonce, and a signer that was removed.
    - { account: clerk, after: lower, do: { council: { signers: [council-a, council-b], cancel: lower } }, refused: tooFewApprovals }
    - { account: clerk, do: { council: { signers: [council-a, council-b, council-b], cancel: lower } }, refused: duplicateSigner }
    - { account: clerk, do: { council: { signers: [council-a, council-b, council-c], nonce: 0, cancel: lower } }, refused: wrongCouncilNonce }
    - account: clerk
      do: { council: { signers: [council-a, council-b, council-d], replace: { members: [council-a, council-b, council-d], threshold: 3 } } }
    - { account: clerk, do: { council: { signers: [council-a, council-b, council-c], cancel: lower } }, refused: notCouncillor }
    # Even the council waits for the timelock, so there is time to cancel its order.
    - { account: clerk, label: mint, do: { council: { signers: [council-a, council-b, council-d], schedule: { changes: { blockReward: 9999 } } } } }
    - { account: clerk, do: { council: { signers: [council-a, council-b, council-d], cancel: mint } } }
network: { profile: lan }
limits: { virtualTime: 5500ms }
expect:
  - always: every step of the script ends as it expects
  - sometimes: a proposal was defeated
  - sometimes: a proposal was cancelled
  - sometimes: a parameter changed
  - eventually: the script ends
