/** The replacement of a vote key, and what the old key can still cost. */
import { expect, test } from 'vitest';
import { setDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { chainKey, validatorKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { evidenceRefusal } from '../../../../src/protocols/chain/ledger/execution.ts';
import { digest, doubleVote, keysOf, register, TestChain, v0, v1, v2, v3, v4 } from './test-chain.ts';

const short = { epochBlocks: 5, unbondingBlocks: 20, timelockBlocks: 2 };
const keysIn = ({ ledger }: TestChain): string[] => ledger.set.members.map(({ key }) => key);
const withKey = (name: string) => register(v1, keysOf.vote(name));
const refusalOf = (chain: TestChain, key: string, epoch: number) =>
  evidenceRefusal(chain.ledger, doubleVote(key, epoch));

/** `validator-01` votes with the key `second` from epoch 1, which begins after block 5. */
function replaced(rules = 3): TestChain {
  const chain = new TestChain({ ...short, rules });
  chain.send(v1, withKey('second'));
  chain.until(5);
  return chain;
}

test('a chain of rules 1 keeps its genesis, and replaces no key until a proposal has adopted rules 2', () => {
  const chain = new TestChain(short);
  expect(new TestChain({ ...short, rules: 1 }).ledger.digest).toBe(chain.ledger.digest);
  expect(chain.entry(chainKey)).toEqual({ signatures: 'ed25519', oldestEpoch: 0 });
  const adopting = (value: number) =>
    chain.council({ type: 'schedule', title: '', changes: [{ parameter: 'ledgerRules', value }] });
  expect([1, 4].map((value) => chain.refusal(v0, adopting(value)))).toEqual(['outOfRange', 'outOfRange']);

  chain.send(v0, adopting(2));
  chain.until(2);
  expect(chain.refusal(v1, withKey('second'))).toBe('alreadyRegistered');
  chain.until(3);
  expect(chain.events('parameter-changed')).toMatchObject([{ parameter: 'ledgerRules', before: 1, value: 2 }]);
  expect(chain.refusal(v1, withKey('second'))).toBeUndefined();
});

test('the new key takes the seat at the next election, by a handover that nothing else causes', () => {
  const chain = new TestChain({ ...short, rules: 2 });
  chain.send(v1, withKey('second'));
  chain.until(4);
  expect(keysIn(chain)).toEqual([v0, v1, v2, v3].map(keysOf.vote));
  const { header, set } = chain.block().executed;
  expect(header.next).toBe(setDigest(set));
  expect(keysIn(chain)).toEqual([v0, 'second', v2, v3].map(keysOf.vote));
  expect(set.members.map(({ power }) => power)).toEqual([10_000, 10_000, 10_000, 10_000]);
  chain.until(10);
  expect(chain.ledger.set.epoch).toBe(1);
});

test('a replacement may move the stake to another node', () => {
  const chain = new TestChain({ ...short, rules: 2, validators: 4 }, { validator: 5 });
  chain.send(v1, register(v4));
  chain.until(5);
  expect(chain.nodes).toEqual([v0, v2, v3, v4]);
  chain.block([], [doubleVote(v1, 0)]);
  expect(chain.events('validator-slashed')).toMatchObject([{ account: digest(v1), node: v1 }]);
});

test('no account gets a key that any account has had', () => {
  const chain = replaced();
  expect(chain.refusal(v1, withKey(v1))).toBe('keyTaken');
  expect(chain.refusal(v2, withKey(v1))).toBe('keyTaken');
  expect(chain.refusal(v2, withKey('second'))).toBe('keyTaken');
});

test('each key answers for its own epochs alone, and a key that never had a seat for none', () => {
  const chain = replaced();
  chain.send(v1, withKey('unused'));
  chain.send(v1, withKey('third'));
  chain.until(10);
  const punishable = (key: string) => [0, 1, 2, 3].filter((epoch) => refusalOf(chain, key, epoch) === undefined);
  expect([v1, 'second', 'unused', 'third'].map(punishable)).toEqual([[0], [1], [], [2]]);
});

test.each([5, 9, 23])('a double vote that is proved after block %i costs the seat for `unbondingBlocks`', (height) => {
  const chain = replaced();
  chain.until(height);
  chain.block([], [doubleVote(v1, 0)]);
  const until = chain.height + short.unbondingBlocks;
  expect(chain.bonded(v1)).toBe(9_500);
  expect(chain.events('validator-jailed')).toMatchObject([{ account: digest(v1), until }]);

  // A further key opens no way back.
  chain.send(v1, withKey('third'));
  chain.until(until - 2);
  expect(chain.nodes).toEqual([v0, v2, v3]);
  expect(chain.refusal(v1, { type: 'unjail' })).toBe('stillJailed');

  chain.until(until);
  chain.send(v1, { type: 'unjail' });
  chain.until(chain.height + short.epochBlocks);
  expect(keysIn(chain)).toContain(keysOf.vote('third'));
});

test('under rules 2, an offence under the old key costs the share once, and leaves the validator in the set', () => {
  const chain = replaced(2);
  chain.block([], [doubleVote(v1, 0)]);
  expect(chain.bonded(v1)).toBe(9_500);
  expect(evidenceRefusal(chain.ledger, doubleVote(v1, 0, 2))).toBe('alreadySlashed');
  chain.until(10);
  expect(keysIn(chain)).toContain(keysOf.vote('second'));

  chain.block([], [doubleVote('second', 2)]);
  expect(chain.bonded(v1)).toBe(9_025);
  expect(chain.refusal(v1, withKey('third'))).toBe('tombstoned');
});

test('an offender does not escape its bar by a replacement that has yet to take effect', () => {
  const chain = new TestChain({ ...short, rules: 2 });
  chain.send(v1, withKey('second'));
  chain.block([], [doubleVote(v1, 0)]);
  chain.until(5);
  expect(chain.nodes).toEqual([v0, v2, v3]);
});

test('the old key cannot bar a validator that was jailed when it replaced that key', () => {
  const chain = new TestChain({ ...short, rules: 2, setSizeMin: 3, downtimeMissesMax: 0, jailBlocks: 1 });
  chain.down.add(v1);
  chain.until(5);
  expect(chain.nodes).toEqual([v0, v2, v3]);
  chain.send(v1, withKey('second'));
  chain.block([], [doubleVote(v1, 0)]);
  expect(chain.entry(validatorKey(digest(v1))).isTombstoned).toBe(false);
  chain.send(v1, { type: 'unjail' });
  chain.until(10);
  expect(keysIn(chain)).toContain(keysOf.vote('second'));
});

test('the old key costs nothing once its epochs have expired', () => {
  const chain = replaced();
  chain.until(24);
  expect(refusalOf(chain, v1, 0)).toBeUndefined();
  chain.until(25);
  expect(refusalOf(chain, v1, 0)).toBe('evidenceExpired');
});
