import { always, protocol, role, Schema } from 'orrery';
/** How the checker judges properties of observations, of states and of calls, and how it tries draws. */
import { expect, test } from 'vitest';
import { outcomeUnknown } from '../../../src/authoring/actors/handlers/operations.ts';
import { choiceOf, endOf, refuseUnfitCalls, someAnswer } from '../../../src/checker/actors/calls.ts';
import { everyOutcome } from '../../../src/checker/actors/choices.ts';
import { Promises } from '../../../src/checker/actors/promises.ts';
import { callWordsOf } from '../../../src/checker/actors/scenario-calls.ts';
import { statePredicatesOf } from '../../../src/checker/actors/state-predicates.ts';
import { nodesOf } from '../../../src/checker/actors/system.ts';
import { withSavesAnswered } from '../../../src/checker/intruder/deliveries.ts';
import { choose, seedKey, uniform } from '../../../src/kernel/draws.ts';

const peer = role('peer', {
  protocol: protocol('peers', { messages: {} }),
  operations: { get: { input: { key: Schema.String }, result: Schema.String } },
  serve: { get() {} },
});
const nodes = nodesOf([{ role: peer, count: 2 }]);

const makeProperty = (kind, observe, watches = ['seen']) => ({
  name: kind,
  kind,
  watches,
  start: () => ({ sum: 0 }),
  observe,
});

test.each([
  ['always', true, false, true],
  ['always', true, true, false],
  ['always', false, false, false],
  ['sometimes', true, true, true],
  ['sometimes', true, false, false],
  ['sometimes', false, true, false],
  ['eventually', true, true, true],
  ['eventually', true, false, false],
])('an %s whose outcome applies (%s) and holds (%s) is settled: %s', (kind, applies, holds, isSettled) => {
  const promises = new Promises([makeProperty(kind, () => ({ applies, holds }))], nodes);
  const after = promises.after(0, promises.first()[0], promises.observed(0, 'seen', {}));
  expect(promises.isSettled(0, after)).toBe(isSettled);
});

test('paths that share the state of a property do not change it for each other, and a violation stays', () => {
  const bounded = makeProperty('always', (state, { data, node, at }) => {
    state.sum += data.amount;
    return { applies: true, holds: state.sum <= 3, because: `${node} at ${at}` };
  });
  const promises = new Promises([bounded, makeProperty('always', bounded.observe, ['heard'])], nodes);
  const add = (state, amount, kind = 'seen') => promises.after(0, state, promises.observed(1, kind, { amount }, 7));
  const two = add(promises.first()[0], 2);
  expect([add(two, 1), add(two, -1), add(two, 5, 'heard')].map((state) => promises.openOf(0, state).sum)).toEqual([
    3, 1, 2,
  ]);
  expect(promises.because(0, add(add(two, 2), -9))).toBe('peer-01 at 7');
  expect(promises.observed(0, 'unrelated', {})).toBeUndefined();
});

test('a property that cannot decide, or that watches what the checker never observes, ends the check', () => {
  const promises = new Promises(
    [makeProperty('always', () => ({ applies: true, holds: false, isUndecided: true }))],
    nodes,
  );
  expect(() => promises.after(0, promises.first()[0], promises.observed(0, 'seen', {}))).toThrow('undecided');
  for (const kind of ['world-restored', 'world-save-acknowledged', 'world-left', 'world-run-ended']) {
    expect(() => new Promises([makeProperty('always', () => {}, [kind])], nodes)).toThrow('does not observe');
  }
});

test.each([
  ['always', { applies: false, holds: false }, true],
  ['always', { applies: true, holds: false }, false],
  ['sometimes', { applies: false, holds: true }, false],
  ['sometimes', { applies: true, holds: true }, true],
])('an %s of states with the outcome %j after the last node holds: %s', (kind, outcome, holds) => {
  const { watches } = always('any', { roles: { peers: peer }, states: () => true });
  const shown = [];
  const inner = makeProperty(
    kind,
    (_, { node, data }) => {
      shown.push([node, data.inconsistent]);
      return outcome;
    },
    watches,
  );
  const property = { ...inner, overStates: { among: () => inner } };
  const [predicate] = statePredicatesOf([inner, property], [...nodes, { id: 'other-00', role: { name: 'other' } }]);
  expect(predicate.holds({ chart: () => undefined })).toBe(holds);
  expect(shown).toEqual([
    ['peer-00', 'states'],
    ['peer-01', undefined],
  ]);
  expect(() => statePredicatesOf([{ ...inner, overStates: { needsHistory: true } }], nodes)).toThrow(
    'together with a memory',
  );
});

test.each([
  [{ type: 'answer', result: 1 }, 'answered'],
  [{ type: 'decline', reason: 'busy' }, 'declined'],
  [{ type: 'decline', reason: 'lost' }, 'unknown'],
  [{ type: 'decline', reason: outcomeUnknown }, 'unknown'],
])('a call that ends with %j is %s, and only an answer makes a history prove something', (command, outcome) => {
  const data = endOf({ call: 'c1', name: 'get' }, command, {
    operations: { get: { isInDoubt: (reason) => reason === 'lost' } },
  });
  expect(data).toMatchObject({ call: 'c1', outcome });
  expect(someAnswer.observe(null, { data }).holds).toBe(outcome === 'answered');
});

