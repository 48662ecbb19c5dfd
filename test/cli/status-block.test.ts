/** Progress on a terminal: what somebody who looks at it sees, as a terminal emulator has it. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import xterm from '@xterm/headless';
import { expect, it } from 'vitest';
import { ProgressWriter } from '../../src/cli/progress.ts';
import type { RunProgress } from '../../src/run/result.ts';
import type { Terminal } from '../../src/terminal/terminal.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const columns = 60;

/** The lines that stand on a terminal after all of this was written. */
async function seenAfter(written: string): Promise<string[]> {
  const emulator = new xterm.Terminal({ cols: columns, rows: 40, allowProposedApi: true, convertEol: true });
  await new Promise<void>((done) => emulator.write(written, done));
  const { active } = emulator.buffer;
  const lines = Array.from({ length: active.length }, (_, index) => active.getLine(index)!.translateToString(true));
  return lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
}

function watchedRun(hasColours: boolean) {
  let written = '';
  let now = 0;
  const write = (text: string): void => void (written += text);
  const screen = { write, columns: () => columns, hasColours };
  const terminal = { nowMs: () => now, words: (line: string) => write(`${line}\n`), screen } as unknown as Terminal;
  const writer = new ProgressWriter(terminal, false, 'Running storm.');
  const at = (seconds: number, round: number, activeFaults: readonly string[]): void => {
    now = seconds * 1_000;
    const progress: RunProgress = {
      virtualUs: seconds * 3_000_000,
      events: seconds * 2_000,
      wallSeconds: seconds,
      round,
      rounds: 9,
      measures: { accuracy: 0.5 },
      standing: () => ({ nodesUp: 44, activeFaults }),
    };
    writer.show(progress);
  };
  return { writer, at, seen: () => seenAfter(written), written: () => written };
}

it('keeps a few lines up to date, and whatever else is said stands above them', async () => {
  const { writer, at, seen } = watchedRun(false);
  at(0, 1, []);
  at(0.05, 2, []); // Too soon after the last look.
  expect((await seen())[1]).toBe('round 1 of 9 · accuracy 0.500');
  at(2, 3, ['cut', 'a-fault-with-a-long-name', 'another-one-that-is-longer']);
  const status = [
    'round 3 of 9 · accuracy 0.500',
    '44 nodes up · faults: cut, a-fault-with-a-long-name, anoth…',
    '4,000 events · 2,000 a second · virtual 6.0 s · 2.0 s',
  ];
  expect(await seen()).toEqual(['Running storm.', ...status]);
  writer.words('The report could not be written.');
  at(3, 4, []);
  expect((await seen())[3]).toBe('44 nodes up · no faults');
  at(3.01, 5, []);
  writer.end();
  writer.words('The run is in runs/storm/1.');
  expect(await seen()).toEqual([
    'Running storm.',
    'The report could not be written.',
    'round 5 of 9 · accuracy 0.500',
    '6,020 events · 2,000 a second · virtual 9.0 s · 3.0 s',
    'The run is in runs/storm/1.',
  ]);
});

it('has colours only where they are wanted', () => {
  const plain = watchedRun(false);
  const coloured = watchedRun(true);
  for (const { at } of [plain, coloured]) at(1, 1, ['cut']);
  expect(plain.written()).not.toContain('\u001B[');
  expect(coloured.written()).toContain('\u001B[33m44 nodes up');
});

// script(1) runs a command on a pseudo terminal; it comes with Debian and macOS, with other flags there.
const hasScript = process.platform === 'linux' && spawnSync('script', ['--version']).status === 0;

it.skipIf(!hasScript)(
  'is drawn by orrery run on a real terminal, and by none with --quiet (needs script of util-linux)',
  async () => {
    const program = fileURLToPath(new URL('../../bin/orrery.mjs', import.meta.url));
    const scenario = fileURLToPath(new URL('../../examples/ring/lossy-ring.yaml', import.meta.url));
    const onTerminal = (flags: string) => {
      const command = `stty cols ${columns}; '${process.execPath}' '${program}' run '${scenario}' --no-report ${flags}`;
      const environment = { ...process.env, TERM: 'xterm', NO_COLOR: '1' };
      return spawnSync('script', ['-qec', command, '/dev/null'], {
        cwd: temporaryFolder(),
        encoding: 'utf8',
        env: environment,
      }).stdout;
    };
    const written = onTerminal('');
    // Dim is the style of most lines, where there are colours.
    expect(written).not.toContain('\u001B[2m');
    const lines = await seenAfter(written);
    expect(written).toContain(' nodes up · ');
    expect(lines.filter((line) => / nodes up · /u.test(line))).toEqual([]);
    expect(lines.filter((line) => / events · .*virtual /u.test(line))).toHaveLength(1);
    expect(lines.join('')).toContain('verdict=pass');
    expect(onTerminal('--quiet').trimEnd().split('\n')).toEqual([expect.stringMatching(/^verdict=pass /u)]);
  },
);
