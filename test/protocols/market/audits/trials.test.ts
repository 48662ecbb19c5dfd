/** Planted errors and sealed findings. A lease pays 1,600 and locks 8,000; an audit pays 80. An auditor stakes 20,000. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { plantOf, withPlantedError } from '../../../../src/protocols/market/audits/seals.ts';
import { shirkingOf } from '../../../../src/protocols/market/economy/shirking.ts';
import { marketKey } from '../../../../src/protocols/market/entries.ts';
import { isAwaited } from '../../../../src/protocols/market/exchange/rules.ts';
import { auditorsLoseForCause, auditorsLoseShares } from '../../../../src/protocols/market/invariants/audits.ts';
import {
  findingsAreBlind,
  onlyCheckingIsPaid,
  plantsAreDrawn,
} from '../../../../src/protocols/market/invariants/trials.ts';
import { stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { digest, TestChain, violationsOf } from '../../chain/ledger/test-chain.ts';
import { historyOf, TestMarket, truth } from '../test-market.ts';

const always = 10_000;
/** False in its second segment. */
const fraud = historyOf(5);

class Trial extends TestMarket {
  readonly id: string;
  readonly of: { readonly job: string; readonly lease: number };

  constructor(plantRateBps: number, history = truth, parameters: object = {}, auditorCount = 2) {
    super({ rules: 2, auditRateBps: always, plantRateBps, beaconPay: 0, ...parameters }, auditorCount);
    this.id = this.committed(history);
    this.of = { job: this.id, lease: 1 };
    this.giveSecrets();
  }

  /** Gives the root of what the worker has shown. */
  show(history = truth, plant = this.plantIn(this.id)): string {
    this.call('wen', this.showOf(this.id, history, plant));
    return this.job(this.id).lease!.trial!.shown!;
  }

  approved(): void {
    this.revealed(truth, this.id);
    this.call('sponsor', { type: 'approve', ...this.of });
  }

  disputed(name: string, defended: Uint8Array[]): void {
    const about = this.job(this.id).lease!.challenge!.segments.indexOf(1);
    this.call(name, { type: 'dispute', ...this.of, about });
    this.argue(this.id, defended);
  }

  /** How the lease ended, and the gains of the worker and of both auditors. */
  end(): unknown[] {
    assert.deepEqual(this.violations(), []);
    return [this.events('lease-ended')[0]?.outcome, ...['wen', 'ann', 'ben'].map((name) => this.gain(name))];
  }
}

/** `ben` seals what was shown, which has a plant. */
function withLazyAuditor(parameters: object = {}): Trial {
  const trial = new Trial(always, truth, parameters);
  trial.find(trial.id, { ben: trial.show(), ann: trial.rootOf(trial.id) });
  trial.approved();
  return trial;
}

test('rules 1 have the genesis of a market without the option, and rules 2 have defaults of their own', () => {
  expect(new TestChain({ market: { rules: 1 } }).ledger.digest).toBe(new TestChain({ market: {} }).ledger.digest);
  const chosen = new TestChain({ market: { rules: 2, stakeBps: 3_000_000 } }).entry(marketKey);
  expect(chosen).toMatchObject({ auditRateBps: 1_000, stakeBps: 3_000_000, plantRateBps: 10_000, fineBps: 40_000 });
  expect(() => new TestChain({ market: { fineBps: 1 } })).toThrow('belongs to rules 2');
  expect(() => new TestChain({ market: { rules: 2, plantRateBps: 0 } })).toThrow('not checking would pay');
  expect(() => new TestChain({ market: { rules: 2, segments: 9 } })).toThrow('set both to 8');
});

test.each([0, always])('with plantRateBps %i, all honest parties are paid and the model is true', (rate) => {
  const trial = new Trial(rate);
  trial.approved();
  expect(trial.end()).toEqual(['paid', 1_600, 80, 80]);
  expect(trial.job(trial.id).artifact).toBe(stateDigest(truth[16]!));
});

test('an auditor that confirms a plant is fined, whether it concedes, disputes or falls silent', () => {
  const [concedes, disputes, silent] = [withLazyAuditor(), withLazyAuditor(), withLazyAuditor()];
  expect(concedes.refuses('ben', { type: 'attest', ...concedes.of, finding: 'unavailable' })).toBe('notCommitted');
  concedes.call('ben', { type: 'attest', ...concedes.of, finding: 'sound' });
  expect(concedes.end()).toEqual(['paid', 1_600, 80, -4_000]);
  disputes.disputed('ben', truth);
  expect(disputes.end()).toEqual(['paid', 1_700, 80, -4_200]);
  silent.lapse(silent.id);
  expect(silent.end()).toEqual(['paid', 1_600, 80, -100 - 3_980]);
});

