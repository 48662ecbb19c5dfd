/** `orrery export`: what it writes and prints, and what it refuses. */
import { cpSync, readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { engine } from '../../../../src/cli/built-in-engine.ts';
import { record, storm, withoutReport } from '../../../report/recorded-runs.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

it('writes each format into a file or to standard output, and refuses in words whatever is no whole run', async () => {
  const place = temporaryFolder();
  const { folder } = await record(storm, ['training.dimensions=8'], withoutReport, place);
  const out = join(place, 'made', 'storm.jsonl');
  expect(await orrery(['export', folder, '--format', 'jsonl', '--out', out], engine)).toEqual({
    exitCode: 0,
    results: [out],
    words: [],
  });
  const printed = await orrery(['export', folder, '--format', 'jsonl', '--out', '-'], engine);
  expect(printed).toMatchObject({ exitCode: 0, words: [] });
  expect(printed.results.join('')).toBe(readFileSync(out, 'latin1'));
  for (const format of ['perfetto', 'shiviz', 'otel']) {
    const file = join(place, format);
    expect(await orrery(['export', folder, '--format', format, '--out', file], engine)).toMatchObject({
      exitCode: 0,
      results: [file],
    });
  }

  const spoilt: readonly [string, (copy: string) => void, RegExp][] = [
    [
      'truncated',
      (copy) => truncateSync(join(copy, 'trace'), 100_000),
      /trace: it is truncated: 100000 bytes of \d+$/u,
    ],
    ['half copied', (copy) => rmSync(join(copy, 'observations')), /is not a whole run: observations is missing$/u],
    [
      'of another version',
      (copy) => changeByte(join(copy, 'trace'), 'format', 1),
      /the trace has format 1; this version reads formats 2 and 3; open it with /u,
    ],
    ['edited', (copy) => changeByte(join(copy, 'trace'), 'digits', 0x44, 2_000), /contradicts its table of segments/u],
    ['no run', (copy) => rmSync(join(copy, 'verdict.json')), /is not a run: it has no verdict.json$/u],
  ];
  for (const [name, spoil, words] of spoilt) {
    const copy = join(place, name);
    cpSync(folder, copy, { recursive: true });
    spoil(copy);
    const refused = await orrery(['export', copy, '--out', join(place, 'never')], engine);
    expect({ name, ...refused }).toEqual({ name, exitCode: 2, results: [], words: [expect.stringMatching(words)] });
  }
  cpSync(folder, join(place, 'going-on.tmp'), { recursive: true });
  expect((await orrery(['export', join(place, 'going-on.tmp')], engine)).words[0]).toContain(
    'belongs to a run that never ended',
  );
  expect(readdirSync(place)).not.toContain('never');
});

/** Puts `value` behind the first place of a text. */
function changeByte(file: string, text: string, value: number, behind = 0): void {
  const bytes = readFileSync(file);
  bytes[bytes.indexOf(text) + text.length + behind] = value;
  writeFileSync(file, bytes);
}

it('exports a run that was interrupted as far as it came, and says so', async () => {
  const place = temporaryFolder();
  const interruption = new AbortController();
  const { folder } = await record(
    storm,
    [],
    {
      ...withoutReport,
      signal: interruption.signal,
      onProgress: ({ events }) => {
        if (events > 0) interruption.abort();
      },
    },
    place,
  );
  const out = join(place, 'log');
  const { exitCode, results, words } = await orrery(['export', folder, '--format', 'shiviz', '--out', out], engine);
  expect({ exitCode, results }).toEqual({ exitCode: 0, results: [out] });
  expect(words).toEqual([expect.stringMatching(/was cut short: its export ends at \d+\.\d s\.$/u)]);
});

it.each([
  ['a folder that does not exist', ['nowhere'], 'orrery: nowhere does not exist'],
  ['an unknown format', ['--format', 'pdf'], /Allowed choices are perfetto, shiviz, otel, jsonl/u],
  ['what is no date', ['--begin', '12'], /expected a date after 1970, such as 2026-12-17/u],
])('refuses %s', async (_, parameters, words) => {
  const refused = await orrery(['export', ...parameters], engine);
  expect(refused).toMatchObject({ exitCode: 2, results: [] });
  expect(refused.words[0]).toMatch(words);
});
