/** The parties under faults and with every strategy. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { drawSeed, nothingLearned, settles, smallMarket, story } from './stories.ts';

const seeds = (length: number): number[] => Array.from({ length }, drawSeed);
const paid = { always: 'every honest worker is paid' };
const rules = (changes: object) =>
  Object.fromEntries(Object.entries(changes).map(([name, value]) => [`ledger.market.${name}`, value]));
const ample = { offerBlocks: 60, reviewBlocks: 120, beaconBlocks: 60, sweepBlocks: 200 };

/**
 * A cheater makes honest auditors challenge, and a griefer makes honest workers defend. The fixed seed interrupts an
 * erasure.
 */
test.each([460_375, ...seeds(4)])(
  'no honest party loses a token by kills and power cuts, with seed %i',
  async (seed) => {
    const { honestLosses } = await story(
      {
        nodes: { validator: 1, requester: 2, provider: 3, auditor: 3 },
        device: { speed: '2 MFLOP/s' },
        disk: { save: '30ms' },
        market: {
          jobs: 4,
          jobsPerBlock: 4,
          steps: 8,
          stepGas: 100_000,
          recheck: '50%',
          tactics: { patient: false },
          strategies: { workers: { lazy: 1 }, sponsors: { griefing: 1 } },
        },
        chaos: {
          until: '16s',
          strikes: '40..60',
          lasting: '50ms..1s',
          kinds: ['kill', 'powerOff', 'tornWrites', 'compute'],
          swarm: '0%',
          atOnce: { requester: 'all', provider: 'all', auditor: 'all' },
          at: ['order-signed', 'effort-spent', 'lease-checked', 'dispute-narrowed'],
        },
        limits: { virtualTime: '36s' },
        expect: [...smallMarket.expect, paid, settles],
      },
      { seed, set: rules(ample) },
    );
    expect(honestLosses).toEqual([]);
  },
);

test.each(['requester', 'provider', 'auditor'])(
  'the role %s finishes a dispute after it has lost its disk',
  async (role) => {
    const nodes = { [role]: 'all' };
    const { fields, seed } = await story(
      {
        faults: [
          { id: 'rot', at: '1ms', disk: { nodes, bitRot: '100%' } },
          { id: 'kill', at: { observe: 'dispute-opened' }, kill: nodes, restart: '200ms' },
        ],
        limits: { virtualTime: '12s' },
        expect: [...smallMarket.expect, settles],
      },
      {
        set: {
          'market.strategies': role === 'requester' ? { sponsors: { griefing: 1 } } : { auditors: { griefing: 1 } },
        },
      },
    );
    expect([fields('dispute-resolved', 'by'), fields('lease-ended', 'outcome')], seed).toEqual([['referee'], ['paid']]);
  },
);