const makeSystem = (calls, parts) => ({
  nodes,
  budgets: { calls: 1 },
  calls: { inputs: { get: [{ key: 'a' }] }, ...calls },
  ...parts,
});
const interchangeable = [['peer-00', 'peer-01']];

test.each([
  [{}, { calls: undefined, budgets: {}, linearizable: true }, 'list the inputs'],
  [{ inputs: { get: [{ key: 'a' }], put: [] } }, {}, 'list the inputs'],
  [{}, { budgets: { calls: 0 } }, 'how many calls'],
  [{ clients: 0 }, {}, 'calls.clients'],
  [{ nodes: ['peer-02'] }, {}, 'not among the nodes'],
  [{ nodes: [] }, {}, 'no operation of a node'],
  [{ inputs: { get: [{ key: 1 }] } }, {}, 'calls.inputs.get[0]'],
  [{ nodes: ['peer-00'] }, { interchangeable }, 'apart'],
  [{ inputs: { get: [{ key: 'peer-01' }] } }, { interchangeable }, 'apart'],
])('the calls %j with %j would make a check vacuous or unsound, and are refused', (calls, parts, words) => {
  expect(() => refuseUnfitCalls(makeSystem(calls, parts))).toThrow(words);
});

test('calls that treat interchangeable nodes alike are accepted, and judged only if the system asks for it', () => {
  expect(() =>
    refuseUnfitCalls(makeSystem({ nodes: interchangeable[0], clients: 1 }, { interchangeable })),
  ).not.toThrow();
  expect([undefined, false, true, 'register'].map((linearizable) => choiceOf({ linearizable }))).toEqual([
    undefined,
    undefined,
    {},
    { model: 'register' },
  ]);
});

test('a call of a path times out in its scenario where the path gives up on it', () => {
  const ask = (about, node) => ({ kind: 'call', about, node, asked: { name: 'get', input: { key: 'a' } } });
  const moves = [ask('c1', 0), ask('c2', 1), { kind: 'call', about: 'c2' }, { kind: 'call', about: 'c1' }];
  const steps = moves.map((move, index) => ({ index, move }));
  expect(callWordsOf({ nodes, linearizable: 'register' }, steps, [1e6, 2e6, 5e6, 9e6], '')).toMatchObject({
    operate: [
      { id: 'c1', at: '1s', node: 'peer-00', timeout: '8s' },
      { id: 'c2', at: '2s', node: 'peer-01', timeout: '3s' },
    ],
    linearizable: { model: 'register' },
  });
  expect(callWordsOf({ nodes, linearizable: 'register' }, [], [], '')).toEqual({});
});

const listSampled = (draw) => everyOutcome({}, (newDice) => draw(newDice()), seedKey(1, 0));

test('a choice among 256 is tried in full, and a larger one is sampled and marked as such', () => {
  const [whole, sampled] = [256, 257].map((count) => listSampled((dice) => choose(dice, 'one', count)));
  expect(whole.map(({ result, stoodFor }) => [result, stoodFor])).toEqual(
    Array.from({ length: 256 }, (_, index) => [index, false]),
  );
  expect(sampled).toMatchObject([{ result: 0, stoodFor: true }, { stoodFor: true }, { result: 256, stoodFor: true }]);
});

test('two samples of a step are independent, a third follows the second, and one purpose has one outcome', () => {
  const outcomes = listSampled((dice) => ['a', 'b', 'c', 'a'].map((purpose) => uniform(dice, purpose)));
  expect(outcomes).toHaveLength(9);
  expect(outcomes[2].result.map(Math.round)).toEqual([0, 1, 1, 0]);
  expect(outcomes[6].result.map(Math.round)).toEqual([1, 0, 0, 1]);
  const repeated = listSampled((dice) => [choose(dice, 'die', 3), choose(dice, 'die', 3)]);
  expect(repeated.map(({ result }) => result)).toEqual([
    [0, 0],
    [1, 1],
    [2, 2],
  ]);
});

test('under an intruder, a step goes on through every answer to its saves, and keeps all that it has sent', () => {
  const makeStep = (number) => ({
    nodeAfter: number,
    sends: [number],
    observations: [number],
    choices: [number],
    armed: [number],
  });
  const answers = [[1, 2], [3], [], []];
  const node = { states: { stateOf: (number) => number }, acknowledgements: (number) => answers[number].map(makeStep) };
  expect(withSavesAnswered(node, makeStep(0))).toEqual(
    [
      [0, 1, 3],
      [0, 2],
    ].map((all) => ({ nodeAfter: all.at(-1), sends: all, observations: all, choices: all, armed: all })),
  );
});