test.each([
  [10_000, 1_600],
  [1_000_000, 4_000],
])('with fineBps %i a fine is %i, and never above a fifth of the stake', (fineBps, fine) => {
  const trial = withLazyAuditor({ fineBps });
  trial.call('ben', { type: 'attest', ...trial.of, finding: 'sound' });
  expect(trial.member('ben')).toMatchObject({ stake: 20_000 - fine, standing: 'paused' });
});

test.each([
  ['before its seal', false, 40_000],
  ['before its seal', false, 1_000_000],
  ['after its seal', true, 40_000],
  ['after its seal', true, 1_000_000],
])('an honest auditor that is down %s loses 0.5 %% of its stake (sealed: %s, fineBps %i)', (_, hasSealed, fineBps) => {
  const trial = new Trial(always, truth, { fineBps });
  const { id } = trial;
  const root = trial.rootOf(id);
  trial.show();
  trial.call('ann', trial.sealOf('ann', id, root));
  if (hasSealed) trial.call('ben', trial.sealOf('ben', id, root));
  else trial.lapse(id);
  trial.call('ann', trial.unsealOf(id, root));
  if (hasSealed) trial.lapse(id);
  trial.approved();
  expect(trial.end()).toEqual(['paid', 1_600, 80, -100]);
});

test('by default a closed seal deters for leases of every size, and with fewer plants only for small ones', () => {
  const shirking = (market: object) => shirkingOf(new TestChain({ market: { rules: 2, ...market } }).entry(marketKey));
  expect(shirking({})).toMatchObject({ deters: true, payMax: null });
  // Half of the audits cost it the pay and 50 tokens, and all of them save it the pay.
  expect(shirking({ plantRateBps: 5_000 })).toMatchObject({ deters: true, payMax: 49 });
});

test.each([0, always])('with plantRateBps %i, fraud is refuted and its finders share the bounty', (rate) => {
  const trial = new Trial(rate, fraud);
  trial.revealed(fraud, trial.id);
  trial.disputed('ben', fraud);
  expect(trial.end()).toEqual(['refuted', -8_000, 1_000, 1_000]);
});

test('an auditor with the true root convicts, though it lacks the deposit', () => {
  const trial = new Trial(0, fraud, { depositMin: 1_000_000 });
  trial.revealed(fraud, trial.id);
  expect(trial.refuses('sponsor', { type: 'dispute', ...trial.of, about: 'lease' })).toBe('insufficientFunds');
  trial.disputed('ben', fraud);
  expect(trial.end()).toEqual(['refuted', -8_000, 1_000, 1_000]);
});

test('a worker cannot have auditors fined by showing the truth as its plant', () => {
  const trial = new Trial(always, fraud, { segments: 1 });
  const shown = trial.show(truth, null);
  trial.find(trial.id, { ann: shown, ben: shown });
  trial.revealed(fraud, trial.id);
  trial.call('ann', { type: 'dispute', ...trial.of, about: 0 });
  trial.argue(trial.id, fraud);
  expect(trial.end()).toEqual(['refuted', -8_000, 2_000, 0]);
});

test('a cheater cannot call its fraud a plant, and pays the bounty if it gives up', () => {
  const trial = new Trial(0, fraud);
  trial.find(trial.id, { ben: trial.show(fraud), ann: trial.rootOf(trial.id) });
  expect(trial.refuses('wen', trial.revealOf(trial.id, truth))).toBe('notCommitted');
  const { hidden, ...plain } = trial.revealOf(trial.id, fraud);
  expect(trial.refuses('wen', plain)).toBe('notCommitted');
  expect(trial.refuses('wen', { ...plain, hidden: { ...hidden!, secret: digest('other') } })).toBe('notCommitted');
  trial.lapse(trial.id);
  expect(trial.end()).toEqual(['unrevealed', -8_000, 2_000, 0]);
});

test.each([
  ['leaves out its plant', always, () => null],
  ['plants elsewhere', always, (due: number | null) => (due! + 1) % 4],
  ['plants unasked', 0, () => 2],
])('a worker that %s cannot reveal', (_, rate, planted) => {
  const trial = new Trial(rate);
  trial.show(truth, planted(trial.plantIn(trial.id)));
  trial.find(trial.id, { ann: trial.rootOf(trial.id), ben: trial.rootOf(trial.id) });
  expect(trial.refuses('wen', trial.revealOf(trial.id))).toBe('wrongPlant');
});

