/** Which waits a live node reports. */
import { expect, test } from 'vitest';
import { LastingWait } from '../../../../src/live/node/host/lasting-wait.ts';

// Each letter is the wait of one second, and a dot is none.
test.each([
  ['aaaaabbbbb.bbbbb', []],
  ['........', []],
  ['aaaaaaaaaaaaaa', ['a']],
  ['aaaaaabbbbbb.', ['a', null, 'b', null]],
])('the waits %s are reported as %j', (seconds, expected) => {
  const reports: (string | null)[] = [];
  const wait = new LastingWait((waiting) => reports.push(waiting));
  for (const [second, text] of seconds.split('').entries()) {
    wait.sample(second * 1_000_000, () => (text === '.' ? undefined : text));
  }
  expect(reports).toEqual(expected);
});
