import { describe, expect, it } from 'vitest';
import type { ActDefinition } from '../../../src/crypto/acts.ts';
import type { Primitives } from '../../../src/crypto/primitives.ts';
import { scenarioSignatures } from '../../../src/crypto/scenario-keys.ts';
import { standInPrimitives } from '../../../src/crypto/stand-in-primitives.ts';
import { statementBytes } from '../../../src/crypto/statements.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { blobsForActs, seededBytes } from '../../../src/host/vault-ports.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { childKey, seedKey } from '../../../src/kernel/draws.ts';
import { concatBytes } from '../../../src/kernel/encoding/bytes.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { keyName, turnKeys, verifyKeys } from '../../../src/protocols/mixnet/key-acts.ts';
import type { Pieces } from '../../../src/protocols/mixnet/messages.ts';
import {
  forgetReplies,
  geometryFor,
  unwrapPacket,
  wrapAnswer,
  wrapLetter,
  type Letter,
  type Opened,
  type Outgoing,
} from '../../../src/protocols/mixnet/packet-acts.ts';

const acts = [turnKeys, verifyKeys, wrapLetter, wrapAnswer, forgetReplies, unwrapPacket];

function nodeOf(primitives: Primitives, node: string) {
  let draws = 0;
  const vault = new Vault(
    { name: 'test', acts },
    {
      primitives,
      blobs: blobsForActs(new BlobStore(sha256Node)),
      signatures: scenarioSignatures(primitives, node),
      random: (bytes) => seededBytes(childKey(seedKey(1, 0), `${node} ${(draws += 1)}`), bytes),
    },
  );
  function run<Input extends ValueMap, Result extends Value>(act: ActDefinition<Input, Result>, input: Input): Result {
    const event = vault.run({ type: 'vault', ticket: null, calls: [act.call(input)] });
    if (event.type === 'vaultRefused') throw new Error(event.reason);
    return event.results[0] as Result;
  }
  const turn = (epoch: number, more = {}) =>
    run(turnKeys, { node, serial: 0, epoch, keepsPrevious: true, retired: [], ...more });
  const [key] = turn(1);
  return { vault, run, turn, key: key!, stop: { node, publicKey: key!.publicKey, delay: 7 } };
}

describe('keys', () => {
  it('exist for this epoch and the next, and the previous one is erased after its overlap', () => {
    const { turn, vault, key } = nodeOf(standInPrimitives, 'mix-00');
    expect(turn(2).map(keyName)).toEqual(['2.0', '1.0', '3.0']);
    expect(turn(0, { serial: 1, keepsPrevious: false })[0]).toEqual(key);
    expect(turn(2, { serial: 1, keepsPrevious: false, retired: ['2.0'] }).map(keyName)).toEqual(['2.1', '3.0']);
    expect(vault.entries('disk').map(({ handle }) => handle)).toEqual(['mixnet/key/2.1', 'mixnet/key/3.0']);
  });

  it('are accepted only as their node signed them, and not of low order', () => {
    const [{ key, run }, other] = [nodeOf(primitivesNode, 'mix-00'), nodeOf(primitivesNode, 'mix-01').key];
    const publicKey = new Uint8Array(32);
    const statement = statementBytes({ domain: 'mixnet/key', slot: 1, value: [key.node, 0, publicKey] });
    const lowOrder = { publicKey, signature: scenarioSignatures(primitivesNode, key.node).sign(statement) };
    const changes = [
      { epoch: 2 },
      { serial: 1 },
      { node: other.node },
      { publicKey: other.publicKey },
      { signature: publicKey },
      lowOrder,
    ];
    expect(run(verifyKeys, { keys: [key, ...changes.map((change) => ({ ...key, ...change })), other] })).toEqual([
      key,
      other,
    ]);
  });
});

describe.each([
  ['nike', primitivesNode],
  ['kem', standInPrimitives],
] as const)('letters in the format %s', (format, primitives) => {
  const geometry = geometryFor({ format, layers: 1, size: 1_024 });
  const [alice, mix, bob] = [
    nodeOf(primitives, 'mix-client-00'),
    nodeOf(primitives, 'mix-00'),
    nodeOf(primitives, 'mix-client-01'),
  ];
  const letter: Letter = { kind: 'message', id: '0123456789abcdef', born: 1, text: new Uint8Array(1_024).fill(5) };
  const route = [mix.stop, bob.stop];
  const open = (node: typeof mix, packet: Pieces, keys = ['0.0', '2.0', '1.0']) =>
    node.run(unwrapPacket, { geometry, keys, packet });
  const through = ({ packet }: Outgoing): Outgoing =>
    (open(mix, packet) as Extract<Opened, { kind: 'forward' }>).onward;
  const ask = (attempt = 1) =>
    alice.run(wrapLetter, { geometry, route, letter, back: { route: [mix.stop, alice.stop], attempt } });
  const read = (sent: Outgoing) => open(bob, through(sent).packet) as Extract<Opened, { kind: 'letter' }>;
  const answer = (block: Pieces, id = letter.id) =>
    bob.run(wrapAnswer, { geometry, block, letter: { ...letter, kind: 'reply', id } });

  it('travel out and back in packets of one size, and a reply block works once', () => {
    const sent = ask();
    expect(open(mix, sent.packet)).toMatchObject({
      key: '1.0',
      name: sent.name,
      delay: 7,
      onward: { to: 'mix-client-01' },
    });
    const { letter: arrived, block } = read(sent);
    expect(arrived).toEqual(letter);
    const [reply, second] = [answer(block, 'ffffffffffffffff'), answer(block)];
    expect(open(mix, second.packet).tag).toBe(open(mix, reply.packet).tag);
    expect(open(alice, through(reply).packet)).toMatchObject({ letter: { ...letter, kind: 'reply' } });
    expect(() => open(alice, through(second).packet)).toThrow('spentReplyBlock');
    const drop = alice.run(wrapLetter, {
      geometry,
      route,
      letter: { ...letter, kind: 'drop', text: new Uint8Array(0) },
    });
    const shapes = [sent, through(sent), reply, drop].map(({ packet }) => packet.map(({ length }) => length).join());
    expect(new Set(shapes).size).toBe(1);
  });

  it('leave the keys of few reply blocks in the vault, and none once forgotten', () => {
    const kept = (): number => alice.vault.entries('memory').length;
    for (let attempt = 1; attempt <= 7; attempt += 1) ask(attempt);
    expect(kept()).toBe(4);
    alice.run(forgetReplies, { id: letter.id });
    expect(kept()).toBe(0);
  });

  it('are refused when tagged, cut, under another key, or posing as a reply', () => {
    const sent = ask();
    const flipped = (at: number): Pieces => [
      concatBytes(...sent.packet).map((byte, index) => (index === at ? byte ^ 1 : byte)),
    ];
    expect(() => open(mix, flipped(40))).toThrow('badMac');
    expect(() => read({ ...sent, packet: flipped(geometry.packetBytes - 1) })).toThrow('badPayload');
    expect(open(mix, flipped(geometry.packetBytes - 1)).tag).toBe(open(mix, sent.packet).tag);
    expect(() => open(mix, sent.packet.slice(1))).toThrow('badLength');
    expect(() => open(mix, sent.packet, ['2.0'])).toThrow('badMac');
    expect(() => read(alice.run(wrapLetter, { geometry, route, letter: { ...letter, kind: 'reply' } }))).toThrow(
      'badLetter',
    );
  });
});
