/** What member 1 of a group of four does with single messages, and how it reduces its part and serves the ring. */
import { expect, it } from 'vitest';
import { finishInspection, receiveInGroup } from '../../../../src/protocols/swarm/all-reduce/receiving.ts';
import { advanceCollection, finishReduction } from '../../../../src/protocols/swarm/all-reduce/reducer.ts';
import { finishAddition, passOn, skipSilentSuccessor } from '../../../../src/protocols/swarm/all-reduce/ring.ts';
import { issued, listRejections, listSent } from '../../../support/recorded-steps.ts';
import { peer, put } from './group.ts';
import { collection, median, memberWith, offerOf, owed, piece, values } from './member.ts';

const reduced = { kind: 'PartReduced', group: 'g', part: 2, values, weight: 2, contributors: [0, 3], relay: false };
const offered = { kind: 'PartOffered', group: 'g', part: 1, values, weight: 7 };
const passed = { kind: 'PartPassed', group: 'g', part: 2, values, weight: 2, contributors: [3, 0] };

it.each([
  ['is sound', {}, {}, []],
  ['has the largest weight', { weight: 2e12 }, {}, []],
  ['has too large a weight', { weight: 2e12 + 1 }, {}, ['malformedPart']],
  ['has less weight than contributors', { weight: 1 }, {}, ['malformedPart']],
  ['counts each member once for a robust rule', {}, { rule: median }, []],
  ['has weights under a robust rule', { weight: 3 }, { rule: median }, ['malformedPart']],
  ['names a contributor twice', { contributors: [0, 0] }, {}, ['malformedPart']],
  ['names a fifth member', { contributors: [0, 4] }, {}, ['malformedPart']],
  ['has values without contributors', { contributors: [], weight: 0 }, {}, ['malformedPart']],
  ['is too short', { values: put([1]) }, {}, ['wrongPartLength']],
  ['is too long', { values: put([1, 2, 3]) }, {}, ['wrongPartLength']],
])('a result that %s is taken only if an honest reducer could have sent it', (_, changes, settings, rejections) => {
  const step = memberWith({ settings });
  receiveInGroup(step, peer(2), { ...reduced, ...changes });
  expect(listRejections(step)).toEqual(rejections);
  expect(step.state.parts[2].result.values).toEqual(rejections.length === 0 ? values : null);
});

it.each([
  [3, 'malformedPart'],
  [1, 'notInGroup'],
  [4, 'notInGroup'],
])('peer %i cannot set the result of part 2', (sender, reason) => {
  const step = memberWith();
  receiveInGroup(step, peer(sender), reduced);
  expect([listRejections(step), step.state.parts[2].result]).toEqual([[reason], null]);
});

it.each([
  [{ name: 'mean' }, null, 7, 'repeatedPart'],
  [median, 2, 1, 'latePart'],
])('under %j, the values of a member count once, with their due weight', (rule, tolerance, weight, reason) => {
  const step = memberWith({ settings: { rule, tolerance } });
  receiveInGroup(step, peer(0), offered);
  receiveInGroup(step, peer(0), offered);
  expect(step.state.parts[1].collection.offers).toEqual([offerOf(0, weight)]);
  expect(listRejections(step)).toEqual([reason]);
});

it.each([[{ passed: offerOf(0) }], [{ awaitsRing: true }]])(
  'values are not taken directly if the ring brings them: %j',
  (changes) => {
    const step = memberWith({ ownPart: { collection: { ...collection, ...changes } } });
    receiveInGroup(step, peer(0), offered);
    expect([step.state.parts[1].collection.offers, listRejections(step)]).toEqual([[], ['latePart']]);
  },
);

it.each([
  [[3, 0], true],
  [[3, 1], false],
  [[3, 2], false],
])('a mean of the members %j on its way to member 2 goes on only if they came earlier', (contributors, isSound) => {
  const step = memberWith({ settings: { topology: 'ring' } });
  receiveInGroup(step, peer(0), { ...passed, contributors });
  receiveInGroup(step, peer(3), passed);
  expect(issued(step, 'compute')).toMatchObject([
    { input: { passed: isSound ? { values, weight: 2 } : null, ownWeight: 5, own: owed, isExact: true } },
  ]);
});

