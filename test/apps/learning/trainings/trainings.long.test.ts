/** One network runs several trainings, by the commands that its coordinator and its sites use. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { copyStorage } from '../../../../src/live/node/storage/node-copy.ts';
import { patients, readingSites, tableSites } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

const { trainer } = readingSites;
const hasPython = spawnSync('python3', ['--version']).status === 0;
/** For polls that run a command. */
const patientlyTwiceASecond = { ...patiently, interval: 500 };
const weightOf = (model: Buffer): number => model.subarray(-4).readFloatLE();

async function running(...given: Parameters<typeof federation>) {
  const made = await federation(...given);
  const registrar = made.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) made.start(coordinator(role));
  await registrar.says('listening');
  return { ...made, registrar };
}

test('a site declines a trainer that it has not installed, the others go on, and it takes part in the next', async () => {
  const sites = [1, 3, 8].map((weight) => ({ weight, count: 10 }));
  const net = await running({ trainer }, sites);
  for (const index of [0, 1]) await net.join(index, '--site', '.', '--trainer', trainer);
  await expect
    .poll(() => net.training('list'), patientlyTwiceASecond)
    .toBe('1  study  preparing, waits for worker-02\n');
  const script = net.read('reading.mjs');
  net.write('site-2/reading.mjs', `writeFileSync('started', '');${script}`);
  await net.join(2, '--site', '.');
  expect(await net.training('wait')).toContain(`worker-02 declined: training.trainer: "${trainer}" is not installed`);
  expect(weightOf(await net.modelAt(2, 'study'))).toBeCloseTo((1 + 3) / 2, 4);
  expect(existsSync(net.at('site-2/started'))).toBe(false);

  appendFileSync(net.at('site-2/node.yaml'), `trainer: ${JSON.stringify(trainer)}\n`);
  net.write('other.yaml', scenarioText({ trainer: `${trainer} --more` }, 3));
  await net.training('submit other.yaml --set name=other');
  const again = await orreryHere('node training submit net.yaml --wait --config live'.split(' '), {
    folder: net.at('.'),
  });
  expect(again.stdout).toContain('3  study-3  finished, round 2');
  expect(again.stderr).toContain('The name "study" was already taken, so this training is named "study-3".');
  expect(await net.listed(2)).toMatchObject({ state: 'failed', reason: 'every worker has declined it' });
  for (const index of sites.keys()) expect(weightOf(await net.modelAt(index, 'study-3'))).toBeCloseTo(4, 4);
  expect(existsSync(net.at('site-2/started'))).toBe(true);

  await net.training('fetch');
  await net.training('fetch');
  expect(readFileSync(net.at('models/study-3/model.safetensors'))).toEqual(await net.modelAt(0, 'study-3'));
  expect(await net.refused('node training fetch 1 --out models/study-3 --config live')).toContain('stays as it is');
  expect(await net.refused('node training fetch other --config live')).toContain('has failed without a model');
  expect(await net.refused('node training submit net.yaml --set training.round=1 --config live')).toContain('"rounds"');
  const data = net.at(`${coordinator('aggregator')}/data`);
  await expect.poll(() => copyStorage(data).stored.records, patiently).toEqual({ 'orrery/training': 4 });
  expect(readdirSync(net.at('site-0/worker-00/trainings/inputs'))).toEqual([]);
});

test('masks, other columns and a budget that carries over decide who takes part', async () => {
  const wider = patients(60).replace('age', 'age,dose').replaceAll('.25', '.25,1');
  const net = await running({ ...tableSites, secureAggregation: true }, [wider, wider, patients(50)]);
  await net.join(0, '--site', 'rows.csv');
  await net.join(1, '--site', 'rows.csv', '--masks', 'required');
  await net.join(2, '--site', 'rows.csv');
  const declined = async (number: number): Promise<string> => {
    const training = await net.client.waitForTraining(number);
    return [training.state, ...training.declined.map(({ node, reason }) => `${node}: ${reason}`)].join('\n');
  };
  net.write('plain.yaml', scenarioText({ ...tableSites, secureAggregation: 'off' }, 3));
  await net.training('submit plain.yaml --set training.sites.columns.dose=number');
  const noisy = {
    ...tableSites,
    secureAggregation: true,
    privacy: { mechanism: 'dp-sgd', epsilon: 2 },
    siteMetrics: 'local',
  };
  for (const name of ['noisy', 'again']) {
    await net.client.call('training.submit', { scenario: scenarioText(noisy, 1), set: [`name=${name}`] });
  }
  expect(await declined(1)).toBe('finished');
  expect(await declined(2)).toMatch(/^finished\nworker-01: .*masks.*\nworker-02: .*$/u);
  expect(await declined(3)).toBe('finished');
  expect(await declined(4)).toMatch(/^failed(?:\nworker-0\d: .*(?:budget|epsilonMax).*){3}$/u);
  expect(String(await net.modelAt(2, 'study-2'))).toContain('dose');
  await net.modelAt(0, 'noisy');
  const files = readdirSync(net.at('site-0/worker-00/models/noisy'));
  expect(files).toEqual(['artifact.json', 'comparison.json', 'metrics.json', 'model.safetensors']);
  const noteOf = (name: string): unknown => JSON.parse(net.read(`site-0/worker-00/models/${name}/metrics.json`)).note;
  expect(noteOf('noisy')).toMatch(/training\.privacy.*site-evaluated/u);
  expect(noteOf('study')).not.toContain('training.privacy');
});

