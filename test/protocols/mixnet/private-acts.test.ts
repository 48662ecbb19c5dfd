import { describe, expect, it } from 'vitest';
import type { ActDefinition } from '../../../src/crypto/acts.ts';
import { scenarioSignatures } from '../../../src/crypto/scenario-keys.ts';
import { standInPrimitives as primitives } from '../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { blobsForActs, seededBytes } from '../../../src/host/vault-ports.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { childKey, seedKey } from '../../../src/kernel/draws.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { keyName, turnKeys } from '../../../src/protocols/mixnet/key-acts.ts';
import { geometryFor, unwrapPacket, wrapLetter, type Letter } from '../../../src/protocols/mixnet/packet-acts.ts';
import { cutPart, readPart, receiptOf, saysWhole, withIndex } from '../../../src/protocols/mixnet/parts.ts';
import {
  inboxMax,
  joiningMax,
  joinPart,
  keepPiece,
  listedMax,
  measureText,
  nameMessage,
  privateActs,
  readInbox,
  wrapPrivate,
} from '../../../src/protocols/mixnet/private-acts.ts';

const [node, size] = ['mix-client-00', 16];
const geometry = geometryFor({ format: 'kem', layers: 1, size });
const idOf = (number: number): string => `${number.toString(16).padStart(12, '0')}abcd`;
const long = Uint8Array.from({ length: 20 }, (_, index) => index);

/** A client that writes to itself, without mixes. */
function client() {
  let draws = 0;
  const vault = new Vault(
    { name: 'test', acts: [turnKeys, wrapLetter, unwrapPacket, ...privateActs] },
    {
      primitives,
      blobs: blobsForActs(new BlobStore(sha256Node)),
      signatures: scenarioSignatures(primitives, node),
      random: (bytes) => seededBytes(childKey(seedKey(1, 0), String((draws += 1))), bytes),
    },
  );
  function run<Input extends ValueMap, Result extends Value>(act: ActDefinition<Input, Result>, input: Input): Result {
    const event = vault.run({ type: 'vault', ticket: null, calls: [act.call(input)] });
    if (event.type === 'vaultRefused') throw new Error(event.reason);
    return event.results[0] as Result;
  }
  const key = run(turnKeys, { node, serial: 0, epoch: 1, keepsPrevious: true, retired: [] })[0]!;
  const route = [{ node, publicKey: key.publicKey, delay: 0 }];
  const open = (packet: readonly Uint8Array[]) => run(unwrapPacket, { geometry, keys: [keyName(key)], packet });
  function join(number: number, message: Uint8Array, index = 0, born = 1) {
    const letter: Letter = {
      kind: 'part',
      id: withIndex(idOf(number), index),
      born,
      text: cutPart(message, index, size),
    };
    const { tag } = open(run(wrapLetter, { geometry, route, letter }).packet);
    expect(run(nameMessage, { id: letter.id, size })).toBe(idOf(number));
    return run(joinPart, { tag, size, id: letter.id, born, oldest: born - 2 });
  }
  const unjoined = () => vault.entries('memory').filter(({ handle }) => handle.includes('joining')).length;
  return { vault, run, route, open, join, unjoined };
}

describe('parts', () => {
  it.each([
    ['a short head', [0, 0, 0]],
    ['an index beyond the last', [0, 1, 0, 12]],
    ['too few bytes', [0, 0, 0, 2, 7]],
    ['too many bytes', [0, 0, 0, 0, 7]],
    ['a message beyond the limit', [0, 0, 64, 1, ...long.subarray(0, 12)]],
  ])('with %s are not read', (_what, bytes) => {
    expect(readPart(Uint8Array.from(bytes), size)).toBeUndefined();
  });

  it('are joined once, and must agree on the length', () => {
    const { vault, run, join } = client();
    expect([join(1, long, 1), join(1, long, 1)]).toEqual(['held', 'held']);
    expect(() => join(1, long.subarray(1))).toThrow('badLetter');
    expect([join(1, long), join(1, long)]).toEqual(['stored', 'known']);
    expect(vault.get(run(readInbox, {})[0]!.text.private)).toEqual(long);
    expect([true, false].map((isWhole) => saysWhole(receiptOf(isWhole)))).toEqual([true, false]);
  });

  it('of unfinished messages are bounded, and expire', () => {
    const { join, unjoined } = client();
    for (let number = 0; number <= joiningMax; number += 1) join(number, long);
    expect([unjoined(), join(1, long, 1), join(0, long, 1)]).toEqual([joiningMax, 'stored', 'held']);
    join(999, long, 0, 4);
    expect(unjoined()).toBe(1);
  });
});

it('a full inbox takes no message until one is confirmed', () => {
  const { run, join } = client();
  const short = long.subarray(0, 3);
  for (let number = inboxMax; number > 0; number -= 1) join(number, short);
  expect(() => join(0, short)).toThrow('inboxFull');
  const listed = run(readInbox, { after: idOf(inboxMax) });
  expect([listed.length, listed[0]!.id, join(0, short)]).toEqual([listedMax, idOf(inboxMax - 1), 'stored']);
});

it('a piece goes from vault to vault, and is in no result', () => {
  const { vault, run, route, open } = client();
  const [content, text] = [{ private: 'private/piece' }, long.subarray(4)];
  vault.transact((context) => context.put(content.private, text, 'memory'));
  const letter: Letter = { kind: 'piece', id: idOf(0), born: 1, text: new Uint8Array(0) };
  const opened = open(run(wrapPrivate, { geometry, route, letter, content }).packet);
  expect([opened, run(measureText, { text: content })]).toMatchObject([{ letter, block: [] }, 16]);
  expect(() => run(keepPiece, { tag: 'another' })).toThrow('badLetter');
  expect(vault.get(run(keepPiece, { tag: opened.tag }).private)).toEqual(text);
});
