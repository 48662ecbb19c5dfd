/** `run` and `study` in the world `direct`, and what the other verbs do with a direct run. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeTraining, hospitals, TuningProject } from '../support/learning/direct-runs.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { orreryHere } from '../support/orrery-here.ts';

const simulated = 'runs/tuned/1';
const direct = 'runs/tuned/1-direct';

function startProject(words = {}) {
  const project = new TuningProject();
  project.write('tuned.yaml', describeTraining(words));
  const orrery = async (line, exitCode = 0) => {
    const ended = await orreryHere(line.split(' '), { folder: project.folder });
    expect(ended.exitCode, `${line}\n${ended.stderr}`).toBe(exitCode);
    return ended.stderr + ended.stdout;
  };
  const read = (...path) => readFileSync(join(project.folder, ...path), 'latin1');
  return { project, orrery, read };
}

/** The rounds of measures.csv that have an accuracy, with accuracy and loss. */
function readCurve(text) {
  const [head, ...rows] = text
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  const columns = ['round', 'accuracy', 'loss'].map((name) => head.indexOf(name));
  return rows.map((row) => columns.map((column) => row[column])).filter(([, accuracy]) => accuracy !== '');
}

test.each([
  ['dealt data under attack', { nodes: { aggregator: 3 }, wrap: { worker: { count: 1, as: './attack.ts' } } }],
  ['sites', { training: hospitals }],
])('a run of %s writes the files of the simulator, and replays', async (_, words) => {
  const { orrery, read } = startProject(words);
  await orrery('run tuned.yaml --no-report --threads 1');
  expect(await orrery('run tuned.yaml --world direct --no-report')).toContain('npx orrery hunt tuned.yaml');
  for (const file of ['model.safetensors', 'metrics.json', 'checkpoint']) {
    expect(read(direct, file), file).toBe(read(simulated, file));
  }
  expect(readCurve(read(direct, 'measures.csv'))).toHaveLength(3);
  expect(readCurve(read(direct, 'measures.csv'))).toEqual(readCurve(read(simulated, 'measures.csv')));
  expect(await orrery('replay')).toContain('The replay agreed with the stored run.');
});

test('a direct run saves checkpoints, from which both worlds go on to the same model', async () => {
  const { orrery, read } = startProject({ training: { strategy: 'scaffold', saveEvery: 1 } });
  await orrery('run tuned.yaml --world direct --no-report');
  for (const world of ['direct', 'sim']) {
    await orrery(
      `run tuned.yaml --world ${world} --resume ${direct}/checkpoints/1 --out ${world} --no-report --threads 1`,
    );
    expect(JSON.parse(read(world, 'verdict.json')).modelHash).toBe(JSON.parse(read(direct, 'verdict.json')).modelHash);
  }
});

test('the report has the learning curve by round, and nothing of time or traffic', async () => {
  const { orrery, read } = startProject({ wrap: { worker: { count: 1, as: 'sign-flip' } } });
  await orrery('run tuned.yaml --world direct');
  const page = read(direct, 'report.html');
  const shown = ['Learning curve: accuracy', 'Learning curve: loss', 'sign-flip by 1 node'];
  expect([...shown, 'Timeline', 'Traffic', 'by time'].filter((words) => page.includes(words))).toEqual(shown);
  await orrery('run tuned.yaml --no-report --threads 1');
  await orrery(`report ${direct} ${simulated} --compare`);
  expect(read('comparison.html')).toContain('Accuracy by round');
});

test('verbs that need steps say how to simulate the run, and that command works', async () => {
  const { orrery, project } = startProject({ expect: [{ atEnd: { loss: '<= 0' } }] });
  const file = `${direct}/scenario.resolved.yaml`;
  const simulate = `run ${file} --world sim`;
  expect(await orrery('run tuned.yaml --world direct --no-report', 20)).toContain(simulate);
  for (const line of [`why ${direct}`, `ui ${direct} --port 0`, `export ${direct} --format jsonl`]) {
    expect(await orrery(line, 2)).toContain(simulate);
  }
  expect(await orrery(`shrink ${direct}`, 2)).toContain(`shrink ${file} --set world=sim`);
  expect(await orrery(`hunt ${file}`, 2)).toContain('add --set world=sim');
  expect(await orrery(`run tuned.yaml --from-journal ${direct}`, 2)).toContain('is not a live run');
  expect(await orrery(`${simulate} --no-report --threads 1`, 20)).toContain('world=sim');

  await orrery(`export ${direct} --format tensorboard`);
  project.write('package.json', { dependencies: { orrery: '*' } });
  expect(await orrery(`deploy ${file} --target systemd --out net`)).toMatch(/world.*not applied in a deployment/u);
  expect(existsSync(join(project.folder, 'net/README.txt'))).toBe(true);
});

