import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { encode, type Value } from '../../src/kernel/codec.ts';
import { jsonToValue, valueToJson } from '../../src/platform/json-value.ts';

/** A map with the key `__proto__` has no canonical bytes. */
const key = fc.oneof(
  fc.string().filter((text) => text !== '__proto__'),
  fc.constantFrom('$bytes', '$number', '$$', '$'),
);
const value = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constant(null),
    fc.boolean(),
    fc.double(),
    fc.integer(),
    fc.string(),
    fc.uint8Array(),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(key, tie('value'), { maxKeys: 4 }),
  ),
})).value;

describe('values as JSON', () => {
  it('writes bytes and special numbers as RFC 8259 allows', () => {
    expect(valueToJson({ a: Uint8Array.of(1, 255), b: NaN, c: [-Infinity] })).toBe(
      '{"a":{"$bytes":"01ff"},"b":{"$number":"NaN"},"c":[{"$number":"-Infinity"}]}',
    );
    expect(valueToJson({ $bytes: 'not bytes' })).toBe('{"$$bytes":"not bytes"}');
  });

  it('reads back as a value of the same canonical bytes', async () => {
    await fc.assert(
      fc.property(value, (drawn) => {
        const text = valueToJson(drawn);
        expect(text).not.toContain('\n');
        expect(encode(jsonToValue(text)!)).toEqual(encode(drawn));
      }),
    );
  });

  it.each(['', '{', '{"$bytes":"0"}', '{"$bytes":"XY"}', '{"$what":1}', '{"$number":"7"}'])('refuses %j', (text) => {
    expect(jsonToValue(text)).toBeUndefined();
  });
});
