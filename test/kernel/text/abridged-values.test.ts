import { expect, it } from 'vitest';
import { abridgedValue } from '../../../src/kernel/text/abridged-values.ts';

it('long texts and bytes are shortened, and still differ', () => {
  const [long, short] = ['x'.repeat(9_999), { text: 'a', bytes: Uint8Array.of(1) }];
  expect(abridgedValue({ short, list: [long, new Uint8Array(5_000)] })).toEqual({
    short,
    list: [expect.stringMatching(/^x{64}… \(9,999 characters/u), expect.stringMatching(/^0{64}… \(5,000 bytes/u)],
  });
  expect(abridgedValue(`${long}a`)).not.toBe(abridgedValue(`${long}b`));
});
