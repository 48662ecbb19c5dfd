/** A validator under bad input, and the operations of its owner. Signatures are real, and every step is taken twice. */
import { describe, expect, test } from 'vitest';
import { scenarioKey } from '../../../src/crypto/scenario-keys.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { headerDigest } from '../../../src/protocols/chain/ledger/blocks.ts';
import { accountKey } from '../../../src/protocols/chain/ledger/entries.ts';
import { buildBlock } from '../../../src/protocols/chain/ledger/execution.ts';
import { verifyProof } from '../../../src/protocols/chain/ledger/state-tree.ts';
import { councilBytes } from '../../../src/protocols/chain/ledger/transactions.ts';
import type { OperationResults } from '../../../src/protocols/chain/operations.ts';
import { blockProposed, certified, voteCast } from '../../../src/protocols/chain/simplex/messages.ts';
import { bitmapOf, nullifyBallot } from '../../../src/protocols/chain/simplex/votes.ts';
import { accountOf, Cluster, node } from '../../support/chain/validator-cluster.ts';

const transfer = (amount = 5) => ({ type: 'transfer', to: accountOf('bob'), amount }) as const;
const notarize = (digest: string, view = 1) => ({ vote: 'notarize', epoch: 0, view, parent: 0, digest }) as const;
const flipped = (bytes: Uint8Array) => bytes.map((byte, index) => byte ^ Number(index === 40));

function greet(cluster: Cluster): void {
  const status = { kind: 'ChainStatus', height: 0, epoch: 0, view: 1, asks: false, yours: null };
  for (const peer of [0, 1, 2]) cluster.hear(3, node(peer), status);
}

/** Validator 3 in view 1, which validator 0 leads. The test speaks for the others. */
function lonely(): Cluster {
  const cluster = new Cluster(4, { chain: { mempool: 2 } }, 0);
  cluster.start(3);
  greet(cluster);
  return cluster;
}

function proposal(cluster: Cluster, transactions = [cluster.transaction(node(0), 0, transfer())], header = {}) {
  const built = buildBlock(cluster.context(3).tip, 1, transactions, []).block;
  const block = { ...built, header: { ...built.header, ...header } };
  return blockProposed(cluster.vote(0, notarize(headerDigest(block.header))), block);
}

const votesOf = (cluster: Cluster) => cluster.of('vote-cast').map(({ vote }) => vote);

describe('transactions', () => {
  test.each<[string, (cluster: Cluster) => object]>([
    ['badSignature', (cluster) => ({ ...cluster.transaction(node(0), 0, transfer()), fee: 11 })],
    ['unknownAccount', (cluster) => cluster.transaction('stranger', 0, transfer())],
    ['nonceTooFar', (cluster) => cluster.transaction(node(0), 1_000, transfer())],
    ['insufficientFunds', (cluster) => cluster.transaction(node(0), 0, transfer(2 ** 50))],
    ['feeTooLow', (cluster) => cluster.transaction(node(0), 0, transfer(), 0)],
  ])('a client is told %s, and nothing is passed on', (reason, make) => {
    const cluster = lonely();
    cluster.letters.length = 0;
    expect(cluster.hear(3, 'light-client-00', { kind: 'TransactionSubmitted', transaction: make(cluster) })).toEqual([
      reason,
    ]);
    expect(cluster.letters).toMatchObject([{ to: 'light-client-00', message: { kind: 'TransactionRefused', reason } }]);
  });

  test('malformed, duplicated and too many', () => {
    const cluster = lonely();
    const pass = (transaction: object) => cluster.hear(3, node(0), { kind: 'TransactionPassed', transaction });
    const first = cluster.transaction(node(0), 0, transfer());
    expect(pass({ ...first, action: { ...first.action, note: 'x'.repeat(2_000) } })).toEqual(['schema']);
    expect(pass({ ...first, nonce: -1 })).toEqual(['schema']);
    expect([pass(first), pass(first)]).toEqual([[], ['duplicate']]);
    expect([1, 2].map((sender) => pass(cluster.transaction(node(sender), 0, transfer(), 5)))).toEqual([
      [],
      ['mempoolFull'],
    ]);
  });
});

