/** What a strategy may declare, and which values its functions may return. */
import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import { makeFlatModel } from '../../../src/ml/own-jobs/tensors.ts';
import {
  countOtherNumbers,
  hasPersonalModels,
  hasSharedPredictor,
  placeSums,
  sendsUpdate,
} from '../../../src/ml/strategies/algorithm.ts';
import { Answer } from '../../../src/ml/strategies/answer.ts';
import { definitionIn } from '../../../src/ml/strategies/checks.ts';
import { listDeclaredNames, readDeclarations } from '../../../src/ml/strategies/declarations.ts';
import { copyValues, parseValues, pickValues } from '../../../src/ml/strategies/values.ts';

const idle = () => ({});
const declare = (parts: object) => readDeclarations('mine', { local: idle, combine: idle, ...parts }, { outputs: 3 });
const namesOf = (count: number) => Array.from({ length: count }, (_, at) => `name${at}`);
const model = makeFlatModel(2);

describe('the declarations of a strategy', () => {
  it('send the update and weigh by rows, unless they say otherwise', () => {
    expect(declare({})).toMatchObject({ weighs: 'rows', sums: [{ name: 'update', shape: 'model' }] });
    expect(declare({ replies: ['a'], weighs: 'equally' })).toMatchObject({ weighs: 'equally', sums: [] });
  });

  it("place the update first in a vector, then the sums of the model's shape, and then the others by name", () => {
    const algorithm = declare({ sums: ({ outputs }) => ({ b: [outputs, 2], z: 'model', a: [], update: 'model' }) });
    const places = placeSums(algorithm, model).map(({ name, offset, length }) => `${name} ${offset}+${length}`);
    expect(places).toEqual(['update 0+2', 'z 2+2', 'a 4+1', 'b 5+6']);
    expect(countOtherNumbers({ algorithm }, model)).toBe(7);
    expect([algorithm, declare({ sums: ['a'] })].map((one) => sendsUpdate({ algorithm: one }))).toEqual([true, false]);
  });

  it.each([
    { serverState: ['a'], broadcast: ['a'] },
    { workerState: namesOf(64) },
    { local: undefined, serverState: ['a'] },
    { combine: undefined, workerState: ['a'] },
  ])('are accepted in case %#', (parts) => {
    expect(() => declare(parts)).not.toThrow();
  });

  it.each([
    [{ state: [] }, 'is no part'],
    [{ start: 1 }, 'must be a function'],
    [{ weighs: 'evenly' }, 'weighs must be'],
    [{ workerState: namesOf(65) }, 'different names'],
    [{ replies: ['a', 'a'] }, 'different names'],
    [{ replies: ['a', '1b'] }, 'different names'],
    [{ replies: ['__proto__'] }, 'different names'],
    [{ sums: { update: [2] } }, 'take another name'],
    [{ sums: { a: { $b: [1] } } }, 'the shape of the sum'],
    [{ workerState: ['a'], broadcast: ['a'] }, 'two kinds of state'],
    [{ addressed: ['a'], serverState: ['a'] }, 'two kinds of state'],
    [{ serverState: ['mean'] }, 'get or return it already'],
    [{ replies: ['from'] }, 'every reply has from'],
    [{ replies: ['samples'] }, 'every reply has samples'],
    [{ replies: ['a'], sums: ['b'] }, 'both sums and replies'],
    [{ sums: [] }, 'send nothing'],
    [{ local: undefined, sums: ['update', 'a'] }, 'add local'],
    [{ local: undefined, workerState: ['a'] }, 'add local'],
    [{ local: undefined, addressed: ['a'] }, 'add local'],
    [{ combine: undefined, sums: ['a'] }, 'add combine'],
    [{ combine: undefined, serverState: ['a'] }, 'add combine'],
    [{ combine: undefined, broadcast: ['a'] }, 'add combine'],
    [{ combine: undefined, addressed: ['a'] }, 'add combine'],
  ])('are refused with %j', (parts, reason) => {
    expect(() => declare(parts)).toThrow(reason);
  });

  it('list each name with its kind, so that a state cannot be passed off as a reply', () => {
    expect(listDeclaredNames(declare({ workerState: ['a'] }))).toEqual(['sums update', 'workerState a']);
    expect(listDeclaredNames(declare({ replies: ['a'] }))).toEqual(['replies a']);
  });

  it.each([
    [{ workerState: ['a'] }, false, false],
    [{ workerState: ['personal'] }, true, false],
    [{ predict: idle, broadcast: ['a'] }, false, true],
    [{ predict: idle, workerState: ['a'] }, true, false],
    [{ predict: idle, addressed: ['a'] }, true, false],
  ])('tell whose model is scored in case %#', (parts, isPersonal, isShared) => {
    const strategy = { algorithm: declare(parts) };
    expect([hasPersonalModels(strategy), hasSharedPredictor(strategy)]).toEqual([isPersonal, isShared]);
  });
});

