/**
 * Validators that come late, lose their vault, or are shown a fork. Signatures are real, and every step is taken twice.
 */
import { describe, expect, test } from 'vitest';
import { blsOf } from '../../../src/crypto/bls.ts';
import { scenarioKey } from '../../../src/crypto/scenario-keys.ts';
import { decode, encode, type Value } from '../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { voteCast } from '../../../src/protocols/chain/simplex/messages.ts';
import { ballotBytes, nullifyBallot } from '../../../src/protocols/chain/simplex/votes.ts';
import type { Snapshot } from '../../../src/protocols/chain/validator-acts.ts';
import { accountOf, Cluster, node } from '../../support/chain/validator-cluster.ts';

const sections = (chain = {}, ledger = {}) => ({
  chain: { statusEvery: '200ms', snapshotEvery: 3, keepBlocks: 3, ...chain },
  ledger: { validators: 4, epochBlocks: 2, ...ledger },
});
const standing = (cluster: Cluster, index: number) => cluster.operate(index, 'chain.status').result!['standing'];

function grown(height: number, chain = {}, ledger = {}): Cluster {
  const cluster = new Cluster(5, sections(chain, ledger), 4);
  return cluster.until(() => cluster.height(0) >= height);
}

test('old blocks are pruned, and a restart begins at the last final block, also with a damaged snapshot', () => {
  const cluster = grown(9);
  const [height, { stored }] = [cluster.height(1), cluster.nodes[1]!];
  expect(Object.keys(stored).filter((key) => key.startsWith('block/')).length).toBeLessThanOrEqual(6);
  expect(cluster.operate(1, 'chain.block', { height: 1 })).toEqual({ declined: 'pruned' });
  cluster.act(1, (harness) => harness.restart());
  Reflect.deleteProperty(cluster.nodes[1]!.stored, `snapshot/${cluster.context(1).archive.snapshots[0]!.place}`);
  cluster.act(1, (harness) => harness.restart());
  expect(cluster.context(1).archive.snapshots).toHaveLength(1);
  expect(cluster.of('chain-restored', 1).map((data) => data['height'])).toEqual([0, height, height]);
  cluster.until(() => cluster.height(1) > height + 2);
});

test('a newcomer follows handovers to a snapshot, refuses a changed one, drops padding, and then serves the handovers itself', () => {
  const cluster = grown(1);
  cluster.operate(0, 'chain.submit', {
    transaction: cluster.transaction(node(0), 0, { type: 'stake', amount: 1_000 }),
  });
  cluster.until(() => cluster.height(0) >= 9);
  let forged = 0;
  cluster.passes = (letter) => {
    if (letter.message.kind !== 'SnapshotGiven' || 'isForged' in letter) return true;
    const { blobs } = letter.sender;
    const { head, entries } = decode(blobs.get(letter.message['snapshot'] as BlobRef)) as Snapshot;
    const deep = Array.from({ length: 28 }).reduce<Value>((inner) => [inner], []);
    const snapshot = blobs.put(encode({ head, entries: [[forged === 0 ? 'more' : 'supply', deep], ...entries] }));
    cluster.letters.unshift({ ...letter, isForged: true, message: { ...letter.message, snapshot } } as typeof letter);
    forged += 1;
    return false;
  };
  cluster.start(4);
  cluster.until(() => cluster.height(4) >= 10 && cluster.height(4) === cluster.height(0));
  expect([forged, Object.keys(cluster.context(4).muted).length, cluster.of('state-synced').length]).toEqual([2, 1, 1]);
  expect(cluster.context(4).tip.digest).toBe(cluster.context(0).tip.digest);
  expect(cluster.operate(4, 'chain.handover', { epoch: 0 })).toMatchObject({
    result: { next: cluster.context(0).tip.set },
  });
  expect(standing(cluster, 4)).toBe('following');
});

