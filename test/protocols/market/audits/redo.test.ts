/** Under rules 2 the unaudited work of a convict is redone at its cost. A lease has 4 steps, and pays 400 tokens. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { entriesOf } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { isHolder, lacksRoomFor, marksMax, neededStatesOf } from '../../../../src/protocols/market/audits/unaudited.ts';
import { book, noProfits, statementsOf } from '../../../../src/protocols/market/economy/profits.ts';
import { convictsAreRedone } from '../../../../src/protocols/market/invariants/redo.ts';
import { stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { digest, violationsOf } from '../../chain/ledger/test-chain.ts';
import { historyOf, nameOf, TestMarket, truth } from '../test-market.ts';

/** False from the second lease on. */
const spoilt = historyOf(5);

/** `wen` is honest, and `wil` is convicted. */
class Redoing extends TestMarket {
  constructor(parameters: object = {}, stake = 100_000) {
    super({ rules: 2, newcomerSpeed: 200_000, leaseBlocks: 40, offerBlocks: 200, sweepBlocks: 1, ...parameters });
    this.call('wil', this.joinAsWorker('wil', { stake, node: 'provider-01' }));
  }

  leased(name: string, job: string): string {
    for (let { offer, offers } = this.job(job); offer?.worker !== digest(name); { offer, offers } = this.job(job)) {
      assert.equal(this.job(job).status, 'funded');
      if (offer === null) this.block();
      else this.call(nameOf(offer.worker), { type: 'decline', job, offer: offers });
    }
    return this.assigned(job);
  }

  /** The worker takes half of the lease's time, so that its measured speed stays. */
  finish(job: string, history = truth): void {
    this.until(this.job(job).lease!.beganAt + 19);
    this.revealed(history, this.committed(history, job));
    this.call('sponsor', { type: 'approve', job, lease: this.job(job).leases });
  }

  /** A job with a true lease of `wen`, and a false one of `wil`. */
  spoiltJob(): string {
    const job = this.funded();
    this.finish(this.leased('wen', job));
    this.finish(this.leased('wil', job), spoilt);
    return job;
  }

  /** In a job of its own, which is then cancelled. */
  convict(name = 'wil', about: 'lease' | 'delivery' = 'lease'): void {
    const job = this.leased(name, this.funded());
    this.revealed(historyOf(1), this.committed(historyOf(1), job));
    this.call('sponsor', { type: 'dispute', job, lease: 1, about });
    if (about === 'lease') this.argue(job, historyOf(1));
    else this.lapse(job);
    this.call('sponsor', { type: 'cancel', job });
  }

  /** Lets `wen` do the rest, and gives the job's end. */
  complete(job: string) {
    while (this.job(job).status === 'funded') this.finish(this.leased('wen', job));
    assert.deepEqual(this.violations(), []);
    assert.deepEqual(
      entriesOf(this.ledger.state).filter(([key]) => key.startsWith('market/marked')),
      [],
    );
    for (const name of ['wen', 'wil']) assert.deepEqual([this.member(name).locked, this.member(name).jobs], [0, []]);
    return this.events('job-closed').at(-1)!;
  }
}

const asWithoutCheater = { status: 'settled', artifact: stateDigest(truth[16]!), spent: 1_600 };

test.each(['lease', 'delivery'] as const)('a lost dispute about the %s sends a waiting job back', (about) => {
  const market = new Redoing();
  const job = market.spoiltJob();
  market.finish(market.leased('wen', job), spoilt);
  market.convict('wil', about);
  expect(market.events('job-rewound')).toMatchObject([{ job, lease: 2, done: 4, steps: 8, owed: 800, repaid: 800 }]);
  expect(market.complete(job)).toMatchObject(asWithoutCheater);
  expect([market.gain('wen'), market.member('wil').stake]).toEqual([5 * 400, 100_000 - 2_000 - 800]);
});

test('a lease whose auditors have only conceded is undone, and the property demands that', () => {
  const market = new Redoing({ probationLeases: 1, plantRateBps: 0 });
  const job = market.leased('wil', market.funded());
  market.committed(truth, job);
  market.giveSecrets();
  market.call('wil', market.showOf(job));
  market.find(job, { ann: digest('guess'), ben: digest('guess') });
  market.revealed(truth, job);
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  for (const name of ['ann', 'ben']) market.call(name, { type: 'attest', job, lease: 1, finding: 'sound' });
  for (const name of ['ann', 'ben']) market.call(name, market.update(name));
  market.convict();
  market.leased('wen', job);
  expect([market.job(job).done, market.violations()]).toEqual([0, []]);
  const unmended = market.observations.filter(({ kind }) => kind !== 'job-rewound');
  expect(violationsOf(convictsAreRedone, unmended)[0]).toContain('stays after the conviction');
});

