/** Each invariant of data leases finds a bug that is planted in the rules, and passes the same moves without it. */
import { expect, test } from 'vitest';
import type { Draft } from '../../../../src/protocols/chain/ledger/draft.ts';
import { dataLeaseKey, productKey, type DataLease } from '../../../../src/protocols/market/data-leases/entries.ts';
import { closeLease, payOwner } from '../../../../src/protocols/market/data-leases/leases.ts';
import { dataLeaseGoals } from '../../../../src/protocols/market/data-leases/liveness.ts';
import { soundDataRules as sound, type DataRules } from '../../../../src/protocols/market/data-leases/rules.ts';
import { observed } from '../../../support/simulations/observations.ts';
import {
  artifactOf,
  confirm,
  deliver,
  honestMoves,
  lease,
  movesTo,
  offer,
  product,
  request,
  TestLeases,
  type Move,
} from './test-leases.ts';

const key = dataLeaseKey(lease);
const withCalls = (calls: Partial<DataRules['calls']>): DataRules => ({
  ...sound,
  calls: { ...sound.calls, ...calls },
});
const pretend = (draft: Draft, changes: Partial<DataLease>): void => draft.set(key, { ...draft.need(key), ...changes });

/** A confirmation for which the entry is first bent, as if a check were missing. */
const confirmingAfter = (changesOf: (from: string, artifact: string) => Partial<DataLease>): DataRules =>
  withCalls({
    'confirm-round'(draft, from, call) {
      pretend(draft, changesOf(from, call.artifact));
      return sound.calls['confirm-round'](draft, from, call);
    },
  });

/** Another end for a delivered round that is not confirmed, `early` blocks before its deadline. */
const expiring = (settle: (draft: Draft, entry: DataLease) => DataLease, early = 0): DataRules => ({
  ...sound,
  expire(draft) {
    const entry = draft.get(key);
    if (entry?.status !== 'delivered' || draft.height < entry.deadline - early) return;
    closeLease(draft, settle(draft, entry), { status: 'expired', reason: 'notConfirmed', by: null });
  },
});

const anyPrice = withCalls({
  'lease-data'(draft, from, call) {
    draft.set(productKey(product), { ...draft.need(productKey(product)), price: call.price });
    return sound.calls['lease-data'](draft, from, call);
  },
});

const anyArtifact = withCalls({
  'deliver-round'(draft, by, call) {
    const refusal = sound.calls['deliver-round'](draft, by, call);
    if (refusal !== 'artifactOfOtherLease') return refusal;
    const { hash, job, model } = artifactOf(product, 1);
    const delivered = { artifact: hash, model: model.sha256 };
    pretend(draft, { status: 'delivered', delivered });
    draft.emit('data-round-delivered', { ...delivered, lease, by, round: 1, artifactOf: job });
    return undefined;
  },
});

const anyCanceller = withCalls({
  'cancel-lease': (draft, by) =>
    void closeLease(draft, draft.need(key), { status: 'cancelled', reason: 'byRequester', by }),
});

const anyHash = confirmingAfter((_, artifact) => ({ delivered: { artifact, model: artifact } }));

