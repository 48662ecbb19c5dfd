/** The council's pause: who may order it, what its blocks carry, and that no deadline of the ledger runs. */
import { describe, expect, test } from 'vitest';
import { bodyRoot, type Block } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { clockOf } from '../../../../src/protocols/chain/ledger/clock.ts';
import { pauseKey, supplyKey, validatorKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { buildBlock, evidenceRefusal, executeBlock } from '../../../../src/protocols/chain/ledger/execution.ts';
import { timelockHolds } from '../../../../src/protocols/chain/ledger/invariants.ts';
import { entriesOf } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import type { Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { digest, doubleVote, stake, TestChain, transfer, unstake, v0, v1, v2, v3, violationsOf } from './test-chain.ts';

const pausable = { council: { mayPause: true }, balances: { alice: 5_000, clerk: 100 } };
const motion = { title: 'Fees', changes: [{ parameter: 'jailBlocks', value: 2 }] };
const order = (chain: TestChain, type: 'pause' | 'resume') => chain.send('clerk', chain.council({ type }));

function paused(words: object = {}): TestChain {
  const chain = new TestChain({ ...pausable, ...words });
  order(chain, 'pause');
  return chain;
}

describe('the orders', () => {
  test('need the permission of the genesis, and a genesis without it keeps its digest', () => {
    const [usual, denied] = [new TestChain(), new TestChain({ council: { mayPause: false } })];
    expect(denied.ledger.digest).toBe(usual.ledger.digest);
    expect(new TestChain({ council: { mayPause: true } }).ledger.digest).not.toBe(usual.ledger.digest);
    expect(usual.refusal(v0, usual.council({ type: 'pause' }))).toBe('pauseNotAllowed');
    expect(usual.refusal(v0, usual.council({ type: 'resume' }))).toBe('pauseNotAllowed');
    expect(Object.keys(usual.block().block.header)).not.toContain('pausedBlocks');
  });

  test('need the threshold, and must change something', () => {
    const chain = new TestChain(pausable);
    expect(chain.refusal(v0, chain.council({ type: 'pause' }, 'ab'))).toBe('tooFewApprovals');
    expect(chain.refusal(v0, chain.council({ type: 'resume' }))).toBe('notPaused');
    const pause = chain.council({ type: 'pause' });
    chain.send(v0, pause);
    expect(chain.refusal(v0, chain.council({ type: 'pause' }))).toBe('alreadyPaused');
    expect(chain.refusal(v0, chain.council({ type: 'resume' }, 'ab'))).toBe('tooFewApprovals');
    order(chain, 'resume');
    expect(chain.refusal(v0, pause)).toBe('wrongCouncilNonce');
  });

  test('cancel each other within one block', () => {
    const chain = new TestChain(pausable);
    const both = [chain.council({ type: 'pause' }), chain.council({ type: 'resume' }, 'abc', 1)];
    const { block } = chain.block(both.map((action, ahead) => chain.transaction(v0, action, ahead)));
    expect(block.transactions).toHaveLength(2);
    expect(clockOf(chain.block().block.header)).toBe(2);
  });
});

describe('a paused block', () => {
  test('leaves out transactions and evidence without refusing them, and the first block after it takes them', () => {
    const chain = paused();
    const [payment, evidence] = [chain.transaction('alice', transfer('bob', 7)), doubleVote(v3, 0)];
    const resume = chain.transaction('clerk', chain.council({ type: 'resume' }));
    expect([chain.refusal('alice', payment.action), evidenceRefusal(chain.ledger, evidence)]).toEqual([
      undefined,
      undefined,
    ]);
    const last = chain.block([resume, payment], [evidence]);
    expect([last.block.transactions, last.block.evidence, last.refused]).toEqual([[resume], [], []]);
    expect(chain.block([payment], [evidence]).block).toMatchObject({ transactions: [payment], evidence: [evidence] });
  });

  test.each<[string, (block: Block, chain: TestChain) => Partial<Block>]>([
    ['chainPaused', (_, chain) => ({ transactions: [chain.transaction('alice', transfer('bob', 7))] })],
    ['chainPaused', () => ({ evidence: [doubleVote(v3, 0)] })],
    ['wrongPause', ({ header }) => ({ header: { ...header, pausedBlocks: 0 } })],
    ['wrongPause', ({ header }) => ({ header: { ...header, isPaused: false } })],
  ])('is refused as %s if its proposer ignores the pause (%#)', (refusal, change) => {
    const chain = paused();
    const { block } = buildBlock(chain.ledger, chain.nextView(), [], []);
    const changed = { ...block, ...change(block, chain) };
    const header = { ...changed.header, body: bodyRoot(changed) };
    expect(executeBlock(chain.ledger, { ...changed, header })).toEqual({ refusal });
  });

  test('changes no entry: it mints nothing, and charges no validator with a missed turn', () => {
    const chain = paused({ blockReward: 5, downtimeMissesMax: 0, setSizeMin: 1, epochBlocks: 2 });
    const before = entriesOf(chain.ledger.state);
    chain.down.add(v2);
    chain.until(20);
    expect(entriesOf(chain.ledger.state)).toEqual(before);
    order(chain, 'resume');
    const { minted } = chain.entry(supplyKey);
    chain.until(26);
    expect(chain.entry(supplyKey).minted).toBe(Number(minted) + 5 * 5);
    expect(chain.entry(validatorKey(digest(v2))).jailedUntil).not.toBeNull();
  });

  test("takes the council's other orders, and a change waits for its whole timelock after the pause", () => {
    const chain = paused({ timelockBlocks: 3 });
    const proposal = chain.send('clerk', chain.council({ type: 'schedule', ...motion }));
    chain.send('clerk', chain.council({ type: 'cancel', proposal }));
    chain.send('clerk', chain.council({ type: 'schedule', ...motion }));
    chain.send('clerk', chain.council({ type: 'set-members', members: [digest('council-e')], threshold: 1 }));
    chain.until(19);
    chain.send('clerk', chain.council({ type: 'resume' }, 'e'));
    chain.until(30);
    expect(chain.entry(pauseKey)).toEqual({ rules: 1, isPaused: false });
    expect(chain.events('parameter-changed')).toMatchObject([{ height: 24 }]);
  });
});

describe('every deadline of the ledger', () => {
  const rules = { unbondingBlocks: 7, votingBlocks: 6, lateQuorumBlocks: 0, timelockBlocks: 5, epochBlocks: 8 };
  const job: Action = { type: 'post-job', model: digest('model'), rounds: 1, reward: 10, deadline: 13 };

  /** Starts one of each, and pauses for `length` blocks after the block `after`. */
  function history(after: number, length: number): TestChain {
    const chain = new TestChain({ ...pausable, ...rules });
    const proposal = chain.send(v0, { type: 'propose', ...motion });
    chain.block([v0, v1].map((node) => chain.transaction(node, { type: 'vote', proposal, choice: 'for' })));
    chain.block([stake(100), unstake(100), job].map((action, ahead) => chain.transaction('alice', action, ahead)));
    chain.send(v3, unstake(10_000));
    if (length > 0) {
      chain.until(after - 1);
      order(chain, 'pause');
      chain.until(after + length - 1);
      order(chain, 'resume');
    }
    return chain;
  }

  function endings(chain: TestChain): [string, number][] {
    chain.until(60);
    const kinds = new Set(['proposal-moved', 'lock-ended', 'job-ended', 'validators-changed', 'parameter-changed']);
    return chain.observations
      .filter(({ kind }) => kinds.has(kind))
      .map(({ kind, data }) => [kind, Number(data['height'])]);
  }

  test.each([5, 6, 7, 8, 9, 11, 12, 14])('falls later by the length of a pause that begins after block %i', (after) => {
    const usual = endings(history(after, 0));
    expect(usual.map(([, height]) => height)).toEqual([1, 7, 7, 8, 10, 12, 12, 13, 13, 15]);
    const shifted = usual.map(([kind, height]) => [kind, height > after ? height + 30 : height]);
    expect(endings(history(after, 30))).toEqual(shifted);
  });

  test('of evidence too', () => {
    const chain = history(9, 30);
    chain.until(44);
    expect(evidenceRefusal(chain.ledger, doubleVote(v3, 0))).toBeUndefined();
    chain.block();
    expect(evidenceRefusal(chain.ledger, doubleVote(v3, 0))).toBe('evidenceExpired');
  });

  test('is judged by the clock, so a timelock that ignored a pause would be noticed', () => {
    const chain = history(9, 30);
    chain.until(60);
    const unpaused = chain.observations.filter(({ kind }) => kind !== 'block-finalized');
    expect(violationsOf(timelockHolds, unpaused)).toEqual([expect.stringContaining('due at height 12, and ran at 42')]);
  });
});

test('pauses add up', () => {
  const chain = paused();
  chain.until(4);
  order(chain, 'resume');
  order(chain, 'pause');
  expect(chain.block().block.header).toMatchObject({ height: 7, pausedBlocks: 5, isPaused: true });
  order(chain, 'resume');
  expect(chain.events('chain-resumed').map(({ pausedBlocks }) => pausedBlocks)).toEqual([4, 6]);
  expect(clockOf(chain.block().block.header)).toBe(3);
});