test('under rules 1 the false work stays', () => {
  const market = new Redoing({ rules: 1 });
  const job = market.spoiltJob();
  market.convict();
  expect(market.job(job)).toMatchObject({ done: 8, artifact: stateDigest(spoilt[8]!) });
  expect(market.job(job)).not.toHaveProperty('unaudited');
});

test('a running last lease is paid but settles nothing, and the convict cannot withdraw before', () => {
  const market = new Redoing({ leaveBlocks: 1 });
  const job = market.spoiltJob();
  market.finish(market.leased('wen', job), spoilt);
  market.leased('wen', job);
  market.convict();
  expect(market.refuses('wil', { type: 'withdraw' })).toBe('dutiesOpen');
  market.finish(job, spoilt);
  expect(market.complete(job)).toMatchObject(asWithoutCheater);
  expect(market.gain('wen')).toBe(6 * 400);
  market.call('wil', { type: 'withdraw' });
});

test("the convict's own running lease is undone if no audit follows", () => {
  const market = new Redoing();
  const job = market.leased('wil', market.funded());
  market.convict();
  market.finish(job, historyOf(0));
  expect(market.events('job-rewound')).toMatchObject([{ done: 0, repaid: 400 }]);
  expect(market.complete(job)).toMatchObject(asWithoutCheater);
});

test('a worker that only falls silent keeps its work', () => {
  const market = new Redoing();
  const job = market.spoiltJob();
  market.lapse(market.leased('wil', job));
  expect(market.job(job).done).toBe(8);
});

test.each([
  [10_000, { ...asWithoutCheater, spent: 1_900 }],
  [0, { status: 'failed', reason: 'escrowSpent', done: 13, artifact: stateDigest(truth[13]!), refund: 0 }],
])('what a convict cannot repay comes from the reserve for audits, at %i bps', (auditPayBps, end) => {
  const market = new Redoing({ auditPayBps }, 2_100);
  const job = market.spoiltJob();
  market.leased('wen', job);
  market.convict();
  market.lapse(job);
  market.call('wen', market.update('wen'));
  expect(market.events('job-rewound')).toMatchObject([{ owed: 400, repaid: 100 }]);
  expect(market.complete(job)).toMatchObject(end);
});

test.each([
  ['lease', 800],
  ['delivery', 400],
] as const)('only a refuted worker repays more than its unaudited leases had locked: %s', (about, repaid) => {
  const market = new Redoing({ stakeBps: 5_000 });
  market.finish(market.leased('wil', market.spoiltJob()), spoilt);
  market.convict('wil', about);
  expect(market.events('job-rewound')).toMatchObject([{ owed: 800, repaid }]);
});

test('a job names the models that parties must keep, and has room for few', () => {
  const market = new Redoing();
  const job = market.job(market.spoiltJob());
  expect(neededStatesOf(job)).toEqual([8, 0, 4].map((step) => stateDigest(spoilt[step]!)));
  expect(['provider-00', 'provider-02'].map((node) => isHolder(job, node))).toEqual([true, false]);
  const full = { ...job, unaudited: Array.from({ length: marksMax }, () => job.unaudited![0]!) };
  expect(['wen', 'wil'].map((name) => lacksRoomFor(full, digest(name)))).toEqual([false, true]);
});

test('the accounts book a redone job as sound, and the property finds planted faults', () => {
  const market = new Redoing();
  const job = market.spoiltJob();
  market.convict();
  market.complete(job);
  const profits = noProfits();
  for (const name of ['sponsor', 'wil']) {
    book(profits, 'participant-declared', { name, account: digest(name), worth: 1, interestPpm: 0 });
  }
  book(profits, 'work-falsified', { account: digest('wil'), job, lease: 2 });
  for (const { kind, data } of market.observations) book(profits, kind, data);
  expect(statementsOf(profits)).toMatchObject([
    { received: 1_600, discrepancy: 0 },
    { slashed: 2_400, discrepancy: 0 },
  ]);
  expect(profits).toMatchObject({ spoiltJobs: 0, savedJobs: 1 });

  const violationBy = (change: ValueMap) =>
    violationsOf(
      convictsAreRedone,
      market.observations.map((one) =>
        one.kind === 'job-rewound' ? { ...one, data: { ...one.data, ...change } } : one,
      ),
    )[0];
  expect(violationBy({ job: digest('another') })).toContain('stays after the conviction');
  expect(violationBy({ lease: 1, worker: digest('wen') })).toContain('without a conviction');
  expect(violationBy({ done: 0 })).toContain('another model');
  expect(violationBy({ owed: 399 })).toContain('undone for 399, and had cost 400');
  expect(violationBy({ repaid: 401 })).toContain('repaid 401 for work that cost 400');
});
