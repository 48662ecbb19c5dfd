/** A rule's memory and its scores in whole runs: under faults, in each way of training, and where they cannot be had. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chart, protocol, role, Schema } from 'orrery';
import { deliver, job, learning, merge, Vector } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { command } from '../../support/live/live-run.ts';
import { needs, python } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { dataOf, first, flatScenario, modelOf, runOwnJobs, tensor } from './own-roles/runs.ts';
import { atSites, writeSites } from './own-roles/site-runs.ts';

/** It fails unless it has counted each earlier round once, and its result depends on all that it remembers. */
const counting = `export function aggregate(updates, { memory, round, score, options }) {
  const { count = 0, sum = new Float64Array(updates[0].length) } = memory;
  if (count !== round - 1) throw new Error('counted ' + count);
  const loss = options.scores ? score(updates[0]).loss : 0;
  sum.forEach((value, at) => (sum[at] = (value + updates[0][at]) / (2 + loss / 100)));
  Object.assign(memory, { count: count + 1, sum });
  return sum;
}`;

function makeProject(): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'rule.ts'), counting);
  copyFileSync(join(import.meta.dirname, 'own-roles/rows.csv'), join(folder, 'rows.csv'));
  return folder;
}

const remembering = { dataset: 'csv:rows.csv', model: 'softmax', aggregate: './rule.ts', rounds: 6 };
const scoring = { ...remembering, aggregateOptions: { scores: true }, rootSamples: 20 };

const makeScenario = (training: object, words: object = {}) => ({
  name: 'remembering',
  nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 },
  training: { quorum: '100%', ...training },
  expect: [{ always: 'one model per round' }, { eventually: 'training finished' }],
  ...words,
});

async function pass(folder: string, scenario: object, seed = 1) {
  const run = await runScenario(scenario as never, { folder, seed });
  expect([run.findings, run.verdict]).toEqual([[], 'pass']);
  return run;
}

async function runVerb(folder: string, name: string, scenario: object, ...flags: string[]) {
  writeFileSync(join(folder, `${name}.yaml`), JSON.stringify(scenario));
  return (await command('run', join(folder, `${name}.yaml`), '--out', join(folder, name), '--no-report', ...flags))
    .verdict;
}

describe('with the built-in roles', () => {
  const faults = [
    { id: 'merging', at: { observe: 'round-proposed' }, kill: { aggregator: 'leader' }, restart: '1s' },
    { id: 'later', at: 'round 3', kill: { aggregator: 'leader' }, restart: '8s' },
    { id: 'all', at: 'round 5', powerOff: { aggregator: 3 }, restart: '1s' },
  ];

  test.for([{}, { strategy: 'fedadam' }])('kills change no bit of the model, beside %j', async (strategy) => {
    const folder = makeProject();
    const training = { ...scoring, ...strategy };
    const broken = await pass(folder, makeScenario(training, { faults }));
    expect(dataOf(broken, 'round-proposed').length).toBeGreaterThan(6);
    expect(modelOf(broken)).toBe(modelOf(await pass(folder, makeScenario(training))));
  });

  test('the world direct, and a run that is resumed, give the same model', async () => {
    const folder = makeProject();
    const { modelHash } = await runVerb(folder, 'whole', makeScenario(scoring));
    expect(modelHash).toEqual(expect.any(String));
    expect(await runVerb(folder, 'direct', makeScenario(scoring), '--world', 'direct')).toMatchObject({ modelHash });

    await runVerb(folder, 'half', makeScenario({ ...scoring, rounds: 3 }));
    expect(await runVerb(folder, 'rest', makeScenario({ ...scoring, resume: 'half' }))).toMatchObject({ modelHash });
    const median = makeScenario({ ...remembering, aggregate: 'median', resume: 'half' });
    await expect(pass(folder, median)).rejects.toThrow('holds the memory of a rule of your own');
  });

  test('behind masks, the rule remembers too', async () => {
    const nodes = { bootstrap: 1, aggregator: 3, worker: 6, client: 1 };
    const masked = makeScenario({ ...scoring, rounds: 3, secureAggregation: { groups: 2 } }, { nodes });
    expect(dataOf(await pass(makeProject(), masked), 'round-closed').at(-1)).toMatchObject({
      round: 3,
      carried: { state: {} },
    });
  });

  test('an attack can try the rule out', async () => {
    const folder = makeProject();
    const run = await pass(folder, makeScenario(scoring, { wrap: { worker: { who: '0..0', as: 'optimal-ipm' } } }));
    expect(dataOf(run, 'task-failed')).toEqual([]);
    expect(modelOf(run)).not.toBe(modelOf(await pass(folder, makeScenario(scoring))));
  });

  test('at sites the rule remembers, and has no rows to score on', async () => {
    const folder = writeSites(undefined, { 'rule.ts': counting, 'package.json': '{ "type": "module" }' });
    const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
    const training = { ...atSites, rounds: 3, aggregate: './rule.ts' };
    await pass(folder, makeScenario(training, { nodes }));
    await expect(
      pass(folder, makeScenario({ ...training, aggregateOptions: { scores: true } }, { nodes })),
    ).rejects.toThrow('the server has no rows where all data stay at their sites');
  });

  test('beside a trainer process the rule remembers, and cannot score', async (context) => {
    needs(context, 'numpy');
    const folder = makeProject();
    copyFileSync('scenarios/trainers/numpy_softmax.py', join(folder, 'trainer.py'));
    const trained = { model: 'mlp', trainer: `${python} trainer.py`, rounds: 2 };
    expect(await runVerb(folder, 'run', makeScenario({ ...remembering, ...trained }))).toMatchObject({
      verdict: 'pass',
    });
    await expect(pass(folder, makeScenario({ ...scoring, ...trained }))).rejects.toThrow(
      'cannot ask a trainer process',
    );
  });
});

