/** Whole trainings with differential privacy and consent. */
import { describe, expect, test } from 'vitest';
import type { Fault, FaultEffect } from '../../../src/faults/faults.ts';
import { privacyLoss } from '../../../src/ml/privacy/accountant.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { countsOf, trained } from '../../support/learning/private-stories.ts';
import {
  at,
  attendances,
  atMs,
  decidedModels,
  fault,
  inRound,
  nodes,
  theLeader,
} from '../../support/learning/training-stories.ts';
import { simulate, type Simulated } from '../../support/simulations/simulate.ts';

const consent = { rowsPerPerson: 50 };
const dpSgd = { mechanism: 'dp-sgd', epsilon: 1_000, noiseMultiplier: 2, samplingRate: '100%' };
const dpFedAvg = { mechanism: 'dp-fedavg', epsilon: 1_000, noiseMultiplier: 1 };
const first = nodes('worker', 1);

const ofFirst = (run: Simulated, kind: string, field: string) =>
  run
    .of(kind)
    .filter(({ node }) => node === 'worker-00')
    .map(({ data }) => data[field]);
const epsilonOf = (noiseMultiplier: number, steps: number) =>
  privacyLoss({ samplingRate: 1, noiseMultiplier, steps }, 1e-5, 'pld').epsilon;
const ran = (training: Record<string, unknown>, faults: Fault[] = []) =>
  simulate({ counts: countsOf(4), sections: { training }, faults });

describe('budgets', () => {
  test.each([
    { privacy: dpSgd, consent, noise: 2, steps: 2 },
    { privacy: dpFedAvg, consent: {}, noise: 1, steps: 1 },
    // One of several persons can turn a worker's update round.
    { privacy: { ...dpFedAvg, noiseMultiplier: 2 }, consent, noise: 1, steps: 1 },
  ])('end a training before a round would exceed them: %j', ({ noise, steps, ...training }) => {
    const spent = [1, 2].map((rounds) => epsilonOf(noise, rounds * steps));
    const run = ran({ ...training, privacy: { ...training.privacy, epsilon: spent[1]! + 0.01 } });
    expect(run.summary.findings).toEqual([]);
    expect(ofFirst(run, 'budget-charged', 'epsilon')).toEqual(spent);
    expect(ofFirst(run, 'update-sent', 'round')).toEqual([1, 2]);
    expect(run.of('training-stopped')[0]!.data).toMatchObject({
      round: 2,
      reason: expect.stringContaining('the privacy budget is spent'),
    });
  });

  test('are not refunded when a worker loses power before it releases anything', () => {
    const faults = [
      fault(at('budget-charged', { round: 1 }), { kind: 'powerOff', who: nodes('worker', 4), restartAfterUs: 100_000 }),
    ];
    const run = trained(4, { privacy: dpSgd, consent }, { faults });
    const { node } = run.of('budget-charged')[0]!;
    const charged = run
      .of('budget-charged')
      .filter((one) => one.node === node)
      .map(({ data }) => [data['round'], data['epsilon']]);
    expect(charged).toEqual([
      [1, epsilonOf(2, 2)],
      [1, epsilonOf(2, 4)],
      [2, epsilonOf(2, 6)],
    ]);
  });

  test('a worker that restarts after a release sends the same update again, and pays nothing', () => {
    const faults = [
      fault(at('update-sent', { round: 1 }), { kind: 'powerOff', who: nodes('worker', 4), restartAfterUs: 100_000 }),
    ];
    const run = trained(4, { privacy: dpSgd, consent }, { faults });
    const own = (kind: string) =>
      run.of(kind).filter(({ node, data }) => node === run.of('update-sent')[0]!.node && data['round'] === 1);
    expect(own('budget-charged')).toHaveLength(1);
    expect(own('update-sent').map(({ data }) => data['update'])).toEqual(
      Array(2).fill(own('update-sent')[0]!.data['update']),
    );
  });

  test('a worker that cannot write the charge releases nothing until it can', () => {
    const full: FaultEffect = { kind: 'disk', who: first, disk: { full: true }, forUs: 60_000_000 };
    const run = trained(
      4,
      { privacy: dpSgd, consent, rounds: 3 },
      { faults: [fault(at('round-merging', { round: 1 }), full)] },
    );
    expect(ofFirst(run, 'update-sent', 'round')).toEqual([1]);
    expect(attendances(run)).toEqual([4, 3, 3]);
  });

  test('a worker whose vault is lost releases nothing, although it still has its rows', () => {
    const rot = fault(atMs(0), { kind: 'disk', who: first, disk: { bitRot: 0.5 } }, 'rot');
    const faults = [{ ...rot, drawn: true }, fault(inRound(2), { kind: 'restart', who: first })];
    const ranWith = (seed: number) => trained(4, { privacy: dpSgd, consent, rounds: 3 }, { seed, faults });
    // The first seed whose bit rot strikes the vault and spares the rows.
    const run = ranWith([...Array(24).keys()].find((seed) => ranWith(seed).of('release-refused').length > 0)!);
    expect(ofFirst(run, 'release-refused', 'reason')).toContain(
      'the rows were deleted, or their key is lost, so nothing is released',
    );
    expect(ofFirst(run, 'update-sent', 'round')).toEqual([1]);
  });

  test('the noise that is left out of a scenario spends the budget in its last round', () => {
    const run = trained(4, { privacy: { mechanism: 'dp-fedavg', epsilon: 5 } });
    expect(ofFirst(run, 'budget-charged', 'epsilon').at(-1)).toBeCloseTo(5, 1);
  });
});