test("in a pause, a command is refused, a node's transaction waits, and a full mempool takes the order to resume", () => {
  const council = { members: ['ann'], threshold: 1, mayPause: true };
  const cluster = new Cluster(4, { chain: { mempool: 1 }, ledger: { council } });
  const submit = (transaction: object) => cluster.operate(0, 'chain.submit', { transaction }).declined;
  function order(nonce: number, type: 'pause' | 'resume') {
    const bytes = councilBytes(cluster.chain, nonce, { type });
    const signature = primitivesNode.sign(scenarioKey(primitivesNode, 'ann for its account'), bytes);
    const approvals = [{ signer: accountOf('ann'), signature }];
    return cluster.transaction(node(0), nonce, { type: 'council', nonce, order: { type }, approvals });
  }
  expect(submit(order(0, 'pause'))).toBeUndefined();
  cluster.until(() => cluster.of('chain-paused').length === 4);
  const [paused] = cluster.of('chain-paused');
  expect(cluster.operate(0, 'chain.status').result).toMatchObject({ isPaused: true });
  expect(cluster.operate(0, 'chain.block', { height: paused!['height'] }).declined).toBe('laterActions');

  const transaction = cluster.transaction(node(1), 0, transfer(), 1_000);
  expect(submit(transaction)).toBe('chainPaused');
  expect(cluster.hear(0, 'light-client-00', { kind: 'TransactionSubmitted', transaction })).toEqual([]);
  cluster.until(() => cluster.height(0) > Number(paused!['height']) + 4);
  expect(submit(order(1, 'resume'))).toBeUndefined();
  cluster.until(() => cluster.of('transaction-finalized', 0).length === 3);
  const [resumed] = cluster.of('chain-resumed');
  expect(cluster.of('transaction-finalized', 0)[2]).toMatchObject({
    type: 'transfer',
    height: Number(resumed!['height']) + 1,
  });
});

test('a repeated transaction is passed on again once in a status period', () => {
  const cluster = lonely();
  const message = { kind: 'TransactionSubmitted', transaction: cluster.transaction(node(0), 5, transfer()) };
  for (let times = 0; times < 20; times += 1) cluster.hear(3, 'light-client-00', message);
  expect(cluster.letters.filter((letter) => letter.message.kind === 'TransactionPassed')).toHaveLength(2 * 3);
});

describe('proposals', () => {
  test('signatures in a block are verified only once it has executed', () => {
    const cluster = lonely();
    cluster.hear(
      3,
      node(0),
      proposal(cluster, [{ ...cluster.transaction(node(0), 0, transfer()), fee: 11 }], { state: 'a'.repeat(64) }),
    );
    expect(cluster.of('proposal-refused')).toMatchObject([{ reason: 'wrongState' }]);
  });

  test('a notarized block that it lacks is asked of its signers, again and again', () => {
    const cluster = lonely();
    const { block, digest } = proposal(cluster);
    for (const vote of ['notarize', 'finalize'] as const) {
      for (const signer of [0, 1, 2]) {
        cluster.hear(3, node(signer), voteCast(cluster.vote(signer, { ...notarize(digest), vote })));
      }
    }
    cluster.act(3, (harness) => harness.pass(260));
    const asked = cluster.letters.filter(({ message }) => message.kind === 'BlockWanted').map(({ to }) => to);
    expect(asked.sort()).toEqual([0, 0, 0, 1, 1, 1, 2, 2, 2].map(node));
    cluster.hear(3, node(2), { kind: 'BlockFound', block });
    expect(cluster.height(3)).toBe(1);
  });

  test('a valid one gets one vote', () => {
    const cluster = lonely();
    expect([1, 2].map(() => cluster.hear(3, node(0), proposal(cluster)))).toEqual([[], ['duplicate']]);
    expect(votesOf(cluster)).toEqual(['notarize']);
  });

  test.each<[string, (cluster: Cluster) => object]>([
    ['wrongState', (cluster) => proposal(cluster, [], { state: 'a'.repeat(64) })],
    ['wrongView', (cluster) => proposal(cluster, [], { view: 2 })],
    ['wrongParent', (cluster) => proposal(cluster, [], { parent: 'a'.repeat(64) })],
    ['badSignature', (cluster) => proposal(cluster, [{ ...cluster.transaction(node(0), 0, transfer()), fee: 11 }])],
  ])('%s: the view is nullified at once', (reason, make) => {
    const cluster = lonely();
    cluster.hear(3, node(0), make(cluster));
    expect(cluster.of('proposal-refused')).toEqual([{ epoch: 0, view: 1, reason }]);
    expect(votesOf(cluster)).toEqual(['nullify']);
  });

  test.each<[string, number, (good: ReturnType<typeof proposal>) => object]>([
    ['notTheLeader', 1, (good) => good],
    ['badVoteSignature', 0, (good) => ({ ...good, signature: flipped(good.signature) })],
    ['badBlock', 0, (good) => ({ ...good, block: { ...good.block, transactions: [] } })],
    ['tooFarAhead', 0, (good) => ({ ...good, view: 9 })],
    ['malformedVote', 0, (good) => ({ ...good, parent: 1 })],
    [
      'schema',
      0,
      (good) => ({ ...good, block: { ...good.block, transactions: Array(513).fill(good.block.transactions[0]) } }),
    ],
  ])('%s: no vote', (reason, from, alter) => {
    const cluster = lonely();
    expect(cluster.hear(3, node(from), alter(proposal(cluster)))).toEqual([reason]);
    expect(votesOf(cluster)).toEqual([]);
  });

  test('a second one is evidence, also when another validator shows it', () => {
    for (const from of [0, 1]) {
      const cluster = lonely();
      cluster.hear(3, node(0), proposal(cluster));
      cluster.hear(3, node(from), voteCast(cluster.vote(0, notarize('b'.repeat(64)))));
      expect(cluster.of('double-vote-found')).toEqual([{ accused: node(0), epoch: 0, view: 1 }]);
    }
  });
});

