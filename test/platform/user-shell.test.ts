/** Quoting for the shells of Windows. test/cli/lines.test.ts has a real POSIX shell read the words for it. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { shellWord } from '../../src/platform/user-shell.ts';

function quoteOnWindows(word: string): string {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  try {
    return shellWord(word);
  } finally {
    Object.defineProperty(process, 'platform', { value: platform });
  }
}

/** Reads a quoted word by the rules of Microsoft's C runtime, with which Node splits its command line. */
function readQuoted(quoted: string): string {
  const unescape = (_: string, backslashes: string, quotes: string): string =>
    '\\'.repeat(backslashes.length / 2) + '"'.repeat(Math.floor(quotes.length / 2));
  return quoted.slice(1).replaceAll(/(\\*)("+)/gu, unescape);
}

test.each([
  ['network.loss=1%', 'network.loss=1%'],
  ['', '""'],
  ["it's", `"it's"`],
  ['a,b', '"a,b"'],
  ['@a', '"@a"'],
  ['a&b|c', '"a&b|c"'],
  [String.raw`C:\my runs\a.yaml`, String.raw`"C:\my runs\a.yaml"`],
  ['my runs\\', String.raw`"my runs\\"`],
  ['faults=[{"at":"2s"}]', '"faults=[{""at"":""2s""}]"'],
])('on Windows, %j is written as %s', (word, written) => {
  expect(quoteOnWindows(word)).toBe(written);
});

test('a program on Windows reads a quoted word back as it was meant', async () => {
  const words = fc
    .string({ unit: fc.constantFrom('a', ' ', '\\', '"', "'", '&') })
    .filter((word) => !/^a+$/u.test(word));
  await fc.assert(fc.property(words, (word) => readQuoted(quoteOnWindows(word)) === word));
});