test.each<[string, DataRules, keyof typeof movesTo, Move | undefined, string]>([
  [
    'the requester names the price',
    anyPrice,
    'offered',
    ['requester', { ...request, price: 1 }],
    'differs from the offer',
  ],
  ['any artifact is taken', anyArtifact, 'running', ['owner', deliver(1, lease, product)], 'artifact of another lease'],
  [
    'any account cancels',
    anyCanceller,
    'requested',
    ['stranger', { type: 'cancel-lease', lease }],
    'by the wrong party',
  ],
  ['any hash confirms', anyHash, 'delivered', ['requester', confirm(2)], 'an artifact that was not delivered'],
  ['a round is paid twice', anyHash, 'paid', ['requester', confirm(1)], 'confirmed before it was delivered'],
  ['one round settles', confirmingAfter(() => ({ rounds: 1 })), 'paid', undefined, 'settled after 1 of 2 rounds'],
  ['only a call ends a lease', { ...sound, expire: () => undefined }, 'delivered', undefined, 'after its deadline'],
  ['a silent requester pays nothing', expiring((_, entry) => entry), 'delivered', undefined, 'got 0, and 101 was due'],
  [
    'a delivered round costs half',
    expiring((draft, entry) => payOwner(draft, entry, 50)),
    'delivered',
    undefined,
    'got 50, and 101 was due',
  ],
  [
    "the owner's word is paid in full",
    expiring((draft, entry) => payOwner(draft, entry, entry.escrow)),
    'delivered',
    undefined,
    'got 202, and 101 was due',
  ],
  [
    'nothing is refunded',
    expiring((draft, entry) => ({ ...payOwner(draft, entry, 101), escrow: 0 })),
    'delivered',
    undefined,
    'refunded 0, and 101 was left',
  ],
  [
    'a deadline comes early',
    expiring((draft, entry) => payOwner(draft, entry, 101), 1),
    'delivered',
    undefined,
    'before its deadline',
  ],
])('it is found if %s', (_, planted, stage, last, words) => {
  function violationsUnder(rules: DataRules): string[] {
    const chain = new TestLeases();
    for (const move of [...honestMoves.slice(0, movesTo[stage]), last]) chain.blockUnder(rules, move);
    for (let block = 0; block <= offer.turnBlocks; block += 1) chain.blockUnder(rules);
    return chain.violations();
  }
  expect(violationsUnder(planted).join('\n')).toContain(words);
  expect(violationsUnder(sound)).toEqual([]);
});

test.each<[keyof typeof movesTo, number, boolean[]]>([
  ['offered', 0, [false, false, false]],
  ['delivered', 0, [false, false, false]],
  ['delivered', offer.turnBlocks, [true, true, false]],
  ['settled', 0, [true, true, true]],
])('at the stage %s and %i blocks later, the goals of a run are met: %j', (stage, blocks, met) => {
  const chain = new TestLeases(movesTo[stage]);
  chain.until(chain.height + blocks);
  // A second validator reports the first blocks late.
  const late = chain.observations.filter(({ kind }) => kind === 'data-lease-requested' || kind === 'lock-opened');
  const run = [...chain.observations, ...late, observed(0, '', 'world-run-ended', {})];
  const holding = dataLeaseGoals.map((goal) => {
    const state = goal.start();
    const outcomes = run.filter(({ kind }) => goal.watches.includes(kind)).map((one) => goal.observe(state, one));
    return outcomes.some(({ applies, holds }) => applies && holds);
  });
  expect(holding).toEqual(met);
});

test.each<[(number | 'begins' | 'ends')[], string]>([
  [[1, 'begins', 2, 3], 'unmet'],
  [[1, 'begins', 3], 'inconclusive'],
  [[1, 'begins', 3, 'ends'], 'met'],
  [[1, 3, 'begins', 4], 'unmet'],
])('with the reported blocks and events %j, every goal is %s', (reports, expected) => {
  const kinds = { begins: ['data-lease-requested', 'lock-opened'], ends: ['data-lease-ended', 'lock-ended'] };
  const data = { lease, lock: lease, purpose: 'escrow', status: 'settled' };
  const run = reports.flatMap((report) =>
    typeof report === 'number'
      ? [observed(0, 'validator-00', 'block-finalized', { height: report })]
      : kinds[report].map((kind) => observed(0, 'validator-00', kind, data)),
  );
  for (const goal of dataLeaseGoals) {
    const state = goal.start();
    for (const one of run) if (goal.watches.includes(one.kind)) goal.observe(state, one);
    const { holds, isInconclusive = false } = goal.observe(state, observed(0, '', 'world-run-ended'));
    expect(isInconclusive, goal.name).toBe(expected === 'inconclusive');
    expect(holds, goal.name).toBe(expected !== 'unmet');
  }
});
