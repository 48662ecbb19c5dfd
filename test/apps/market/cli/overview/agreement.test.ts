/** The overview that events give equals the one that the state gives, and both account for every minted token. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import seedrandom from 'seedrandom';
import { expect, test } from 'vitest';
import { totalOf } from '../../../../../src/actors/chain/explorer/balances.ts';
import { chainOf } from '../../../../../src/actors/chain/explorer/cells.ts';
import { History } from '../../../../../src/actors/chain/explorer/history.ts';
import type { JobSummary } from '../../../../../src/actors/chain/explorer/job-summary.ts';
import { overviewOfRun } from '../../../../../src/actors/market/explorer/from-events.ts';
import type { Overview, WorkLease } from '../../../../../src/actors/market/explorer/overview.ts';
import { productsTable } from '../../../../../src/actors/market/explorer/tables.ts';
import { entrySchemaOf } from '../../../../../src/apps/chain/cli/entry-schemas.ts';
import { stateOf } from '../../../../../src/apps/chain/cli/state.ts';
import { marketView } from '../../../../../src/apps/market/cli/chain/market.ts';
import { overviewOfState } from '../../../../../src/apps/market/cli/overview/from-state.ts';
import type { Value } from '../../../../../src/kernel/codec.ts';
import { toBigInt } from '../../../../../src/kernel/numbers/integers.ts';
import { supplyKey } from '../../../../../src/protocols/chain/ledger/entries.ts';
import { entriesOf } from '../../../../../src/protocols/chain/ledger/state-tree.ts';
import type { Call } from '../../../../../src/protocols/market/calls.ts';
import { digest, doubleVote, v0, type TestChain } from '../../../../protocols/chain/ledger/test-chain.ts';
import { TestDisputes } from '../../../../protocols/market/data-leases/test-disputes.ts';
import { lease, movesTo, product, TestLeases } from '../../../../protocols/market/data-leases/test-leases.ts';
import { callOf, type Pick } from '../../../../protocols/market/random-calls.ts';
import { historyOf, names, TestMarket } from '../../../../protocols/market/test-market.ts';

function checked(key: string, value: Value): never {
  if (value !== null) Schema.decodeUnknownSync(entrySchemaOf(key, [marketView]))(value);
  return value as never;
}

const ofState = ({ ledger, height }: TestChain): Overview =>
  overviewOfState(stateOf(new Map(entriesOf(ledger.state)), height, { checked }), [marketView], new Map());

function ofEvents({ observations }: TestChain): Overview {
  const history = new History(new Set());
  for (const [sequence, observation] of observations.entries()) history.observe({ ...observation, sequence });
  return overviewOfRun(chainOf(history));
}

/** The state says more of what a job waits for, and less of its end. */
const common = (job: JobSummary) => ({ ...job, waitsFor: job.waitsFor !== null, reason: null, endedAt: null });
const running = (leases: readonly WorkLease[]) =>
  new Set(leases.filter(({ outcome }) => outcome === 'running').map((one) => ({ ...one, checks: [] })));

function expectAgreement(chain: TestChain): Overview {
  const [state, events] = [ofState(chain), ofEvents(chain)];
  const { minted, treasury, burned } = chain.entry(supplyKey);
  const held = [...state.balances.byAccount.values()].reduce((sum, balance) => sum + totalOf(balance), 0n);
  expect(held + toBigInt(treasury) + toBigInt(burned)).toBe(toBigInt(minted));
  // A test's chain does not report its genesis.
  const paid = new Set(chain.events('balance-changed').map(({ account }) => account));
  const staked = new Set(chain.events('stake-changed').map(({ account }) => account));
  for (const [account, { free, bonded, ...locked }] of state.balances.byAccount) {
    const reported = { free: paid.has(account) ? free : 0n, bonded: staked.has(account) ? bonded : 0n };
    expect(events.balances.of(account)).toEqual({ ...locked, ...reported });
  }
  for (const job of state.jobs) expect(common(events.jobs.find((one) => one.job === job.job)!)).toEqual(common(job));
  expect(running(events.workLeases)).toEqual(running(state.workLeases));
  expect(new Set(events.members)).toEqual(new Set(state.members));
  expect(state).toMatchObject({ dataLeases: events.dataLeases, products: events.products });
  return events;
}