it.each([
  [true, null, values],
  [false, null, undefined],
  [true, 'NaN', undefined],
])(
  'with usesRing: %s and the flaw %s, a relayed result is taken only if it is fit and expected, and else asked for',
  (usesRing, unfit, taken) => {
    const step = memberWith({ usesRing });
    finishInspection(step, 0, { ...reduced, part: 3, relay: true }, unfit);
    expect(step.state.parts[3].result?.values).toEqual(taken);
    expect(listSent(step).includes('peer-03 ResultRequested')).toBe(taken === undefined);
  },
);

it('a reducer waits for a missing member until the time is up, and orders the terms by their members', () => {
  const ownPart = { collection: { ...collection, offers: [offerOf(3, 30), offerOf(0, 10)] } };
  const [early, due] = [99, 100].map((nowUs) => memberWith({ ownPart, nowUs }));
  for (const step of [early, due]) advanceCollection(step, 1);
  expect(early.commands).toEqual([]);
  expect(due.state.silent).toEqual([2]);
  expect(issued(due, 'compute')).toMatchObject([
    { input: { terms: [{ weight: 10 }, { weight: 5, values: piece }, { weight: 30 }], owed } },
  ]);
});

it.each([
  [null, median, owed],
  [offerOf(2), { name: 'mean' }, null],
])('a robust rule and feedback apply only where no mean has come from the ring', (fromRing, rule, fedBack) => {
  const step = memberWith({
    settings: { rule: median },
    nowUs: 100,
    ownPart: { collection: { ...collection, passed: fromRing } },
  });
  advanceCollection(step, 1);
  expect(issued(step, 'compute')).toMatchObject([{ input: { rule, owed: fedBack, ownWeight: 1 } }]);
});

it.each([
  ['reducing', [0, 2, 3]],
  ['replacing', []],
])('while %s, a result counts no unfit term, and is shared with %j', (phase, receivers) => {
  const step = memberWith({ phase });
  const means = [offerOf(0, 10), offerOf(1, 5), offerOf(3, 30)];
  finishReduction(
    step,
    { part: 1, means, isMixed: false },
    { values, error: null, refusal: null, unfit: [{ index: 2, words: 'NaN' }] },
  );
  expect(step.state.parts[1].result).toMatchObject({
    weight: 15,
    contributors: [0, 1],
    isPlain: phase === 'replacing',
  });
  expect(step.state.invalid).toMatchObject([{ node: peer(3) }]);
  expect(issued(step, 'send').map(({ to }) => to)).toEqual(receivers.map(peer));
});

it.each([
  [null, 7, [3, 0, 1]],
  ['NaN', 5, [1]],
])('after the flaw %s, a hop passes on the weight %i of the members %j', (unfit, weight, contributors) => {
  const step = memberWith();
  finishAddition(step, 0, passed, { values: piece, error: null, unfit });
  expect(issued(step, 'send')).toMatchObject([{ to: peer(2), message: { values: piece, weight, contributors } }]);
});

it('a silent successor is skipped in time, but a mean never passes its reducer, and a result never reaches it', () => {
  const first = memberWith();
  for (const message of [passed, { ...passed, part: 3 }, reduced, { ...reduced, part: 3 }]) passOn(first, message);
  expect(listSent(first)).toEqual(['peer-02 PartPassed', 'peer-02 PartPassed', 'peer-02 PartReduced']);
  const [early, due] = [9, 10].map((nowUs) => memberWith({ ring: first.state.ring, nowUs }));
  for (const step of [early, due]) skipSilentSuccessor(step);
  expect([listSent(early), listSent(due)]).toEqual([[], ['peer-03 PartPassed']]);
});
