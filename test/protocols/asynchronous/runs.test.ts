/** Whole trainings without rounds, under faults and with adversaries. */
import { describe, expect, it } from 'vitest';
import { asynchronous as system } from '../../../src/actors/asynchronous/system.ts';
import type { BufferApplied } from '../../../src/protocols/asynchronous/invariants.ts';
import { asynchronousRun } from '../../support/learning/asynchronous-runs.ts';

type Run = Awaited<ReturnType<typeof asynchronousRun>>;

const buffersOf = (run: Run): BufferApplied[] => run.dataOf('buffer-applied').map((data) => data as BufferApplied);
const sendersOf = (run: Run): string[] => buffersOf(run).flatMap(({ updates }) => updates.map(({ worker }) => worker));
const accuracyOf = (run: Run): number => Number(run.dataOf('round-evaluated').at(-1)!['accuracy']);
const [first, server] = [{ 'async-worker': '0..0' }, { 'parameter-server': 'all' }];
/** A training takes about 0.1 s. */
const device = { speed: '100000 FLOP/s' };
const slow = (nodes: string, factor: number): object => ({
  id: 'slow',
  at: '0s',
  slow: { nodes: { 'async-worker': nodes }, factor },
});

it('with a buffer of 1 each update makes a version', async () => {
  const run = await asynchronousRun({ asynchronous: { buffer: 1, rounds: 30 } });
  expect(run.broken).toEqual([]);
  expect(buffersOf(run).map(({ round, updates }) => [round, updates.length])).toEqual(
    Array.from({ length: 30 }, (_, at) => [at + 1, 1]),
  );
  expect(accuracyOf(run)).toBeGreaterThan(0.85);
});

it('no more workers train at a time than concurrency allows, and all get their turn', async () => {
  const run = await asynchronousRun({ workers: 8, asynchronous: { concurrency: 2 }, device });
  let [training, most] = [0, 0];
  for (const { kind } of run.observations) {
    training += Number(kind === 'assignment-taken') - Number(kind === 'result-submitted');
    most = Math.max(most, training);
  }
  expect([run.broken, most, new Set(sendersOf(run)).size]).toEqual([[], 2, 8]);
});

describe('one fast worker', () => {
  const parts = { device, faults: [slow('1..3', 100)] };

  it('fills buffers alone under the mean', async () => {
    expect(new Set(sendersOf(await asynchronousRun({ ...parts, asynchronous: { rounds: 2 } })))).toEqual(
      new Set(['async-worker-00']),
    );
  });

  it('has one place in each under a robust rule, although it is Byzantine', async () => {
    const asynchronous = { aggregate: 'median', byzantine: 1, rounds: 20 };
    const wrap = { 'async-worker': { as: 'async-sign-flip', who: '0..0', factor: 3 } };
    const run = await asynchronousRun({ ...parts, asynchronous, wrap });
    expect(run.broken).toEqual([]);
    expect(sendersOf(run).filter((worker) => worker === 'async-worker-00')).toHaveLength(20);
    expect(accuracyOf(run)).toBeGreaterThan(0.85);
  });
});

describe.each(['off', 'int8'])('bad updates, with compression %s', (compression) => {
  it.each([
    [
      'async-wrong-length',
      /^The update of async-worker-00 was discarded: it has \d+ bytes, and an update of this model has \d+\.$/u,
    ],
    ['async-non-finite', /is NaN/u],
    ['async-future-version', /it claims to be trained on version 1000000, and the model is only at version \d+/u],
    ['async-too-late', /its staleness is version \d+ − version 0 = \d+, and stalenessMax is 4/u],
  ])('%s is refused in words, and the others go on', async (as, words) => {
    const wrap = { 'async-worker': { as, who: '0..0', ...(as === 'async-too-late' && { patience: '500ms' }) } };
    const run = await asynchronousRun({ asynchronous: { compression, stalenessMax: 4, rounds: 25 }, wrap });
    expect(run.broken).toEqual([]);
    expect(run.dataOf('result-discarded')[0]!['words']).toMatch(words);
    expect(sendersOf(run)).not.toContain('async-worker-00');
    expect(accuracyOf(run)).toBeGreaterThan(0.85);
  });
});

