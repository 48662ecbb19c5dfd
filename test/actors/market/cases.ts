/** What the tests of all systems need to know of the system `market`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';
import { clinic, inRound, lease, offering } from './clinic.ts';

const market = {
  simplex: { steadyBlocks: true },
  network: { profile: 'lan' },
  ledger: { market: { auditRateBps: 10_000, segments: 2, samples: 2, beaconMembers: 2, stakeBps: 40_000 } },
};
const traders = { validator: 1, requester: 1, provider: 1, auditor: 2 };

export const cases: SystemCases = {
  tour: { scenario: 'marketplace' },
  appliedKeys: {
    market: `jobs kind steps stepGas price baseFeeMax speedMin lifeBlocks jobsPerBlock surge recheck cost
      checkCost worth interestPpm slots workerStake auditorStake credits strategies tactics`,
    marketplace: 'sponsors workers auditors speed speedSpread outages outageBlocks deaths control dealerJobs',
    owner: 'models trainer foreignWeights policy score roundGflopMax',
    requesters: `dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features testData testLabel
      inputs channels imageSize colour tables seed batch hidden rate inFlight purpose retention revokeAt
      leaseTestData tuning`,
  },
  storingScenarios: {
    'scenarios/data-stays-home.yaml': [],
    'scenarios/first-job.yaml': [],
    'scenarios/lazy-workers.yaml': [],
    'scenarios/marketplace.yaml': [],
    'scenarios/three-owners.yaml': [],
    'scenarios/withheld-rounds.yaml': [],
  },
  rolesWithoutMessages: ['marketplace'],
  cuts: [
    {
      name: 'data lease',
      words: {
        ...clinic,
        operate: [...offering(), lease({}, { observe: 'product-offered' })],
        limits: { virtualTime: '30s' },
      },
      goal: { kind: 'data-round-paid', count: 2 },
      midway: inRound(1),
      healsAfter: '2s',
      lasting: {},
      healing: { 'owner-00': ['validator', 'requester'] },
    },
    {
      name: 'market',
      words: {
        nodes: { validator: 4, requester: 1, provider: 2, auditor: 3 },
        simplex: { steadyBlocks: true },
        ledger: { market: {} },
        market: { jobs: 1, kind: 'softmax', steps: 16 },
        limits: { virtualTime: '5m' },
      },
      goal: { kind: 'job-evaluated', count: 1 },
      midway: { observe: 'lease-begun' },
      healsAfter: '5s',
      lasting: {
        'validator-00': ['requester', 'provider', 'auditor'],
        'provider-00': ['requester', 'auditor', 'validator'],
        'provider-01': ['requester', 'auditor'],
        'auditor-00': ['requester', 'provider', 'validator'],
      },
      healing: { 'requester-00': ['validator', 'provider', 'auditor'] },
    },
  ],
  idleCases: [
    idleCase(
      'a market without jobs',
      traders,
      { ...market, market: { jobs: 0 }, requesters: { tables: { mine: { dataset: 'digits' } } } },
      {
        requesters: { inFlight: 1 },
        'requesters.tables.mine': {
          decimal: 'comma',
          person: 'off',
          categories: ['a'],
          inputs: 'a',
          colour: 'grey',
          missing: 'skip',
          targets: 'raw',
        },
        market: { jobsPerBlock: 1 },
      },
    ),
    idleCase(
      'a marketplace of honest workers',
      { marketplace: 1 },
      { ledger: market.ledger, market: { jobs: 2 } },
      {
        marketplace: { outageBlocks: 1 },
        'market.surge': { at: 1, blocks: 1 },
        'market.tactics': { identities: 2, bank: 0, skip: '50%', patient: false, cautious: true },
      },
    ),
    idleCase(
      'a market of surrogates',
      traders,
      { ...market, market: { jobs: 1, steps: 2 } },
      {
        requesters: { dataset: 'numpy:keras.npz', batch: 1, rate: 1, hidden: 1 },
      },
    ),
    idleCase(
      'a market of softmax jobs',
      traders,
      {
        ...market,
        market: { jobs: 1, steps: 2, kind: 'softmax', workerStake: 20_000 },
        requesters: { batch: 1 },
      },
      { requesters: { hidden: 1 }, market: { stepGas: 1_000 } },
    ),
  ],
};
