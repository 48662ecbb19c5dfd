/** Aligned tables, as a terminal displays them. */
import xterm from '@xterm/headless';
import { expect, it } from 'vitest';
import { alignedLines, alignRows } from '../../../src/kernel/text/aligned-lines.ts';

/** The column in which a terminal shows the first `mark` of a line. */
async function displayedColumn(line: string, mark: string): Promise<number> {
  const terminal = new xterm.Terminal({ allowProposedApi: true });
  await new Promise<void>((written) => terminal.write(line.slice(0, line.indexOf(mark)), written));
  return terminal.buffer.active.cursorX;
}

it('aligns wide letters, combining marks and letters beyond the basic plane', async () => {
  const names = ['name', '東京都', '한국', 'Zoe\u0308', 'ＡＢ', '𝛆', ''];
  const lines = alignRows(names.map((name) => [name, '|']));
  expect(await Promise.all(lines.map((line) => displayedColumn(line, '|')))).toEqual(names.map(() => 8));
});

it('aligns numbers to the right, and takes more rows than a call takes arguments', () => {
  const rows = Array.from({ length: 150_000 }, (_, index) => [index, 'a']);
  const lines = alignedLines({ columns: ['n', 'text'], rows });
  expect([lines[0], lines[1], lines.at(-1)]).toEqual(['     n  text', '     0  a', '149999  a']);
});
