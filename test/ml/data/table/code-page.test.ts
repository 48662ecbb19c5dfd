/** Which clue decides the code page of a table. The texts here give each byte as its character in Latin-1. */
import { expect, it } from 'vitest';
import { guessCodePage } from '../../../../src/ml/data/table/code-page.ts';

const guess = (cells: string, clues = {}) => guessCodePage(Buffer.from(`town\n${cells}\n`, 'latin1'), clues);

// The byte F2 is ň in Windows-1250, and ò in Windows-1252.
it.each([
  [{ knownTexts: ['Plzeň'] }, 'Windows-1250'],
  [{ knownTexts: ['Plzeò'] }, 'Windows-1252'],
  [{ declaredTexts: ['Třeboň'] }, 'Windows-1250'],
  [{ declaredTexts: ['Třeboň'], isPrivate: true }, 'Windows-1250'],
])('follows the clues %j', (clues, page) => {
  expect(guess('Plze\xF2', clues).page).toBe(page);
});

it('lets no row choose the page under differential privacy', () => {
  expect(guess('Plze\xF2', { knownTexts: ['Plzeň'], isPrivate: true }).whyNone).toMatch(/differential privacy/u);
});

it('chooses no page for a file that has a word in UTF-8', () => {
  expect(guess('caf\xE9\r\ncaf\xC3\xA9').whyNone).toBe('but line 3 is UTF-8');
});

it('takes a short cell that is valid UTF-8 for chance, unless it is known, private or one of three in four', () => {
  const short = '\xC3\xA9\n';
  const isTakenForUtf8 = (cells: string, clues = {}) => /is UTF-8/u.test(guess(cells, clues).whyNone ?? '');
  expect(isTakenForUtf8(`${short.repeat(2)}caf\xE9`)).toBe(false);
  expect(isTakenForUtf8(`${short.repeat(3)}caf\xE9`)).toBe(true);
  expect(isTakenForUtf8(`${short}caf\xE9`, { knownTexts: ['é'] })).toBe(true);
  expect(isTakenForUtf8(`${short}caf\xE9`, { isPrivate: true })).toBe(true);
});
