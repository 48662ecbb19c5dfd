/** The direct writer of JSON against the general one. */
import { fc } from '@fast-check/vitest';
import { expect, it } from 'vitest';
import type { Value } from '../../src/kernel/codec.ts';
import { escapedIn } from '../../src/kernel/text/plain-words.ts';
import { valueToJson } from '../../src/platform/json-value.ts';
import { Output } from '../../src/platform/output.ts';
import { anyValue } from '../support/values/json-values.ts';

const jsonOf = (value: Value): string => Buffer.from(new Output().json(value).take()).toString();

it('writes a value as journals do, with escapes for unprintable characters', async () => {
  await fc.assert(
    fc.property(anyValue, (value) => {
      expect(jsonOf(value)).toBe(escapedIn(valueToJson(value)));
    }),
    { numRuns: 500 },
  );
});

it('writes more than its buffer and its caches hold', () => {
  const value = Array.from({ length: 17_000 }, (_, index) => ({ [`k${index}`]: `v${index}`, quoted: `"${index}` }));
  expect(jsonOf([new Uint8Array(100_000), value])).toBe(valueToJson([new Uint8Array(100_000), value]));
});
