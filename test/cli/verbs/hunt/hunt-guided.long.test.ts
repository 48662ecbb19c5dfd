/**
 * `orrery hunt --search guided` with several lanes and scenarios, repeated, interrupted, and with processes that die.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { mischief, writeScenario } from '../../../analysis/hunt/hunts.ts';
import { seatFind, seatScenario, writeSeatProject } from '../../../support/bugs/seat-project.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { guidedHunt } from './guided-hunts.ts';

const corpus = join('hunts', 'seats', 'corpus');

test('a search repeats with its seed, resumes from its corpus, and refuses a damaged one', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'sound');
  const first = await guidedHunt(folder, '--runs 150');
  expect(first).toMatchObject({ exitCode: 0, json: { runs: 150, scenarios: [{ ended: 'runs' }] } });
  const path = join(corpus, readdirSync(corpus)[0]!);
  const stored = readFileSync(path, 'utf8');
  writeFileSync(path, JSON.stringify(JSON.parse(stored), null, 2));
  expect((await guidedHunt(folder, '--runs 1')).json.situations).toBeGreaterThanOrEqual(first.json.situations);

  writeFileSync(path, stored.slice(0, 100));
  expect(await guidedHunt(folder, '--runs 1 --junit junit.xml')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/damaged.*--again/u),
  });
  expect(readFileSync('junit.xml', 'utf8')).toContain('errors="1"');
  expect((await guidedHunt(folder, '--runs 150 --again')).json.scenarios).toEqual(first.json.scenarios);
  expect(readFileSync(path, 'utf8')).toBe(stored);
});

test('the lanes of a slice divide the runs', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'sound');
  const { json } = await guidedHunt(folder, '--runs 41 --jobs 2 --slice 1/3');
  expect(json.scenarios).toMatchObject([{ runs: 41, lanes: 2 }]);
  expect(readdirSync(corpus).sort()).toEqual([expect.stringContaining('lane-1.'), expect.stringContaining('lane-4.')]);
});

test('each scenario is searched in the given time, and one that tests nothing is vacuous', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'sound');
  writeFileSync(join(folder, 'idle.yaml'), seatScenario.replace('seats', 'idle').replace('seated', 'refunded'));
  const { exitCode, json } = await guidedHunt(folder, 'seats.yaml idle.yaml --minutes 0.001');
  expect(exitCode).toBe(23);
  expect(json.scenarios).toMatchObject([
    { ended: 'time', lanes: 1, never: [], folder: join('hunts', 'seats') },
    { ended: 'time', lanes: 1, never: [expect.stringContaining('refunded')], folder: join('hunts', 'idle') },
  ]);
});

test('an interruption keeps find and corpus, which count only for the same values of the scenario', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'hasty');
  const interruption = new AbortController();
  const hunt = guidedHunt(folder, '--minutes 60', interruption.signal);
  await vi.waitUntil(() => existsSync(seatFind), patiently).finally(() => interruption.abort());
  expect(await hunt).toMatchObject({ exitCode: 130, json: { interrupted: true, distinct: 1 } });
  expect(readdirSync(corpus)).toHaveLength(1);

  const other = await guidedHunt(folder, '--runs 20 --set chaos.kinds=[pause]');
  expect(other).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('other values for 1 earlier find') });
  expect(readdirSync(corpus)).toHaveLength(2);
});

test('a find whose failure is gone counts only if it fails as a run of the search would', async () => {
  await guidedHunt(writeSeatProject(temporaryFolder(), 'hasty'), '--first --runs 100000');
  const [origin] = readFileSync(seatFind, 'utf8').split('\n');
  const folder = writeSeatProject(temporaryFolder(), 'sound');
  const path = join(folder, seatFind);
  mkdirSync(dirname(path), { recursive: true });
  const huntAfter = (fault: string) => {
    const rest = `limits: { virtualTime: 3s }\nfaults: [{ id: strike, at: 500ms, ${fault}, drawn: true }]`;
    writeFileSync(path, `${origin}\n${seatScenario.replaceAll('./', '../../../').replace(/^chaos.*/mu, rest)}`);
    return guidedHunt(folder, 'seats.yaml --runs 1');
  };
  const late = await huntAfter('pause: office-00, for: 3s');
  expect(late).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('still misses a bound') });
  const stuck = await huntAfter('kill: office-00');
  expect(stuck.json.scenarios).toMatchObject([{ failures: [{ path: seatFind, verdict: 'stalled' }] }]);
});

test.for([
  ['die', '', 'was ended by SIGKILL'],
  ['hang', ' --run-seconds 1', 'did not end within'],
])('a lane that is lost (%s) aborts the hunt', async ([deed, flags, message]) => {
  const folder = temporaryFolder();
  writeScenario(folder, { ...mischief, mischief: { deed } });
  const { exitCode, json } = await guidedHunt(folder, `mischief.yaml --runs 10${flags}`);
  expect(exitCode).toBe(26);
  expect(json.scenarios).toMatchObject([{ ended: 'aborted', lost: [], aborted: expect.stringContaining(message!) }]);
});

test('a failure that does not repeat is nondeterministic', async () => {
  const folder = temporaryFolder();
  writeScenario(folder, { ...mischief, mischief: { deed: 'throw-once' } });
  expect((await guidedHunt(folder, 'mischief.yaml --runs 5')).exitCode).toBe(24);
});
