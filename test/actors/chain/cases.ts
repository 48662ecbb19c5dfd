/** What the tests of all systems need to know of the system `chain`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const quadratic = { model: 'bowl', dimensions: 4, rounds: 2 };

export const cases: SystemCases = {
  tour: { scenario: 'chain-drill' },
  appliedKeys: {
    chain: 'statusEvery snapshotEvery keepBlocks mempool checkpointFrom neverVoted',
    chainTraining: `dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features text testData testLabel
      inputs channels imageSize colour partitionBy partition alpha gamma model hidden dimensions drawnInBase tiedTwice start heldOutIsNew rate seed
      rounds localEpochs batch momentum roundTimeout reward deadlineBlocks watchers`,
    ledger: `rules open signatures validators stake stakes leaders turns balance balances supply council minimumFee
      feeBurnBps feeTreasuryBps blockReward epochBlocks unbondingBlocks stakePerPower minimumStake setSizeMax
      setSizeMin doubleVoteSlashBps downtimeSlashBps downtimeWindowTurns downtimeMissesMax jailBlocks
      proposalThreshold proposalDeposit votingBlocks quorumBps lateQuorumBlocks timelockBlocks
      reputationPeriodBlocks reputationDecay reputationTier market keys`,
    lightClients: 'witnesses transfers script',
    simplex: 'delta emptyBlockAfter steadyBlocks',
  },
  storingScenarios: { 'scenarios/training-on-chain.yaml': [], 'scenarios/validators-turn-over.yaml': [] },
  cuts: [
    {
      name: 'payments',
      words: {
        nodes: { validator: 4, 'light-client': 2 },
        lightClients: { transfers: { payers: 2, count: 3 } },
        limits: { virtualTime: '40s' },
      },
      goal: { kind: 'transfers-finished', count: 2 },
      midway: { observe: 'order-confirmed' },
      healsAfter: '15s',
      lasting: { 'validator-00': ['light-client', 'validator'], 'validator-01': ['light-client', 'validator'] },
      healing: { 'light-client-00': ['validator'] },
    },
    {
      name: 'chain-training',
      words: {
        nodes: { validator: 4, sponsor: 1, contributor: 3, 'light-client': 1 },
        limits: { virtualTime: '60s' },
        chainTraining: { model: 'bowl', rounds: 3, roundTimeout: '1s' },
      },
      goal: { kind: 'model-verified', count: 1, where: { round: 3 } },
      midway: { observe: 'job-round-closed' },
      healsAfter: '15s',
      lasting: {
        'validator-00': ['sponsor', 'contributor', 'light-client', 'validator'],
        'contributor-00': ['sponsor', 'validator'],
      },
      healing: { 'sponsor-00': ['validator', 'contributor', 'light-client'] },
    },
  ],
  idleCases: [
    idleCase(
      'a chain without a job or payers',
      { validator: 1, 'light-client': 1 },
      {},
      {
        chainTraining: { rounds: 1, reward: 5 },
        'lightClients.transfers': { count: 1, every: '1s', inFlight: 1, amount: 1 },
      },
    ),
    idleCase(
      'a job without light clients',
      { validator: 1, sponsor: 1, contributor: 1 },
      { chainTraining: quadratic },
      {
        chainTraining: { watchers: 0 },
      },
    ),
  ],
};
