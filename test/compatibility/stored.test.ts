/**
 * What users stored with commit 9957945 opens in every way in which they would open it. That commit wrote the fixtures.
 *
 * Roles and simulator may act otherwise today: then a run is read as before, and `replay` says how it is run again.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, test } from 'vitest';
import { decodeEntry, type RunKey } from '../../src/analysis/results/entry.ts';
import { Ledger } from '../../src/analysis/results/ledger.ts';
import { toHex } from '../../src/kernel/encoding/bytes.ts';
import { readJournal } from '../../src/live/node/storage/journal-reader.ts';
import { journalPath } from '../../src/live/node/storage/journals.ts';
import { openNodeFolder } from '../../src/live/node/storage/open-node-folder.ts';
import { readRoster } from '../../src/live/service/network/roster.ts';
import { parametersOfFile } from '../../src/ml/models/model-file.ts';
import type { VerdictFile } from '../../src/run/folder/verdict-file.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { storedProject } from '../support/releases/stored-project.ts';

/** `format-3` is a run with `draws: 2`, written by commit 9fa601f. */
const runs = ['runs/counting/1', 'runs/forgetting/1', 'runs/training/1', 'runs/live/1', 'runs/recreated', 'format-3'];

const verdictOf = (folder: string, run: string): VerdictFile =>
  JSON.parse(readFileSync(join(folder, run, 'verdict.json'), 'utf8')) as VerdictFile;

describe('a run folder', () => {
  test.each(runs)('%s has a report, and an export in each format', async (run) => {
    const folder = storedProject();
    expect(await orreryHere(['report', run, '--out', 'report.html'], { folder })).toMatchObject({ exitCode: 0 });
    expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain(verdictOf(folder, run).trace.slice(0, 12));
    for (const format of ['perfetto', 'shiviz', 'otel', 'jsonl']) {
      const exported = await orreryHere(['export', run, '--format', format, '--out', '-'], { folder });
      expect([format, exported.exitCode, exported.stdout.length > 1_000]).toEqual([format, 0, true]);
    }
  });

  test.each(runs.filter((run) => run !== 'runs/training/1'))('%s replays, or says how it is run again', async (run) => {
    const folder = storedProject();
    const { stdout, stderr } = await orreryHere(['replay', run, '--quiet', '--json'], { folder });
    const { verdict, trace, replay } = JSON.parse(stdout) as VerdictFile;
    const stored = verdictOf(folder, run);
    expect(trace).toBe(stored.trace);
    const line = `npx orrery run ${run}/scenario.resolved.yaml`;
    const saysWhy = verdict === 'invalid' && replay === line && stderr.includes('made by another version of Orrery');
    expect(verdict === stored.verdict || saysWhy, stderr).toBe(true);
  });

  test.each(runs.filter((run) => run !== 'runs/training/1'))(
    '%s runs again from its resolved scenario',
    async (run) => {
      const folder = storedProject();
      const words = [
        'run',
        `${run}/scenario.resolved.yaml`,
        '--world',
        'sim',
        '--no-report',
        '--quiet',
        '--out',
        'again',
      ];
      await orreryHere(words, { folder });
      expect(verdictOf(folder, 'again').verdict).toBe(verdictOf(folder, run).verdict);
    },
  );

  test('whose role has changed is read as before, and a replay names the first difference and the line that runs it again', async () => {
    const folder = storedProject();
    const roles = readFileSync(join(folder, 'counter.ts'), 'utf8');
    writeFileSync(join(folder, 'counter.ts'), roles.replace('total: context.total + 1', 'total: context.total + 2'));
    const { exitCode, stderr } = await orreryHere(['replay', 'runs/counting/1', '--quiet'], { folder });
    expect(stderr).toMatch(
      /^INVALID {2}counting, seed 1\nthis run was made by another version of Orrery, its role files or its scenario/u,
    );
    expect(stderr).toMatch(/the traces differ from record \d+ on/u);
    expect(stderr).toContain('\n  npx orrery run runs/counting/1/scenario.resolved.yaml\n');
    expect(exitCode).toBe(2);
    expect(await orreryHere(['export', 'runs/counting/1', '--out', '-'], { folder })).toMatchObject({ exitCode: 0 });
    const why = await orreryHere(['why', 'runs/forgetting/1', '--quiet'], { folder });
    expect(why.stderr).toContain('\n  npx orrery why runs/forgetting/1/scenario.resolved.yaml\n');
    expect(await orreryHere(['why', 'runs/forgetting/1/scenario.resolved.yaml', '--quiet'], { folder })).toMatchObject({
      exitCode: 0,
    });
  });
});