describe('a training that diverges', () => {
  it.each([{}, { compression: 'int8', concurrency: 1 }, { aggregate: 'median', byzantine: 1 }])(
    'stops in words with %j',
    async (more) => {
      const run = await asynchronousRun({ asynchronous: { rate: 100, ...more } });
      expect(run.dataOf('parameter-server-stopped')).toEqual([
        { round: 1, words: expect.stringContaining('lower asynchronous.rate') },
      ]);
      expect(run.of('result-discarded').length).toBeLessThan(30);
    },
  );

  it('cannot be feigned while one honest worker is left, and the server says why it waits', async () => {
    const run = await asynchronousRun({
      asynchronous: { rounds: 1, patience: '500ms' },
      wrap: { 'async-worker': { as: 'async-non-finite', who: '1..3' } },
      device,
      faults: [slow('0..0', 30)],
    });
    expect([run.broken, run.of('parameter-server-stopped')]).toEqual([[], []]);
    expect(run.dataOf('parameter-server-waiting')[0]!['words']).toContain(
      'Since an update last counted, 3 workers sent bad values.',
    );
  });
});

it('a worker that repeats its updates under other numbers gets one place an assignment, and the report counts the rest', async () => {
  const run = await asynchronousRun({ wrap: { 'async-worker': { as: 'async-stuffing', who: '0..0' } } });
  expect(run.broken).toEqual([]);
  const reader = system.report!.read();
  for (const observation of run.observations) reader.observation(observation);
  const { 'async-workers': workers, 'async-troubles': troubles } = reader.tables();
  expect(workers!.rows.reduce((sum, [, updates]) => sum + Number(updates), 0)).toBe(12 * 3);
  const times = run.dataOf('result-discarded').filter(({ reason }) => reason === 'notAssigned').length;
  expect(troubles!.rows).toContainEqual(['notAssigned', times, expect.stringContaining('no open assignment')]);
});

it('the residual of error feedback follows counted updates only, across restarts too', async () => {
  const at = { observe: 'result-submitted', where: { assignment: 6 } };
  const run = await asynchronousRun({
    asynchronous: { compression: { name: 'top-k', keep: '25%' }, buffer: 1, stalenessMax: 3, rounds: 60 },
    faults: [{ id: 'dies', at, kill: { 'async-worker': 'all' }, restart: '1s' }],
    expect: [
      { sometimes: 'an update was too stale' },
      { sometimes: 'a stale update counted' },
      { sometimes: 'parameter-server-finished' },
    ],
  });
  const verdicts = new Set<boolean>();
  const residuals = new Map<string, unknown>();
  for (const { node, data } of run.of('result-submitted')) {
    expect(data['residualBefore']).toBe(residuals.get(node) ?? null);
    const isCounted = run
      .dataOf('result-counted')
      .some(({ worker, assignment }) => worker === node && assignment === data['assignment']);
    if (isCounted) residuals.set(node, data['residualAfter']);
    verdicts.add(isCounted);
  }
  expect([run.broken, verdicts.size]).toEqual([[], 2]);
});

describe('a strategy of the user', () => {
  const strategies = { own: './own-strategy.ts' };

  it('keeps its state at server and worker through a loss of power', async () => {
    const parts = { workers: 1, asynchronous: { strategies, strategy: 'own', buffer: 1 } };
    const cut = { id: 'cut', at: 'round 5', powerOff: { ...server, ...first }, restart: '1s' };
    const [calm, struck] = [await asynchronousRun(parts), await asynchronousRun({ ...parts, faults: [cut] })];
    expect([struck.broken, struck.verdict.modelHash]).toEqual([[], calm.verdict.modelHash]);
    // All weights are 12, and the mean curvature of the first 16 coordinates is 0.25 + 0.75 · 7.5 / 63.
    expect(struck.dataOf('round-evaluated').at(-1)!['loss']).toBeCloseTo(72 * (0.25 + (0.75 * 7.5) / 63));
  });

  it('that throws stops the training with its words', async () => {
    const run = await asynchronousRun({ asynchronous: { strategies, strategy: { name: 'own', failsAt: 2 } } });
    expect(run.dataOf('parameter-server-stopped')).toEqual([
      { round: 2, words: expect.stringContaining('as planned') },
    ]);
    expect(run.broken).toEqual(['the last buffer was applied']);
  });
});