test('nothing is opened before all have sealed, and a copied seal cannot be opened', () => {
  const trial = new Trial(0);
  const { id } = trial;
  expect(trial.refuses('wen', { ...trial.showOf(id), checkpoints: [] })).toBe('wrongCheckpoints');
  const root = trial.show();
  const [seal, unseal] = [trial.sealOf('ann', id, root), trial.unsealOf(id, root)];
  trial.call('ann', seal);
  expect([trial.refuses('ann', seal), trial.refuses('stranger', seal)]).toEqual(['notOnTurn', 'notOnTurn']);
  expect([trial.refuses('ann', unseal), trial.refuses('wen', trial.revealOf(id))]).toEqual(['wrongMove', 'wrongMove']);
  trial.call('ben', seal);
  expect([seal, unseal].map((call) => isAwaited(trial.job(id), digest('ann'), call, trial.height))).toEqual([
    false,
    true,
  ]);
  trial.call('ann', unseal);
  expect(trial.refuses('ben', unseal)).toBe('notCommitted');
  trial.lapse(id);
  trial.approved();
  expect(trial.end()).toEqual(['paid', 1_600, 80, -100]);
});

test('a worker whose auditors are silent is paid if its sponsor approves', () => {
  const trial = new Trial(always);
  trial.show();
  trial.lapse(trial.id);
  trial.approved();
  expect(trial.end()).toEqual(['paid', 1_600, -100, -100]);
});

test('a panel that got no data is followed by the next', () => {
  const trial = new Trial(always, truth, {}, 4);
  trial.show();
  trial.find(trial.id, Object.fromEntries(trial.seated(trial.id).map((name) => [name, null])));
  trial.approved();
  expect(trial.job(trial.id).lease!.seats.map(({ finding }) => finding)).toEqual([
    'unavailable',
    'unavailable',
    null,
    null,
  ]);
});

test('plants come at their rate, evenly over the segments, and hide every checkpoint from there on', () => {
  const challenge = { cause: 'rate', seed: digest('seed'), segments: [0, 1, 2], auditors: [] } as const;
  const plants = Array.from({ length: 1_200 }, (_, index) => plantOf(challenge, String(index), 7_500));
  // Each count is binomial, with a mean of 300 and a deviation of 15.
  for (const plant of [null, 0, 1, 2]) expect(plants.filter((other) => other === plant).length).toBeCloseTo(300, -2);
  const checkpoints = ['a', 'b', 'c', 'd'].map(digest);
  const kept = (plant: number | null) =>
    withPlantedError(checkpoints, plant).filter((one) => checkpoints.includes(one));
  expect([null, 0, 2].map(kept)).toEqual([checkpoints, checkpoints.slice(0, 1), checkpoints.slice(0, 3)]);
});

test('the properties notice a history that breaks them', () => {
  const trial = withLazyAuditor();
  trial.lapse(trial.id);
  const changed = (kind: string, change: ValueMap, to = kind) =>
    trial.observations.map((seen) =>
      seen.kind === kind ? { ...seen, kind: to, data: { ...seen.data, ...change } } : seen,
    );
  const { root } = trial.events('trial-ended')[0]!;
  const late = trial.observations.findLastIndex(({ kind }) => kind === 'finding-unsealed');
  for (const [property, history, words] of [
    [
      findingsAreBlind,
      trial.observations.with(late, { ...trial.observations[late]!, kind: 'finding-sealed' }),
      'too late',
    ],
    [findingsAreBlind, changed('finding-sealed', {}, 'nothing'), 'without a seal'],
    [plantsAreDrawn, changed('trial-ended', { plant: null }), 'was no plant'],
    [plantsAreDrawn, changed('checkpoints-shown', { root }), 'had to plant'],
    [onlyCheckingIsPaid, changed('market-paid', { account: digest('ben') }), 'a wrong finding'],
    [auditorsLoseShares, changed('market-charged', { amount: 101 }), 'lost 101 of its stake of 20000 for silence'],
    [auditorsLoseForCause, changed('finding-unsealed', { root }), 'was slashed'],
  ] as const) {
    expect(violationsOf(property, history).join()).toContain(words);
  }
});