describe.each([dpSgd, dpFedAvg])('$mechanism', (privacy) => {
  test("takes its noise from the vault, and not from the training's seed; a mock has none and charges nothing", () => {
    const [noisy, mock] = [false, true].map((isMock) =>
      [1, 2].map((seed) => trained(4, { privacy: { ...privacy, mock: isMock }, consent, rounds: 1 }, { seed })),
    );
    expect(decidedModels(noisy![0]!)).not.toEqual(decidedModels(noisy![1]!));
    expect(decidedModels(mock![0]!)).toEqual(decidedModels(mock![1]!));
    expect(mock![0]!.of('budget-charged')).toEqual([]);
  });
});

test('Poisson sampling invites each worker independently, and skips a round whose sample is too small', () => {
  const run = trained(12, { privacy: { ...dpFedAvg, mock: true, samplingRate: '25%' }, rounds: 40 });
  const sizes = attendances(run);
  // Of 12 workers at 25 %: 3 on average, and fewer than the threshold of 2 in 16 % of the rounds.
  expect(sizes.reduce((sum, size) => sum + size) / sizes.length).toBeCloseTo(2.9, 0);
  expect(new Set(sizes).size).toBeGreaterThan(4);
  expect(sizes).toContain(0);
  expect(sizes).not.toContain(1);
  expect(run.of('round-skipped').map(({ data }) => data['reason'])).toContain(
    'the sample has fewer workers than the threshold',
  );
});

test('an adaptive norm shrinks while no update is clipped, and the next leader goes on from it', () => {
  const privacy = { ...dpFedAvg, mock: true, clip: 1_000, adaptiveClip: { rate: 1 } };
  const run = trained(
    4,
    { privacy, rounds: 4 },
    { faults: [fault(at('round-closed', { round: 2 }), { kind: 'kill', who: theLeader })] },
  );
  const clips = run.of('clip-adapted');
  expect(new Set(clips.map(({ node }) => node)).size).toBe(2);
  for (const { data } of clips) expect(data['clip']).toBeCloseTo(1_000 * Math.exp(-0.5 * Number(data['round'])), 6);
});

describe('consent', () => {
  test('revoked persons stay out, also after a restart, and a worker without any releases nothing', () => {
    const withdrawals = [
      { round: 2, persons: '50%' },
      { round: 4, workers: ['worker-00'], delete: true },
    ];
    const faults = [fault(at('round-merging', { round: 2 }), { kind: 'powerOff', who: first, restartAfterUs: 10_000 })];
    const run = trained(4, { consent: { ...consent, withdrawals }, rounds: 4 }, { faults });
    expect(ofFirst(run, 'rows-opened', 'persons')).toEqual([
      [0, 1, 2, 3],
      [2, 3],
      [2, 3],
    ]);
    expect(ofFirst(run, 'consent-revoked', 'persons')).toEqual([
      [0, 1],
      [2, 3],
    ]);
    expect(ofFirst(run, 'rows-deleted', 'persons')).toEqual([[0, 1, 2, 3]]);
    expect(attendances(run)).toEqual([4, 4, 4, 3]);
  });

  test('rows are deleted when their retention ends', () => {
    const run = ran({ consent: { ...consent, retention: '2s' }, rounds: 100 });
    expect(ofFirst(run, 'rows-deleted', 'persons')).toEqual([[0, 1, 2, 3]]);
    expect(run.of('training-stopped')[0]!.data['reason']).toContain('the retention has ended, so nothing is released');
  });

  test.each([{}, { secureAggregation: {} }])('workers at which no rows are enrolled say so: %j', (more) => {
    const run = ran({ consent: { rows: 'enrolled' }, ...more });
    expect(run.of('training-stopped')[0]!.data['reason']).toContain('no rows are enrolled at this worker');
  });
});

test('a revocation reaches a running worker, whose next round leaves the person out', async () => {
  const closed = { observe: 'round-closed', where: { round: 1 } };
  const { findings, observations } = await runScenario({
    name: 'revoking',
    nodes: countsOf(1),
    training: { model: 'bowl', rounds: 3, privacy: dpSgd, consent },
    operate: [{ at: closed, name: 'privacy.revoke', input: { subject: 'worker-00.person-0' }, expect: 'answered' }],
  });
  expect(findings).toEqual([]);
  const opened = observations.filter(({ kind }) => kind === 'rows-opened').map(({ data }) => data['persons']);
  expect(opened[0]).toContain(0);
  expect(opened[2]).toEqual((opened[0] as number[]).slice(1));
});
