/** The ledger's properties accept what validators really observe, and each fires on a planted fault. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { Observation, Property } from '../../../../src/kernel/properties.ts';
import { auditOf } from '../../../../src/protocols/chain/ledger/audit.ts';
import { accountKey, stakeKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import {
  locksEndOnce,
  nothingSpentTwice,
  oneHeightEverywhere,
  proposalsFollowRules,
  slashedOnce,
  timelockHolds,
  tokensAddUp,
} from '../../../../src/protocols/chain/ledger/invariants.ts';
import { ledgerProtocol } from '../../../../src/protocols/chain/ledger/protocol.ts';
import { withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { dataEventWords } from '../../../../src/protocols/market/data-leases/events.ts';
import { marketEventWords } from '../../../../src/protocols/market/events.ts';
import { observed } from '../../../support/simulations/observations.ts';
import {
  cheque,
  digest,
  doubleVote,
  keysOf,
  register,
  stake,
  TestChain,
  transfer,
  unstake,
  v0,
  v1,
  v2,
  v3,
  v4,
  violationsOf,
} from './test-chain.ts';

/** A history in which everything happens. */
function story(): TestChain {
  const chain = new TestChain(
    {
      rules: 2,
      validators: 4,
      setSizeMin: 1,
      epochBlocks: 4,
      unbondingBlocks: 6,
      votingBlocks: 3,
      lateQuorumBlocks: 3,
      timelockBlocks: 2,
      downtimeMissesMax: 0,
      jailBlocks: 1,
      council: { mayPause: true },
    },
    { validator: 5 },
  );
  const motion = { title: '', changes: [{ parameter: 'blockReward', value: 7 }] };
  chain.send(v0, transfer(v1, 5));
  chain.send(v3, unstake(10_000));
  chain.block([], [doubleVote(v3, 0)]);
  const proposal = chain.send(v0, { type: 'propose', ...motion });
  for (const node of [v0, v1]) chain.send(node, { type: 'vote', proposal, choice: 'for' });
  chain.send(v1, { type: 'propose', ...motion });
  chain.send(
    v0,
    chain.council({ type: 'cancel', proposal: chain.send(v0, chain.council({ type: 'schedule', ...motion })) }),
  );
  const model = digest('model');
  const [job] = [1, 2].map(() => chain.send(v0, { type: 'post-job', model, rounds: 1, reward: 10, deadline: 15 })) as [
    string,
  ];
  chain.send(v1, { type: 'contribute', job, round: 1, base: model, update: model, samples: 1 });
  chain.send(v0, { type: 'close-round', job, round: 1, model, accepted: [digest(v1)] });
  chain.send(v4, stake(1_000));
  chain.send(v4, register(v4));
  chain.down.add(v2);
  chain.until(20);
  chain.send(v2, { type: 'unjail' });
  chain.send(v1, cheque(v0, 1, 100));
  chain.send(v1, register(v1, keysOf.vote('second')));
  const orders = [chain.council({ type: 'pause' }), chain.council({ type: 'resume' }, 'abc', 3)];
  chain.block(orders.map((action, ahead) => chain.transaction(v0, action, ahead)));
  return chain;
}

const chain = story();
const history = chain.observations;

test('the story fulfils every phrase, and makes every kind of event of a block without a market', () => {
  const isFulfilled = (phrase: Property): boolean =>
    history.some((one) => phrase.watches.includes(one.kind) && phrase.observe(null, one).applies);
  expect(ledgerProtocol.phrases.filter((phrase) => !isFulfilled(phrase)).map(({ name }) => name)).toEqual([]);
  const kinds = Object.keys(ledgerProtocol.records).filter(
    (kind) => !(kind in marketEventWords || kind in dataEventWords || kind === 'turns-shared'),
  );
  expect(new Set(['genesis-account', ...history.map(({ kind }) => kind)])).toEqual(new Set(kinds));
});

test('validators may stop within a block, skip heights, and repeat them in any order', async () => {
  const parts = fc.array(fc.tuple(fc.nat(chain.height), fc.nat(20), fc.constantFrom(v0, v1)), {
    maxLength: 60,
    size: 'max',
  });
  await fc.assert(
    fc.property(parts, (chosen) => {
      const seen = chosen.flatMap(([height, count, node]) =>
        history
          .filter(({ data }) => data['height'] === height)
          .slice(0, count)
          .map((one) => ({ ...one, node })),
      );
      expect(ledgerProtocol.invariants.flatMap((property) => violationsOf(property, seen))).toEqual([]);
    }),
    { numRuns: 40 },
  );
});

type Plant = () => readonly Observation[];

const find = (kind: string, where: ValueMap): Observation =>
  history.find(
    (one) => one.kind === kind && Object.entries(where).every(([field, value]) => one.data[field] === value),
  )!;