describe('the definition of a strategy of steps', () => {
  it.each([
    [{ serverRate: 0 }, { serverRate: -1 }],
    [{ serverState: namesOf(8) }, { serverState: namesOf(9) }],
    [{ workerState: ['a', 'b'] }, { workerState: ['a', 'a'] }],
    [{ serverState: ['a'], broadcast: 'a' }, { broadcast: 'b' }],
    [{ reports: true, afterTraining: idle }, { afterTraining: undefined }],
    [{ options: { a: 1, b: { default: 2 } } }, { options: { a: 1, b: {} } }],
    [{ optimizer: 'adam' }, { optimizer: 'lion' }],
    [{ serverStep: idle }, { serverstep: idle }],
  ])('may be %j, but not with %j', (definition, mistake) => {
    expect(definitionIn('mine', { default: definition })).toBe(definition);
    expect(() => definitionIn('mine', { default: { ...definition, ...mistake } })).toThrow('expected');
  });
});

describe('the answer of a step', () => {
  const answerOf = (result: unknown) => new Answer({ name: 'mine' }, 'step', model, ['a', 'state'], () => result);

  it.each([[[1, -4]], [Float32Array.of(1, -4)]])('has the vector %j only within a bound above 4', (a) => {
    expect([...answerOf({ a }).vector('a', new Float32Array(2), 5)]).toEqual([1, -4]);
    expect(() => answerOf({ a }).vector('a', undefined, 4)).toThrow('-4 in a[1]');
  });

  it.each([{ a: [1, 2, 3] }, { a: [1, '2'] }, { a: [1, 1e39] }, { a: [1, 2], b: 1 }])('%j is refused', (result) => {
    expect(() => answerOf(result).vector('a')).toThrow('strategy mine: step returned');
  });

  it('has the state in its declared order, and keeps a vector that it does not return', () => {
    const given = { x: Float32Array.of(1, 2), y: Float32Array.of(3, 4) };
    expect(
      answerOf({ state: { x: [5, 6] } })
        .state(['y', 'x'], given)
        .join(' '),
    ).toBe('3,4 5,6');
  });
});

describe('the values of a strategy', () => {
  const nest = (depth: number): unknown => (depth === 0 ? 1 : { a: nest(depth - 1) });
  const stored = (values: number[], more = {}) => ({
    $tensor: new Uint8Array(Float32Array.from(values).buffer),
    shape: [values.length],
    isInteger: false,
    ...more,
  });

  it('are copied whole, and share no memory with the original', () => {
    const floats = Float32Array.of(1, 2);
    const copy = copyValues({ a: [floats, undefined, 'x', false], b: Int32Array.of(3) });
    floats.fill(9);
    expect(copy).toEqual({
      a: [{ shape: [2], values: Float32Array.of(1, 2) }, null, 'x', false],
      b: { shape: [1], values: Float32Array.of(3), isInteger: true },
    });
    expect(copyValues(nest(16))).toEqual(nest(16));
  });

  it.each([
    [{ a: [Number.NaN] }, 'NaN as a[0]'],
    [{ a: Float32Array.of(Infinity) }, 'Infinity in a'],
    [{ a: new Map() }, 'a value holds'],
    [{ a: { $tensor: 1 } }, 'not allowed'],
    [nest(17), 'more than 16 deep'],
  ])('are refused in case %#', (values, reason) => {
    expect(() => copyValues(values)).toThrow(reason);
  });

  it.each([
    [[1], 'no values by name'],
    [stored([1]), 'no values by name'],
    [{ a: stored([Number.NaN]) }, 'NaN'],
    [{ a: stored([1], { shape: [2] }) }, 'needs 2'],
    [{ a: stored([0.5], { isInteger: true }) }, 'whole numbers'],
    [{ a: stored([1], { $tensor: new Uint8Array(5) }) }, 'damaged'],
    [{ a: new Uint8Array(4) }, 'bytes or nesting'],
    [{ a: { '': 1 } }, 'a name'],
    [nest(17), 'bytes or nesting'],
  ])('that a liar has sent are found wrong in case %#', (value, reason) => {
    expect(parseValues(encode(value))).toEqual(expect.stringContaining(reason));
  });

  it('are picked from the first record that has them, even if that has null or 0', () => {
    const records = [undefined, { a: null, b: 0, c: undefined }, { a: 1, b: 2, c: 3, d: 4 }];
    expect(pickValues(['a', 'b', 'c', 'toString'], ...records)).toEqual({ a: null, b: 0, c: 3, toString: null });
  });
});