test('the list names a site that left and the nodes that are silent, until they are removed', async () => {
  const sites = [10, 10, 1e15].map((count) => ({ weight: 1, count }));
  const net = await federation({ trainer, rounds: 100_000 }, sites);
  expect(net.read('live/README.txt')).toContain('join FILE --site DATA --trainer');
  const [registrar, aggregator] = ['client', 'aggregator', 'bootstrap'].map((role) => net.start(coordinator(role)));
  await registrar!.says('listening');
  const enter = (index: number) => net.join(index, '--site', '.', '--trainer', trainer);
  const [staying, lost, refused] = [await enter(0), await enter(1), await enter(2)];
  const list = (): Promise<string> => net.training('list');
  await net.reachesRound(1, 2);
  await expect.poll(list, patientlyTwiceASecond).toContain('worker-02 declined: its count of samples is above');
  for (const node of [aggregator!, lost, refused]) await node.stop();
  await expect
    .poll(list, patientlyTwiceASecond)
    .toMatch(/running, round \d+, hears nothing from aggregator-00, worker-01\n/u);
  for (const node of ['worker-01', 'worker-02']) await net.done(`node remove ${node} --config live`);
  await expect.poll(list, patientlyTwiceASecond).toMatch(/hears nothing from aggregator-00\n$/u);
  await staying.says('no connection to aggregator-00');
  expect(staying.log()).toMatch(/loads training 1.*is ready for training 1.*takes part/su);
  expect(staying.log().match(/life \d+ begins/gu)).toHaveLength(1);
});

test('a round that waits says for whom, in the list, the status and the log, until the site returns or declines', async () => {
  // In the end one site trains alone, which masks rule out.
  const training = { ...tableSites, rounds: 100_000, secureAggregation: 'off' };
  const net = await federation(training, [patients(20), patients(20)]);
  const [registrar, aggregator] = ['client', 'aggregator', 'bootstrap'].map((role) => net.start(coordinator(role)));
  await registrar!.says('listening');
  await net.join(0, '--site', 'rows.csv');
  const lost = await net.join(1, '--site', 'rows.csv');
  await net.reachesRound(1, 2);

  await lost.stop();
  const sentence = 'waits for an update from worker-01 (silent)';
  await aggregator!.says(sentence);
  await expect.poll(() => net.training('list'), patientlyTwiceASecond).toContain(sentence);
  expect(await net.done('status live')).toContain(sentence);

  const { round: waitingRound } = (await net.listed(1))!;
  const returned = net.start('site-1');
  await net.reachesRound(1, waitingRound! + 1);
  await expect.poll(() => net.training('list'), patientlyTwiceASecond).not.toContain(sentence);

  // The rounds also go on without a site that declines after its restart.
  await returned.stop();
  await expect.poll(() => net.training('list'), patientlyTwiceASecond).toContain('waits for an update from worker-01');
  const { round } = (await net.listed(1))!;
  net.write('site-1/rows.csv', patients(20).replace('age', 'years'));
  net.start('site-1');
  await expect.poll(() => net.training('list'), patientlyTwiceASecond).toContain('worker-01 declined');
  await net.reachesRound(1, round! + 5);
});

test('a site runs its own copy of a module, and declines if that differs', async () => {
  const halving = 'export default { afterTraining: ({ update }) => ({ update: update.map((change) => change / 2) }) };';
  const files = { 'half.mjs': halving, 'site-0/half.mjs': halving, 'site-1/half.mjs': halving.replace('2', '3') };
  const sites = [8, 100].map((weight) => ({ weight, count: 10 }));
  const training = { trainer, strategy: 'half', secureAggregation: 'off' };
  const words = { ...JSON.parse(scenarioText(training, 2)), strategies: { half: './half.mjs' } };
  const net = await running({}, sites, { ...files, 'net.yaml': JSON.stringify(words) });
  for (const index of sites.keys()) await net.join(index, '--site', '.', '--trainer', trainer, '--trainer', 'half.mjs');
  expect(await net.training('wait')).toMatch(/worker-01 declined: .*of each module/u);
  expect(weightOf(await net.modelAt(0, 'study'))).toBeCloseTo(8 / 2 + 4 / 2, 4);
});

