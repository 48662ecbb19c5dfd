/** Values that are hard to write as JSON. */
import { fc } from '@fast-check/vitest';
import type { Value } from '../../../src/kernel/codec.ts';

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ maxLength: 400, size: 'max' }),
  fc.constantFrom('$bytes', '7', '\u202E', '\u007F', '\u001B[2J', '\u00FC'.repeat(3_000)),
);
export const { value: anyValue } = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom<Value>(null, true, false, NaN, -Infinity, -0, 1e9, 2 ** 31, 1e10, 9e15 - 1),
    fc.double(),
    fc.maxSafeInteger(),
    fc.nat(),
    text,
    fc.uint8Array(),
    fc.array(tie('value')),
    fc.dictionary(text, tie('value')),
  ),
}));
