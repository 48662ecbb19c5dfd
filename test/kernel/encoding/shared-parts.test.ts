/** A file holds a large part once, and gives every value back. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { hasMoreItems, shareParts, withSharedParts } from '../../../src/kernel/encoding/shared-parts.ts';

const parts = ['a'.repeat(5_000), new Uint8Array(5_001).fill(0xdc), Array.from({ length: 600 }, (_, n) => n + 0.5)];

function fileOf(values: readonly Value[]) {
  let file = Buffer.alloc(0);
  const offsets = new Map<string, number>();
  const read = (offset: number, length: number): Uint8Array => file.subarray(offset, offset + length);
  const places = values.map((value) => {
    const [bytes, offset] = [encode(value), file.length];
    file = Buffer.concat([file, bytes.subarray(0, shareParts(bytes, offset, offsets, read))]);
    return { offset, length: file.length - offset };
  });
  const bytesOf = (index: number, bytesMax = Infinity): Uint8Array => {
    const { offset, length } = places[index]!;
    return withSharedParts(read(offset, length), offset, bytesMax, read);
  };
  return { file, bytesOf };
}

it('every value comes back, and its repetition takes little room', async () => {
  const item = fc.oneof(fc.constantFrom<Value>(...parts), fc.double(), fc.string(), fc.integer());
  const value = fc.oneof(item, fc.array(fc.record({ item }), { maxLength: 4 }));
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 4 }), (once) => {
      const twice = [...once, ...once];
      const { file, bytesOf } = fileOf(twice);
      expect(twice.filter((written, index) => Buffer.compare(bytesOf(index), encode(written)) !== 0)).toEqual([]);
      expect(file.length - fileOf(once).file.length).toBeLessThan(1_000);
    }),
  );
});

it.each([-1, 0.5, NaN, 1, 1e300])('a reference to the offset %d is refused', (offset) => {
  const { file, bytesOf } = fileOf([parts[0]!, parts[0]!]);
  file.writeDoubleBE(offset, file.length - 12);
  expect(bytesOf(1)).toHaveLength(0);
});

it('references cannot make a value larger than its limit', () => {
  expect(fileOf([parts, parts]).bytesOf(1, 10_000)).toHaveLength(0);
});

it('items are counted without decoding', () => {
  expect([4, 5].map((most) => hasMoreItems(encode({ list: ['some text', 1.5] }), most))).toEqual([true, false]);
});
