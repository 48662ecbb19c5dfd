/** Under any faults, a model equals that of the paper's plain loop with the attendance that the run lists. */
import { describe, expect, test } from 'vitest';
import { locals, runLoop } from './plain-loops.ts';
import { defining, distance, makeProject, train } from './project.ts';

const countingLosses = defining(`
  workerState: ['rounds'],
  sums: { isLost: [], isNew: [] },
  weighs: 'equally',
  local: ({ rounds, isStateLost }) => ({ isLost: Number(isStateLost), isNew: Number(rounds === null), rounds: rounds + 1 }),
  combine({ weights, sum }) {
    weights['layer1.bias'].values[0] += sum.isLost;
    weights['layer1.bias'].values[1] += sum.isNew;
    return { weights };
  },`);

const folder = makeProject({ 'losses.ts': countingLosses });

/** Rounds close without those who are late, and so do leaders that then fail. */
const hasty = { quorum: '40%', roundTimeout: '300ms', rounds: 14 };
const withFaults = (seed: number) => ({
  seed,
  nodes: { worker: 5, aggregator: seed % 2 === 0 ? 3 : 1 },
  chaos: {
    until: '8s',
    atOnce: { aggregator: 1, worker: 3 },
    kinds: ['kill', 'pause', 'partition'],
    lasting: '50ms..1s',
  },
  faults: [
    { id: 'late', at: 'round 3 + 30ms', pause: { id: 'worker-01' }, for: '700ms' },
    { id: 'gone', at: 'round 6', kill: { id: 'worker-02' }, restart: '2s' },
  ],
});

const scaffold = { strategy: './scaffold.ts' };

describe.for([
  ['the example of SCAFFOLD', scaffold, locals.scaffold, 'equally'],
  [
    'that example under masks',
    { ...scaffold, secureAggregation: { threshold: 3 }, quorum: '60%' },
    locals.scaffold,
    'equally',
  ],
  ['the built-in SCAFFOLD', { strategy: 'scaffold' }, locals.scaffold, 'rows'],
  ['Ditto', { strategy: './ditto.ts', clientTest: '20%' }, locals.ditto, 'rows'],
  ['momentum at the workers', { workerMomentum: 0.5 }, locals.momentum, 'rows'],
  ['error feedback', { compression: 'sign' }, locals.errorFeedback, 'rows'],
  ['a personal layer', { personal: ['layer1.bias'] }, locals.personalBias, 'rows'],
])('%s', ([, keys, local, weighs]) => {
  test.for([1, 2, 3, 4])('under the faults of seed %i', async (seed) => {
    const { run, model, attendance, personalOf } = await train(folder, { ...hasty, ...keys }, withFaults(seed));
    expect(run.findings).toEqual([]);
    // The run of any algorithm lists the rows of each worker.
    const { shares } = await train(folder, { ...scaffold, rounds: 1, clientTest: keys.clientTest });
    const loop = runLoop(local, { shares, attendance }, { weighs });
    expect(distance(model, loop.model)).toBeLessThan(1e-5);

    const everyRound = attendance.map(() => [...shares.keys()]);
    expect(distance(model, runLoop(local, { shares, attendance: everyRound }, { weighs }).model)).toBeGreaterThan(1e-4);
    if (local !== locals.ditto) return;
    for (const [worker, personal] of loop.states) expect(distance(personalOf(worker), personal)).toBeLessThan(1e-5);
  });
});

test.for([
  [scaffold, locals.scaffold, 'equally'],
  [{ strategy: 'scaffold' }, locals.scaffold, 'rows'],
])('a worker that misses the start changes the rows of no worker under %j', async ([keys, local, weighs]) => {
  const faults = [{ id: 'late', at: '1ms', kill: { id: 'worker-01' }, restart: '4500ms' }];
  const { model, attendance } = await train(
    folder,
    { ...keys, ...hasty, joinTimeout: '300ms', rounds: 30 },
    { faults },
  );
  expect([attendance[0].length, attendance.at(-1).length]).toEqual([4, 5]);
  const { shares } = await train(folder, { ...scaffold, rounds: 1 });
  expect(distance(model, runLoop(local, { shares, attendance }, { weighs }).model)).toBeLessThan(1e-5);
});

test('a worker undoes the state of a reply that came too late', async () => {
  const { run } = await train(
    folder,
    { ...scaffold, ...hasty },
    { ...withFaults(1), expect: [{ sometimes: 'worker-state-undone' }] },
  );
  expect(run.findings).toEqual([]);
});

const worker = { id: 'worker-02' };

test.for([
  ['keeps its disk', { at: 'round 3', kill: worker, restart: '200ms' }, 0],
  ['loses its disk', { at: '0s', for: '4s', restore: { nodes: worker, down: '200ms', how: 'plainCopy' } }, 1],
])('local is told once if a worker that restarts %s', async ([, fault, losses]) => {
  const { model } = await train(
    folder,
    { strategy: './losses.ts', ...hasty, rounds: 30 },
    { faults: [{ id: 'crash', ...fault }] },
  );
  expect(model.slice(0, 2)).toEqual([losses, 5 + losses]);
});