const altered = (one: Observation, change: ValueMap): Observation => ({ ...one, data: { ...one.data, ...change } });
const changed =
  (kind: string, where: ValueMap, change: ValueMap): Plant =>
  () =>
    history.map((one) => (one === find(kind, where) ? altered(one, change) : one));
const again =
  (kind: string, where: ValueMap = {}, change: ValueMap = { height: 99 }): Plant =>
  () => [...history, { ...altered(find(kind, where), change), node: v1, sequence: history.length }];
const without =
  (kind: string, where: ValueMap): Plant =>
  () =>
    history.filter((one) => one !== find(kind, where));
const audited =
  (key: string, change: ValueMap): Plant =>
  () => {
    const state = withChanges(chain.ledger.state, [[key, { ...(chain.entry(key) as ValueMap), ...change }]]);
    return [observed(0, v0, 'ledger-audited', { ...auditOf({ ...chain.ledger, state }).data, height: chain.height })];
  };

const decided = { from: 'active', to: 'queued' };
const poll = find('proposal-moved', decided).data['poll'] as ValueMap;
const stuck = { unbonding: [{ lock: digest('lock'), amount: 0, slashed: 0, until: chain.height }] };

test.each<[string, Property, Plant]>([
  ['the entries hold', tokensAddUp, audited(accountKey(digest(v0)), { balance: 2_000_000 })],
  ['the total stake is', tokensAddUp, changed('ledger-audited', {}, { staked: 1 })],
  ['changed the sum of all holdings', tokensAddUp, changed('block-settled', {}, { minted: 1 })],
  ['used nonce 0 twice', nothingSpentTwice, again('transaction-finalized')],
  ['used nonce 0 twice', nothingSpentTwice, again('transaction-finalized', {}, { id: digest('another') })],
  ['too early', nothingSpentTwice, changed('transaction-finalized', { nonce: 0 }, { height: 99 })],
  ['was paid twice', nothingSpentTwice, again('job-round-closed')],
  ['twice', nothingSpentTwice, again('contributor-paid', {}, { index: 50 })],
  ['ended twice', locksEndOnce, again('lock-ended')],
  ['opened twice', locksEndOnce, again('lock-opened')],
  ['held 10000, and gave 10500', locksEndOnce, changed('lock-ended', { purpose: 'unbonding' }, { returned: 10_000 })],
  ['before it was opened', locksEndOnce, changed('lock-ended', {}, { height: 0 })],
  ['have not ended', locksEndOnce, audited(stakeKey(digest(v0)), stuck)],
  [
    'twice for double votes',
    slashedOnce,
    again('validator-slashed', { offence: 'doubleVote' }, { height: 99, view: 9 }),
  ],
  ['twice for one downtime', slashedOnce, again('validator-slashed', { offence: 'downtime' })],
  [
    'owed 500 and held 10000, but lost 0',
    slashedOnce,
    changed('validator-slashed', { offence: 'doubleVote' }, { amount: 0 }),
  ],
  ['differ on how', oneHeightEverywhere, again('parameter-changed')],
  ['different parameters', oneHeightEverywhere, again('ledger-audited', {}, { parameters: digest('others') })],
  ['from active to executed', proposalsFollowRules, changed('proposal-moved', decided, { to: 'executed' })],
  ['left the state queued twice', proposalsFollowRules, again('proposal-moved', { to: 'executed' })],
  [
    'against its votes',
    proposalsFollowRules,
    changed('proposal-moved', decided, { poll: { ...poll, against: poll['for']! } }),
  ],
  [
    'changed during its vote',
    proposalsFollowRules,
    changed('proposal-moved', decided, { poll: { ...poll, quorum: 1 } }),
  ],
  ['its deadline was', proposalsFollowRules, changed('proposal-moved', decided, { height: 5 })],
  ['not in the past', proposalsFollowRules, changed('proposal-moved', { to: 'active' }, { height: 3 })],
  ['queued without the council', proposalsFollowRules, without('council-acted', { order: 'schedule' })],
  ['cancelled without the council', proposalsFollowRules, without('council-acted', { order: 'cancel' })],
  ['2 of 3 approvals', proposalsFollowRules, changed('council-acted', {}, { signers: ['a', 'b', 'a'] })],
  ['used nonce 0 twice', proposalsFollowRules, again('council-acted')],
  ['voted twice', proposalsFollowRules, again('proposal-voted')],
  ['extended twice', proposalsFollowRules, again('proposal-extended')],
  ['less than 2 blocks', timelockHolds, changed('proposal-moved', decided, { executesAt: 10 })],
  ['ran at 10', timelockHolds, changed('proposal-moved', { to: 'executed' }, { height: 10 })],
  ['cancelled and executed', timelockHolds, again('proposal-moved', { to: 'executed' }, { to: 'cancelled' })],
  ['where no proposal ran', timelockHolds, without('proposal-moved', { to: 'executed' })],
])('a planted fault is found: %s', (words, property, plant) => {
  expect(violationsOf(property, plant())[0]).toContain(words);
});
