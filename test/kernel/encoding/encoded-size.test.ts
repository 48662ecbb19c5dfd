import { fc } from '@fast-check/vitest';
import { expect, test } from 'vitest';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { encodedSize } from '../../../src/kernel/encoding/encoded-size.ts';

const edges = [24, 0x100, 0x1_0000, 0x1_0000_0000].flatMap((edge) => [edge - 1, edge, -edge, -edge - 1]);
const text = fc.oneof(
  fc.string({ unit: fc.constantFrom('\u007F', '\u0080', '\u07FF', '\u0800', '\uFFFF', '😀') }),
  fc.string(),
  fc.constant('é€'.repeat(60)),
);
const { value } = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(text, fc.double(), fc.constantFrom(null, true), fc.uint8Array()),
    fc.array(tie('value')),
    fc.dictionary(
      text.filter((key) => key !== '__proto__'),
      tie('value'),
    ),
  ),
}));

test('is the length of the canonical bytes', async () => {
  const drawn = await fc.sample(value, { numRuns: 100 });
  for (const given of [...edges, ...drawn]) expect(encodedSize(given)).toBe(encode(given).length);
});
