/** When an aggregator makes a part of its workers' updates, and what it offers to the leader. */
import { expect, it } from 'vitest';
import { partIsDue, updateHandlers } from '../../../../src/actors/learning/aggregator/making-parts.ts';
import { findWorker } from '../../../../src/actors/learning/aggregator/worker-table.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { issued, listRejections, listSent, stepOver } from '../../../support/recorded-steps.ts';
import { aggregatorWith, awaited, blob, countedOf, delivered, other, partOf, self, worker } from './states.ts';

const waiting = [delivered(0), awaited(1)];
const offer = (fields = {}) => partOf(self, [0], fields);
const request = { term: 2, round: 5, attempt: 1 };

it.each([
  ['every worker has delivered', true, {}],
  ['a worker is awaited', false, { workers: waiting }],
  ['the leader asks while a worker is awaited', true, { workers: waiting, requested: request }],
  ['the request is of an earlier term', false, { workers: waiting, requested: { ...request, term: 1 } }],
  ['the request is of an earlier round', false, { workers: waiting, requested: { ...request, round: 4 } }],
  [
    'the request was answered',
    false,
    { workers: waiting, requested: request, offered: offer({ attempt: 1, complete: false }) },
  ],
  ['the leader asks again', true, { workers: waiting, requested: request, offered: offer({ complete: false }) }],
  ['the offer has all updates', false, { offered: offer() }],
  ['the offer was incomplete', true, { offered: offer({ complete: false }) }],
  ['the offer lacks an update', true, { workers: [delivered(0), delivered(1)], offered: offer() }],
  ['the offer is of an earlier term', true, { offered: offer({ term: 1 }) }],
  ['the offer is of other serving members', true, { offered: offer({ version: 2 }) }],
  ['the offer is of an earlier round', true, { offered: offer({ round: 4 }) }],
  ['the offer is of another draw', true, { offered: offer({ draw: 1 }) }],
  ['no round is open', false, { openRound: 0 }],
  ['the training is over', false, { options: { rounds: 4 } }],
  ['no leader is known', false, { agreement: { leader: null } }],
  ['the cohort is unknown', false, { options: { selection: {} } }],
  ['the member does not serve', false, { agreement: { bulletin: { version: 3, serving: [other] } } }],
  ['its workers are those of an earlier term', false, { assignedUnder: { term: 1, version: 3 } }],
  ['its workers are those of other serving members', false, { assignedUnder: { term: 2, version: 2 } }],
])('if %s, that a part is due is %s', (_, isDue, changes) => {
  expect(partIsDue({ context: aggregatorWith({ workers: [delivered(0)], ...changes }) })).toBe(isDue);
});

it.each([
  ['of 10 samples', {}, 10, [], true],
  ['of 9 samples', { samples: 9 }, 9, [], true],
  ['that claims 11 samples', { samples: 11 }, 10, ['overweightUpdate'], true],
  ['of the last round', { round: 4 }, undefined, ['lateUpdate'], true],
  ['of the next round', { round: 6 }, undefined, ['futureUpdate'], false],
  ['that is too short', { update: blob('u', 12) }, undefined, ['misshapenUpdate'], false],
])(
  'an update %s of a worker with 10 samples gets its due weight and receipt',
  (_, changes, weight, rejections, hasReceipt) => {
    const step = stepOver(aggregatorWith({ workers: [awaited(0)] }));
    const message = { kind: 'UpdateSubmitted', round: 5, update: blob('u', 16), samples: 10, ...changes };
    updateHandlers.receiveUpdate(step, { from: worker(0), message, signed: { from: worker(0), message } });
    expect(findWorker(step.state.workers, worker(0)).update?.samples).toBe(weight);
    expect(listRejections(step)).toEqual(rejections);
    expect(listSent(step)).toEqual(hasReceipt ? ['worker-00 UpdateReceived'] : []);
  },
);

it.each([
  ['the same updates', offer(), false],
  ['another update of the worker', offer({ counted: [{ ...countedOf(0), digest: 'x' }] }), true],
  ['the same bytes of another worker', offer({ counted: [{ ...countedOf(1), digest: 'u0' }] }), true],
  ['a further update', partOf(self, [0, 1]), true],
  ['an earlier round', offer({ round: 4 }), true],
])('after an offer with %s, a sum is computed only if it may differ', (_, offered, isComputed) => {
  const step = stepOver(aggregatorWith({ workers: [delivered(0)], offered }));
  updateHandlers.makePart(step);
  const inputs = issued(step, 'compute').map(({ input }) => input.updates);
  expect(inputs).toEqual(isComputed ? [[{ worker: worker(0), update: blob('u0'), samples: 10 }]] : []);
  expect(listSent(step)).toEqual(isComputed ? [] : ['aggregator-01 PartOffered']);
});

const making = { key: 'k', term: 2, version: 3, round: 5, attempt: 1, workers: [worker(0)] };

it.each([
  ['nothing has changed', {}, [true]],
  ['a worker is still awaited', { workers: waiting }, [false]],
  ['a further update has arrived', { workers: [delivered(0), delivered(1)] }, [false]],
  ['its worker was refused', { workers: [awaited(0, { update: 'refused' })] }, []],
  ['the term has changed', { making: { ...making, term: 1 } }, []],
  ['the serving members have changed', { making: { ...making, version: 2 } }, []],
  ['the round has changed', { openRound: 6 }, []],
])(
  'if %s while a sum was computed, it is offered only if valid, and as complete only if it is',
  (_, changes, offers) => {
    const step = stepOver(aggregatorWith({ workers: [delivered(0)], making, ...changes }));
    const sum = { sum: blob('s'), samples: 10, fingerprint: 77 };
    updateHandlers.offerComputedPart(step, { result: { ...sum, counted: [worker(0)], refused: [] } });
    expect(issued(step, 'send').map(({ message }) => message)).toMatchObject(
      offers.map((complete) => ({ ...sum, complete, attempt: 1, counted: [countedOf(0)] })),
    );
    expect(step.state.offers).toEqual(offers.map(() => ({ round: 5, samples: 10, fingerprint: 77 })));
  },
);

it.each([
  ['for its input', 'NaN', 5, [true, false]],
  ['for its device', deviceFailed, 5, [false, false]],
  ['in an earlier round', 'NaN', 6, [false, false]],
])('a sum that failed %s costs only the updates that are at fault', (_, reason, openRound, areRefused) => {
  const step = stepOver(aggregatorWith({ workers: [delivered(0), delivered(1)], making, openRound }));
  updateHandlers.handleFailedPartTask(step, { key: 'k', task: 'sum', reason });
  expect([0, 1].map((index) => findWorker(step.state.workers, worker(index)).update === 'refused')).toEqual(areRefused);
});

it('only the leader can ask for a part', () => {
  const step = stepOver(aggregatorWith());
  updateHandlers.recordPartRequest(step, { from: 'aggregator-02', message: request });
  expect(step.state.requested.attempt).toBe(0);
  updateHandlers.recordPartRequest(step, { from: other, message: request });
  expect(step.state.requested).toEqual(request);
});
