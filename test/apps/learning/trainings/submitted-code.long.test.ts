/** What a live site does with the code that a training brings, and which code is refused. */
import { appendFileSync, cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defining, numbersIn } from '../../../actors/learning/algorithms/project.ts';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { needs, python } from '../../../support/python.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

const { trainer: _, ...table } = tableSites;
const storedApproval = join(import.meta.dirname, '../../../compatibility/stored/approved-code.json');
const optedIn = 'submittedCode: ask';
const halving = `import { factor } from './parts/factor.ts';\n${defining(
  'combine: ({ weights, mean }, { weightedSum }) => ({ weights: weightedSum(weights, [factor, mean.update]) }),',
)}`;

async function running(policies: readonly string[]) {
  const net = await federation(
    { ...table, rounds: 1 },
    policies.map(() => patients(30)),
  );
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
  const sites = [];
  for (const [site, policy] of policies.entries()) {
    net.write(`site-${site}/policy.yaml`, policy);
    sites.push(
      await net.join(site, '--site', globSync('*.csv', { cwd: net.at(`site-${site}`) })[0], '--policy', 'policy.yaml'),
    );
  }
  await net.training('wait');
  mkdirSync(net.at('parts'));
  net.write('parts/factor.ts', 'export const factor = 0.5;\n');
  net.write('halving.ts', halving);

  const answer = (site: number, ...words: string[]) =>
    orreryHere(['node', 'training', 'approve', ...words], { folder: net.at(`site-${site}`) });
  return {
    ...net,
    sites,
    writeScenario: (training: object) =>
      net.write('next.yaml', scenarioText({ ...table, ...training }, policies.length)),
    /** Waits until a site asks about a training, and gives what its owner is shown. */
    async read(site: number, number: number): Promise<string> {
      await expect.poll(async () => (await answer(site)).stdout, patiently).toContain(`Training ${number} `);
      return (await answer(site)).stdout;
    },
    approve: (site: number, number: number) => answer(site, String(number)),
  };
}

test('an owner sees what has changed and what will leave, and a site that has not opted in gets no file', async () => {
  const net = await running([optedIn, optedIn, 'personsMin: 5']);
  net.writeScenario({ strategy: './halving.ts', quorum: '60%' });
  await net.training('submit next.yaml');
  for (const site of [0, 1]) {
    expect(await net.read(site, 2)).toMatch(
      /It brings 2 files of code[^]*parts\/factor\.ts is new:\n {2}\| export const factor = 0\.5;/u,
    );
    await net.approve(site, 2);
  }
  expect(await net.training('wait')).toMatch(
    /finished, round 2[^]*worker-02 declined: worker-02 takes no submitted code/u,
  );
  expect(existsSync(net.at('site-2/worker-02/trainings/code'))).toBe(false);

  // All commands of this test share one process, which imports a file only once.
  mkdirSync(net.at('again/parts'), { recursive: true });
  net.write('again/halving.ts', halving);
  net.write('again/parts/factor.ts', 'export const factor = 0.25;\n');
  net.write(
    'again/next.yaml',
    scenarioText({ ...table, strategy: './halving.ts', quorum: '30%', secureAggregation: 'off' }, 3),
  );
  await net.training('submit again/next.yaml');
  const shown = await net.read(0, 3);
  expect(shown).toMatch(/The scenario has changed:[^]*\n\+ +quorum: /u);
  expect(shown).toContain('halving.ts is unchanged.');
  expect(shown).toContain('-export const factor = 0.5;\n+export const factor = 0.25;');
  expect(shown).toContain("These values have no masks: other nodes see this site's own values.");

  // The files change between the reading and the approval: at site 0 the copy, and at site 1 the signed original.
  await net.read(1, 3);
  for (const copy of globSync(net.at('site-0/worker-00/trainings/code/*/parts/factor.ts'))) {
    appendFileSync(copy, 'throw 1;');
  }
  for (const input of globSync(net.at('site-1/worker-01/trainings/inputs/*'))) appendFileSync(input, ' ');
  for (const site of [0, 1]) await net.approve(site, 3);
  const ended = await net.training('wait');
  expect(ended).toContain('finished, round 2');
  expect(ended).toContain('worker-01 declined: its copy of summary.cbor has changed since the registrar signed it');
});

