import { describe, expect, it } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { fromHex } from '../../../src/kernel/encoding/bytes.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { blobBytesIn, BlobStore, forEachBlobRef, isBlobRef, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { makeLateTexts } from '../../../src/kernel/values/late-fields.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';

const bytesOf = (...bytes: number[]) => Uint8Array.from(bytes);
const abc = bytesOf(0x61, 0x62, 0x63);
// FIPS 180-4, the example of "abc".
const abcName = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';

describe('a blob store', () => {
  it('names bytes by their SHA-256 and keeps them once', () => {
    const store = new BlobStore(sha256Node);
    const ref = store.put(abc);
    expect(ref).toEqual({ blob: abcName, bytes: 3 });
    expect(store.put(abc.slice())).toEqual(ref);
    expect(store.residentBytes).toBe(3);
    expect(store.get(ref)).toBe(abc);
    expect(store.named(abcName)).toBe(abc);
  });

  it('does not know another name, or the same name with another length', () => {
    const store = new BlobStore(sha256Node);
    const ref = store.put(abc);
    const longer = { ...ref, bytes: 4 };
    expect([store.has(ref), store.has(longer), store.find(longer)]).toEqual([true, false, undefined]);
    expect(store.named('0'.repeat(64))).toBeUndefined();
    expect(() => store.get(longer)).toThrow('blob ba7816bf8f01 of 4 bytes is not in the store');
  });

  it('takes bytes under a name only when they are what it says', () => {
    const store = new BlobStore(sha256Node);
    expect(store.putNamed({ blob: abcName, bytes: 3 }, bytesOf(1, 2, 3))).toBe(false);
    expect(store.putNamed({ blob: abcName, bytes: 4 }, abc)).toBe(false);
    expect(store.residentBytes).toBe(0);
    expect(store.putNamed({ blob: abcName, bytes: 3 }, abc)).toBe(true);
    expect(store.named(abcName)).toBe(abc);
  });

  it('frees what no root names, however deep the others stand', () => {
    const store = new BlobStore(sha256Node);
    const refs = [1, 2, 3, 4].map((byte) => store.put(bytesOf(byte, byte)));
    expect(store.residentBytesPeak).toBe(8);
    store.collect([{ model: refs[0]! }, [[{ deep: [refs[2]!] }]], null, 7, 'text', abc]);
    expect(refs.map((ref) => store.has(ref))).toEqual([true, false, true, false]);
    expect(store.residentBytes).toBe(4);
    expect(store.residentBytesPeak).toBe(8);
  });

  it('asks for a collection after so many new bytes, and not again before as many more', () => {
    const store = new BlobStore(sha256Node);
    const large = (first: number) => {
      const bytes = new Uint8Array(limits.blobBytesBeforeCollection / 2);
      bytes[0] = first;
      return bytes;
    };
    const root = store.put(large(1));
    expect(store.collectionDue).toBe(false);
    store.put(large(2));
    expect(store.collectionDue).toBe(true);
    store.collect([root]);
    expect(store.collectionDue).toBe(false);
    expect(store.residentBytes).toBe(limits.blobBytesBeforeCollection / 2);
  });

  it('is saved in the order of names and comes back whole', () => {
    const store = new BlobStore(sha256Node);
    const refs = [bytesOf(9), abc, bytesOf()].map((bytes) => store.put(bytes));
    const restored = new BlobStore(sha256Node);
    restored.put(bytesOf(5));
    restored.load(store.save());
    expect(refs.map((ref) => restored.get(ref))).toEqual([bytesOf(9), abc, bytesOf()]);
    expect(restored.residentBytes).toBe(4);
    const names = (restored.save() as Uint8Array[]).map((bytes) => store.put(bytes).blob);
    expect(names).toEqual([...names].sort());
  });

  it('takes no blob larger than the limit', () => {
    const store = new BlobStore(sha256Node);
    expect(() => store.put(new Uint8Array(limits.modelBlobBytesMax + 1))).toThrow(
      `larger than ${limits.modelBlobBytesMax}`,
    );
  });

  it('takes no more bytes in all than the limit', () => {
    // One array under many names: the names are made up, so that no gigabytes are needed.
    let names = 0;
    const store = new BlobStore(() => fromHex((names += 1).toString(16).padStart(64, '0')));
    const largest = new Uint8Array(limits.largeBlobBytes);
    const fitting = limits.blobBytesResidentMax / limits.largeBlobBytes;
    for (let index = 0; index < fitting; index += 1) store.put(largest);
    expect(() => store.put(largest)).toThrow(`more than ${limits.blobBytesResidentMax} bytes of blobs are in use`);
  });
});

describe('references inside values', () => {
  const ref: BlobRef = { blob: abcName, bytes: 3 };
  const other: BlobRef = { blob: '0'.repeat(64), bytes: 10 };

  it.each<[boolean, Value]>([
    [true, ref],
    [true, { ...ref, more: 1 }],
    [false, { blob: abcName }],
    [false, { bytes: 3 }],
    [false, { blob: 'abc', bytes: 3 }],
    [false, { blob: abcName.toUpperCase(), bytes: 3 }],
    [false, { blob: abcName, bytes: '3' }],
    [false, null],
    [false, [abcName, 3]],
    [false, abcName],
    [false, 3],
    [false, abc],
  ])('are told apart: %s for %o', (is, value) => expect(isBlobRef(value)).toBe(is));

  it('are visited in the order of keys, and their bytes add up', () => {
    const value = { first: [other, { deep: ref }], second: ref, third: abc, fourth: null };
    const visited: string[] = [];
    forEachBlobRef(value, ({ blob }) => visited.push(blob));
    expect(visited).toEqual([other.blob, ref.blob, ref.blob]);
    expect(blobBytesIn(value)).toBe(16);
    expect(blobBytesIn('text')).toBe(0);
  });
});

it('a name that begins like a known one is checked to its end', () => {
  expect(isBlobRef(new BlobStore(sha256Node).put(abc))).toBe(true);
  for (const end of ['g', 'D', '\n', '', 'dd']) {
    expect(isBlobRef({ blob: abcName.slice(0, -1) + end, bytes: 3 })).toBe(false);
  }
});

it('a collection computes no late text, and finds the blobs beside them', () => {
  const store = new BlobStore(sha256Node);
  const computed: string[] = [];
  const keys = makeLateTexts(['worker-00', 'worker-01'], (name) => `key ${computed.push(name)}`);
  const kept = store.put(abc);
  store.put(bytesOf(1));
  store.collect([{ keys, kept }]);
  expect([computed, store.residentBytes, store.has(kept)]).toEqual([[], 3, true]);
  expect({ ...keys }).toEqual({ 'worker-00': 'key 1', 'worker-01': 'key 2' });
});
