/** Elections, unbonding, and the slashing of double votes and downtime. */
import { describe, expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { setDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { candidatesMax, termsMax } from '../../../../src/protocols/chain/ledger/elections.ts';
import {
  candidatesKey,
  setKey,
  stakeKey,
  supplyKey,
  validatorKey,
} from '../../../../src/protocols/chain/ledger/entries.ts';
import { buildBlock, evidenceRefusal } from '../../../../src/protocols/chain/ledger/execution.ts';
import { releasesMax, unbondingsMax } from '../../../../src/protocols/chain/ledger/stakes.ts';
import { entryBytesMax } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import type { Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import {
  epochMax,
  leadersMax,
  nullifyBallot,
  powerMax,
  validatorsMax,
  viewMax,
} from '../../../../src/protocols/chain/simplex/votes.ts';
import {
  digest,
  doubleVote,
  keysOf,
  register,
  signature,
  stake,
  TestChain,
  unstake,
  v0,
  v1,
  v2,
  v3,
  v4,
} from './test-chain.ts';

const short = { epochBlocks: 5, unbondingBlocks: 10, validators: 4 };
const five = { validator: 5 };

describe('elections', () => {
  test('an epoch ends at a multiple of epochBlocks, and only if the set differs', () => {
    const chain = new TestChain({ ...short, leaders: [v3] }, five);
    chain.until(5);
    expect(chain.ledger).toMatchObject({ header: { next: null }, set: { epoch: 0 } });
    chain.send(v4, stake(2_000));
    chain.send(v4, register(v4));
    chain.until(9);
    expect(chain.nodes).toHaveLength(4);
    const { header, set } = chain.block().executed;
    expect(header).toMatchObject({ epoch: 0, next: setDigest(set) });
    expect(set).toMatchObject({ epoch: 1, leaders: [] });
    expect(chain.events('validators-changed')).toMatchObject([
      { height: 10, nodes: [v0, v1, v2, v3, v4], joined: [v4], left: [] },
    ]);
  });

  test('the largest stakes win, and power is a capped integer', () => {
    const chain = new TestChain(
      { ...short, setSizeMax: 4, stakePerPower: 300, stakes: { [v1]: 9_000 }, balance: `${2n ** 60n}` },
      five,
    );
    chain.send(v4, stake(Number.MAX_SAFE_INTEGER));
    chain.send(v4, register(v4));
    chain.until(5);
    expect(chain.events('validators-changed')).toMatchObject([
      { powers: [33, 33, 33, powerMax], joined: [v4], left: [v1] },
    ]);
  });

  test("a registration needs stake and a fresh key of the chain's scheme", () => {
    const chain = new TestChain(short, five);
    expect(chain.refusal(v4, register(v4))).toBe('stakeTooSmall');
    chain.send(v4, stake(1_000));
    chain.send(v0, unstake(10_000));
    expect(chain.refusal(v4, register(v4, keysOf.vote(v0)))).toBe('keyTaken');
    expect(chain.refusal(v4, register(v4, 'a'.repeat(96)))).toBe('wrongKeyLength');
    expect(chain.refusal(v1, register(v4))).toBe('alreadyRegistered');
    expect(chain.refusal(v4, register(v1, keysOf.vote(v4)))).toBeUndefined();
  });

  test('without a candidate the validators stay, and their stake stays locked', () => {
    const chain = new TestChain({ ...short, validators: 1 });
    chain.send(v0, unstake(10_000));
    chain.until(20);
    expect([chain.nodes, chain.events('lock-ended')]).toEqual([[v0], []]);
    chain.send(v1, stake(1_000));
    chain.send(v1, register(v1));
    chain.until(35);
    expect([chain.nodes, chain.events('lock-ended')]).toMatchObject([[v1], [{ height: 35, returned: 10_000 }]]);
  });

  test('a crowd neither overfills the candidates nor the releases of a block', () => {
    const names = Array.from({ length: candidatesMax + 2 }, (_, index) => `p${index}`);
    const chain = new TestChain({ balances: Object.fromEntries(names.map((name) => [name, 5_000])) });
    const everyone = (size: number, action: (name: string) => Action): string[] =>
      Array.from({ length: Math.ceil(names.length / size) }, (_, index) =>
        names.slice(index * size, (index + 1) * size),
      ).flatMap((part) =>
        chain.block(part.map((name) => chain.transaction(name, action(name)))).refused.map(({ reason }) => reason),
      );
    expect(everyone(130, () => stake(1_001))).toEqual([]);
    const crowd = names.slice(0, 5).map((name) => chain.transaction(name, register(v4, keysOf.vote(name))));
    expect(buildBlock(chain.ledger, 9, crowd, [])).toMatchObject({
      block: { transactions: crowd.slice(0, 4) },
      refused: [],
    });
    expect(everyone(4, (name) => register(v4, keysOf.vote(name)))).toEqual(
      Array.from({ length: 6 }, () => 'candidatesFull'),
    );
    chain.send(names.at(-1)!, stake(1));
    chain.send(names.at(-1)!, register(v4));
    expect(chain.entry(candidatesKey)).toHaveLength(candidatesMax);
    expect(chain.entry(candidatesKey)).toContain(digest(names.at(-1)!));
    const { block, refused } = chain.block(names.map((name) => chain.transaction(name, unstake(1))));
    expect([block.transactions.length, refused]).toEqual([releasesMax, []]);
  });

  test('the largest set and the longest queue fit into an entry', () => {
    const member = { account: digest('a'), node: `${'a'.repeat(41)}-123456`, key: 'a'.repeat(96), power: powerMax };
    const members = Array.from({ length: validatorsMax }, () => member);
    const set = {
      epoch: epochMax,
      members,
      leaders: Array.from({ length: leadersMax }, () => validatorsMax - 1),
      turns: members.map(() => 10_000),
    };
    expect(encode([setKey, set]).length).toBeLessThan(entryBytesMax);
    expect(encode(Array.from({ length: releasesMax + validatorsMax }, () => member.account)).length).toBeLessThan(
      entryBytesMax - 100,
    );
  });
});

describe('unbonding', () => {
  test('the period of a validator begins at the next election, and that of others at once', () => {
    const chain = new TestChain(short, five);
    chain.send(v0, unstake(4_000));
    chain.send(v4, stake(50));
    chain.send(v4, unstake(50));
    chain.until(16);
    expect(chain.events('lock-ended')).toMatchObject([
      { height: 13, returned: 50 },
      { height: 15, returned: 4_000 },
    ]);
    expect(chain.entry(stakeKey(digest(v0)))).toMatchObject({ bonded: 6_000, unbonding: [] });
  });

  test('an account unstakes only what it has bonded, in a bounded number of parts', () => {
    const chain = new TestChain();
    expect(
      [unstake(10_001), unstake(0), stake(0), stake(1_000_000)].map((action) => chain.refusal(v0, action)),
    ).toEqual(['insufficientStake', 'zeroAmount', 'zeroAmount', 'insufficientFunds']);
    chain.block(Array.from({ length: unbondingsMax }, (_, nonce) => chain.transaction(v0, unstake(1), nonce)));
    expect(chain.refusal(v0, unstake(1))).toBe('tooManyUnbondings');
  });
});

describe('double votes', () => {
  test('an offender is slashed once, and never returns', () => {
    const chain = new TestChain(short);
    const { block } = chain.block([], [doubleVote(v2, 0), doubleVote(v2, 0, 2)]);
    expect([block.evidence.length, chain.bonded(v2), chain.entry(supplyKey).burned]).toEqual([1, 9_500, 500]);
    expect(evidenceRefusal(chain.ledger, doubleVote(v2, 0, 3))).toBe('alreadySlashed');
    expect(chain.refusal(v2, { type: 'unjail' })).toBe('tombstoned');
    chain.send(v2, stake(50_000));
    chain.until(5);
    expect(chain.nodes).toEqual([v0, v1, v3]);
  });

  test('stake that flees is slashed until the block that releases it', () => {
    const chain = new TestChain(short);
    chain.send(v2, unstake(9_900));
    chain.until(14);
    expect(chain.nodes).not.toContain(v2);
    chain.block([], [doubleVote(v2, 0)]);
    expect(chain.events('validator-slashed')).toMatchObject([{ stake: 10_000, amount: 500 }]);
    expect([chain.bonded(v2), chain.events('lock-ended')]).toMatchObject([
      0,
      [{ height: 15, returned: 9_500, spent: 400 }],
    ]);
    expect(evidenceRefusal(chain.ledger, doubleVote(v1, 0))).toBe('evidenceExpired');
    expect(evidenceRefusal(chain.ledger, doubleVote(v1, 1))).toBeUndefined();
  });

  test("the stake of the offence's epoch counts, not a later one", () => {
    const chain = new TestChain(short);
    chain.block([v1, v2].map((node) => chain.transaction(node, stake(90_000))));
    chain.until(5);
    chain.block([], [doubleVote(v1, 0), doubleVote(v2, 1)]);
    expect(chain.events('validator-slashed').map(({ amount }) => amount)).toEqual([500, 5_000]);
  });

  test("many changes of power neither grow a validator's entry nor lessen a slash", () => {
    const chain = new TestChain({ epochBlocks: 1 });
    chain.send(v0, unstake(8_000));
    for (let change = 0; change < termsMax + 2; change += 1) chain.send(v0, stake(1));
    expect(chain.entry(validatorKey(digest(v0))).terms).toHaveLength(termsMax);
    chain.block([], [doubleVote(v0, 0)]);
    expect(chain.events('validator-slashed')).toMatchObject([{ amount: 500 }]);
  });

  test('false evidence is refused', () => {
    const chain = new TestChain(short, five);
    chain.send(v4, stake(1_000));
    chain.send(v4, register(v4));
    chain.until(5);
    const good = doubleVote(v0, 0);
    const nullify = { ballot: nullifyBallot(0, 1), signature };
    const why = (change: object) => evidenceRefusal(chain.ledger, { ...good, ...change });
    expect([
      why({ second: good.first }),
      why({ second: nullify }),
      why({ second: doubleVote(v0, 0, 2).second }),
    ]).toEqual(['noConflict', 'noConflict', 'noConflict']);
    expect(
      why({ first: { ballot: { ...good.first.ballot, vote: 'finalize' }, signature }, second: nullify }),
    ).toBeUndefined();
    expect(why({ first: nullify, second: { ballot: { ...nullify.ballot, digest: digest('x') }, signature } })).toBe(
      'malformedBallot',
    );
    expect([why({ key: digest('x') }), why({ memo: 1 })]).toEqual(['unknownKey', 'malformed']);
    expect([why(doubleVote(v4, 0)), why(doubleVote(v4, 1)), why(doubleVote(v4, 2))]).toEqual([
      'notInEpoch',
      undefined,
      'notInEpoch',
    ]);
  });
});

describe('downtime', () => {
  const strict = { epochBlocks: 5, downtimeWindowTurns: 4, downtimeMissesMax: 2, jailBlocks: 10 };

  test('a leader that misses its turns is jailed, and may return after its time', () => {
    const chain = new TestChain(strict, five);
    chain.down.add(v1);
    chain.until(10);
    expect(chain.events('validator-jailed')).toMatchObject([{ node: v1, height: 10, until: 20 }]);
    expect([chain.bonded(v1), chain.nodes]).toEqual([9_990, [v0, v2, v3, v4]]);
    expect([chain.refusal(v1, { type: 'unjail' }), chain.refusal(v0, { type: 'unjail' })]).toEqual([
      'stillJailed',
      'notJailed',
    ]);
    chain.until(19);
    chain.send(v1, { type: 'unjail' });
    expect(chain.nodes).toContain(v1);
  });

  test('misses leave the window', () => {
    const chain = new TestChain(strict, five);
    for (let round = 0; round < 8; round += 1) {
      for (const view of round % 2 === 0 ? [1, 3, 4, 5] : [1, 2, 3, 4, 5]) chain.block([], [], 5 * round + view);
    }
    expect([chain.events('validator-slashed'), chain.entry(validatorKey(digest(v1))).turns]).toEqual([[], 'x.x.']);
  });

  test('no validator is jailed below the least size of the set', () => {
    const chain = new TestChain(strict, five);
    chain.down.add(v1).add(v2);
    chain.until(25);
    expect([chain.events('validator-jailed').length, chain.nodes.length]).toEqual([1, 4]);
  });

  test('an outage of any length costs each validator one turn', () => {
    const chain = new TestChain(strict, five);
    chain.block([], [], viewMax);
    expect([v0, v1, v2, v3, v4].map((node) => chain.entry(validatorKey(digest(node))).turns)).toEqual([
      'x',
      'x',
      'x',
      'x',
      '',
    ]);
  });
});
