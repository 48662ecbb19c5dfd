/** Work that is under way when the council pauses the chain for longer than any of its deadlines. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { clinic, clinicRun, lease, offering, shortTurns } from './owner-stories.ts';
import { settles, smallMarket, story } from './stories.ts';

const signers = ['council-a', 'council-b', 'council-c'];
const pauseBlocks = 50;

/** The sections of a scenario whose council orders a pause once the block `at` is final. */
const pausing = (base: { nodes: object; ledger?: object }, at: number) => ({
  nodes: { ...base.nodes, 'light-client': 1 },
  ledger: { ...base.ledger, council: { mayPause: true } },
  lightClients: {
    script: [
      { at, account: 'validator-00', do: { council: { signers, pause: true } } },
      { at: at + pauseBlocks, account: 'validator-00', do: { council: { signers, resume: true } } },
    ],
  },
});

type Seen = (kind: string) => Record<string, unknown>[];
const heightsOf = (seen: Seen, kind: string): number[] => seen(kind).map(({ height }) => Number(height));

/** Demands that the pause fell between the two events, and that only the order to resume was in its blocks. */
function expectPauseBetween(seen: Seen, begun: string, ended: string): void {
  const [paused, resumed] = [heightsOf(seen, 'chain-paused')[0]!, heightsOf(seen, 'chain-resumed')[0]!];
  expect(resumed - paused).toBeGreaterThan(pauseBlocks - 5);
  expect(heightsOf(seen, begun)[0]).toBeLessThanOrEqual(paused);
  expect(heightsOf(seen, ended).at(-1)).toBeGreaterThan(resumed);
  const during = seen('transaction-finalized').filter(
    ({ height }) => Number(height) > paused && Number(height) <= resumed,
  );
  expect(during.map(({ type }) => type)).toEqual(['council']);
  expect(new Set(seen('pause-noticed').map(({ isPaused }) => isPaused))).toEqual(new Set([true, false]));
}

const market = { ...smallMarket.ledger.market, leaseBlocks: 20, moveBlocks: 12, beaconBlocks: 12, sweepBlocks: 8 };
const tight = { ...smallMarket, ledger: { market } };
const rest = { limits: { virtualTime: '22s' }, expect: [...smallMarket.expect, settles] };

test.each([2, 4, 5, 6])('a job that a pause meets after block %i is finished and paid', async (at) => {
  const { seen, fields, honestLosses } = await story({ ...pausing(tight, at), ...rest }, { seed: 1 });
  expectPauseBetween(seen, 'job-drafted', 'lease-ended');
  expect(new Set(fields('lease-ended', 'outcome'))).toEqual(new Set(['paid']));
  expect(honestLosses).toEqual([]);
});

test('a dispute outlasts a pause, during which all parties and the validator lose power', async () => {
  const everyone = { validator: 'all', requester: 'all', provider: 'all', auditor: 'all' };
  const faults = [{ id: 'outage', at: { observe: 'chain-paused', after: '1s' }, powerOff: everyone, restart: '1s' }];
  const set = { 'market.strategies': { sponsors: { griefing: 1 } } };
  const { seen, honestLosses } = await story({ ...pausing(tight, 9), ...rest, faults }, { seed: 1, set });
  expectPauseBetween(seen, 'dispute-opened', 'dispute-resolved');
  expect(honestLosses).toEqual([]);
});

test('a data lease outlasts a pause', async () => {
  const calls = [...offering(), shortTurns, lease({ rounds: 6 }, '1s')];
  const { findings, seen, ends } = await clinicRun(calls, { ...pausing(clinic, 9), limits: { virtualTime: '22s' } });
  expect(findings).toEqual([]);
  expectPauseBetween(seen, 'data-lease-accepted', 'data-lease-ended');
  expect(ends).toEqual([[expect.anything(), 6, 0]]);
});

test("a sponsor's round loses no contributor to a pause", async () => {
  const { findings, observations } = await runScenario(
    {
      name: 'paused-rounds',
      ...pausing({ nodes: { validator: 1, sponsor: 1, contributor: 3 } }, 4),
      simplex: { steadyBlocks: true },
      chain: { statusEvery: '400ms' },
      chainTraining: { model: 'bowl', rounds: 4, roundTimeout: '2s', deadlineBlocks: 45 },
      network: { profile: 'lan' },
      limits: { virtualTime: '22s' },
      expect: [{ sometimes: 'a job finished' }],
    },
    { seed: 1 },
  );
  const seen: Seen = (kind) => observations.filter((one) => one.kind === kind).map(({ data }) => data);
  expect(findings).toEqual([]);
  expectPauseBetween(seen, 'job-posted', 'job-ended');
  expect(seen('job-round-closed').map(({ contributors }) => contributors)).toEqual([3, 3, 3, 3]);
});
