/** A run that was killed can be read as far as it came, and costs no whole run its place. */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { lockFileName } from '../../../src/live/node/storage/lock.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { version } from '../../../src/platform/version.ts';
import { EventReader } from '../../../src/run/folder/event-reader.ts';
import { namedRun } from '../../../src/run/folder/named-run.ts';
import { openRunFolder } from '../../../src/run/folder/open.ts';
import { readProgress } from '../../../src/run/folder/progress-file.ts';
import { FileSource } from '../../../src/run/folder/trace-files.ts';
import { storeRun } from '../../support/simulations/stored-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const scenario = 'examples/ring/lossy-ring.yaml';

/** Copies a run's folder as a process would leave it that is killed now. */
function leave(folder: string, place: string, lock: object = {}): void {
  cpSync(folder, `${place}.tmp`, { recursive: true });
  writeFileSync(
    join(`${place}.tmp`, lockFileName),
    JSON.stringify({ pid: spawnSync(process.execPath, ['--version']).pid, started: null, ...lock }),
  );
}

it('is cut where it said that it can be read, and stands beside a whole run', async () => {
  const root = temporaryFolder();
  const [whole, killed] = [join(root, 'whole'), join(root, 'killed')];
  let isLeft = false;
  // What can be read is renewed a few times a second, which a run on a fast machine may not last.
  let clockMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (clockMs += 1000));
  await storeRun(scenario, whole, {
    sets: ['ring.laps=60'],
    onProgress: () => {
      if (isLeft || readProgress(join(`${whole}.tmp`, 'progress')).inputs < 100) return;
      isLeft = true;
      for (const place of [killed, join(root, 'other')]) leave(`${whole}.tmp`, place);
    },
  });
  clock.mockRestore();
  expect(isLeft).toBe(true);
  const first = openRunFolder(whole, { sha256: sha256Node });
  expect(() => openRunFolder(killed, { sha256: sha256Node })).toThrow('that run never ended');
  const run = openRunFolder(namedRun(killed), { sha256: sha256Node, acceptPartial: true });
  const { hash } = run.trace!.table;
  expect(run.verdict).toMatchObject({
    verdict: 'interrupted',
    orrery: version(),
    partial: true,
    scenario: 'lossy-ring',
    seed: 1,
    trace: hash,
  });
  for (const chain of ['trace', 'observations'] as const) {
    expect(run[chain]!.verify()).toBeUndefined();
    const [short, long] = [run, first].map((one) => [...one[chain]!.reader.records()]);
    expect(long!.slice(0, short!.length)).toEqual(short);
  }
  // Tables and lines end with it.
  const inputs = [...run.trace!.reader.records()]
    .filter(({ kind }) => kind === 'input')
    .map(({ sequence }) => sequence);
  const linesIn = (name: string): readonly string[] => readFileSync(join(killed, name), 'utf8').trimEnd().split('\n');
  expect(linesIn('journal.jsonl').map((line) => (JSON.parse(line) as { sequence: number }).sequence)).toEqual(inputs);
  expect(linesIn('measures.csv')[0]).toMatch(/^round,at,node/u);
  const events = new EventReader(new FileSource(join(killed, 'events')));
  expect(events.length).toBeGreaterThan(0);
  run.close();
  first.close();
  // A whole run stands where the other one was to stand.
  cpSync(whole, join(root, 'other'), { recursive: true });
  namedRun(join(root, 'other'));
  expect(readdirSync(root).sort()).toEqual(['killed', 'other', 'other-partial', 'whole']);
  const { verdict } = openRunFolder(join(root, 'other-partial'), { sha256: sha256Node, acceptPartial: true });
  expect(verdict.replay).toContain('other-partial/scenario.resolved.yaml');
});

it('takes its place whole where it had ended, or comes back to it', async () => {
  const root = temporaryFolder();
  const place = join(root, 'run');
  await storeRun(scenario, place);
  leave(place, place);
  renameSync(place, `${place}.old`);
  namedRun(place);
  expect(readdirSync(root)).toEqual(['run']);
  openRunFolder(place, { sha256: sha256Node }).close();
  leave(place, place);
  rmSync(place, { recursive: true });
  namedRun(place);
  expect(readdirSync(root)).toEqual(['run']);
  openRunFolder(place, { sha256: sha256Node }).close();
});

it('is left alone where it is none of ours, or is still being written', () => {
  const root = temporaryFolder();
  writeFileSync(join(root, 'scenario.yaml.tmp'), 'of an editor');
  namedRun(join(root, 'scenario.yaml'));
  cpSync('examples/ring', join(root, 'ring.tmp'), { recursive: true });
  namedRun(join(root, 'ring'));
  expect(readdirSync(root).sort()).toEqual(['ring.tmp', 'scenario.yaml.tmp']);
});

it('is left alone where it may go on in another machine or container, whose processes cannot be seen', async () => {
  const root = temporaryFolder();
  const place = join(root, 'run');
  await storeRun(scenario, place);
  leave(place, join(root, 'other'), { machine: 'elsewhere' });
  namedRun(join(root, 'other'));
  expect(readdirSync(root).sort()).toEqual(['other.tmp', 'run']);
});
