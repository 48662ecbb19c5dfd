/** When a leader selects workers, and how a member follows the selection. */
import { expect, it } from 'vitest';
import { grantRest, isSelected, knowsCohort, storeCohort } from '../../../../src/actors/learning/aggregator/cohort.ts';
import {
  replacementsAreDue,
  selectedEnoughWorkers,
  selectionHandlers,
  selectionIsDue,
} from '../../../../src/actors/learning/aggregator/selecting.ts';
import { findWorker } from '../../../../src/actors/learning/aggregator/worker-table.ts';
import { issued, listSent, stepOver } from '../../../support/recorded-steps.ts';
import { admitted, aggregatorWith, awaited, blob, other, partOf, self, worker } from './states.ts';

const selection = { round: 5, draw: 1, size: 4, count: 4, list: blob('cohort') };
const median = { name: 'median', byzantine: 1 };

const selecting = ({ options = {}, ledger = {}, ...changes } = {}) =>
  aggregatorWith({
    options: { selection: { workers: 4 }, ...options },
    ledger: { workers: admitted(10), selection, ...ledger },
    ...changes,
  });

const partsWith = (indices, fields = {}) => [
  partOf(self, [0, 1], { draw: 1 }),
  partOf(other, indices, { draw: 1, ...fields }),
];
const silent = partsWith([], { complete: false });

it.each([
  ['the round has no selection', { ledger: { round: 5 } }, true, true],
  ['complete parts are a quorum', { parts: partsWith([2]) }, false, false],
  ['complete parts are no quorum', { parts: partsWith([]) }, true, true],
  ['a member has offered nothing', { parts: partsWith([]).slice(0, 1), partRequests: 1 }, false, false],
  [
    'all have answered a request with too few',
    { parts: partsWith([], { complete: false, attempt: 1 }), partRequests: 1 },
    false,
    true,
  ],
  ['a member has ignored 3 requests', { parts: silent, partRequests: 3 }, false, false],
  ['a member has ignored 4 requests', { parts: silent, partRequests: 4 }, false, true],
  [
    'one of 4 requests preceded the last draw',
    { parts: silent, partRequests: 4, drawing: { term: 2, round: 5, partRequests: 1 } },
    false,
    false,
  ],
  [
    'a secure sum has begun',
    { parts: silent, partRequests: 4, options: { secureAggregation: { threshold: 2 } } },
    false,
    false,
  ],
])('if %s, workers are selected or replaced only if the round needs them', (_, changes, selects, replaces) => {
  const context = selecting(changes);
  expect([selectionIsDue({ context }), replacementsAreDue({ context })]).toEqual([selects, replaces]);
});

it.each([
  ['a new round', { ledger: { round: 5 } }, { round: 6, wanted: 4, earlier: null }],
  ['a round with 2 of 4 updates', { parts: partsWith([]) }, { round: 5, wanted: 2, earlier: blob('cohort') }],
  [
    'a median with a selection of 2',
    { ledger: { round: 5 }, options: { selection: { workers: 2 }, aggregate: median } },
    { wanted: 3 },
  ],
])('%s draws as many workers as it lacks', (_, changes, input) => {
  const step = stepOver(selecting(changes));
  selectionHandlers.selectWorkers(step);
  expect(issued(step, 'compute')).toMatchObject([{ input }]);
});

it('a draw is proposed only if it adds a worker and has enough for the rule', () => {
  const context = selecting({ options: { aggregate: median }, drawing: { key: 'k' } });
  const isEnough = (added, count) =>
    selectedEnoughWorkers({ context, event: { type: 'computed', key: 'k', result: { added, count } } });
  expect([isEnough(1, 3), isEnough(0, 3), isEnough(2, 2)]).toEqual([true, false, false]);
});

it.each([
  [5, 2, true, true],
  [5, 1, false, true],
  [4, 2, false, false],
])(
  'in draw 2 of round 5, the cohort of round %i and draw %i counts only as far as it still holds',
  (round, draw, isKnown, holds) => {
    const context = selecting({
      ledger: { selection: { ...selection, draw: 2 } },
      cohort: { round, draw, workers: [worker(1)] },
    });
    expect([knowsCohort(context), isSelected(context, worker(1)), isSelected(context, worker(0))]).toEqual([
      isKnown,
      holds,
      false,
    ]);
  },
);

it('a new cohort wakes its workers, lets the others rest, and keeps the time of the first draw', () => {
  const step = stepOver(
    selecting({ workers: [awaited(0), awaited(1, { resting: true })], cohort: { round: 5, sinceUs: 3 } }),
    9,
  );
  storeCohort(step, { round: 5, draw: 2 }, [worker(1)]);
  expect([0, 1].map((index) => findWorker(step.state.workers, worker(index)).resting)).toEqual([true, false]);
  expect(step.state.cohort.sinceUs).toBe(3);
});

it.each([
  [true, 4, 1],
  [true, 5, 0],
  [false, 4, 0],
])('a worker with resting: %s that knows round %i of 5 gets %i permissions to be silent', (resting, round, count) => {
  const step = stepOver(selecting({ options: { resting: 'silent' }, workers: [awaited(0, { resting })] }));
  grantRest(step, worker(0), round);
  expect(listSent(step)).toHaveLength(count);
});
