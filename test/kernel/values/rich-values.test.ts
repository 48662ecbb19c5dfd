/** The plain forms of Maps, Sets, BigInts and typed arrays, and their text. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decode, encode } from '../../../src/kernel/codec.ts';
import { jsonText } from '../../../src/kernel/text/rich-text.ts';
import { readOnlyFromPlain } from '../../../src/kernel/values/read-only.ts';
import { fromPlain, toPlain } from '../../../src/kernel/values/rich-values.ts';

const values = [fc.integer(), fc.constantFrom('Map', 'Set', 'BigInt', '1', null, true)];

test('a rich value comes back from its bytes, even if it looks like a tag', async () => {
  const key = fc.constantFrom('$rich', 'entries', 'items', 'digits', 'a');
  const rich = fc.anything({
    key,
    values,
    maxDepth: 3,
    withBigInt: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
  });
  await fc.assert(fc.property(rich, (value) => void expect(fromPlain(decode(encode(toPlain(value))))).toEqual(value)));
});

test('a plain value is returned as it is, and has the text of JSON', async () => {
  const plain = fc.anything({ key: fc.constantFrom('a', '"', '1'), values, maxDepth: 3 });
  await fc.assert(
    fc.property(
      plain,
      (value) => toPlain(value) === value && fromPlain(value) === value && jsonText(value) === JSON.stringify(value),
    ),
  );
});

test.each([
  { $rich: 'BigInt', digits: '01' },
  { $rich: 'BigInt', digits: '9'.repeat(100_001) },
  { $rich: 'Set', items: [1, 1] },
  { $rich: 'Set', items: [], more: 1 },
  { $rich: 'Map', entries: [[1]] },
  {
    $rich: 'Object',
    entries: [
      ['$rich', 1],
      ['__proto__', {}],
    ],
  },
  { $rich: 'Int32Array', bytes: new Uint8Array(3) },
  { $rich: 'LargeArray', height: 1e9, root: [] },
  { $rich: 'constructor', bytes: new Uint8Array(0) },
])('a malformed tag stays an object: %#', (tagged) => expect(fromPlain(tagged)).toBe(tagged));

test('every NaN has the same bytes, and a part of a buffer has only its own', () => {
  const signed = new Float32Array(Uint32Array.of(1, 0xffc0_0001).buffer, 4);
  expect(toPlain(signed)).toEqual({ $rich: 'Float32Array', bytes: Uint8Array.of(0, 0, 0xc0, 0x7f) });
});

test('people see what a tag stands for, in the order of insertion', () => {
  const rich = { a: new Map([['k', new Set([2n, 1n])]]), b: Int8Array.of(1, -1) };
  expect(jsonText(toPlain(rich))).toBe('{"a":Map{"k":Set[2n,1n]},"b":Int8Array[1,-1]}');
});

test('a read-only value is so in depth', () => {
  const map = readOnlyFromPlain(toPlain(new Map([[1, { set: new Set() }]])), 'a') as Map<number, { set: Set<number> }>;
  for (const change of [() => map.clear(), () => map.get(1)!.set.add(1), () => (map.get(1)!.set = new Set())]) {
    expect(change).toThrow(/read.only/u);
  }
});
