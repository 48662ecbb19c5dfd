/** What `run`, `why`, `report` and `hunt` say of an attack on learning. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { builtInScenario, starScenario, writeProject } from '../apps/learning/merges/scenarios.ts';
import { orreryHere } from '../support/orrery-here.ts';

const oneLine = (text: string) => text.replaceAll(/\s+/gu, ' ');
const listRounds = (text: string) =>
  oneLine(text).match(/In round \d, the 2 updates of attackers .*?\(cosine [-\d.]+\)\./gu);

function openProject(scenario: object) {
  const folder = writeProject(scenario);
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  return { folder, read, orrery: (...words: string[]) => orreryHere(words, { folder }) };
}

test('why and the report tell the same of each round of a failed run', async () => {
  const { read, orrery } = openProject(builtInScenario());
  await orrery('run', 'attacked.yaml', '--out', 'run');
  const { stdout } = await orrery('why', 'run');
  expect(listRounds(stdout)).toHaveLength(3);
  expect(listRounds(stdout)[0]).toContain('It pointed against the honest mean (cosine -1.00).');
  expect(listRounds(read('run/report.html'))).toEqual(listRounds(stdout));
  const { merges } = JSON.parse((await orrery('why', 'run', '--json')).stdout);
  expect(merges.rounds).toEqual(JSON.parse(read('run/merges.json')).rounds);
});

test('a run that withstands its attack has the figures too, and a damaged file is named', async () => {
  const { folder, read, orrery } = openProject(starScenario({ training: { aggregate: 'median', byzantine: 2 } }));
  expect((await orrery('run', 'attacked.yaml', '--out', 'run', '--no-report')).exitCode).toBe(0);
  await orrery('report', 'run');
  const told = listRounds(read('run/report.html'));
  expect(told[0]).toMatch(/The result of the rule median lay .* It did not point against/u);
  for (const run of ['run', 'attacked.yaml']) expect(listRounds((await orrery('why', run)).stderr)).toEqual(told);

  writeFileSync(join(folder, 'run/merges.json'), read('run/merges.json').slice(0, 200));
  expect((await orrery('report', 'run')).exitCode).toBe(0);
  expect(read('run/report.html')).toContain('merges.json is damaged');
});

test('no command blames a rule that no role has applied', async () => {
  const words = { star: { by: 'sum' }, training: { aggregate: 'median', byzantine: 2 } };
  const { read, orrery } = openProject(starScenario(words));
  const unused = /no role applied the rule median of training\.aggregate/iu;
  expect((await orrery('run', 'attacked.yaml', '--out', 'run')).stderr).toContain('no job has applied the rule');
  expect(read('run/report.html')).toMatch(unused);
  expect(oneLine((await orrery('why', 'run')).stdout)).toMatch(unused);

  const hunt = async (...more: string[]) =>
    oneLine((await orrery('hunt', 'attacked.yaml', '--seeds', '1..1', '--jobs', '1', ...more)).stdout);
  const found = await hunt();
  expect(found).toMatch(unused);
  expect(found).toContain('so no rule is to blame');
  expect(found).not.toContain('breaks more than this rule');
  expect(await hunt('--set', 'wrap.device.factor=0.1')).toMatch(new RegExp(`${unused.source}.*hunt=vacuous`, 'u'));
});

test('a hunt lists its attacks by the measure that the scenario bounds', async () => {
  const words = { wrap: { device: { count: 2, as: ['ipm', 'zero'] } }, expect: [{ atEnd: { loss: '<= 5' } }] };
  const { stdout } = await openProject(starScenario(words)).orrery(
    'hunt',
    'attacked.yaml',
    '--seeds',
    '1..4',
    '--jobs',
    '1',
  );
  expect(oneLine(stdout)).toMatch(
    /ipm: \d of 3 runs failed; highest loss [\d.]+ \(ipm with factor \d+\) zero: 0 of 1 run failed; highest loss/u,
  );
  expect(stdout).not.toContain('lowest accuracy');
});
