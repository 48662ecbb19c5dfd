/** The rule on terms, over the project and over planted lines. */
import { expect, test } from 'vitest';
import { formatFinding } from './finding.ts';
import { readSources } from './sources.ts';
import { checkTerms } from './term-rules.ts';

const findingsOf = (text: string): string =>
  checkTerms({ path: 'src/crypto/a.ts', text }).map(formatFinding).join('\n');

test('the project uses plain terms', () => {
  expect([...readSources()].flatMap(checkTerms).map(formatFinding).join('\n')).toBe('');
});

test.each([
  ['\n// The liars collude.', /:2: "liars" is not a plain term; instead: write "Byzantine node"/u],
  ['const isTreatyKept = true;', /"isTreatyKept"/u],
  ['const HOUSE_RULES = [];', /"HOUSE"/u],
  ['throw new Error(`Whoever asks for ${name} waits`);', /"Whoever"/u],
])('%j is found', (text, finding) => {
  expect(findingsOf(text)).toMatch(finding);
});

test.each(['// A familiar backdoor in a warehouse.', 'const { liars } = input;', '/** See `liars`. */'])(
  '%j is allowed',
  (text) => {
    expect(findingsOf(text)).toBe('');
  },
);
