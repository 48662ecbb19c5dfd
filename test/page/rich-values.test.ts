/** How the inspector shows Maps, Sets, BigInts and typed arrays. */
import { expect, test } from 'vitest';
import { compareValues } from '../../page/inspector/differences.ts';
import { isBranch, leafText, summaryText, type Json } from '../../page/inspector/values.ts';
import { abridgedValue } from '../../src/kernel/text/abridged-values.ts';
import { toPlain } from '../../src/kernel/values/rich-values.ts';
import { jsonOf } from '../../src/platform/json-value.ts';

const served = (rich: unknown): Json => jsonOf(abridgedValue(toPlain(rich))) as Json;

test.each([
  [-5n, /^-5n$/u],
  [new Set(), /^Set\(0\)$/u],
  [new Map([[1, 2]]), /^Map\(1\)$/u],
  [Float32Array.of(0.5, 2), /^Float32Array\(2\) \[0\.5, 2\]$/u],
  [new Float64Array(1_000).fill(3), /^Float64Array \(8,000 bytes.*\[3, 3, 3, 3, …\]$/u],
])('a value has its own name: %#', (rich, text) => {
  const json = served(rich);
  expect(isBranch(json) ? summaryText(json) : leafText(json)).toMatch(text);
});

test('Maps are compared by their keys', () => {
  const [before, after] = [{ a: 1, b: 2 }, { b: 2 }].map((fields) => served(new Map(Object.entries(fields))));
  expect(compareValues('data', before, after)).toMatchObject({ inside: [{ key: '"a"', before: 1 }], unchanged: 1 });
});
