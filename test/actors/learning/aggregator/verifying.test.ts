/** From what a member recomputes the leader's model, and when it disputes that model. */
import { expect, it } from 'vitest';
import { fetchHandlers, releaseOldUpdates } from '../../../../src/actors/learning/aggregator/fetching-updates.ts';
import {
  expectedUpdatesPerGroup,
  hasEntryToVerify,
  verificationHandlers,
} from '../../../../src/actors/learning/aggregator/verifying.ts';
import { makeNodeTable } from '../../../../src/actors/learning/roster.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { firstLedger } from '../../../../src/protocols/learning/round-commit/ledger.ts';
import { issued, listRejections, stepOver } from '../../../support/recorded-steps.ts';
import { admitted, aggregatorWith, blob, countedOf, other, self } from './states.ts';

const ownPart = { member: self, life: 0, samples: 10, fingerprint: 3 };
const otherPart = { member: other, life: 0, samples: 20, fingerprint: 4 };
const sums = { kind: 'sums', total: blob('total'), samples: 30, parts: [ownPart, otherPart], counted: [] };
const offer = { round: 5, samples: 10, fingerprint: 3 };

function verifierOf(evidence, changes = {}) {
  const decree = { kind: 'roundClosed', round: 5, attendance: 3, model: { digest: 'm5', bytes: 8 } };
  const entry = { index: 1, term: 2, decree, evidence, model: null, verified: false, disputed: false };
  const checkpoint = { ...firstLedger(), round: 4, model: blob('m4'), modelBefore: blob('m3') };
  const verifying = { index: 1, term: 2, key: 'k' };
  return stepOver(aggregatorWith({ agreement: { checkpoint, log: [entry] }, verifying, offers: [offer], ...changes }));
}

it.each([
  ['nothing is wrong', true, {}, {}, [offer]],
  ['the model has another digest', false, { weights: blob('x') }, {}, [offer]],
  ['the model has another size', false, { weights: blob('m5', 4) }, {}, [offer]],
  ["the strategy's state differs", false, { state: blob('s') }, {}, [offer]],
  ["the strategy's broadcast differs", false, { broadcast: blob('b') }, {}, [offer]],
  ['the total is not the sum of the parts', false, { fingerprint: 8 }, {}, [offer]],
  ['the samples are not those of the parts', false, {}, { samples: 29 }, [offer]],
  ['its own part had another sum', false, {}, {}, [{ ...offer, fingerprint: 5 }]],
  ['its own part had other samples', false, {}, {}, [{ ...offer, samples: 9 }]],
  ['its own part is one of two offers', true, {}, {}, [{ ...offer, samples: 9 }, offer]],
  [
    'its own part was offered only in another round',
    false,
    {},
    {},
    [
      { ...offer, samples: 9 },
      { ...offer, round: 4 },
    ],
  ],
  [
    'its own part is from before a restart',
    true,
    {},
    { parts: [{ ...ownPart, life: 1 }, otherPart] },
    [{ ...offer, samples: 9 }],
  ],
])('if %s, that a member votes for the model is %s', (_, votes, result, evidence, offers) => {
  const step = verifierOf({ ...sums, ...evidence }, { offers });
  verificationHandlers.finishVerification(step, {
    task: 'learning/apply-sum',
    result: { weights: blob('m5'), fingerprint: 7, ...result },
  });
  expect(step.state.agreement.log).toMatchObject([{ verified: votes, disputed: !votes }]);
});

it.each([
  [deviceFailed, false],
  ['the total holds NaN', true],
])('after the failure "%s", that the model is disputed is %s', (reason, disputed) => {
  const step = verifierOf(sums);
  verificationHandlers.handleFailedVerification(step, { key: 'k', task: 'learning/apply-sum', reason });
  expect(step.state.agreement.log).toMatchObject([{ verified: false, disputed }]);
});

it("a mean is recomputed from the leader's total and the member's own last model", () => {
  const step = verifierOf(sums);
  verificationHandlers.beginVerifying(step);
  expect(issued(step, 'compute')).toMatchObject([
    { input: { weights: blob('m4'), total: blob('total'), samples: 30, round: 5 } },
  ]);
});

it('a robust rule is recomputed only once the member holds every update', () => {
  const evidence = { kind: 'updates', updates: [countedOf(0), countedOf(1)] };
  const heldUpdates = [
    { round: 5, update: blob('u0') },
    { round: 5, update: blob('u1') },
  ];
  expect(hasEntryToVerify({ context: verifierOf(evidence, { heldUpdates: heldUpdates.slice(1) }).state })).toBe(false);
  const step = verifierOf(evidence, { heldUpdates });
  verificationHandlers.beginVerifying(step);
  expect(issued(step, 'compute')).toMatchObject([
    { input: { weights: blob('m4'), before: blob('m3'), updates: [{ update: blob('u0') }, { update: blob('u1') }] } },
  ]);
});

it.each([
  [1, 1, 7],
  [1, 2, 3.5],
  [0.25, 1, 5],
  [0.25, 2, 2.5],
  [0.01, 1, 1],
])(
  'at a sampling rate of %d with %i groups, DP-FedAvg divides the sum of 7 of 20 sites by %d',
  (samplingRate, groups, divisor) => {
    const options = { sites: {}, privacy: { mechanism: 'dp-fedavg', samplingRate }, secureAggregation: { groups } };
    const ledger = { workers: admitted(20), selection: { count: 7 } };
    expect(expectedUpdatesPerGroup(aggregatorWith({ options, ledger }))).toBe(divisor);
    expect(
      expectedUpdatesPerGroup(aggregatorWith({ options: { ...options, sites: undefined }, ledger })),
    ).toBeUndefined();
  },
);

it('a member keeps the updates of the last committed round for others, and drops older ones', () => {
  const step = stepOver(
    aggregatorWith({ heldUpdates: [3, 4, 5].map((round) => ({ round, update: blob(`u${round}`) })) }),
  );
  releaseOldUpdates(step);
  expect(step.state.heldUpdates.map(({ round }) => round)).toEqual([4, 5]);
});

it('a member holds only the fetched updates that it has asked for and that have the right length', () => {
  const fetches = makeNodeTable([{ node: other, round: 5, attempt: 2, digests: ['a', 'b'] }]);
  const step = stepOver(aggregatorWith({ fetches }));
  const updates = [blob('a', 16), blob('b', 12), blob('c', 16)];
  fetchHandlers.receiveFetchedUpdates(step, { from: other, message: { attempt: 1, updates } });
  expect(listRejections(step)).toEqual(['unaskedUpdates']);
  fetchHandlers.receiveFetchedUpdates(step, { from: other, message: { attempt: 2, updates } });
  expect(step.state.heldUpdates).toEqual([{ round: 5, update: blob('a', 16) }]);
  expect(step.state.lacking).toEqual([{ node: other, digest: 'b' }]);
});

it('single updates go only to another member, and only those that it names', () => {
  const step = stepOver(aggregatorWith({ heldUpdates: ['a', 'b'].map((name) => ({ round: 5, update: blob(name) })) }));
  for (const from of ['worker-00', other]) {
    fetchHandlers.sendRequestedUpdates(step, { from, message: { round: 5, attempt: 1, digests: ['b'] } });
  }
  expect(issued(step, 'send')).toMatchObject([{ to: other, message: { updates: [blob('b')] } }]);
});
