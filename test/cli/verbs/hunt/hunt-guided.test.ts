/** `orrery hunt --search guided`: its finds, and what it refuses. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/testing.ts';
import { seatFind, writeSeatProject } from '../../../support/bugs/seat-project.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { guidedHunt } from './guided-hunts.ts';

test('a find replaces no file, fails from a cold start, and fails the next hunt too', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'hasty');
  const taken = join(folder, seatFind);
  mkdirSync(dirname(taken), { recursive: true });
  writeFileSync(taken, 'notes');
  const path = seatFind.replace('-1.', '-2.');

  const first = await guidedHunt(folder, 'seats.yaml --first --runs 100000 --seeds 7..9 --junit junit.xml');
  expect(first.stderr).toContain('takes --seeds as --seed 7');
  expect(first).toMatchObject({ exitCode: 20, json: { hunt: 'found', seed: 7, distinct: 1 } });
  expect(first.json.scenarios).toMatchObject([{ ended: 'first', failures: [{ path, firstRun: first.json.runs }] }]);
  expect(first.json.untilFirstFailure.processorSeconds).toBeGreaterThan(0);
  expect(JSON.parse(readFileSync('hunts/seats/hunt.json', 'utf8'))).toEqual(first.json);
  for (const report of ['junit.xml', 'hunts/seats/report.html']) expect(readFileSync(report, 'utf8')).toContain(path);
  expect((await runScenario(path)).findings[0]).toMatchObject({ class: 'fail', property: 'a seat is sold once' });

  writeFileSync(path, `\uFEFF${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le');
  const second = await guidedHunt(folder, 'seats.yaml --first --seed 7');
  expect(second).toMatchObject({
    exitCode: 20,
    json: { runs: 0, scenarios: [{ failures: [{ path, firstRun: null }] }] },
  });
  expect(readdirSync(dirname(taken))).toHaveLength(2);
  expect(readFileSync(taken, 'utf8')).toBe('notes');
});

test.for([
  ['--mutate office', '--mutate needs --search seeds'],
  ['--coverage coverage.json', '--coverage needs --search seeds'],
  ['--search seeds --runs 5', '--runs needs --search guided'],
  ['--search seeds --seed 5', '--seed needs --search guided'],
  ['--seed 1 --seeds 2', 'has one seed'],
  ['--runs 0', 'runs are a whole number above 0'],
  ['--slice 2/2', 'numbered from 0 to 1'],
  ['--jobs 0', 'set one with --queue'],
  ['--set nodes.guest=many', 'nodes.guest'],
  ['--out .', 'cannot write hunt.json'],
  ['--out seats.ts', 'seats.ts'],
])('%s is refused before anything is written', async ([flags, message]) => {
  const folder = writeSeatProject(temporaryFolder(), 'hasty');
  writeFileSync(join(folder, 'hunt.json'), '{}');
  const { exitCode, stderr, json } = await guidedHunt(folder, `seats.yaml ${flags}`);
  expect([exitCode, json.hunt]).toEqual([2, 'invalid']);
  expect(stderr).toContain(message);
  expect(readdirSync(folder).sort()).toEqual(['hunt.json', 'seats.ts', 'seats.yaml']);
});