test('a live run is made again in the simulator, or its replay says why not', async () => {
  const folder = storedProject();
  const words = ['run', 'live.yaml', '--from-journal', 'runs/live/1', '--no-report', '--quiet'];
  const { exitCode, stderr } = await orreryHere(words, { folder });
  expect(exitCode === 0 || stderr.includes('made by another version of Orrery'), stderr).toBe(true);
});

test('a trained model is where the next training can begin', () => {
  const folder = storedProject();
  const file = readFileSync(join(folder, 'runs', 'training', '1', 'model.safetensors'));
  const parameters = parametersOfFile({ name: 'softmax', inputs: 784, classes: 10 }, file);
  expect(parameters.length).toBe(7_850);
});

describe('a ledger', () => {
  test.each(['hunts/ledger.sqlite', 'studies/ledger.sqlite'])('%s gives every run that it has', async (path) => {
    const file = join(storedProject(), path);
    const database = new DatabaseSync(file, { readOnly: true });
    const keys = database.prepare('SELECT code, scenario, seed FROM runs').all() as unknown as RunKey[];
    database.close();
    const ledger = await Ledger.open(file);
    expect(keys.map((key) => ledger.find(key)?.seed)).toEqual(keys.map(({ seed }) => seed));
    expect(keys.length).toBeGreaterThanOrEqual(4);
    ledger.close();
  });

  test('of version 5 gives the curves of its runs', async () => {
    const file = join(storedProject(), 'curves/ledger.sqlite');
    const database = new DatabaseSync(file, { readOnly: true });
    const keys = database.prepare('SELECT code, scenario, seed FROM runs').all() as unknown as RunKey[];
    database.close();
    const ledger = await Ledger.open(file);
    const curves = keys.map((key) => ledger.find(key)!.curves!['accuracy']!);
    ledger.close();
    expect(curves.map(({ round, points }) => [round, points[0]])).toEqual([
      [30, [1, 0, 0, 0.7535]],
      [17, [1, 0, 0, 0.755]],
    ]);
  });

  test('is where a study goes on', async () => {
    const folder = storedProject();
    const { exitCode, stdout } = await orreryHere(['study', 'latency.yaml', '--seeds', '1', '--jobs', '1', '--quiet'], {
      folder,
    });
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('study=latency cells=2 runs=2 failed=0')]);
  });
});

test('results in the tables of a queue are understood', () => {
  const tables = readFileSync(join(storedProject(), 'queue', 'tables.sql'), 'utf8');
  const rows = tables.matchAll(/^INSERT INTO orrery_hunt\.results .*?'(\{.*\})'/gmu);
  const entries = [...rows].map(([, entry]) => decodeEntry(JSON.parse(entry!.replaceAll("''", "'"))));
  expect(entries.map(({ seed }) => seed)).toEqual([1, 2, 3, 4]);
});

test('a live node begins its next life on its key, its records and the roster', async () => {
  const nodes = join(storedProject(), 'nodes');
  const roster = await readRoster(join(nodes, 'roster.json'), { counter: [0], 'counter-client': [0, 1] });
  const [own] = roster.kind === 'read' ? roster.peers : [];
  const node = openNodeFolder(join(nodes, 'counter-00', 'data'), { publicKey: own!.publicKey });
  expect([toHex(own!.publicKey).slice(0, 8), node.lives]).toEqual(['e7d385f6', 1]);
  const { records, damaged } = node.records.restore(() => {});
  expect(damaged).toEqual([]);
  expect(records['count']).toMatchObject({ revision: 6, value: { total: 6 } });
  node.beginLife().close();
  node.close();
  expect([...readJournal(journalPath(node.path, 0))].length).toBeGreaterThan(10);
  expect(existsSync(journalPath(node.path, 1))).toBe(true);
});