test('code that is too large, lies outside, is a link or is no text is refused before anything is written', async () => {
  const net = await running([optedIn, optedIn]);
  net.write('large.ts', `${halving}\n// ${'x'.repeat(800_000)}`);
  symlinkSync(net.at('halving.ts'), net.at('linked.ts'));
  mkdirSync(net.at('inner'));
  net.write('inner/outside.ts', halving.replace('./parts', '../parts'));
  for (const [file, strategy, why] of [
    ['next.yaml', './large.ts', 'a training brings at most 786,432'],
    ['next.yaml', './linked.ts', 'linked.ts is a link'],
    ['inner/next.yaml', './outside.ts', 'factor.ts lies outside the folder of the scenario'],
  ]) {
    net.write(file, scenarioText({ ...table, strategy }, 2));
    expect(await net.refused(`node training submit ${file} --config live`)).toContain(why);
  }

  net.write('halving.yaml', scenarioText({ ...table, strategy: './halving.ts' }, 2));
  const words = JSON.parse(scenarioText({ ...table, strategy: './a.ts' }, 2));
  for (const [files, why] of [
    [{ '../a.ts': '' }, 'is no plain path'],
    [{ '/a.ts': '' }, 'is no plain path'],
    [{ 'b\\..\\a.ts': '' }, 'is no plain path'],
    [{ 'node_modules/orrery/a.ts': '' }, 'is no plain path'],
    [{ 'a.ts': '', 'A.ts': '' }, 'has the name of another file'],
    [{ a: '', 'a/b.ts': '' }, 'has the name of another file'],
    [{ 'a.ts': '\0' }, 'is no text'],
    [{ 'a.py': '\n# note\rprint(1)' }, 'line 2 of a.py has a line break that an owner would not see'],
    [{ 'a.ts': '// note\u2028run();' }, 'line 1 of a.ts has a line break'],
    [{ 'a.py': '#!python\n# coding: utf-7\n' }, 'declares the encoding utf-7'],
    [{ 'a.ts': { link: '/etc' } }, 'expected { files'],
  ]) {
    const scenario = JSON.stringify({ ...words, code: { files } });
    await expect(net.client.call('training.submit', { scenario })).rejects.toThrow(why);
  }
  const withRole = JSON.stringify({ ...words, roles: { worker: './a.ts' }, code: { files: { 'a.ts': '' } } });
  await expect(net.client.call('training.submit', { scenario: withRole })).rejects.toThrow(
    'a role could send anything',
  );
  const lacking = JSON.stringify({ ...words, code: { files: { 'a.ts': '' }, packages: ['absent-package'] } });
  await expect(net.client.call('training.submit', { scenario: lacking })).rejects.toThrow(
    'it lacks the npm package absent-package',
  );
  const atAggregator = await net.refused(`node training submit halving.yaml --config ${coordinator('aggregator')}`);
  expect(atAggregator).toContain('registrar');
  expect(globSync(net.at('**/trainings/code'))).toEqual([]);
  expect(await net.listed(2)).toBeUndefined();
});

test('a site names the package that it lacks, and keeps the words of an error on its rows', async (context) => {
  needs(context, 'numpy');
  const net = await running([optedIn, optedIn, optedIn]);
  net.write(
    'lacking.py',
    `import os
import numpy as np
from orrery_trainer import Strategy, serve
if "worker-02" in __file__:
    import absent_package
def local(job, weights, worker):
    if worker == "worker-01":
        raise ValueError("SECRET-" + str(job.x[0]))
    return {"weights": weights}
serve(lambda job: {"w": np.zeros(2)}, evaluate=lambda weights, job: {"loss": 1}, strategy=Strategy(local=local))`,
  );
  net.writeScenario({
    model: undefined,
    trainer: `"${python}" lacking.py`,
    strategy: 'trainer',
    quorum: '30%',
    secureAggregation: 'off',
    roundTimeout: '2s',
  });
  await net.training('submit next.yaml');
  for (const site of [0, 1, 2]) await net.read(site, 2).then(() => net.approve(site, 2));
  expect(await net.training('wait')).toContain('worker-02 declined: it lacks the Python package absent_package');
  const kept = globSync(net.at('live/*/*/data/{journal/*,trainings/declines.json,models/*/metrics.json}'));
  expect(kept.length).toBeGreaterThan(3);
  expect(kept.filter((path) => readFileSync(path, 'latin1').includes('SECRET-['))).toEqual([]);
});

