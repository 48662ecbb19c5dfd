/** What an aggregator does with the lists that its tasks read, and with workers that fail. */
import { expect, it } from 'vitest';
import { handleTrainingFailure, stopIfQuorumIsLost } from '../../../../src/actors/learning/aggregator/failures.ts';
import {
  handleFailedListTask,
  readCohort,
  readParts,
  storeListResult,
} from '../../../../src/actors/learning/aggregator/list-tasks.ts';
import { findStanding, readStandings } from '../../../../src/actors/learning/aggregator/standings.ts';
import { findWorker } from '../../../../src/actors/learning/aggregator/worker-table.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { issued, listRejections, stepOver } from '../../../support/recorded-steps.ts';
import { aggregatorWith, awaited, blob, countedOf, delivered, other, partOf, self, worker } from './states.ts';

const options = { isTransactional: true };
const ledger = { carried: { lastCounted: blob('table') } };

it.each([
  ['rounds are no transactions', { ledger }, {}, {}],
  ['no round has closed', { options, ledger: { round: 0 } }, {}, { counted: 0 }],
  ['every round was empty', { options, ledger: { carried: { hasCountedNobody: true } } }, {}, { counted: 0 }],
  ['earlier rounds have left no table', { options }, {}, {}],
  ['its entry of the last round was read', { options, ledger }, { round: 4, counted: 2 }, { counted: 2 }],
  ['only an older entry was read', { options, ledger }, { round: 3, counted: 2 }, undefined],
])('if %s, a worker is told only what the last committed round says of it', (_, changes, standing, told) => {
  expect(findStanding(aggregatorWith(changes), awaited(0, { standing }))).toEqual(told);
});

it('each worker that lacks its standing gets its own, from one task', () => {
  const workers = [awaited(0, { standing: { round: 4, counted: 4 } }), awaited(1), awaited(2)];
  const step = stepOver(aggregatorWith({ options, ledger, workers }));
  readStandings(step, () => workers);
  readStandings(step, () => workers);
  expect(step.commands).toMatchObject([{ input: { lastCounted: blob('table'), workers: [worker(1), worker(2)] } }]);
  storeListResult(step, step.commands[0].key, { standings: [{ counted: 1 }, { counted: 2 }] });
  expect(workers.map(({ node }) => findStanding(step.state, findWorker(step.state.workers, node)).counted)).toEqual([
    4, 1, 2,
  ]);
});

it('the list of a part is read once, again after a failure of the device, and the part is dropped after another failure', () => {
  const step = stepOver(
    aggregatorWith({ parts: [partOf(self, [], { list: blob('own') }), partOf(other, [], { list: blob('other') })] }),
  );
  const keyAt = (place) => issued(step, 'compute')[place].key;
  readParts(step);
  handleFailedListTask(step, { key: keyAt(0), task: 'read', reason: deviceFailed });
  readParts(step);
  handleFailedListTask(step, { key: keyAt(1), task: 'read', reason: 'no list' });
  storeListResult(step, keyAt(2), { rows: [countedOf(0)] });
  expect(issued(step, 'compute').map(({ input }) => input.lists[0].blob)).toEqual(['own', 'other', 'own']);
  expect(step.state.parts.rows).toMatchObject([{ node: self, counted: [countedOf(0)] }]);
});

it.each([
  [7, 4],
  [9, 6],
])('a checkpoint of entry %i leaves a ledger of entry 8 at round %i', (index, round) => {
  const step = stepOver(
    aggregatorWith({ ledger: { index: 8 }, reading: { key: 'k', checkpoint: { index, round: 6 } } }),
  );
  storeListResult(step, 'k', { rows: [] });
  expect(step.state.ledger.round).toBe(round);
});

it.each([
  [5, 1, 1],
  [5, 2, 0],
  [4, 1, 0],
])('draw 2 of round %i at a member that knows draw %i begins %i tasks that read the cohort', (round, draw, count) => {
  const step = stepOver(
    aggregatorWith({ ledger: { selection: { round, draw: 2, list: blob('c'), atUs: 30 } }, cohort: { round, draw } }),
    100,
  );
  readCohort(step);
  readCohort(step);
  expect([step.commands.length, step.state.firstSelectionUs]).toEqual([count, 70]);
});

it.each([
  ['is awaited', awaited(0), 5, ['failedTraining']],
  ['names an earlier round', awaited(0), 4, []],
  ['has delivered', delivered(0), 5, []],
  ['rests', awaited(0, { resting: true }), 5, []],
])('the failure of a worker that %s counts only if the open round waits for it', (_, row, round, rejections) => {
  const step = stepOver(aggregatorWith({ workers: [row] }));
  handleTrainingFailure(step, row, round, 'NaN');
  expect(listRejections(step)).toEqual(rejections);
});

it.each([
  [1, {}, false],
  [2, {}, true],
  [2, { byzantine: 2 }, false],
  [2, { selection: {} }, false],
  [2, { quorum: 0.5 }, false],
  [2, { quorum: 0.5, aggregate: { name: 'median', byzantine: 1 } }, true],
])('if %i of 4 workers fail under %j, that the training stops is %s', (workers, changes, stops) => {
  const step = stepOver(
    aggregatorWith({
      options: { byzantine: 0, ...changes },
      parts: [partOf(self, [], { failed: { workers, reason: 'NaN' } })],
    }),
  );
  stopIfQuorumIsLost(step);
  expect(step.state.stopReason).toBe(stops ? '2 of 4 workers cannot train: NaN' : null);
});
