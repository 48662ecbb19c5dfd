/** Real providers and auditors under rules 2, with cheaters, kills and lost disks. */
import { expect, test } from 'vitest';
import { nothingLearned, settles, smallMarket, story } from './stories.ts';

const planting = { 'ledger.market.rules': 2, 'ledger.market.plantRateBps': 10_000 };
const settling = { limits: { virtualTime: '10s' }, expect: [...smallMarket.expect, settles] };

test('a plant costs its provider nothing, and leaves the model of a softmax job as it is', async () => {
  const job = { ...settling, market: { jobs: 1, steps: 5, kind: 'softmax' }, requesters: { batch: 8 } };
  const set = { ...planting, 'ledger.market.segments': 3, 'ledger.market.samples': 3 };
  const planted = await story(job, { seed: 1, set });
  const plain = await story(job, {
    seed: 1,
    set: { ...set, 'ledger.market.plantRateBps': 0, 'ledger.market.allowProfitableCheating': true },
  });
  const providersGas = ({ seen }: typeof plain) =>
    seen('effort-spent').filter(({ on }) => on === 'training' || on === 'opening');
  expect(planted.fields('trial-ended', 'plant')).toEqual([expect.any(Number)]);
  expect(plain.fields('trial-ended', 'plant')).toEqual([null]);
  expect(planted.fields('lease-checked', 'isSound').slice(0, 2)).toEqual([null, null]);
  expect(planted.fields('lease-attested', 'finding')).toEqual(['sound', 'sound']);
  expect(planted.honestLosses).toEqual([]);
  expect(planted.fields('job-concluded', 'state')).toEqual(plain.fields('job-concluded', 'state'));
  expect(providersGas(planted)).toMatchObject([{ on: 'training' }]);
  expect(providersGas(planted)).toEqual(providersGas(plain));
});

test.each([
  ['provider', 'challenge-drawn'],
  ['provider', 'checkpoints-shown'],
  ['provider', 'finding-unsealed'],
  ['auditor', 'lease-checked'],
  ['auditor', 'finding-sealed'],
])('the role %s finishes a trial after it has lost its disk at %s', async (role, observe) => {
  const nodes = { [role]: 'all' };
  const faults = [
    { id: 'rot', at: '1ms', disk: { nodes, bitRot: '100%' } },
    { id: 'kill', at: { observe }, kill: nodes, restart: '200ms' },
  ];
  const set = { ...planting, 'ledger.market.reviewBlocks': 60 };
  const { fields, honestLosses, seed } = await story({ ...settling, faults }, { set });
  expect([fields('lease-attested', 'finding'), honestLosses], seed).toEqual([['sound', 'sound'], []]);
});

test('an auditor that is killed after its seal loses 0.5 % of its stake', async () => {
  const faults = [{ id: 'kill', at: { observe: 'finding-sealed' }, kill: { auditor: 'all' } }];
  const set = { ...planting, 'ledger.market.moveBlocks': 12, 'ledger.market.fineBps': 1_000_000 };
  const { honestLosses, seed } = await story({ ...settling, faults }, { set });
  expect(honestLosses, seed).toMatchObject([{ amount: 100 }, { amount: 100 }]);
});

test.each([
  ['lazy-verifier', 4 * 400],
  ['alarmist', 4 * 400],
  ['griefing', 4 * 400],
  ['front-runner', 100],
  ['secretive', 100],
])('an auditor that is %s gets no pay, and loses %i', async (strategy, loss) => {
  const set = { ...planting, 'ledger.market.moveBlocks': 12, 'market.strategies': { auditors: { [strategy]: 1 } } };
  const { fields, honestLosses, seed } = await story(settling, { set });
  expect([fields('market-charged', 'amount').at(-1), honestLosses], seed).toEqual([loss, []]);
  expect(
    fields('market-paid', 'for').filter((earning) => earning === 'audit'),
    seed,
  ).toHaveLength(1);
});

test.each([
  ['lazy', 'refuted'],
  ['non-planter', 'unrevealed'],
])('the lease of a provider that is %s ends %s', async (strategy, outcome) => {
  const tactics = strategy === 'lazy' ? { patient: false } : {};
  const market = { ...smallMarket.market, strategies: { workers: { [strategy]: 1 } }, tactics };
  const { fields, honestLosses, seed } = await story(
    { market },
    { set: { ...planting, 'ledger.market.moveBlocks': 12 } },
    nothingLearned,
  );
  expect([fields('lease-ended', 'outcome')[0], honestLosses], seed).toEqual([outcome, []]);
});
