/** A user's sequential model is believed only as far as its declarations are true. */
import { expect, test } from 'vitest';
import { firstViolation } from '../../../src/checker/history/decide.ts';
import { doubtsAbout } from '../../../src/checker/history/model-doubts.ts';
import { ownModel } from '../../../src/checker/history/own-model.ts';

const offered = new Map(['put', 'add', 'get'].map((name) => [name, { changes: name !== 'get' }]));

function makeModel({ apply, ...parts } = {}) {
  const usual = {
    put({ value }, state) {
      state.values = [value];
      return 'done';
    },
    add: ({ value }, state) => state.values.push(value),
    get: (_, state) => state.values,
  };
  return ownModel({ state: { values: [] }, apply: { ...usual, ...apply }, ...parts }, offered);
}

/** Calls that follow each other, each as its name, its input and its result. */
function judge(model, ...written) {
  const calls = written.map(([name, input, result], rank) => ({
    name,
    input,
    begun: rank,
    end: { rank, isDeclined: false, result: model.keptResult(name, result) },
  }));
  const machine = model.newMachine();
  const violation = firstViolation(machine, calls, 10_000);
  return violation === undefined
    ? 'pass'
    : `fail at ${violation.last.begun}${doubtsAbout(model, calls, { machine, violation })}`;
}

test('calls with other inputs and states with another order are told apart, and a model keeps its first state', () => {
  const model = makeModel();
  const adds = [
    ['add', { value: 1 }, 1],
    ['add', { value: 2 }, 2],
  ];
  expect(
    [
      [1, 2],
      [2, 1],
      [1, 2],
    ].map((list) => judge(model, ...adds, ['get', {}, list])),
  ).toEqual(['pass', 'fail at 2', 'pass']);
});

test('only the results of unchecked operations are free', () => {
  const model = makeModel({ unchecked: ['add'] });
  expect([[1], []].map((list) => judge(model, ['add', { value: 1 }, 99], ['get', {}, list]))).toEqual([
    'pass',
    'fail at 1',
  ]);
});

test('an overwrite with a wrong result cannot hide behind another one', () => {
  const machine = makeModel({ overwrites: ['put'] }).newMachine();
  const calls = ['"done"', '"other"'].map((result) => ({
    name: 'put',
    input: { value: 1 },
    end: { result, isDeclined: false },
  }));
  expect(machine.behavioursOf(calls).map(({ effect }) => effect)).toEqual(['overwrites', 'changes']);
});

test('a model that breaks its declarations is blamed in place of the role', () => {
  const twice = [
    ['put', { value: 1 }, 'done'],
    ['add', { value: 1 }, 1],
  ];
  expect(() => judge(makeModel({ overwrites: ['add'] }), ...twice)).toThrow('depends on the state before it');
  expect(() => judge(makeModel({ apply: { get: (_, state) => state.values.push(0) } }), ['get', {}, 1])).toThrow(
    'changed the state',
  );
  let count = 0;
  expect(() => judge(makeModel({ apply: { get: () => (count += 1) } }), ['get', {}, 0])).toThrow(
    'for the same state and input',
  );
});

test('a model may throw on the input of a declined or open call, but not on that of an answered one', () => {
  const model = makeModel({ partition: ({ key }) => key.length });
  expect([null, { isDeclined: true }].map((end) => model.partOf({ name: 'get', input: {}, end }))).toEqual([
    undefined,
    undefined,
  ]);
  expect(() => model.partOf({ name: 'get', input: {}, end: { isDeclined: false } })).toThrow('`partition`');
  expect(model.partOf({ name: 'get', input: { key: 'ab' }, end: null })).toBe('2');
});

test('a model is read-only if none of the operations that it judges can change the state', () => {
  expect([makeModel().isReadOnly, ownModel({ state: {}, apply: { get() {} } }, offered).isReadOnly]).toEqual([
    false,
    true,
  ]);
});