test('dp-fedavg on submitted code gives an artifact that verifies, and names its unit', async () => {
  const net = await running([optedIn, optedIn, optedIn]);
  net.write(
    'own.ts',
    defining('local: ({ weights }, { minimize, modelGradients }) => minimize(weights, modelGradients),'),
  );
  net.writeScenario({ strategy: './own.ts', privacy: { mechanism: 'dp-fedavg', epsilon: 8 } });
  await net.training('submit next.yaml');
  for (const site of [0, 1, 2]) {
    expect(await net.read(site, 2)).toContain(
      'the noise of dp-fedavg, with an ε of up to 8 for the site as a whole: each site adds a part',
    );
    await net.approve(site, 2);
  }
  await net.training('wait');
  await net.training('fetch --out result');
  const verified = await orreryHere(
    ['privacy', 'verify', join('result', 'artifact.json'), '--model', join('result', 'model.safetensors')],
    { folder: net.at('.') },
  );
  expect(verified.exitCode, verified.stderr).toBe(0);
  expect(verified.stdout + verified.stderr).toMatch(/ε.*\b(?:site|worker)\b/u);
});

test('the state of an algorithm does not outlast a change of the rows, as by an erasure', async () => {
  const net = await running([optedIn, optedIn]);
  const counting = `
  workerState: ['seen'], sums: { isLost: [] }, weighs: 'equally',
  local: ({ isStateLost }, { rows }) => ({ isLost: Number(isStateLost), seen: rows().x }),
  combine({ weights, sum }) {
    weights['layer1.bias'].values[0] = Math.round(weights['layer1.bias'].values[0] / 100) * 100 + 100 * sum.isLost;
    return { weights };
  },`;
  net.write('counting.ts', defining(counting));
  net.writeScenario({ strategy: './counting.ts', rounds: 100_000, secureAggregation: 'off' });
  await net.training('submit next.yaml');
  for (const site of [0, 1]) await net.read(site, 2).then(() => net.approve(site, 2));
  for (const rows of [30, 29]) {
    await net.reachesRound(2, ((await net.listed(2)).round ?? 0) + 3);
    await net.sites[0].stop();
    net.write(`site-0/${globSync('*.csv', { cwd: net.at('site-0') })[0]}`, patients(rows));
    net.sites[0] = net.start('site-0');
  }
  await net.reachesRound(2, (await net.listed(2)).round + 3);
  await net.training('stop');
  await net.training('wait');
  expect(numbersIn(await net.modelAt(1, 'study-2'))[0]).toBe(100);
});

test('a submitted trainer sends no figures past required masks', async (context) => {
  needs(context, 'numpy');
  const net = await running([`${optedIn}\nmasks: required`, `${optedIn}\nmasks: required`, optedIn]);
  net.write(
    'telling.py',
    `import numpy as np
from orrery_trainer import serve
def train(weights, job):
	return {"w": weights["w"] + 1}, {"loss": 1}
serve(lambda job: {"w": np.zeros(2)}, train, lambda weights, job: {"loss": 1, "secret": 42})`,
  );
  const training = { model: undefined, trainer: `"${python}" telling.py` };
  net.writeScenario(training);
  cpSync(storedApproval, net.at('site-0/worker-00/trainings/approved-code.json'));
  await net.training('submit next.yaml');
  expect(await net.read(0, 2)).toContain('halving.ts is gone.');
  expect(await net.read(1, 2)).toMatch(/\| \treturn[^]*It sends no figures/u);
  for (const site of [0, 1, 2]) await net.read(site, 2).then(() => net.approve(site, 2));
  await net.training('wait');
  const releasesOf = (site: number) => readFileSync(globSync(net.at(`site-${site}/*/releases.jsonl`))[0], 'utf8');
  expect([0, 1, 2].map((site) => releasesOf(site).includes('secret'))).toEqual([false, false, true]);
});

test('a site whose local fails is not counted under required masks, and a cut policy is named as the cause', async () => {
  const masked = `${optedIn}\nmasks: required\n`;
  const net = await running([masked, masked, masked, `${masked}personsMin: 5\n`]);
  net.write('site-3/policy.yaml', masked);
  const failing = `
  sums: { one: [] }, weighs: 'equally',
  local({ worker }) {
    if (worker === 'worker-00') throw new Error('an odd row');
    return { one: 1 };
  },
  combine({ weights, mean }) {
    weights['layer1.bias'].values[0] = mean.one;
    return { weights };
  },`;
  net.write('failing.ts', defining(failing));
  net.writeScenario({ strategy: './failing.ts', quorum: '50%', roundTimeout: '2s' });
  await net.training('submit next.yaml');
  for (const site of [0, 1, 2]) await net.read(site, 2).then(() => net.approve(site, 2));
  expect(await net.training('wait')).toContain('worker-03 declined: worker-03 cannot use its policy');
  expect(numbersIn(await net.modelAt(1, 'study-2'))[0]).toBeCloseTo(1, 5);
});
