/** Whole commands are measured with their child processes, and compared in pairs after an uncounted run. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resultIn, runCold } from '../../../tools/bench/cold-commands.ts';
import { coldRow, compareRuns } from '../../../tools/bench/cold-comparison.ts';
import { measureTree } from '../../../tools/bench/process-tree.ts';
import { skipWithout } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.each([
  ['a', 'equal'],
  ['b', 'DIFFERENT'],
])('a row has the ratios of pairs; results a and %s are %s', async (last, word) => {
  const order: string[] = [];
  const side = (name: string, seconds: number[], mebibytes: number, result: string) => async () => {
    order.push(name);
    return { processorSeconds: seconds.shift()!, wallSeconds: 1, peakBytes: mebibytes * 2 ** 20, result };
  };
  const row = await compareRuns('ring', 3, side('own', [99, 1, 2, 3], 10, 'a'), side('other', [99, 2, 8, 4], 20, last));
  expect(order.slice(2)).toEqual(['own', 'other', 'other', 'own', 'own', 'other']);
  expect(coldRow(row).replaceAll(/ +/gu, ' ')).toBe(
    `| ring | 2.00–4.00–8.00 | 1.00–2.00–3.00 | 0.25–0.50–0.75 | 20 → 10 | ${word} |`,
  );
});

test('a first start is compared by wall time', async () => {
  const side = (wallSeconds: number) => async () => ({ processorSeconds: 9, wallSeconds, peakBytes: 0, result: '' });
  const row = await compareRuns('first', 1, side(1), side(4), 'wallSeconds');
  expect(coldRow(row)).toMatch(/first, wall seconds .* 4\.00.* 1\.00.* 0\.25/u);
});

test('every first start finds empty caches', async () => {
  const script = `for cache in "$TMPDIR" "$XDG_CACHE_HOME" "$NODE_COMPILE_CACHE"; do ls -A "$cache"; done | wc -l | {
    read count; mkdir "$1" "$TMPDIR/entry"; printf '{"events":%s}' "$count" > "$1/verdict.json"; }`;
  const command = { name: 'first', isFirstStart: true, words: () => ['sh', '-c', script] };
  for (const _ of [1, 2]) expect((await runCold(command, '.')).result).toBe('{"events":0}');
});

test('the processor time of a command includes what its child process says that it used', async () => {
  skipWithout('linux');
  const child = 'while (process.cpuUsage().user < 200_000);';
  const command = ['/bin/sh', '-c', '"$@"; echo done; exit 3', 'sh', process.execPath, '-e', child];
  const measured = await measureTree(command, temporaryFolder());
  expect(measured).toMatchObject({ exitCode: 3, stdout: 'done\n' });
  expect(measured.processorSeconds).toBeGreaterThan(0.15);
});

test('results of hunts differ by their traces, not by order or wall time', () => {
  const folder = temporaryFolder();
  const resultOf = (...rows: readonly string[]) => {
    writeFileSync(join(folder, 'runs.csv'), ['seed,verdict,trace,wall-seconds', ...rows, ''].join('\n'));
    return resultIn(folder);
  };
  const first = resultOf('1,pass,aa,1', '2,pass,bb,1');
  expect(resultOf('2,pass,bb,5', '1,pass,aa,7')).toBe(first);
  expect(resultOf('1,pass,aa,1', '2,pass,cc,1')).not.toBe(first);
});

test.each([
  ['false', 'ended with code 1'],
  ['true', 'wrote no result'],
])('"%s" gives no figure: it %s', async (name, reason) => {
  await expect(runCold({ name, words: () => [name] }, '.')).rejects.toThrow(reason);
});
