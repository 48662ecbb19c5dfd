/** A simulated consortium runs algorithms that are submitted with their code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { asCsv, makeProject, table } from '../../../actors/learning/algorithms/project.ts';
import { command } from '../../../support/live/live-run.ts';
import { needs, python } from '../../../support/python.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

const unscaled = { mean: 0, deviation: 1 };
const rows = table.map(([x, y, label]) => [x, y, Number(label === 1)]);
const atSites = (folder: string) => ({
  dataset: 'sites',
  label: 'label',
  sites: { folder, columns: { x: unscaled, y: unscaled }, classes: [0, 1] },
  quorum: '60%',
  rounds: 3,
});

const sitesWith = (folder: string, policies: string[]) =>
  policies.flatMap((policy, site) => [
    [`${folder}/site-0${site}/rows.csv`, asCsv(rows.slice(60 * site, 60 * site + 60))],
    [`${folder}/site-0${site}/policy.yaml`, policy],
  ]);

const submit = (name: string, training: object, at?: object) => ({
  node: 'client-00',
  name: 'training.submit',
  input: { scenario: JSON.stringify({ name, training }) },
  expect: 'answered',
  ...(at && { at }),
});

const network = (folder: string, operate: object[], words: object = {}) => ({
  name: 'first',
  nodes: { worker: 4 },
  invite: 'worker',
  training: { ...atSites(folder), model: 'softmax', rounds: 1 },
  operate,
  limits: { virtualTime: '60m' },
  expect: [{ eventually: 'every site has the model' }, { always: 'no site trains without approval' }],
  ...words,
});

const inPython = (file: string) => ({ ...atSites('open'), trainer: `"${python}" ${file}`, strategy: 'trainer' });
const afterSecond = { observe: 'queue-delivered', where: { node: 'worker-00', number: 2 } };
const story = network('open', [
  submit('newton', inPython('newton.py')),
  { at: afterSecond, node: 'client-00', name: 'roster.invite', input: { role: 'worker' }, expect: 'answered' },
  { node: 'worker-03', name: 'roster.join', expect: 'answered' },
  submit('pytorch', inPython('scaffold.py')),
]);

const optedIn = 'submittedCode: ask\nmasks: required';
const folder = makeProject(
  Object.fromEntries([
    ...sitesWith('open', Array(4).fill(optedIn)),
    ...sitesWith('mixed', [optedIn, optedIn, optedIn, 'personsMin: 5']),
    ...sitesWith('private', [
      ...Array(3).fill('submittedCode: ask\nepsilonMax: 30'),
      'submittedCode: ask\nepsilonFor: persons',
    ]),
    ['scaffold.py', readFileSync(join(repositoryRoot, 'test/end-to-end/journeys/consortium-scaffold.py'), 'utf8')],
    ['story.yaml', JSON.stringify(story)],
  ]),
);

const dataOf = ({ observations }, wanted: string) =>
  observations.filter(({ kind }) => kind === wanted).map(({ node, data }) => ({ node, ...data }));
const playersOf = (run, training: number) =>
  [
    ...new Set(
      dataOf(run, 'queue-playing')
        .filter(({ node, number }) => number === training && node.startsWith('worker'))
        .map(({ node }) => node),
    ),
  ].sort();

test('two trainers follow each other, a site joins late, and the run is replayed without Python', async (context) => {
  needs(context, 'torch');
  const out = join(folder, 'story');
  const { verdict, words } = await command('run', join(folder, 'story.yaml'), '--out', out, '--no-report');
  expect(verdict.verdict, words).toBe('pass');
  const countSites = (name) =>
    JSON.parse(readFileSync(join(out, 'trained-models', name, 'metrics.json'), 'utf8')).sites.filter(
      ({ rounds }) => rounds > 0,
    ).length;
  expect(['newton', 'pytorch'].map(countSites)).toEqual([3, 4]);
  const replayed = await command('replay', out);
  expect(replayed.exitCode, replayed.words).toBe(0);
});

test('a hunt of that story with kills and partitions is clean', async (context) => {
  needs(context, 'torch');
  const atOnce = { aggregator: 1, client: 1, worker: 2 };
  const chaos = {
    until: '40s',
    strikes: '4..10',
    atOnce,
    kinds: ['kill', 'partition'],
    at: ['queue-changed', 'round-opened'],
  };
  const { failure } = await searchScenario({ ...story, chaos }, { folder, runs: 4 });
  expect(failure).toBeUndefined();
});

test('a site that has not opted in declines, and the others train', async () => {
  const second = submit('second', { ...atSites('mixed'), model: 'softmax', strategy: './scaffold.ts' });
  const run = await runScenario(network('mixed', [second]), { folder });
  expect(run.findings).toEqual([]);
  expect(dataOf(run, 'queue-declined')).toMatchObject([
    { node: 'worker-03', reason: expect.stringContaining('takes no submitted code') },
  ]);
  expect(dataOf(run, 'queue-owner-answered').map(({ number }) => number)).toEqual([2, 2, 2]);
  expect(playersOf(run, 2)).toEqual(['worker-00', 'worker-01', 'worker-02']);
});

test('under dp-fedavg the accounts add up, and a site that requires an ε for persons declines', async () => {
  const privacy = { mechanism: 'dp-fedavg', epsilon: 10, clip: 1 };
  const training = { ...atSites('private'), model: 'softmax', privacy };
  const own = { ...training, strategy: './scaffold.ts' };
  const run = await runScenario(network('private', [submit('second', own), submit('third', own)], { training }), {
    folder,
  });
  expect(run.findings).toEqual([]);
  const accounts = dataOf(run, 'queue-account-read').filter(({ node }) => node === 'worker-00');
  expect(accounts.map(({ steps }) => steps)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  const refusals = run.observations.filter(({ data }) => String(data.reason).includes('requires an ε for persons'));
  expect(new Set(refusals.filter(({ role }) => role === 'worker').map(({ node }) => node))).toEqual(
    new Set(['worker-03']),
  );
});