test('a parameter server keeps the memory through a restart', async () => {
  const run = await pass(makeProject(), {
    name: 'buffered',
    nodes: { 'parameter-server': 1, 'async-worker': 4 },
    asynchronous: { ...scoring, buffer: 2 },
    faults: [{ id: 'off', at: { observe: 'buffer-applied' }, powerOff: { 'parameter-server': 1 }, restart: '1s' }],
    expect: [{ sometimes: 'buffer-applied' }],
  });
  expect(dataOf(run, 'buffer-applied').length).toBeGreaterThanOrEqual(6);
});

describe('with own roles', () => {
  const flat = (words: object = {}) => flatScenario({ training: scoring, ...words });

  test('a server that repeats rounds after restarts gives the model of the built-in roles', async () => {
    const folder = makeProject();
    const faults = [
      { id: 'unsaved', at: 'round 3', powerOff: { server: 1 }, restart: '1s' },
      { id: 'saved', at: 'round 5 + 5ms', kill: { server: 1 }, restart: '1s' },
    ];
    const run = await pass(folder, flat({ faults }));
    expect(dataOf(run, 'round-finished').length).toBeGreaterThan(6);
    const nodes = { bootstrap: 1, aggregator: 1, worker: 7, client: 1 };
    expect(modelOf(run)).toBe(modelOf(await pass(folder, makeScenario(scoring, { nodes }))));
  });

  test('a node that gets no test rows is told that it cannot score', async () => {
    const split = learning(protocol('split', { messages: {} }), { learners: 'device', testers: [] });
    const start = (node) => merge(node, { round: 1, weights: first(node), updates: [] });
    const roles = [role('device', { protocol: split, start })];
    const run = await runScenario(flat({ roles: {}, nodes: { device: 2 } }), { folder: makeProject(), roles });
    expect(JSON.stringify(run.findings)).toContain('the rule scores models on root rows');
  });

  test('a chart finds the memory again', async () => {
    const alone = learning(protocol('alone', { messages: {} }), { learners: 'loner' });
    const mergeNext = (step, { round, weights }) => {
      if (round < 6) merge(step, { round: round + 1, weights, updates: [{ from: step.self, update: first(step) }] });
    };
    const on = {
      restored: { actions: (step, { records }) => mergeNext(step, records.delivered) },
      merged: { actions: (step, { round, weights }) => deliver(step, { round, weights }) },
      delivered: { actions: mergeNext },
    };
    const roles = [chart('loner', { protocol: alone, initial: 'on', states: { on: { on } } })];
    const faults = [{ id: 'off', at: 'round 4', powerOff: { loner: 1 }, restart: '1s' }];
    const scenario = { name: 'alone', nodes: { loner: 1 }, training: remembering, faults };
    const run = await runScenario(
      { ...scenario, expect: [{ sometimes: 'job-done' }] },
      { folder: makeProject(), roles },
    );
    expect([dataOf(run, 'job-failed'), dataOf(run, 'round-finished').at(-1)]).toMatchObject([[], { round: 6 }]);
  });

  test('two models that are merged side by side have a memory each', async () => {
    const mergeNext = (node, { round, weights, tag }) => {
      const update = tag === 'a' ? first(node) : weights;
      if (round < 3) merge(node, { round: round + 1, weights, tag, updates: [{ from: node.self, update }] });
    };
    const lastOf = async (tags: string[], wanted: string) => {
      const start = (node) => {
        merge(node, { round: 1, weights: first(node), tag: 'a', updates: [{ from: node.self, update: first(node) }] });
      };
      // The second model branches off after the first round.
      const merged = (event, node) => {
        for (const tag of event.round === 1 ? tags : [event.tag]) mergeNext(node, { ...event, tag });
      };
      const parts = { jobs: [], start, on: { merged }, count: 1 + 2 * tags.length };
      const { events } = await runOwnJobs(parts, { training: remembering }, makeProject());
      return events.find(({ round, tag }) => round === 3 && tag === wanted).weights;
    };
    for (const tag of ['a', 'b']) expect(await lastOf(['a', 'b'], tag)).toEqual(await lastOf([tag], tag));
  });

  test.for([
    [remembering, 'writes to its memory, and the tool aggregate of a job keeps none'],
    [scoring, 'calls score, which needs a whole model'],
  ] as const)("a job's tool aggregate says what it lacks (%#)", async ([training, message]) => {
    const pool = job('pool', {
      takes: { weights: Vector },
      gives: { isDone: Schema.Boolean },
      run: (_, { aggregate }) => ({ isDone: !!aggregate([{ from: 'a', tensors: { x: tensor([1]) } }]) }),
    });
    const start = (node) => pool(node, { round: 1, weights: first(node) });
    const { run } = await runOwnJobs({ jobs: [pool], start }, { training }, makeProject());
    expect(JSON.stringify([run.findings, dataOf(run, 'job-failed')])).toContain(message);
  });
});