test.each([1, 2])('in random histories under rules %i', async (rules) => {
  expect.hasAssertions();
  await fc.assert(
    fc.property(fc.noShrink(fc.nat()), (seed) => {
      const random = seedrandom(String(seed));
      const pick: Pick = (items) => items[Math.floor(random() * items.length)]!;
      const market = new TestMarket({ auditRateBps: 5_000, rules, newcomerSpeed: 1_000_000, sweepBlocks: 4 });
      const sent: Call[] = [];
      while (market.height < 80) {
        const calls = names.flatMap((name) =>
          [callOf(market, name, sent, pick) ?? []].flat().map((call) => ({ name, call })),
        );
        sent.push(...calls.map(({ call }) => call));
        market.block(calls.map(({ name, call }) => market.transaction(name, { type: 'market', call })));
        if (market.height % 4 === 0) expectAgreement(market);
      }
    }),
    { numRuns: 2 },
  );
});

test('when a conviction undoes a paid lease', () => {
  const market = new TestMarket({ rules: 2, newcomerSpeed: 1_000_000 });
  const job = market.revealed();
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  const spoilt = historyOf(5);
  market.revealed(spoilt, market.committed(spoilt, market.assigned(job)));
  market.call('sponsor', { type: 'dispute', job, lease: 2, about: 'lease' });
  expect(expectAgreement(market).balances.of(digest('sponsor')).deposits).toBeGreaterThan(0n);
  market.argue(job, spoilt);
  expect(expectAgreement(market)).toMatchObject({
    jobs: [{ done: 0, spent: 0n }],
    workLeases: [{ outcome: 'undone' }, { outcome: 'refuted', checks: ['dispute (lease)'] }],
  });
});

test.each([
  [10_000, ['audit (probation)', 'planted error (missed by 0)', 'sound', 'sound']],
  [0, ['audit (probation)', 'sound', 'sound']],
])('in an audit with plantRateBps %i', (plantRateBps, checks) => {
  const market = new TestMarket({ rules: 2, probationLeases: 1, plantRateBps });
  market.revealed();
  expect(expectAgreement(market).workLeases).toMatchObject([{ checks }]);
});

test('when an auditor misses a planted error', () => {
  const market = new TestMarket({ rules: 2, probationLeases: 1, plantRateBps: 10_000 });
  const job = market.committed();
  market.giveSecrets();
  market.call('wen', market.showOf(job));
  const roots = Object.entries({ ann: market.rootOf(job), ben: market.job(job).lease!.trial!.shown });
  market.calls(roots.map(([name, root]) => [name, market.sealOf(name, job, root)]));
  market.calls(roots.map(([name, root]) => [name, market.unsealOf(job, root)]));
  market.call('wen', market.revealOf(job));
  expect(expectAgreement(market).workLeases[0]!.checks).toContain('planted error (missed by 1)');
});

test('in every state of a lease of data', () => {
  for (const moves of Object.values(movesTo)) expectAgreement(new TestLeases(moves));
  const chain = new TestLeases(movesTo.paid);
  chain.call('requester', { type: 'cancel-lease', lease });
  chain.call('owner', { type: 'withdraw-product', product });
  expect(expectAgreement(chain)).toMatchObject({ jobs: [{ spent: 101n + 50n, reason: 'byRequester' }], products: [] });
});

test.each([
  ['-', '400', 25],
  ['++', '400', 25],
  ['---', '299', 0],
])('after the findings %s in a disputed round', (findings, stake, reputation) => {
  const chain = new TestDisputes({ moves: movesTo.lastDelivered });
  expectAgreement(chain);
  chain.disputeWith(findings);

  for (const overview of [expectAgreement(chain), ofState(chain)]) {
    const { columns, rows } = productsTable(overview, overview.products);
    expect(JSON.stringify(rows[0]![columns.indexOf('stake')])).toContain(stake);
    expect(rows[0]![columns.indexOf('reputation')]).toBe(reputation);
  }
});

test('with a job in rounds, a proposal, and a slash of unbonding stake', () => {
  const chain = new TestLeases();
  const [model, update] = [digest('model'), digest('update')];
  const job = chain.send('requester', { type: 'post-job', model, rounds: 3, reward: 70, deadline: 9 });
  chain.send('owner', { type: 'contribute', job, round: 1, base: model, update, samples: 1 });
  chain.send('requester', { type: 'close-round', job, round: 1, model: update, accepted: [digest('owner')] });
  chain.send(v0, { type: 'propose', title: 'Fees', changes: [{ parameter: 'minimumFee', value: 2 }] });
  chain.send(v0, { type: 'unstake', amount: Number(chain.bonded(v0)) - 1 });
  chain.block([], [doubleVote(v0, 0)]);
  expect(expectAgreement(chain).jobs).toMatchObject([{ done: 1, escrow: 140n }]);
  chain.until(9);
  expect(expectAgreement(chain).jobs).toMatchObject([{ status: 'expired', escrow: 0n, spent: 70n }]);
});