test('the first scenario of the manual passes', async () => {
  const [manual, seed] = [
    readFileSync(new URL('../../../docs/systems/market/README.md', import.meta.url), 'utf8'),
    drawSeed(),
  ];
  expect(
    (await runScenario(/```yaml\n([^`]*)```/u.exec(manual)![1]!, { seed, records: [] })).findings,
    `seed ${seed}`,
  ).toEqual([]);
});

test('parties that miss their deadlines pay for it, and return', async () => {
  const { seen, fields, seed } = await story(
    {
      nodes: { validator: 1, requester: 1, provider: 1, auditor: 3 },
      faults: [
        { id: 'worker', at: { observe: 'lease-begun' }, kill: { id: 'provider-00' }, restart: '3s' },
        { id: 'auditor', at: { observe: 'lease-committed' }, kill: { id: 'auditor-00' }, restart: '2s' },
      ],
      limits: { virtualTime: '16s' },
      expect: [...smallMarket.expect, settles],
    },
    { set: rules({ leaseBlocks: 8, beaconBlocks: 5, beaconMembers: 3, sweepBlocks: 8 }) },
  );
  expect(fields('lease-ended', 'outcome'), seed).toEqual(['silent', 'paid']);
  expect(fields('member-moved', 'to'), seed).toEqual(['paused', 'active', 'paused', 'active']);
  expect(seen('member-staked'), seed).toHaveLength(2);
});

test('a faster device is measured as faster, and gets longer leases', async () => {
  const { seen, seed } = await story(
    {
      nodes: { validator: 1, requester: 2, provider: 2, auditor: 2 },
      device: { speed: '4 MFLOP/s', spread: 0 },
      faults: [{ id: 'slow', at: '1ms', slow: { nodes: { id: 'provider-01' }, factor: 8 } }],
      market: { jobs: 2, jobsPerBlock: 2, steps: 400, stepGas: 100_000, workerStake: 400_000 },
      limits: { virtualTime: '30s' },
    },
    { set: rules({ ...ample, leaseBlocks: 20, newcomerSpeed: 100_000 }) },
  );
  const [fast, slow] = ['provider-00', 'provider-01'].map((name) => {
    const { account } = seen('participant-declared').find((data) => data['name'] === name)!;
    return Math.max(
      ...seen('lease-begun')
        .filter(({ worker }) => worker === account)
        .map(({ steps }) => Number(steps)),
    );
  });
  expect(slow, seed).toBeGreaterThan(0);
  expect(fast, seed).toBeGreaterThan(3 * slow!);
});

test('a banned cheater takes the rest of its stake back', async () => {
  const set = {
    'market.strategies.workers.lazy': 1,
    'market.tactics.patient': false,
    'market.workerStake': 2_000,
    'ledger.market.leaveBlocks': 3,
  };
  const { fields, seed } = await story({}, { set }, nothingLearned);
  expect(fields('member-withdrew', 'amount'), seed).toEqual([2_000 - 4 * 400]);
});

test('a model of many parts is delivered on the chain', async () => {
  const { seen, fields, seed } = await story({
    market: { jobs: 1, kind: 'softmax', steps: 4 },
    requesters: { batch: 4 },
    faults: [
      { id: 'cut', at: { observe: 'lease-committed' }, gate: { from: { provider: 'all' }, to: { requester: 'all' } } },
    ],
    limits: { virtualTime: '8s' },
  });
  expect(seen('job-moved').filter(({ to }) => to === 'disputed').length, seed).toBeGreaterThan(4);
  expect(fields('job-evaluated', 'state'), seed).toEqual(fields('lease-revealed', 'result'));
  expect(fields('job-closed', 'status'), seed).toEqual(['settled']);
});

test.each(seeds(1))('honest workers are paid beside every strategy on a wide network, with seed %i', async (seed) => {
  const { honestLosses, fields } = await story(
    {
      nodes: { validator: 4, requester: 3, provider: 8, auditor: 6 },
      network: { profile: 'wan' },
      chain: {},
      market: {
        jobs: 9,
        jobsPerBlock: 9,
        steps: 4,
        stepGas: 100_000,
        workerStake: 4_000,
        tactics: { patient: false, cautious: seed % 2 === 0, bank: 0, identities: 1, skip: '50%' },
        strategies: {
          sponsors: { silent: 1, griefing: 1 },
          workers: { lazy: 1, colluding: 1, griefing: 1, hoarding: 1, sybil: 1, 'front-runner': 1 },
          auditors: { colluding: 1, griefing: 1, 'lazy-verifier': 1, 'front-runner': 1 },
        },
      },
      limits: { virtualTime: '50s' },
      expect: [...smallMarket.expect, paid, { sometimes: 'a participant cheated' }],
    },
    { seed, set: rules({ offerBlocks: 30, reviewBlocks: 45, leaseBlocks: 30, panel: 5 }) },
  );
  expect(honestLosses).toEqual([]);
  expect(fields('lease-ended', 'outcome')).toContain('paid');
});
