/** Trainings without rounds under drawn faults, and with real models. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asynchronousRun } from '../../support/learning/asynchronous-runs.ts';

const chaos = {
  until: '8s',
  strikes: '6..20',
  lasting: '100ms..3s',
  atOnce: { 'parameter-server': 1, 'async-worker': 'all' },
  kinds: [
    'kill',
    'powerOff',
    'pause',
    'slow',
    'partition',
    'gate',
    'link',
    'disk',
    'tornWrites',
    'lyingSync',
    'clock',
    'compute',
  ],
  dead: { 'async-worker': 2 },
  at: ['round-opened', 'buffer-applied'],
  strength: { slow: 20 },
};

it.each([
  { buffer: 4 },
  { buffer: 1, concurrency: 3, stalenessMax: 2, compression: 'sign', strategy: 'fedadam' },
  { buffer: 5, aggregate: 'trimmed-mean', byzantine: 1, compression: 'int8' },
])('%j keeps its promises and ends under chaos', async (options) => {
  const parts = { workers: 8, device: { speed: '30000 FLOP/s' }, disk: { save: '30ms' }, chaos };
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 1_000_000 }), async (seed) => {
      const { broken, of } = await asynchronousRun({
        ...parts,
        seed,
        asynchronous: { rounds: 25, patience: '5s', ...options },
      });
      expect(broken).toEqual([]);
      expect(of('parameter-server-finished').length).toBeGreaterThan(0);
    }),
    { numRuns: 10, endOnFailure: true },
  );
});

it('running statistics stay usable although every update is stale', async () => {
  const model = { layers: ['flatten', 'dense 8', 'batchnorm', 'relu', 'dense 10'] };
  const asynchronous = {
    model,
    buffer: 1,
    rounds: 80,
    localSteps: 20,
    batch: 8,
    evaluateEvery: 40,
    serverRate: 0.5,
    rate: 0.1,
  };
  const run = await asynchronousRun({ workers: 10, asynchronous });
  expect([run.broken, run.of('task-failed'), run.of('result-discarded')]).toEqual([[], [], []]);
  expect(run.verdict.accuracy).toBeGreaterThan(0.7);
  const personal = asynchronousRun({ asynchronous: { model, strategy: 'fedbn' } });
  await expect(personal).rejects.toThrow('strategy fedbn needs rounds: it keeps personal layers');
});

it.each([
  ['mean', false],
  ['fltrust', true],
  ['centered-clipping', true],
])('%s withstands a flip: %s', async (aggregate, learns) => {
  const asynchronous = {
    model: 'softmax',
    aggregate,
    byzantine: 1,
    clippingRadius: 0.3,
    buffer: 4,
    rounds: 15,
    evaluateEvery: 15,
  };
  const run = await asynchronousRun({
    asynchronous,
    wrap: { 'async-worker': { as: 'async-sign-flip', count: 1, factor: 10 } },
  });
  expect([run.broken, run.verdict.accuracy! > 0.6]).toEqual([[], learns]);
});