describe('votes and certificates', () => {
  const nullify = nullifyBallot(0, 1);

  test('a wrong signature does not count, its sender is muted for a while, and the others still make a quorum', () => {
    const cluster = lonely();
    const cast = (signer: number, by = signer) =>
      cluster.hear(3, node(signer), voteCast(cluster.vote(signer, nullify, by)));
    expect([cast(0, 1), cast(1), cast(2), cast(0)]).toEqual([[], [], ['badVoteSignature'], ['muted']]);
    expect(cluster.of('certificate-accepted')).toEqual([]);
    cluster.pass(1_000);
    expect(cluster.of('certificate-accepted')).toEqual([{ ...nullify, signers: Uint8Array.of(0b1110) }]);
    cluster.pass(10_000);
    expect(cast(0)).toEqual([]);
  });

  test('a vote counts only from its signer, and only validators vote', () => {
    const cluster = lonely();
    const vote = voteCast(cluster.vote(1, nullify));
    expect([node(0), 'light-client-00'].map((from) => cluster.hear(3, from, vote))).toEqual([
      ['notTheSigner'],
      ['notAValidator'],
    ]);
  });

  test.each<[string | undefined, number, number[]]>([
    [undefined, 0b0111, [0, 1, 2]],
    ['noQuorum', 0b0011, [0, 1]],
    ['noQuorum', 0b10011, [0, 1, 2]],
    ['badCertificate', 0b0111, [0, 1, 1]],
    ['badCertificate', 0b0111, [0, 1]],
  ])('a certificate: %s for the signers %i with signatures of %j', (reason, bitmap, signers) => {
    const cluster = lonely();
    const signatures = signers.map((signer) => cluster.vote(signer, nullify).signature);
    const reasons = cluster.hear(
      3,
      node(0),
      certified({ ballot: nullify, signers: Uint8Array.of(bitmap), signatures }),
    );
    expect([reasons, cluster.context(3).voter.view]).toEqual(reason === undefined ? [[], 2] : [[reason], 1]);
  });

  test('while the vault cannot write, no vote leaves; afterwards it does', () => {
    const cluster = lonely();
    cluster.nodes[3]!.failVaultWrites();
    cluster.hear(3, node(0), proposal(cluster));
    expect(votesOf(cluster)).toEqual([]);
    cluster.nodes[3]!.failVaultWrites(null);
    expect(votesOf(cluster.pass(1_000))).toContain('notarize');
  });

  test('shown a vote that its log lacks, it signs nothing, even if it could not write that down at first', () => {
    const cluster = new Cluster(4, {}, 0);
    cluster.start(3).failVaultWrites();
    const { ballot, signature } = cluster.vote(3, { ...notarize('a'.repeat(64)), vote: 'finalize' });
    const status = { kind: 'ChainStatus', height: 0, epoch: 0, view: 1, asks: false, yours: { ballot, signature } };
    const show = () => [0, 1, 2].map((peer) => cluster.hear(3, node(peer), status));
    show();
    cluster.nodes[3]!.failVaultWrites(null);
    cluster.pass(3_000);
    show();
    expect([votesOf(cluster.pass(3_000)), cluster.of('signing-suspended').length]).toEqual([[], 1]);
  });

  test.each([
    [[0, 1, 3], 1],
    [[0, 1, 2], 0],
  ])('with an empty folder, after a certificate of the seats %j, it is suspended %i times', (seats, times) => {
    const cluster = new Cluster(4, {}, 0);
    cluster.start(3);
    const signatures = seats.map((seat) => cluster.vote(seat, nullify).signature);
    const signers = bitmapOf(cluster.context(3).tip.set, seats);
    cluster.hear(3, node(0), certified({ ballot: nullify, signers, signatures }));
    greet(cluster);
    expect(cluster.of('signing-suspended')).toHaveLength(times);
    expect(votesOf(cluster.pass(5_000)).length > 0).toBe(times === 0);
  });

  test('with an empty folder, it skips the views in which it may have voted, although no peer shows a vote', () => {
    const cluster = new Cluster(4);
    // The others get only its proposals, so no certificate has its signature.
    cluster.passes = ({ from, message }) => from !== node(3) || message.kind === 'BlockProposed';
    cluster.until(() => cluster.height(0) >= 4);
    const lastView = cluster.context(3).voter.view;
    cluster.letters.length = 0;
    cluster.passes = ({ message }) =>
      Boolean(message.kind !== 'ChainStatus' || Object.assign(message, { yours: null }));
    cluster.start(3);
    cluster.until(() => cluster.operate(3, 'chain.status').result?.['standing'] === 'voting');
    expect(cluster.of('signing-resumed', 3)).toMatchObject([{ view: expect.toSatisfy((view) => view >= lastView) }]);
  });

  /** Validator 3 starts with an empty folder in view 2, and nothing shows a vote of its own. */
  function lateAt(peers: readonly number[], sections = {}): Cluster {
    const cluster = new Cluster(4, sections, 0);
    cluster.startInDoubt(3);
    const signatures = [0, 1, 2].map((seat) => cluster.vote(seat, nullify).signature);
    const signers = bitmapOf(cluster.context(3).tip.set, [0, 1, 2]);
    cluster.hear(3, node(0), certified({ ballot: nullify, signers, signatures }));
    const status = { kind: 'ChainStatus', height: 0, epoch: 0, view: 2, asks: false, yours: null };
    for (let period = 0; period < 5; period += 1) {
      for (const peer of peers) cluster.hear(3, node(peer), status);
      cluster.pass(1_000);
    }
    return cluster;
  }

  test.each([
    { peers: [0, 1, 2], resumed: [{ epoch: 0, view: 3 }] },
    { peers: [0, 1], resumed: [] },
  ])('with an empty folder, it signs nothing in a view that the peers $peers are in', ({ peers, resumed }) => {
    const cluster = lateAt(peers);
    expect([votesOf(cluster), cluster.of('signing-resumed')]).toEqual([[], resumed]);
  });

  test.each([
    [3, ['nullify']],
    [2, []],
  ])('if neverVoted names validator %i, the late validator 3 casts %j', (named, votes) => {
    expect(votesOf(lateAt([0, 1], { chain: { neverVoted: { node: node(named), height: 0 } } }))).toEqual(votes);
  });

  test.each([
    { height: 0, suspensions: 1 },
    { height: 1_000, suspensions: 0 },
  ])('a late start with neverVoted at height $height has $suspensions suspensions', ({ height, suspensions }) => {
    const cluster = new Cluster(4, { chain: { neverVoted: { node: node(3), height } } }, 3);
    cluster.until(() => cluster.height(0) >= 1);
    cluster.startInDoubt(3);
    cluster.until(() => cluster.of('vote-cast', 3).length > 0);
    expect(cluster.of('signing-suspended')).toHaveLength(suspensions);
  });

  test('an added validator that is down over its election votes at its next start', () => {
    const cluster = new Cluster(2, { ledger: { validators: 1, epochBlocks: 4 } }, 1);
    cluster.until(() => cluster.height(0) >= 1);
    const added = cluster.startInDoubt(1);
    cluster.until(() => cluster.context(1).isGreeted);
    const { result } = cluster.operate(1, 'chain.possession', { account: accountOf(node(1)) });
    const { key, proof }: OperationResults['chain.possession'] = result!;
    const actions = [
      { type: 'stake', amount: 10_000 },
      { type: 'register', node: node(1), key, possession: proof },
    ] as const;
    cluster.nodes[1] = undefined;
    for (const [nonce, action] of actions.entries()) {
      cluster.operate(0, 'chain.submit', { transaction: cluster.transaction(node(1), nonce, action) });
    }
    cluster.until(() => cluster.context(0).tip.set.members.length === 2);
    const { height } = cluster.context(0).tip.header;
    cluster.nodes[1] = added;
    cluster.act(1, (harness) => harness.restart());
    expect(cluster.until(() => cluster.height(0) > height).of('signing-suspended')).toEqual([]);
  });

  test('its status tells whether only its empty folder keeps it waiting', () => {
    const withOwnVote = new Cluster(4, {}, 0);
    withOwnVote.startInDoubt(3);
    const { ballot, signature } = withOwnVote.vote(3, nullify);
    const status = { kind: 'ChainStatus', height: 0, epoch: 0, view: 1, asks: false, yours: { ballot, signature } };
    withOwnVote.hear(3, node(0), status);
    const statuses = [lateAt([0, 1]), lateAt([0, 1, 2]), withOwnVote].map(
      (one) => one.operate(3, 'chain.status').result,
    );
    expect(statuses.map((one) => [one?.['standing'], one?.['mayBeNew']])).toEqual([
      ['suspended', true],
      ['suspended', undefined],
      ['suspended', undefined],
    ]);
  });

  test('a quorum with empty folders begins the chain, although one validator is missing', () => {
    const cluster = new Cluster(4, {}, 0);
    for (const index of [0, 1, 2]) cluster.startInDoubt(index);
    expect(cluster.until(() => cluster.height(0) >= 1).of('signing-suspended')).toEqual([]);
  });

  test('after a restart it repeats its vote, and votes for no other block', () => {
    const cluster = lonely();
    const first = proposal(cluster);
    cluster.hear(3, node(0), first);
    cluster.act(3, (harness) => harness.restart());
    greet(cluster);
    cluster.hear(3, node(0), proposal(cluster, []));
    expect(cluster.of('vote-cast').map(({ digest }) => digest)).toEqual([first.digest, first.digest]);
    expect(cluster.context(3).blocks[first.digest]?.block).toEqual(first.block);
  });
});

