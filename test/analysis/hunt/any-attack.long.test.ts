/** `as: any` in hunts, studies and property tests: flawed rules are found early, and sound ones stay clean. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assertScenario, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { runAttackControls } from '../../../src/analysis/explain/attack-controls.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { capturePrinted } from '../../support/printed.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const folder = import.meta.dirname;
const flawed = (flaw: string) => ({ aggregate: './flawed-rules.ts', aggregateOptions: { flaw } });
const lenient = flawed('drops only very long updates');

const attacked = (training: object, attack: object = { count: 3, as: 'any' }) => ({
  name: 'attacked',
  nodes: { bootstrap: 1, aggregator: 1, worker: 15, client: 1 },
  training: { dataset: 'csv:points.csv', model: 'softmax', rounds: 4, byzantine: 3, quorum: '80%', ...training },
  wrap: { worker: attack },
  expect: [{ atEnd: { accuracy: '>= baseline - 0.1' } }],
});

/** Three classes of points, each near its own corner. */
const points = Array.from({ length: 600 }, (_, row) => {
  const label = row % 3;
  const noise = (column: number) => ((row * (37 + 16 * column) + 11 * column) % 101) / 101;
  return [...[0, 1, 2].map((column) => (noise(column) + Number(column === label)).toFixed(3)), 'abc'[label]].join(',');
});

function writeProject(scenario: object): string {
  const project = temporaryFolder();
  copyFileSync(join(folder, 'flawed-rules.ts'), join(project, 'flawed-rules.ts'));
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
  writeFileSync(join(project, 'points.csv'), ['x,y,z,label', ...points].join('\n'));
  writeFileSync(join(project, 'attacked.yaml'), JSON.stringify(scenario));
  return project;
}

/** The first of twelve seeds that does not pass. */
async function findFailingSeed(training: object): Promise<number | undefined> {
  const file = join(writeProject(attacked(training)), 'attacked.yaml');
  for (let seed = 1; seed <= 12; seed += 1) {
    if ((await runScenario(file, { seed })).verdict !== 'pass') return seed;
  }
  return undefined;
}

test.each([
  ['drops only very long updates', 2],
  ['trims one too few', 1],
  ['takes the median of too few groups', 2],
  ['trusts the nearest pair', 1],
])('a rule that %s is found with seed %i', async (flaw, seed) => {
  expect(await findFailingSeed(flawed(flaw))).toBe(seed);
});

// The points are so easy that even a step of the wrong length separates them.
test('a rule that ignores the length of updates is found on the digits with seed 8', async () => {
  const project = writeProject(attacked({ ...flawed('ignores the length of updates'), dataset: 'digits' }));
  const judge = async (seed: number) => (await runScenario(join(project, 'attacked.yaml'), { seed })).verdict;
  expect([await judge(1), await judge(8)]).toEqual(['pass', 'fail']);
});

test.each(['median', 'multi-krum'])('%s passes twelve seeds', async (aggregate) => {
  expect(await findFailingSeed({ aggregate })).toBeUndefined();
});

const controlLines = [
  /the attack: worst-case on worker-02, worker-07, worker-12 from round 1\n/u,
  /the baseline, without attackers and faults: accuracy [\d.]+, passes\n/u,
  /with the attackers dead: accuracy [\d.]+, passes\n/u,
  /the same attack on the rule median: accuracy [\d.]+, passes\n/u,
];

test.each([
  ['seeds', ['--seeds', '1..2']],
  ['guided', ['--runs', '2']],
])('a hunt with --search %s shows its find with controls, and the attacks that it has tried', async (search, flags) => {
  const command = ['hunt', 'attacked.yaml', '--search', search, ...flags, '--jobs', '1', '--out', 'out'];
  const project = writeProject(attacked(lenient));
  const { exitCode, stdout } = await orreryHere(command, { folder: project });
  expect(exitCode).toBe(20);
  for (const line of controlLines) expect(stdout).toMatch(line);
  expect(stdout).toMatch(/worst-case: 1 of 1 run failed; lowest accuracy .*\n +ipm: 0 of 1 run failed/u);
  expect(stdout).toMatch(/not tried:?\s+optimal-ipm, optimal-alie/u);
  expect(readFileSync(join(project, 'out', 'report.html'), 'utf8')).toContain('with the attackers dead: accuracy');
});

test('a clean hunt names its one fixed attack; it and assertScenario warn of a low baseline only if it is due', async () => {
  const project = writeProject(attacked({ aggregate: 'median' }, { count: 3, as: 'ipm' }));
  const idle = { ...attacked({ aggregate: './idle.ts' }, { count: 3, as: 'zero' }), name: 'idle' };
  writeFileSync(join(project, 'idle.yaml'), JSON.stringify(idle));
  writeFileSync(join(project, 'idle.ts'), 'export const aggregate = ([first]) => first.fill(0);');
  const findWarnings = (text: string) => text.split('\n').filter((line) => line.includes('this rule reaches'));
  const ofIdle = /this rule reaches accuracy 0\.[0-6]\d+ without attackers, and the rule mean (?:0\.9|1\.0)/u;

  const command = ['hunt', 'attacked.yaml', 'idle.yaml', '--seeds', '1', '--jobs', '1'];
  const { exitCode, stdout } = await orreryHere(command, { folder: project });
  expect(exitCode).toBe(0);
  expect(stdout).toContain('only ipm with factor 100 was tried; write `as: any`');
  expect(findWarnings(stdout)).toEqual([expect.stringMatching(ofIdle)]);

  const readPrinted = capturePrinted();
  await assertScenario({ scenario: join(project, 'attacked.yaml') }, { numRuns: 1 });
  expect(findWarnings(readPrinted())).toEqual([]);
  await assertScenario({ scenario: join(project, 'idle.yaml') }, { numRuns: 1 });
  expect(findWarnings(readPrinted())).toEqual([expect.stringMatching(ofIdle)]);
});