test("a trainer's process trains, and a replay takes its answers", async () => {
  const project = new TrainerProject({ trainerProcesses: 'each' });
  const { verdict, rounds, modelHash } = await project.run(
    '--world',
    'direct',
    '--set',
    'expect=[{ eventually: training finished }]',
  );
  expect({ verdict, rounds }).toEqual({ verdict: 'pass', rounds: 2 });
  expect(project.starts().length).toBeGreaterThanOrEqual(2);
  expect(JSON.parse((await project.orrery('replay', 'run', '--json')).stdout)).toMatchObject({ verdict, modelHash });
  expect(project.leftBehind()).toEqual([]);
});

test.each([
  [{ always: { loss: '<= 0' } }, ['aborted', 'fail']],
  [{ atEnd: { loss: '<= 0' } }, ['aborted']],
  [{ always: { attendance: '>= 9' } }, ['aborted']],
])('a run that lacks memory keeps only the judged violations from before: %j', async (line, classes) => {
  const { orrery, project } = startProject();
  project.write(
    'hungry.ts',
    `export function aggregate(updates, { round }) {
  if (round === 3) throw new RangeError('WebAssembly.Memory(): could not allocate memory');
  return updates[0];
}`,
  );
  const lines = [line, { eventually: 'training finished' }];
  project.write('hungry.yaml', describeTraining({ training: { aggregate: './hungry.ts' }, expect: lines }));
  await orrery('run hungry.yaml --world direct --out run --no-report', 26);
  const { findings } = JSON.parse(readFileSync(join(project.folder, 'run/verdict.json'), 'utf8'));
  expect(findings.map((finding) => finding.class)).toEqual(classes);
  expect(findings[0].message.includes('Before that, the run violated')).toBe(classes.includes('fail'));
});

test('a training that stops before its end has a latest model, and no delivered one', async () => {
  const { orrery, project } = startProject({ expect: [{ eventually: { accuracy: '>= 0.9999' } }] });
  expect(await orrery('run tuned.yaml --world direct --no-report --verbose', 20)).toContain('The delivered model:');

  const wrap = { worker: { count: 1, as: 'non-finite', from: 'round 2' } };
  project.write('stuck.yaml', describeTraining({ training: { quorum: '100%' }, wrap }));
  const printed = await orrery('run stuck.yaml --world direct --no-report --verbose', 22);
  expect(printed).toContain('The latest model of the unfinished training:');
  expect(printed).not.toContain('The delivered model');
});

test('a study refuses the measures of time and traffic, and faults, before it runs anything', async () => {
  const { orrery, project } = startProject();
  const axes = { rate: { path: 'training.rate', values: [0.1] } };
  const study = { name: 'rates', about: 'Rates.', scenario: './tuned.yaml', axes, seeds: 1 };
  project.write('rates.yaml', { ...study, measures: ['accuracy', 'bytes-a-round', 'virtual-seconds'] });
  const printed = await orrery('study rates.yaml --world direct', 2);
  expect(printed.match(/(?<=cannot measure ")[\w-]+/gu)).toEqual(['bytes-a-round', 'virtual-seconds']);
  const kinds = ['update-sent', 'worker-suspected', 'round-overdue', 'view-held'];
  project.write('rates.yaml', { ...study, measures: kinds.map((of) => ({ measure: 'count', with: { of }, as: of })) });
  const ofCounts = await orrery('study rates.yaml --world direct', 2);
  expect(ofCounts.match(/(?<=cannot count ")[\w-]+/gu)).toEqual(kinds.slice(1));
  project.write('rates.yaml', { ...study, set: { 'network.loss': '1%' }, measures: ['accuracy'] });
  expect(await orrery('study rates.yaml --world direct', 2)).toContain('network.loss: the world direct has no network');
});
