/** Whole trainings with a strategy's state, selected workers and early stopping, with and without faults. */
import { describe, expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import type { AggregatorContext, AggregatorEvent } from '../../../src/actors/learning/aggregator/context.ts';
import type { RoleAction } from '../../../src/authoring/actors/define.ts';
import type { Fault, Selection } from '../../../src/faults/faults.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import {
  at,
  atMs,
  attendances,
  expectPassing,
  fault,
  ids,
  nodes,
  theLeader,
  these,
} from '../../support/learning/training-stories.ts';
import { simulate, type Simulated } from '../../support/simulations/simulate.ts';

const counts = { bootstrap: 2, aggregator: 3, worker: 12, client: 1 };
const sectionsOf = (training: object) => ({ training: { rounds: 8, ...training }, committee: { checkpointEvery: 3 } });
const train = (training: object, faults: readonly Fault[] = [], seed = 1): Simulated =>
  expectPassing({ counts, seed, faults, sections: sectionsOf(training) });
const off = (who: Selection, restartAfterUs = 2_000_000) => ({ kind: 'powerOff', who, restartAfterUs }) as const;
const endOf = (run: Simulated): ValueMap => run.of('training-finished')[0]!.data;
const cohortsOf = (run: Simulated): string[][] => [
  ...new Map(run.of('workers-selected').map(({ data }) => [data['round'], data['workers'] as string[]])).values(),
];

describe.each<[string, object]>([
  ['FedAdam', { strategy: 'fedadam' }],
  ['SCAFFOLD', { strategy: 'scaffold' }],
  ['FedAvgM after a median', { strategy: 'fedavgm', aggregate: 'median', byzantine: 1 }],
  ['FedYogi with a third of the workers', { strategy: 'fedyogi', selection: { workers: 4 } }],
  ['early stopping', { rounds: 30, earlyStopping: { patience: 7, minDelta: 1e9 } }],
])('%s ends as it does without the fault', (_, training) => {
  const calm = endOf(train(training));
  it.each<[string, Fault[]]>([
    [
      'leaders die within commits',
      [
        fault(at('round-merging', { round: 2 }), off(theLeader), 'merging'),
        fault(at('round-proposed', { round: 7 }, 30_000), off(theLeader), 'sending'),
      ],
    ],
    ['all lose power after a checkpoint', [fault(at('round-merging', { round: 4 }), off(nodes('aggregator', 3)))]],
    ['all lose power between checkpoints', [fault(at('round-merging', { round: 6 }), off(nodes('aggregator', 3)))]],
  ])('%s', (_name, faults) => {
    const run = train(training, faults);
    expect(Object.values(run.faultHits).filter((hits) => hits > 0)).toHaveLength(faults.length);
    expect(endOf(run)).toEqual({ ...calm, rounds: 8 });
  });
});

const everything = {
  strategy: 'scaffold',
  selection: { workers: 4, by: 'oort' },
  earlyStopping: { metric: 'accuracy', patience: 50 },
};

it('a member that comes late gets all that rounds carry with a checkpoint, and recomputes the later rounds', () => {
  const run = train({ ...everything, rounds: 40 }, [fault(atMs(100), off(these('aggregator-01'), 15_000_000))]);
  const closed = run
    .of('round-closed')
    .filter(({ node }) => node === 'aggregator-01')
    .map(({ data }) => data);
  expect(closed[0]!['round']).toBeGreaterThan(3);
  expect(Object.keys(closed.at(-1)!['carried']!)).toEqual(expect.arrayContaining(['broadcast', 'history', 'best']));
});

it('all of that fits the records of a training whose lists are blobs', () => {
  const sections = sectionsOf({ ...everything, rounds: 4 });
  const run = expectPassing({
    counts: { ...counts, worker: 401 },
    sections,
    phrases: ['the committee took a checkpoint'],
  });
  expect(attendances(run)).toEqual([4, 4, 4, 4]);
  expect(cohortsOf(run)[0]!.some((worker) => !ids('worker', 32).includes(worker))).toBe(true);
});

it('a leader that forgets the state is disputed', () => {
  const forgetful: RoleAction<AggregatorContext, AggregatorEvent> = altered(honestActions.merge, (honest, given) => {
    const deed = honest(given);
    const commands = deed.commands!.map((one) =>
      one.type === 'compute' ? { ...one, input: { ...(one.input as ValueMap), state: null } } : one,
    );
    return { ...deed, commands };
  });
  const roles = [withActions(aggregator, { merge: forgetful })];
  const run = simulate({ counts, roles, sections: sectionsOf({ strategy: 'scaffold' }), virtualTimeMaxUs: 10_000_000 });
  expect(run.of('result-disputed')[0]!.data).toMatchObject({
    round: 2,
    reason: expect.stringContaining("the strategy's state"),
  });
});

describe('selection', () => {
  const selection = { fraction: '30%' };

  it('lets the selected workers train and no others, by the seed of the training alone', () => {
    const run = train({ selection });
    const senders = (round: number) =>
      run
        .of('update-sent')
        .filter(({ data }) => data['round'] === round)
        .map(({ node }) => node)
        .sort();
    expect(attendances(run)).toEqual([4, 4, 4, 4, 4, 4, 4, 4]);
    expect(cohortsOf(run)).toEqual(cohortsOf(run).map((_, index) => senders(index + 1)));
    expect(cohortsOf(train({ selection }, [], 2))).toEqual(cohortsOf(run));
    expect(cohortsOf(train({ selection, seed: 2 }))).not.toEqual(cohortsOf(run));
  });

  it('of all workers gives the model of a training without selection', () => {
    expect(endOf(train({ selection: { fraction: '100%' } }))).toEqual(endOf(train({})));
  });

  it.each([{}, { suspectAt: 'off' }, { roundTimeout: 'off' }])(
    'replaces dead workers until there is a quorum, with %o',
    (words) => {
      const death = fault(at('round-closed', { round: 1 }), off(nodes('worker', 8), 1e9));
      expect(attendances(train({ selection, rounds: 4, quorum: '100%', ...words }, [death]))).toEqual([4, 4, 4, 4]);
    },
  );

  it('stops with the reason when no worker can train', () => {
    const run = simulate({
      counts,
      sections: sectionsOf({ selection, rate: 100, localEpochs: 50 }),
      virtualTimeMaxUs: 30_000_000,
    });
    expect(run.of('training-stopped')[0]!.data['reason']).toContain('12 of 12 workers cannot train');
  });
});

it('a training finishes in the first round that reaches its target, and reports each round once', () => {
  const losses = train({})
    .of('round-evaluated')
    .map(({ data }) => data['loss']);
  const run = train({ earlyStopping: { metric: 'loss', target: losses[2] } });
  expect(endOf(run)).toMatchObject({ rounds: 3, reason: `the loss reached its target of ${Number(losses[2])}` });
  expect(run.of('round-evaluated').map(({ data }) => data['loss'])).toEqual(losses.slice(0, 3));
});