test('an attack from a file gets controls, and shrinks to one attacker', async () => {
  const project = writeProject(attacked({ aggregate: 'average' }, { count: 3, as: './reverse.ts' }));
  writeFileSync(join(project, 'reverse.ts'), 'export const attack = ({ own }) => own.map((value) => -30 * value);');
  const { stdout } = await orreryHere(['hunt', 'attacked.yaml', '--seeds', '1', '--jobs', '1'], { folder: project });
  expect(stdout).toMatch(/the attack: \.\/reverse\.ts on worker-\d+, worker-\d+, worker-\d+ from round 1\n/u);
  for (const line of controlLines.slice(1)) expect(stdout).toMatch(line);

  await orreryHere(['shrink', 'attacked.yaml', '--out', 'small.yaml'], { folder: project });
  const { verdict, scenario } = await runScenario(join(project, 'small.yaml'));
  expect([verdict, scenario.wrap[0].nodes.length]).toEqual(['fail', 1]);
});

test('assertScenario begins with the strongest attacks, and keeps a concrete one', async () => {
  const project = writeProject(attacked(lenient));
  const options = { scenario: join(project, 'attacked.yaml'), keepIn: project, shrinkMsMax: 0 };
  await assertScenario(options, { numRuns: 1 });
  const { message } = await assertScenario(options, { numRuns: 2 }).catch((error) => error);
  for (const line of controlLines) expect(message).toMatch(line);
  const kept = await runScenario(/^scenario: (.*)$/mu.exec(message)[1], { seed: 77 });
  expect([kept.verdict, kept.scenario.wrap[0].as]).toEqual(['fail', 'worst-case']);
});

test('the controls say when the failure needs no forgery, and when the reference rule fails too', async () => {
  const scenario = attacked({ aggregate: 'average', quorum: '40%' }, { count: 8, as: 'ipm' });
  const file = join(writeProject(scenario), 'attacked.yaml');
  const describe = async (expected: object) => {
    const run = await runScenario(file, { set: { expect: [{ atEnd: expected }] } });
    return (await runAttackControls({ ...run, property: run.findings[0].property })).slice(1);
  };
  expect((await describe({ accuracy: '>= 0.8' }))[2]).toMatch(/fails too, so the attack breaks more than this rule$/u);
  expect((await describe({ attendance: '>= 16' })).slice(0, 2)).toEqual([
    'the baseline, without attackers and faults: attendance 15.000, fails too, so the failure needs no attack',
    'with the attackers dead: attendance 7.000, fails too, so the failure needs no forged update',
  ]);
});

test('a control draws no conclusion from a training that cannot begin without the attackers', async () => {
  const run = await runScenario(
    join(writeProject(attacked({ aggregate: 'average', quorum: '100%' })), 'attacked.yaml'),
  );
  const controls = await runAttackControls({ ...run, property: run.findings[0].property });
  expect(controls[2]).toMatch(/^with the attackers dead: not shown, because the run ended without accuracy/u);
});

test('a run names its attack and replays, and a study names the attacks of each cell', async () => {
  const project = writeProject(attacked({ aggregate: 'median' }));
  const run = await orreryHere(['run', 'attacked.yaml', '--seed', '8', '--out', 'run', '--no-report'], {
    folder: project,
  });
  expect(run.stderr).toContain(
    'The attack of this seed is scaling with factor 1000 on worker-12, worker-13, worker-14 from round 1.',
  );
  expect((await orreryHere(['replay', 'run'], { folder: project })).exitCode).toBe(0);

  const axes = { rule: { path: 'training.aggregate', values: ['median'] } };
  const study = {
    name: 'rules',
    about: 'One rule.',
    scenario: 'attacked.yaml',
    axes,
    seeds: '1..2',
    measures: ['accuracy'],
  };
  writeFileSync(join(project, 'study.yaml'), JSON.stringify(study));
  const { stderr } = await orreryHere(['study', 'study.yaml', '--jobs', '1'], { folder: project });
  expect(stderr).toContain('rule=median: the seeds chose ipm in 1 run, worst-case in 1 run');
});

test('shrinking leaves one attacker with a lower factor', async () => {
  const project = writeProject(attacked({ aggregate: 'average' }));
  await orreryHere(['shrink', 'attacked.yaml', '--out', 'small.yaml'], { folder: project });
  const { verdict, scenario } = await runScenario(join(project, 'small.yaml'));
  expect(verdict).toBe('fail');
  expect(scenario.wrap).toMatchObject([{ as: 'ipm', nodes: ['worker-00'], options: { factor: 5 } }]);
});

test('shrinking delays an attack if the bound needs all rounds', async () => {
  const scenario = attacked({ aggregate: 'average' });
  const honest = await runScenario(join(writeProject({ ...scenario, wrap: {} }), 'attacked.yaml'));
  const project = writeProject({
    ...scenario,
    expect: [{ atEnd: { loss: `<= ${(1.01 * honest.measures.loss).toFixed(5)}` } }],
  });
  await orreryHere(['shrink', 'attacked.yaml', '--out', 'small.yaml'], { folder: project });
  expect(readFileSync(join(project, 'small.yaml'), 'utf8')).toMatch(/rounds: 4\b.*from: round [2-4]/su);
});