test('requests cost a peer its allowance, which comes back', () => {
  const cluster = lonely();
  const ask = () => cluster.hear(3, node(0), { kind: 'CertificatesWanted', epoch: 0, views: [1] });
  expect(Array.from({ length: 130 }, ask).flat()).toEqual(['rateLimited', 'rateLimited', 'rateLimited']);
  cluster.pass(1_000);
  expect(ask()).toEqual([]);
});

test('its checkpoint expires when more than a third claim a far height, though none proves it', () => {
  const cluster = lonely();
  const claim = (peer: number) => {
    cluster.hear(3, node(peer), { kind: 'ChainStatus', height: 1e6, epoch: 900, view: 1, asks: false, yours: null });
    return cluster.of('checkpoint-expired').length;
  };
  expect([claim(0), claim(1)]).toEqual([0, 1]);
});

test('the owner submits a transfer, and reads its block and a proof of the balance', () => {
  const cluster = new Cluster(4).deliver();
  const transaction = cluster.transaction(node(0), 0, transfer(7));
  expect(cluster.operate(1, 'chain.prove', { key: 'any' })).toEqual({ declined: 'noFinalBlock' });
  expect(cluster.operate(1, 'chain.submit', { transaction })).toMatchObject({ result: { id: expect.any(String) } });
  cluster.deliver();
  expect(cluster.operate(2, 'chain.block', { height: 1 })).toMatchObject({
    result: { block: { transactions: [transaction] } },
  });
  const key = accountKey(accountOf('bob'));
  const { header, value, proof } = cluster.operate(3, 'chain.prove', { key }).result! as Record<string, never>;
  expect([value, verifyProof(header!['state'], key, value!, proof!)]).toMatchObject([{ balance: 7 }, true]);
  expect(cluster.operate(1, 'chain.submit', { transaction })).toEqual({ declined: 'staleNonce' });
  expect(cluster.operate(1, 'chain.status')).toMatchObject({ result: { standing: 'voting', height: 1, mempool: 0 } });
  const declined = [
    ['chain.block', { height: 2 }],
    ['chain.block', { height: 'x' }],
    ['constructor', {}],
  ] as const;
  expect(declined.map(([name, input]) => cluster.operate(1, name, input).declined)).toEqual([
    'notFinal',
    'badInput',
    'unknownOperation',
  ]);
});

test.each([
  ['recordsOfAnotherChain', { chain: 'f'.repeat(64) }],
  ['recordsOfAnotherVersion', { version: 2 }],
])('a validator that halts with %s declines operations for the same reason', (reason, change) => {
  const cluster = new Cluster(4, {}, 0);
  const record = cluster.start(0).stored['chain'] as object;
  cluster.start(0, { stored: { chain: { ...record, ...change } } });
  expect(cluster.of('chain-halted')).toEqual([{ height: 1, reason }]);
  expect(cluster.operate(0, 'chain.status')).toEqual({ declined: reason });
});