test("a site gets the simulator's model of a built-in data set", async () => {
  const net = await running({ dataset: 'digits', model: 'softmax', rounds: 1 }, ['']);
  await net.join(0);
  await net.training('wait');
  await net.done('run net.yaml --out run --no-report');
  const tensorsOf = (file: Buffer): Buffer => file.subarray(8 + file.readUInt32LE());
  expect(tensorsOf(await net.modelAt(0, 'study'))).toEqual(tensorsOf(readFileSync(net.at('run/model.safetensors'))));
});

/** Runs the registrar as a process, until it logs some words or the test kills it. */
function killable(config: string, words?: string) {
  const child = spawn(process.execPath, [join(repositoryRoot, 'bin/orrery.mjs'), 'node', '--config', config], {
    detached: true,
  });
  const closed = once(child, 'close');
  let [log, isKilled] = ['', false];
  const kill = async (): Promise<void> => {
    if (!isKilled && child.exitCode === null) process.kill(-child.pid!, 'SIGKILL');
    isKilled = true;
    await closed;
  };
  child.stderr.on('data', (text) => {
    log += text;
    if (words !== undefined && log.includes(words)) void kill();
  });
  onTestFinished(kill);
  return { kill, killed: closed.then(() => log) };
}

test('kills of the registrar lose nothing, and a site that was down gets the models that it missed', async () => {
  const net = await federation(
    { trainer },
    [1, 3].map((weight) => ({ weight, count: 10 })),
  );
  const config = net.at(`${coordinator('client')}/node.yaml`);
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  const first = killable(config);
  await expect.poll(() => net.listed(1), patiently).toMatchObject({ state: 'preparing' });
  await net.training('submit net.yaml --set name=long --set training.rounds=100000');
  await net.training('submit net.yaml --set name=dropped');
  await net.training('stop dropped');
  await net.join(0, '--site', '.', '--trainer', trainer);
  await (await net.join(1, '--site', '.', '--trainer', trainer)).stop();
  await first.kill();
  const site = net.start('site-1');
  for (const words of ['(study): running', 'model-received', 'takes part in training 2']) {
    expect(await killable(config, words).killed).toContain(words);
  }
  let registrar = net.start(coordinator('client'));
  await net.reachesRound(2, 2);
  await net.done('backup live site-0/node.yaml --out saved');
  await net.training('stop');
  expect(await net.training('wait long')).toContain('2  long  stopped');
  for (const name of ['study', 'long']) expect(weightOf(await net.modelAt(1, name))).toBeCloseTo(2, 4);

  await site.stop();
  await net.training(
    'submit net.yaml --set name=missed --set training.quorum=50% --set training.joinTimeout=1s --wait',
  );
  const model = await net.modelAt(0, 'missed');
  expect(weightOf(model)).toBeCloseTo(1, 4);
  await registrar.stop();
  rmSync(net.at(`${coordinator('client')}/data`), { recursive: true });
  await net.done('restore saved live --node client-00');
  registrar = net.start(coordinator('client'));
  await registrar.says('the model of training 4');
  net.start('site-1');
  expect(await net.modelAt(1, 'missed')).toEqual(model);
  expect(await net.training('list')).toMatch(/study +finished.*long +stopped.*dropped +stopped.*missed +finished/su);
});

const fromPython = `
import sys
from orrery_client import NodeClient, fetch_training, wait_for_training
node = NodeClient(sys.argv[1], open("live/keys/control.token").read().strip())
training = node.training_submit(scenario=open("net.yaml").read(), set=["name=wide", "training.rounds=1"])
node.training_stop(number=1, force=True)
fetch_training(node, wait_for_training(node, training["number"]), "fetched")
`;

test.skipIf(!hasPython)('Python submits, stops and fetches a model of several pieces (needs Python)', async () => {
  const sites = {
    ...tableSites.sites,
    classes: ['well', 'ill', ...Array.from({ length: 58 }, (_, kind) => `k${kind}`)],
  };
  const net = await running({ ...tableSites, sites, model: 'mlp', hidden: 10_000, rounds: 100_000 }, [patients(10)]);
  await net.join(0, '--site', 'rows.csv');
  await net.reachesRound(1, 2);
  const env = { ...process.env, PYTHONPATH: join(repositoryRoot, 'sdk/python/client') };
  await promisify(execFile)('python3', ['-B', '-c', fromPython, net.client.address], { cwd: net.at('.'), env });
  const model = await net.modelAt(0, 'wide');
  expect(model.length).toBeGreaterThan(2 * 1_048_576);
  expect(readFileSync(net.at('fetched/model.safetensors')).equals(model)).toBe(true);
  expect(await net.listed(1)).toMatchObject({ state: 'stopped', files: [] });
  expect(readdirSync(net.at(`${coordinator('aggregator')}/data/models/study`))).toContain('model.safetensors');
});
