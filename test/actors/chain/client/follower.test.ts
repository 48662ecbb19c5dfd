/** A light client against validators that lie about heads and proofs. Signatures are real. */
import { describe, expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import type { Message } from '../../../../src/kernel/contract.ts';
import { setDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { accountKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import type { HeadGiven, ProofGiven } from '../../../../src/protocols/chain/messages.ts';
import { keyOf, Stage, validators, type Lie } from './stage.ts';

const silent: Lie = () => undefined;
const stake = (stage: Stage, amount: number) => stage.chain.transaction('validator-00', { type: 'stake', amount });

describe('a head', () => {
  const forgeries: Record<string, readonly [reason: string, forge: (given: HeadGiven, stage: Stage) => HeadGiven]> = {
    'with another state root': [
      'badCertificate',
      (given) => ({ ...given, head: { ...given.head, header: { ...given.head.header, state: 'f'.repeat(64) } } }),
    ],
    'that half of the power signed': [
      'badCertificate',
      (given, { chain }) => ({
        ...given,
        head: { ...given.head, certificate: chain.certify(chain.ledger.set, given.head.header, [0, 1]) },
      }),
    ],
    'with a set that its header does not name': [
      'badHandover',
      (given, { chain }) => ({ ...given, head: { ...given.head, next: { ...chain.ledger.set, epoch: 1 } } }),
    ],
    'after a handover that its new validator signed': [
      'badCertificate',
      (given, { chain, client }) => {
        const next = { epoch: 1, members: chain.ledger.set.members.slice(0, 1), leaders: [] };
        const [ending, header] = [
          { ...given.head.header, next: setDigest(next) },
          { ...given.head.header, epoch: 1, height: 3 },
        ];
        const handover = { header: ending, certificate: chain.certify(chain.ledger.set, ending, [0]), next };
        const head = { header, certificate: chain.certify(next, header), next: null };
        return { ...given, handovers: [client.blobs.put(encode(handover))], head };
      },
    ],
    'after a blob that is no handover': [
      'malformedBlob',
      (given, { client }) => ({ ...given, handovers: [client.blobs.put(encode([1]))] }),
    ],
  };

  test.each(Object.entries(forgeries))(
    '%s is refused, and the client follows another validator',
    (_, [reason, forge]) => {
      const stage = new Stage().begin();
      const { source } = stage;
      stage.lies[source] = (_asked, honest) => forge(honest as HeadGiven, stage);
      stage.block();
      expect([stage.height, stage.of('source-left')]).toEqual([1, [{ source, reason }]]);
      stage.tick();
      expect([stage.height, stage.source === source]).toEqual([2, false]);
      expect(
        stage
          .of('head-verified')
          .map(({ digest }) => digest)
          .at(-1),
      ).toBe(stage.chain.ledger.digest);
    },
  );

  test('costs no verification if it is old or was not asked for', () => {
    const stage = new Stage().begin();
    const old = stage.head();
    stage.block();
    stage.chain.grow();
    expect(stage.client.hear(stage.source, old).commands).toEqual([]);
    expect(
      stage.client.hear(
        validators.find((node) => node !== stage.source)!,
        stage.head(),
      ).commands,
    ).toEqual([]);
  });
});

test('a silent source is left, and so is one that gives each head late', () => {
  const stage = new Stage().begin();
  const first = stage.source;
  stage.lies[first] = silent;
  stage.run(7);
  expect(stage.of('source-left')).toEqual([{ source: first, reason: 'silent' }]);
  const slow = stage.source;
  let given = stage.height;
  stage.lies[first] = undefined;
  stage.lies[slow] = () => ({ kind: 'HeadGiven', handovers: [], head: stage.chain.heads[(given += 1) - 1]! });
  for (let period = 0; period < 6; period += 1) {
    stage.chain.grow(2);
    stage.run(1);
  }
  expect(stage.of('source-left').at(-1)).toEqual({ source: slow, reason: 'behind' });
  expect(stage.run(2).height).toBe(stage.chain.heads.length);
});

test('clients spread over the validators', () => {
  expect(
    new Set([1, 2, 3, 4, 5, 6].map((seed) => new Stage({}, undefined, {}, seed).begin().source)).size,
  ).toBeGreaterThan(2);
});

test('a restart begins at the saved head with the set after a handover, and validators that are behind do not take it back', () => {
  const stage = new Stage({ ledger: { epochBlocks: 2 } }).begin();
  const behind = stage.chain.fork();
  stage.block([stake(stage, 5)]).block();
  for (const node of validators) stage.lies[node] = () => stage.head(behind, 0);
  stage.act((client) => client.restart());
  expect(stage.of('checkpoint-restored').at(-1)).toEqual({ height: 3, digest: stage.chain.ledger.digest });
  expect([stage.height, stage.context.follower.set]).toEqual([3, stage.chain.ledger.set]);
  stage.chain.grow();
  expect(stage.hear(stage.source, stage.head()).height).toBe(4);
});

test('a crash that tears the record under way loses only that head', () => {
  const stage = new Stage().begin().block().block();
  stage.chain.grow();
  const { client } = stage;
  Reflect.deleteProperty(client.stored, client.hear(stage.source, stage.head()).waiting.saves[0]!.key);
  expect(client.restart().observed).toMatchObject([{ kind: 'checkpoint-restored', data: { height: 3 } }]);
});

describe('after the unbonding period', () => {
  /** The client sleeps at height 1. Three former validators sign a short fork from there. */
  function awake(chain: Record<string, unknown>): Stage {
    const stage = new Stage({ ledger: { epochBlocks: 2, unbondingBlocks: 6 }, chain }).begin();
    const fork = stage.chain.fork().grow(3);
    stage.chain.grow(1, [stake(stage, 5)]).grow(6);
    for (const node of validators.slice(0, 3)) stage.lies[node] = (asked) => stage.answer(asked, fork);
    return stage.act((client) => client.restart());
  }

  test('one honest validator defeats a long-range fork, and only the named validator gives a new checkpoint', () => {
    const stage = awake({ checkpointFrom: 'validator-03' });
    expect(stage.of('checkpoint-expired')).toEqual([{ trusted: 1, height: 8 }]);
    expect(stage.of('checkpoint-trusted')).toEqual([{ height: 8, digest: stage.chain.ledger.digest }]);
    expect(stage.of('head-verified').map(({ height }) => height)).toEqual([1]);
    const checkpoint = { chain: stage.chain.id, height: 99, digest: 'f'.repeat(64), set: stage.chain.ledger.set };
    stage.hear('validator-00', { kind: 'CheckpointGiven', checkpoint });
    stage.hear('validator-03', { kind: 'CheckpointGiven', checkpoint: { ...checkpoint, chain: 'e'.repeat(64) } });
    expect(stage.rejected).toEqual(['untrustedCheckpoint', 'otherChain']);
    expect(stage.run(20).height).toBeGreaterThan(8);
    const honest = stage.chain.heads.map(({ certificate }) => certificate.ballot.digest);
    for (const { digest } of stage.of('head-verified')) expect(honest).toContain(digest);
  });

  test('a client without such a validator follows nothing', () => {
    const stage = awake({}).run(5);
    expect([stage.height, stage.of('checkpoint-expired').length]).toEqual([1, 1]);
  });
});

describe('a proof', () => {
  const key = accountKey(keyOf('light-client-00'));
  const paying = { lightClients: { transfers: { payers: 1, count: 1 } } };
  const lies: Record<string, readonly [reason: string, lie: (honest: ProofGiven, old: ProofGiven) => Message]> = {
    'of another value': ['badProof', (honest) => ({ ...honest, value: { balance: 1, nonce: 1, last: null } })],
    'that denies the entry': ['badProof', (honest) => ({ ...honest, value: null })],
    'under a made-up root': [
      'wrongHeader',
      (honest, old) => ({ ...old, header: { ...honest.header, state: old.header.state } }),
    ],
    'under an older header': ['staleProof', (_, old) => old],
  };

  test.each(Object.entries(lies))('%s is refused, and another validator proves the true value', (_, [reason, lie]) => {
    const stage = new Stage(paying).begin();
    const [old, from] = [stage.chain.proof(key), stage.source];
    stage.lies[from] = (asked, honest) => (asked.kind === 'ProofWanted' ? lie(honest as ProofGiven, old) : honest);
    stage.block();
    expect(stage.of('proof-refused')).toMatchObject([{ key, reason, from }]);
    expect(stage.of('order-confirmed')).toEqual([]);
    stage.run(6);
    expect(stage.of('proof-verified').map(({ value }) => value)).toEqual([old.value, stage.chain.proof(key).value]);
  });

  test('under a newer header moves the client there, if its certificate holds', () => {
    const stage = new Stage(paying).begin();
    stage.chain.grow(1, stage.pool.splice(0));
    const { source } = stage;
    stage.lies[source] = silent;
    stage.tick().hear(source, stage.chain.proof(key));
    expect([stage.height, stage.of('order-confirmed').length]).toEqual([2, 1]);
    const other = new Stage(paying).begin();
    other.lies[other.source] = silent;
    other.tick().hear(other.source, { ...stage.chain.proof(key), certificate: other.chain.heads[0]!.certificate });
    expect([other.height, other.rejected, other.of('order-confirmed')]).toEqual([1, ['badCertificate'], []]);
  });
});
