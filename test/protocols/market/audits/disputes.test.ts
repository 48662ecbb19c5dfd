/** Bisection, the referee, and who pays. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { assertInline } from '../../../../src/host/frames.ts';
import { stateLimits, withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { uploadsMax } from '../../../../src/protocols/market/audits/disputes.ts';
import { partBytes, type CallOf } from '../../../../src/protocols/market/calls.ts';
import { uploadsKey, witnessKey } from '../../../../src/protocols/market/entries.ts';
import { nextPartOf } from '../../../../src/protocols/market/jobs/duties.ts';
import { digest } from '../../chain/ledger/test-chain.ts';
import { historyOf, TestMarket, truth } from '../test-market.ts';

const audited = { auditRateBps: 10_000, beaconPay: 0 };
const dispute = (job: string, about: CallOf<'dispute'>['about']): CallOf<'dispute'> => ({
  type: 'dispute',
  job,
  lease: 1,
  about,
});
const placeOf = (market: TestMarket, job: string, segment: number): number =>
  market.job(job).lease!.challenge!.segments.indexOf(segment);

test('the referee runs the first wrong step, after a logarithmic number of rounds', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 40 }), fc.nat(), (steps, any) => {
      const [market, wrong] = [new TestMarket(), any % steps];
      const history = historyOf(wrong);
      const job = market.revealed(history, market.committed(history, market.assigned(market.funded({ steps }))));
      market.call('sponsor', dispute(job, 'lease'));
      market.argue(job, history);
      expect(market.events('step-refereed').map(({ step }) => step)).toEqual([wrong]);
      expect(market.events('dispute-narrowed').length).toBeLessThanOrEqual(Math.ceil(Math.log2(steps)));
      expect([market.gain('wen'), market.gain('sponsor'), market.member('wen').standing]).toEqual([
        -8_000,
        2_000 - 8 * steps,
        'banned',
      ]);
      expect([market.statesOf(job).slice(-3), market.violations()]).toEqual([['disputed', 'resolved', 'funded'], []]);
    }),
    { numRuns: 8 },
  );
});

test('an honest worker wins against any choices, gets half of the deposit, and is paid', async () => {
  await fc.assert(
    fc.property(fc.nat(15), (step) => {
      const market = new TestMarket();
      const job = market.revealed();
      market.call('sponsor', dispute(job, 'lease'));
      market.argue(job, truth, historyOf(step));
      expect(market.refuses('sponsor', dispute(job, 'lease'))).toBe('alreadyReviewed');
      market.lapse(job);
      expect(market.statesOf(job).slice(-4)).toEqual(['disputed', 'resolved', 'accepted', 'settled']);
      expect([market.gain('wen'), market.gain('sponsor'), market.violations()]).toEqual([1_700, -200 - 128, []]);
    }),
    { numRuns: 4 },
  );
});

test('only the sponsor and the panel dispute, during the review, and each move has one sender and one turn', () => {
  const market = new TestMarket({ ...audited, samples: 1 });
  const job = market.committed();
  expect(market.refuses('sponsor', dispute(job, 'lease'))).toBe('wrongJobState');
  market.revealed(truth, job);
  expect([
    market.refuses('wen', dispute(job, 0)),
    market.refuses('ann', dispute(job, 'delivery')),
    market.refuses('ann', dispute(job, 1)),
  ]).toEqual(['noSeat', 'noSeat', 'unknownSegment']);
  market.call('ann', dispute(job, 0));
  const [, split] = market.moveOf(job, truth, truth);
  expect([market.refuses('ann', split), market.refuses('ben', dispute(job, 0))]).toEqual([
    'notOnTurn',
    'wrongJobState',
  ]);
  market.call('wen', split);
  market.call(...market.moveOf(job, truth, truth));
  expect(market.refuses('wen', split)).toBe('wrongMove');
  market.argue(job, truth);
  market.until(market.job(job).deadline);
  expect(market.refuses('sponsor', dispute(job, 'lease'))).toBe('deadlinePassed');
});

test('a friend that loses its dispute on purpose does not protect a cheater', () => {
  const [market, history] = [new TestMarket(audited), historyOf(5)];
  const job = market.revealed(history);
  market.call('ann', dispute(job, placeOf(market, job, 1)));
  market.call(...market.moveOf(job, history, truth));
  market.lapse(job);
  market.call('ben', dispute(job, placeOf(market, job, 1)));
  market.argue(job, history);
  expect(['wen', 'ann', 'ben'].map((name) => market.gain(name))).toEqual([100 - 8_000, -200, 2_000]);
});

test.each(['argues', 'is silent'])(
  'an auditor that confirmed a wrong segment is slashed with its worker, which %s',
  (how) => {
    const [market, history] = [new TestMarket(audited), historyOf(5)];
    const job = market.revealed(history);
    market.call('ann', { type: 'attest', job, lease: 1, finding: 'sound' });
    market.call('ben', dispute(job, placeOf(market, job, 1)));
    if (how === 'is silent') market.lapse(job);
    market.argue(job, history);
    expect(['wen', 'ann', 'ben'].map((name) => market.gain(name))).toEqual([-8_000, -4_000, 3_000]);
    expect([market.refuses('wen', market.update('wen')), market.violations()]).toEqual(['banned', []]);
  },
);

test('an auditor defends a sound segment when its worker fails to', () => {
  const market = new TestMarket(audited);
  const job = market.revealed();
  market.call('ann', { type: 'attest', job, lease: 1, finding: 'sound' });
  market.call('ben', dispute(job, 0));
  market.lapse(job);
  market.argue(job, truth);
  market.lapse(job);
  expect(['wen', 'ann', 'ben'].map((name) => market.gain(name))).toEqual([1_600, 180, -200]);
});

test('a false witness loses, and parts come whole and in order', () => {
  const market = new TestMarket({ ...audited, segments: 16 });
  const job = market.revealed();
  market.call('ann', dispute(job, 0));
  const bytes = new Uint8Array(partBytes + 1);
  const part = nextPartOf(market.job(job), bytes);
  expect([
    market.refuses('wen', { ...part, part: 1 }),
    market.refuses('wen', { ...part, chunks: part.chunks.slice(1) }),
  ]).toEqual(['wrongPart', 'wrongPart']);
  assertInline(part, () => 'a part');
  market.call('wen', part);
  market.call('wen', nextPartOf(market.job(job), bytes));
  expect([market.events('step-refereed')[0]!.found, market.gain('wen'), market.entry(witnessKey(job, 0))]).toEqual([
    null,
    -8_000,
    undefined,
  ]);
});

test('a sponsor can demand the result, and neither party gains by that', () => {
  const [delivered, withheld] = [new TestMarket(), new TestMarket()];
  const job = delivered.revealed();
  delivered.call('sponsor', dispute(job, 'delivery'));
  delivered.argue(job, truth);
  expect([delivered.entry(witnessKey(job, 0)), delivered.gain('wen'), delivered.gain('sponsor')]).toEqual([
    [truth[16]],
    1,
    -1 - 128,
  ]);
  withheld.call('sponsor', dispute(withheld.revealed(), 'delivery'));
  withheld.argue(job, historyOf(3));
  expect([withheld.events('lease-ended')[0]!.outcome, withheld.gain('wen')]).toEqual(['withheld', -8_000]);
});

test('a sponsor may demand the result again if another dispute has deleted it', () => {
  const market = new TestMarket(audited);
  const job = market.revealed();
  market.call('sponsor', dispute(job, 'delivery'));
  market.argue(job, truth);
  expect(market.refuses('sponsor', dispute(job, 'delivery'))).toBe('alreadyReviewed');
  market.call('ann', dispute(job, 0));
  market.argue(job, truth);
  market.call('sponsor', dispute(job, 'delivery'));
  market.argue(job, truth);
  expect([market.entry(witnessKey(job, 0)), market.violations()]).toEqual([[truth[16]], []]);
});

test('a full state refuses no move of a lease', () => {
  const market = new TestMarket(audited);
  const job = market.assigned();
  market.ledger = {
    ...market.ledger,
    state: withChanges(market.ledger.state, [[`owner/${digest('a')}`, 'x'.repeat(stateLimits.growth)]]),
  };
  expect(market.refuses('sponsor', market.draftOf())).toBe('stateFull');
  market.revealed(truth, market.committed(truth, job));
  market.call('ann', dispute(job, 0));
  market.argue(job, truth);
  market.lapse(job);
  expect(market.events('lease-ended')[0]!.outcome).toBe('paid');
});

test('a defender waits while other witnesses fill their places, and neither loses nor escapes by that', () => {
  const market = new TestMarket({ moveBlocks: 50, reviewBlocks: 50 });
  const jobs = Array.from({ length: uploadsMax + 1 }, (_, index) => {
    market.call('wen', { ...market.update('wen'), slots: index + 1 });
    return market.revealed();
  });
  const upload = (job: string) => market.call('wen', nextPartOf(market.job(job), new Uint8Array(partBytes + 1)));
  for (const job of jobs) market.call('sponsor', dispute(job, 'delivery'));
  for (const job of jobs) upload(job);
  const last = jobs.at(-1)!;
  expect(market.job(last)).toMatchObject({ status: 'disputed', parts: 0, deadline: market.height + 50 });
  for (const job of [jobs[0]!, last, last]) upload(job);
  expect(market.events('lease-ended')).toMatchObject([{ job: jobs[0] }, { job: last, outcome: 'withheld' }]);
  expect([market.entry(uploadsKey), market.violations()]).toEqual([jobs.slice(1, -1), []]);
});
