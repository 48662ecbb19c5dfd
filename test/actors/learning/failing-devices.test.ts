/**
 * Devices that drop what they compute: whoever asked tries again or leaves the work to others, and nobody honest is
 * blamed.
 */
import { describe, expect, it } from 'vitest';
import type { Fault, Selection, Trigger } from '../../../src/faults/faults.ts';
import {
  at,
  atMs,
  attendances,
  expectOneModelARound,
  expectPassing,
  fault,
  inRound,
  nodes,
  theLeader,
} from '../../support/learning/training-stories.ts';
import type { Simulated } from '../../support/simulations/simulate.ts';

const failing = (trigger: Trigger, who: Selection, fail: number, forUs?: number): Fault =>
  fault(trigger, { kind: 'compute', who, compute: { fail }, ...(forUs === undefined ? {} : { forUs }) });
/** Tasks that failed at members or workers, without `learning/`. */
const failedTasks = (run: Simulated): string[] =>
  [...new Set(run.of('task-failed').map(({ data }) => String(data['task']).replace('learning/', '')))].sort();
/** A small house: whatever fails here fails for each in turn. */
const expectStory = (simulation: Omit<Parameters<typeof expectPassing>[0], 'seed' | 'counts'>): Simulated =>
  expectPassing({ ...simulation, seed: 1, counts: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 } });
const everybody = Array.from({ length: 6 }, () => 6);

describe('a worker whose device fails', () => {
  it('trains again for the same round, so that the round closes with everybody', () => {
    const run = expectStory({ faults: [failing(inRound(2), nodes('worker', 6), 1, 1_000_000)] });
    expect(failedTasks(run)).toEqual(['train']);
    expect(attendances(run)).toEqual(everybody);
    expect(run.of('round-overdue')).toEqual([]);
  });

  it('for good takes part no more, and rounds close at their time-out without it', () => {
    const sections = { training: { roundTimeout: '1s' } };
    const run = expectStory({ sections, faults: [failing(inRound(3), nodes('worker', 1), 1)] });
    expect(attendances(run).slice(2)).toEqual([5, 5, 5, 5]);
    expect(run.of('worker-removed')).toEqual([]);
  });
});

describe('a member whose device fails', () => {
  it('cuts a share again, and removes nobody for it', () => {
    const run = expectStory({ faults: [failing(at('worker-admitted'), nodes('aggregator', 3), 0.7, 2_000_000)] });
    expect(failedTasks(run)).toContain('cut-shard');
    expect(run.of('worker-removed')).toEqual([]);
    expect(attendances(run)).toEqual(everybody);
  });

  it('makes its part later, and refuses no update for it', () => {
    const run = expectStory({ faults: [failing(inRound(3), nodes('aggregator', 3), 1, 800_000)] });
    expect(failedTasks(run)).toContain('sum-updates');
    expect(run.of('update-refused')).toEqual([]);
    expect(attendances(run)).toEqual(everybody);
  });

  it('recomputes a result again instead of disputing it', () => {
    const run = expectStory({
      faults: [failing(at('round-proposed', { round: 3 }), nodes('aggregator', 3), 1, 700_000)],
    });
    expect(failedTasks(run)).toContain('apply-sum');
    expect(run.of('result-disputed')).toEqual([]);
    expectOneModelARound(run);
  });
});

describe('a leader whose device fails', () => {
  it('at a merge leaves the lead to others, who close the round', () => {
    const run = expectStory({
      faults: [failing(at('round-merging', { round: 3 }), theLeader, 1, 5_000_000)],
      phrases: ['training finished', 'a leader stepped down'],
    });
    expect(failedTasks(run)).toContain('merge-sums');
    expect(run.of('training-stopped')).toEqual([]);
    expectOneModelARound(run);
  });

  it('at the first model leaves the lead to others, who begin the training', () => {
    const run = expectStory({ faults: [failing(at('leader-elected'), theLeader, 1, 5_000_000)] });
    expect(failedTasks(run)).toContain('first-weights');
    expect(run.of('training-stopped')).toEqual([]);
  });

  it('while it evaluates does so again, so that the last model has its figure', () => {
    const run = expectStory({
      faults: [failing(at('round-closed', { round: 6 }), nodes('aggregator', 3), 1, 500_000)],
    });
    expect(failedTasks(run)).toContain('evaluate');
    expect(run.of('round-evaluated').map(({ data }) => data['round'])).toContain(6);
  });
});

it('all devices may fail half of the time: the training takes longer, and ends as it should', () => {
  const half = (id: string, role: string, count: number): Fault => ({
    ...failing(atMs(1), nodes(role, count), 0.5),
    id,
  });
  const run = expectStory({ faults: [half('members', 'aggregator', 3), half('workers', 'worker', 6)] });
  expect(failedTasks(run)).toEqual(
    expect.arrayContaining(['cut-shard', 'evaluate', 'merge-sums', 'sum-updates', 'train']),
  );
  expectOneModelARound(run);
});
