/** Which of its two saved states a worker goes on from, once it learns whether a round has counted it. */
import { expect, it } from 'vitest';
import { settleState } from '../../../../src/actors/learning/worker/settling.ts';
import { issued, stepOver } from '../../../support/recorded-steps.ts';

const [earlier, later] = [{ name: 'of round 3' }, { name: 'of round 5' }];
const before = { round: 3, kept: earlier };
const trained = { round: 5, kept: later, before, update: { blob: 'abcdef' } };
const afterLoss = { trained: { ...trained, before: { round: 0, kept: null, isLost: true } } };
const keepsNothing = { isTransactional: true, strategy: { algorithm: { workerState: [] } } };

it.each([
  ['round 5 has counted it', {}, 5, { counted: 5 }, later, []],
  ['round 5 has not counted it', {}, 5, { counted: 3 }, earlier, ['worker-state-undone']],
  ['it learns that for a second time', { settledRound: 5 }, 6, { counted: 3 }, earlier, []],
  ['the aggregator names no round', {}, 5, {}, later, []],
  ['the message is older than its training', {}, 4, { counted: 3 }, 'unchanged', []],
  ['the message is older than an earlier one', { settledRound: 7 }, 6, { counted: 3 }, 'unchanged', []],
  ['rounds are no transactions', { options: {} }, 5, { counted: 3 }, 'unchanged', []],
  ['its disk lacks the counted round', { trained: undefined }, 5, { counted: 4 }, null, ['worker-state-lost']],
  ['its disk has just the counted round', { trained: undefined }, 5, { counted: 3 }, earlier, []],
  ['it has no state that it could lose', { trained: undefined, options: keepsNothing }, 5, { counted: 4 }, earlier, []],
  ['its reply after a loss was counted', afterLoss, 5, { counted: 5, countedUpdate: 'abc' }, later, []],
  [
    'its reply before a loss was counted',
    afterLoss,
    5,
    { counted: 5, countedUpdate: 'fed' },
    null,
    ['worker-state-lost'],
  ],
  ['its rows have changed', { trained: { ...trained, kept: null, rowsName: null } }, 5, { counted: 0 }, null, []],
])(
  'if %s, a worker that trained in rounds 3 and 5 takes the state that belongs to the model',
  (_, changes, closedRound, standing, kept, kinds) => {
    const step = stepOver({
      trained,
      committed: before,
      kept: 'unchanged',
      presence: {},
      options: { isTransactional: true },
      ...changes,
    });
    settleState(step, closedRound, standing);
    expect(step.state.kept).toEqual(kept);
    expect(issued(step, 'record').map(({ kind }) => kind)).toEqual(kinds);
  },
);