describe('a checkpoint as old as the unbonding period', () => {
  const ledger = { unbondingBlocks: 10 };

  test('one honest validator defeats a fork that all old keys have signed, and the owner gives a new checkpoint', () => {
    const [honest, fork] = [grown(10, {}, ledger), new Cluster(5, sections({}, ledger), 4).deliver()];
    fork.operate(0, 'chain.submit', {
      transaction: fork.transaction(node(0), 0, { type: 'transfer', to: accountOf('thief'), amount: 9 }),
    });
    fork.until(() => fork.height(0) >= 1);
    const mixed = new Cluster(5, sections({}, ledger), 0);
    mixed.nodes.push(...fork.nodes.slice(0, 3), honest.nodes[3]);
    mixed.passes = ({ from, to }) => from === node(4) || to === node(4) || ![from, to].includes(node(3));
    mixed.start(4);
    mixed.pass(800);
    expect([standing(mixed, 4), mixed.height(4)]).toEqual(['expired', 0]);

    honest.nodes[4] = mixed.nodes[4];
    const checkpoint = honest.operate(0, 'chain.checkpoint').result! as object;
    expect(honest.operate(4, 'chain.trust', { checkpoint: { ...checkpoint, chain: 'a'.repeat(64) } })).toEqual({
      declined: 'otherChain',
    });
    honest.operate(4, 'chain.trust', { checkpoint });
    honest.until(() => honest.height(4) >= 10 && honest.height(4) === honest.height(0));
    expect(honest.context(4).tip.digest).toBe(honest.context(0).tip.digest);
  });

  test('a claim without proof holds a validator up for a while only', () => {
    const cluster = grown(1, {}, { unbondingBlocks: 1_000 });
    cluster.hear(0, node(4), { kind: 'ChainStatus', height: 1e9, epoch: 9, view: 1, asks: false, yours: null });
    cluster.pass(1_600);
    expect([standing(cluster, 0), cluster.height(0)]).toEqual(['voting', cluster.height(1)]);
  });
});

describe('a validator without its log of votes signs nothing in a view that it may have used', () => {
  test.each(['with its records', 'in a new folder'])('%s', (how) => {
    const cluster = grown(2);
    const used = Math.max(...cluster.of('vote-cast', 2).map(({ view }) => view as number));
    cluster.observed.length = 0;
    cluster.start(2, how === 'with its records' ? cluster.nodes[2] : undefined);
    cluster.until(() => cluster.of('vote-cast', 2).length > 0);
    expect([cluster.of('signing-suspended').length, cluster.of('signing-resumed').length]).toEqual([1, 1]);
    expect(cluster.of('vote-cast', 2)[0]!['view']).toBeGreaterThan(used + 1);
    expect(cluster.of('double-vote-found')).toEqual([]);
  });
});

test('records of another genesis are not touched', () => {
  const [first, second] = [grown(1), new Cluster(5, sections({}, { balance: 7 }), 0)];
  second.start(0, first.nodes[0]);
  expect(second.of('chain-halted')).toEqual([{ height: 1, reason: 'recordsOfAnotherChain' }]);
  expect([second.letters, second.operate(0, 'chain.status')]).toEqual([[], { declined: 'recordsOfAnotherChain' }]);
});

test('a BLS vote that cancels the others is found', () => {
  const cluster = new Cluster(4, sections({}, { signatures: 'bls' }), 0);
  cluster.start(3);
  const [bls, ballot] = [blsOf(primitivesNode), nullifyBallot(0, 1)];
  const bytes = ballotBytes(cluster.chain, ballot);
  const honest = [0, 1].map((signer) => bls.sign(scenarioKey(primitivesNode, `${node(signer)} for its vote`), bytes));
  const negated = bls.aggregate(honest)!.map((byte, index) => (index === 0 ? byte ^ 0x20 : byte));
  const reasons = [...honest, negated].map((signature, signer) =>
    cluster.hear(3, node(signer), voteCast({ ballot, signer, signature })),
  );
  expect(reasons).toEqual([[], [], ['badVoteSignature']]);
});

test('with BLS a certificate is one signature', () => {
  const cluster = grown(1, {}, { signatures: 'bls' });
  expect(cluster.context(0).head!.certificate.signatures.map(({ length }) => length)).toEqual([96]);
});
