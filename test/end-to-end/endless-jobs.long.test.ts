/** A user's code that never returns ends its run, hunt, study or node, and is named with the key of its limit. */
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { endOfNode } from '../../src/run/live/ended-node.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { configure, writeNodes } from '../support/live/live-network-folder.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery } from './orrery-process.ts';

/** It sleeps in its loop, to spare the processor. */
const forever = 'for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);';
const remedy = 'did not end within 0.5 s. If that is no endless loop, raise limits.taskTimeout';

const jobRole = (body: string): string => `import { Count, protocol, role } from 'orrery';
import { job, learning } from 'orrery/ml';
const solve = job('solved', { gives: { steps: Count }, run() { ${body} } });
const steps = protocol('steps', { messages: {}, observations: { done: {} } });
export const device = role('device', {
  protocol: learning(steps, { learners: 'device', jobs: [solve] }),
  concludes: true,
  start: (node) => solve(node, { round: 1 }),
  on: { solved: (_, node) => node.finish() },
});`;

const smallTaskRole = `import { protocol, role, task } from 'orrery';
const count = task('steps/count', { work: () => 1, run() { ${forever} } });
export const device = role('device', {
  protocol: protocol('steps', { messages: {}, observations: { done: {} } }),
  tasks: [count],
  start: (node) => node.compute('steps/count', 'first', {}),
  on: { computed: (_, node) => node.finish() },
});`;

const training = { dataset: 'digits', model: 'softmax', rounds: 1 };
const ofDevice = { roles: { device: './own.ts' }, nodes: { device: 1 }, expect: [{ sometimes: 'done' }] };
const ofRounds = {
  nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
  expect: [{ eventually: 'training finished' }],
};

/** A project with the scenario `case.yaml`, the file `own.ts` and the configuration of the node `device-00`. */
function project(code: string, words: object): string {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repositoryRoot, join(folder, 'node_modules/orrery'), 'junction');
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'own.ts'), code);
  const scenario = { name: 'case', limits: { taskTimeout: '500ms' }, ...words };
  writeFileSync(join(folder, 'case.yaml'), JSON.stringify(scenario));
  const study = { name: 'study', about: 'One run.', scenario: './case.yaml', seeds: '1..1', measures: ['accuracy'] };
  const axes = { rounds: { path: 'training.rounds', values: [1] } };
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify({ ...study, axes }));
  writeNodes(folder, ['device-00']);
  configure(folder, 'device-00', { scenario: 'case.yaml', listen: ['/ip4/127.0.0.1/tcp/0'] });
  return folder;
}

/** Code that is stopped in the middle may leave the kernels of its thread in use, so some cases need a process. */
async function outputOf(folder: string, line: string, exitCode: number, run = orreryHere): Promise<string> {
  const ended = await run(line.split(' '), { folder });
  expect(ended.exitCode, ended.stderr + ended.stdout).toBe(exitCode);
  return (ended.stderr + ended.stdout).replaceAll(/\s+/gu, ' ');
}

test.each([
  ['run case.yaml --no-report', 26],
  ['run case.yaml --no-report --world memory', 26],
  ['run case.yaml --no-report --world tcp', 26],
  ['hunt case.yaml --jobs 1', 26],
  ['study study.yaml --jobs 1', 26],
])('an endless job ends %s', async (line, exitCode) => {
  const folder = project(jobRole(forever), { ...ofDevice, training });
  expect(await outputOf(folder, line, exitCode)).toContain(`the job solved (own.ts:3) of device-00 ${remedy}`);
});

test('a busy loop ends a live node with the code that systemd does not restart, and its status says why', async () => {
  const folder = project(jobRole('for (;;);'), { ...ofDevice, training });
  const message = `the job solved (own.ts:3) of device-00 ${remedy}`;
  expect(await outputOf(folder, 'node --config device-00.yaml', 22)).toContain(message);
  expect(endOfNode(join(folder, 'nodes/device-00'), 'device-00')).toMatchObject({ words: message });

  await outputOf(folder, 'deploy case.yaml --target systemd --out net', 0);
  const [unit] = globSync(join(folder, 'net/**/*.service'));
  expect(readFileSync(unit!, 'utf8')).toContain('\nRestartPreventExitStatus=22\n');
});

test.each([
  ['run case.yaml --no-report', 26],
  ['node --config device-00.yaml', 22],
])('an endless task that states little work ends %s', async (line, exitCode) => {
  const output = await outputOf(project(smallTaskRole, ofDevice), line, exitCode);
  expect(output).toContain(`the task steps/count of device-00 ${remedy}`);
});

const withRule = { ...ofRounds, training: { ...training, aggregate: './own.ts', rounds: 2 } };

test('an endless rule is named in the check before the run', async () => {
  const folder = project(`export function aggregate() { ${forever} }`, withRule);
  expect(await outputOf(folder, 'run case.yaml --no-report', 26)).toContain(`the rule of ./own.ts ${remedy}`);
});

test.each(['sim', 'direct'])('a rule that hangs in a later round is named in the world %s', async (world) => {
  const code = `export function aggregate([first], { round }) { if (round === 2) ${forever} return first; }`;
  const folder = project(code, { ...withRule, limits: { taskTimeout: '5s' } });
  const output = await outputOf(folder, `run case.yaml --no-report --world ${world}`, 26, orrery);
  expect(output).toMatch(/the task \S+ with \.\/own\.ts of aggregator-00 did not end within 5 s/u);
});

test('an endless model is named in the check before the run', async () => {
  const first = 'firstWeights: () => ({ level: { shape: [1], values: [0] } })';
  const code = `export default { ${first}, gradients() { ${forever} }, evaluate() {} };`;
  const folder = project(code, { ...ofRounds, training: { ...training, model: './own.ts' } });
  expect(await outputOf(folder, 'run case.yaml --no-report', 26)).toContain(`\`gradients\` of ./own.ts ${remedy}`);
});

test('a file that awaits a promise that never settles is refused', async () => {
  const folder = project('await new Promise(() => {});', ofDevice);
  expect(await outputOf(folder, 'run case.yaml', 2, orrery)).toMatch(/own\.ts.* a promise that never settles/u);
});

test('a Python trainer that hangs in each call is given up after three, with its line', async (context) => {
  needs(context, 'numpy');
  const options = { trainer: `${python} train.py`, trainerTimeout: '4s', trainerProcesses: 3, rounds: 50 };
  const trainer = new TrainerProject(options, { nodes: { ...ofRounds.nodes, worker: 3 } });
  const plain = readFileSync(join(repositoryRoot, 'scenarios/trainers/numpy_softmax.py'), 'utf8');
  const source = plain.replace('def train(w, job):', '$&\n    while True: __import__("time").sleep(1)');
  trainer.write('train.py', source);

  const line = source.split('\n').findIndex((text) => text.includes('while True')) + 1;
  const output = await outputOf(trainer.folder, 'run small.yaml --no-report', 26);
  const silence = `the trainer gave no answer within its time limit of 4 s, at train\\.py:${line}`;
  expect(output).toMatch(new RegExp(`learning/train of worker-\\d+, ${silence}\\. .*raise trainerTimeout`, 'u'));
});