it.each(['kill', 'powerOff'])(
  'after %s the server goes on with its buffer, and takes work that was under way',
  async (how) => {
    const at = { observe: 'result-counted', where: { version: 3, buffered: 2 } };
    const faults = [{ id: 'dies', at, [how]: server, restart: '2s' }];
    const run = await asynchronousRun({ device, faults, expect: [{ sometimes: 'the parameter server resumed' }] });
    expect(run.broken).toEqual([]);
    expect(run.dataOf('parameter-server-started').at(-1)).toEqual({ version: 3, buffered: 2 });
    const { at: backAt } = run.of('parameter-server-started').at(-1)!;
    expect(
      run
        .of('result-counted')
        .some(({ at: countedAt, data }) => countedAt > backAt && Number(data['assignment']) < 100),
    ).toBe(true);
  },
);

it('a damaged disk takes the server back to an earlier version, and the training still ends', async () => {
  const rot = { id: 'rot', at: '0s', disk: { nodes: server, bitRot: '100%' } };
  const run = await asynchronousRun({
    device,
    faults: [rot, { id: 'cut', at: 'round 6', powerOff: server, restart: '1s' }],
  });
  expect([run.broken, run.dataOf('parameter-server-started').at(-1)]).toEqual([[], { version: 0, buffered: 0 }]);
  expect(run.dataOf('result-discarded').map(({ reason }) => reason)).toContain('futureVersion');
});

it('workers that die or lose their device cost only their work, and their places pass on', async () => {
  const run = await asynchronousRun({
    asynchronous: { concurrency: 1, patience: '2s' },
    device,
    faults: [
      { id: 'gone', at: 'round 2', powerOff: { 'async-worker': '1..2' } },
      { id: 'device', at: 'round 3', compute: { nodes: first, fail: '100%' } },
      { id: 'server', at: 'round 4', compute: { nodes: server, fail: '100%' }, for: '3s' },
      { id: 'disk', at: 'round 8', disk: { nodes: 'all', full: true }, for: '3s' },
    ],
  });
  expect([run.broken, sendersOf(run).at(-1)]).toEqual([[], 'async-worker-03']);
  expect(new Set(run.of('task-failed').map(({ node }) => node))).toEqual(
    new Set(['async-worker-00', 'parameter-server-00']),
  );
});

it('says why it waits when too few workers are left for its rule, and goes on when one returns', async () => {
  const asynchronous = { aggregate: 'median', byzantine: 1, patience: '2s' };
  const run = await asynchronousRun({
    workers: 3,
    asynchronous,
    faults: [{ id: 'away', at: 'round 3', kill: first, restart: '20s' }],
  });
  expect(run.broken).toEqual([]);
  expect(run.dataOf('parameter-server-waiting').map(({ words }) => words)).toEqual([
    expect.stringContaining(
      'its buffer holds 2 of 3 updates, and it waits for workers that have not contributed to it',
    ),
  ]);
});

it('on a slow link no model or update is sent twice', async () => {
  // Each takes 20 s, or twenty times `retryAfter`.
  const network = { profile: 'wan', bandwidth: '16 kbit/s' };
  const run = await asynchronousRun({
    workers: 1,
    network,
    asynchronous: { dimensions: 10_000, buffer: 1, rounds: 3 },
  });
  expect([run.broken, run.dataOf('assignment-taken').map(({ assignment }) => assignment)]).toEqual([[], [1, 2, 3]]);
  expect(run.verdict.virtualSeconds).toBeLessThan(6 * 20 * 1.05);
  expect(run.verdict.messages).toBeLessThan(70);
});

it.each(['AssignmentGiven', 'ResultSubmitted', 'ResultJudged'])('a lost %s costs time and no update', async (kind) => {
  const link = { from: 'all', to: 'all', messages: [kind], break: '30%' };
  const run = await asynchronousRun({
    workers: 1,
    faults: [{ id: 'breaks', at: '0s', link }],
    asynchronous: { rounds: 4 },
  });
  expect([run.broken, run.of('result-submitted').length]).toEqual([[], 12]);
});
