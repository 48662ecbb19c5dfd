/** What a user's rule may remember and score, and how the committee's task carries the memory from round to round. */
import { describe, expect, test } from 'vitest';
import { TaskRefused } from '../../../src/kernel/node/tasks.ts';
import { runOwnRule } from '../../../src/ml/rules/own-rule.ts';
import { checkMemory, copyMemory, decodeMemory, encodeMemory } from '../../../src/ml/rules/rule-memory.ts';
import { ruleOfRound, type WatchedMerge } from '../../../src/ml/tasks/rule-merging.ts';
import { splitState } from '../../../src/ml/tasks/stored-memory.ts';
import { contextOf } from '../federation.ts';
import { onTable, OwnRounds } from './own-rounds.ts';

const varied = () => ({
  zebra: [1, -0, Infinity, Number.NaN, 1e-320, '', 'half a pair \uD800', true, [], {}],
  apple: { floats: Float32Array.of(9, 1.5, -2).subarray(1), doubles: Float64Array.of(0.1), none: new Float32Array() },
  ['__proto__']: 3,
});

describe('a memory', () => {
  test('comes back from its bytes, and from a copy, exactly and in its order', () => {
    const memory = varied();
    for (const again of [decodeMemory(encodeMemory(memory)), copyMemory(memory)]) {
      expect(Object.entries(again)).toEqual(Object.entries(memory));
      (again as typeof memory).apple.floats.fill(7);
      expect(Object.entries(memory)).toEqual(Object.entries(varied()));
    }
  });

  test.each([Float32Array, Float64Array])('stores only the numbers of a view, wherever it lies (%#)', (Floats) => {
    const numbers = [1.5, -2, Number.NaN, 4, 5];
    const whole = Floats.from(numbers);
    for (let begin = 0; begin <= numbers.length; begin += 1) {
      for (let end = begin; end <= numbers.length; end += 1) {
        const expected = { part: Floats.from(numbers.slice(begin, end)), whole };
        const bytes = encodeMemory({ part: whole.subarray(begin, end), whole });
        expect(decodeMemory(bytes)).toEqual(expected);
        // The stored bytes may be a view too, at an address that no float may have.
        expect(decodeMemory(Uint8Array.of(0, ...bytes).subarray(1))).toEqual(expected);
      }
    }
  });

  test('has the same bytes whichever NaN a processor has computed', () => {
    const withBits = (high: number) => ({
      floats: new Float32Array(Uint32Array.of(high).buffer),
      doubles: new Float64Array(Uint32Array.of(1, high).buffer),
    });
    expect(encodeMemory(withBits(0xff_f8_00_01))).toEqual(encodeMemory(withBits(0x7f_f8_00_00)));
  });

  const circle: Record<string, unknown> = {};
  circle['self'] = circle;
  test.each([
    [new Map(), 'an object of the class Map at memory["a"][0]: a memory holds numbers'],
    [new Int32Array(1), 'an object of the class Int32Array at'],
    [null, 'null at'],
    [undefined, 'undefined at'],
    [() => 1, 'a function at'],
    [1n, 'a bigint at'],
    [circle, 'more than 32 levels at'],
    [new Float64Array(16 * 1024 * 1024), 'more than 128 MiB in its memory: keep less'],
    [Array.from({ length: 1_000 }).fill(Array.from({ length: 1_000 }).fill(true)), 'more than 1000000 values'],
  ])('is refused with a value that cannot be stored (%#)', (value, message) => {
    expect(() => checkMemory({ a: [value] } as never, 'the rule')).toThrow(`the rule left ${message}`);
  });

  test('is refused if its bytes are cut short, longer or of another kind', () => {
    const bytes = encodeMemory(varied());
    const cut = Array.from(bytes.keys(), (length) => bytes.subarray(0, length));
    for (const damaged of [...cut, Uint8Array.of(...bytes, 0), encodeMemory([1] as never)]) {
      expect(() => decodeMemory(damaged)).toThrow(TaskRefused);
    }
  });
});

/** Gives the sum of all that the first sender has ever sent. */
function addUp(updates, { memory, senders }) {
  const sum = (memory[senders[0].worker] ??= new Float64Array(updates[0].length));
  for (const [at, value] of updates[0].entries()) sum[at] += value;
  return sum;
}
const memoryOf = ({ latest, store }: OwnRounds) => splitState(latest.state ?? null, contextOf(store)).memory;

describe("the committee's merge", () => {
  test.each([{}, { strategy: 'fedavgm' }, { strategy: 'fedadam' }])('carries a memory beside %j', (words) => {
    const remembering = new OwnRounds({ aggregate: addUp }, words);
    remembering
      .merge({ 'worker-00': [1, 2] })
      .merge({ 'worker-01': [4, 0] })
      .merge({ 'worker-00': [1, 1] });
    expect(memoryOf(remembering)).toEqual({ 'worker-00': Float64Array.of(2, 3), 'worker-01': Float64Array.of(4, 0) });

    const told = new OwnRounds({ aggregate: ([first]) => first }, words);
    told
      .merge({ 'worker-00': [1, 2] })
      .merge({ 'worker-01': [4, 0] })
      .merge({ 'worker-00': [2, 3] });
    expect(remembering.read()).toEqual(told.read());
    expect(splitState(remembering.latest.state!, contextOf(remembering.store)).state).toEqual(
      told.latest.state ?? null,
    );
  });

  test('stores nothing for a rule that neither remembers nor scores', () => {
    const rounds = new OwnRounds({ aggregate: ([first], context) => ({ ...context }).memory && first });
    expect(rounds.options.aggregate).not.toHaveProperty('root');
    expect(Object.keys(rounds.merge({ 'worker-00': [1, 2] }).latest)).toEqual(['weights']);
  });

  test('shows a watcher the past, from which it can merge again', () => {
    const seen: WatchedMerge[] = [];
    const watching = { watchMerge: (merge) => seen.push(merge) };
    new OwnRounds({ aggregate: addUp }).merge({ a: [1, 2] }, watching).merge({ a: [1, 1] }, watching);
    const { past, result, updates, applyAgain } = seen[1]!;
    expect([seen[0]!.past.memory, past.memory, [...result]]).toEqual([{}, { a: Float64Array.of(1, 2) }, [2, 3]]);
    expect([1, 2].map(() => [...applyAgain(updates, past, () => 0)])).toEqual([
      [2, 3],
      [3, 4],
    ]);
  });

  test("lets each of an attacker's tries begin with an empty memory", () => {
    const { options, latest, store } = new OwnRounds({ aggregate: addUp });
    const input = { model: options.model, weights: latest.weights, before: null };
    const rehearse = ruleOfRound(options.aggregate as never, input, contextOf(store), 'adversary');
    const updates = [{ worker: 'a', samples: 1, delta: Float32Array.of(1, 2) }];
    expect([...rehearse(updates), ...rehearse(updates)]).toEqual([1, 2, 1, 2]);
  });
});

test('an attacker tries a rule that relies on its memory as in the first round', () => {
  const aggregate = ([first], { memory, round }) => {
    if (round === 1) memory.factors = [2];
    return first.map((value) => value * memory.factors[0]);
  };
  const failsLate = ([first], { round }) => (round === 1 ? first : null);
  const rehearse = (rule) => {
    const { options, latest, store } = new OwnRounds({ aggregate: rule });
    const input = { model: options.model, weights: latest.weights, before: null, round: 4 };
    const updates = [{ worker: 'a', samples: 1, delta: Float32Array.of(1, 2) }];
    return [...ruleOfRound(options.aggregate as never, input, contextOf(store), 'adversary')(updates)];
  };
  expect(rehearse(aggregate)).toEqual([2, 4]);
  expect(() => rehearse(failsLate)).toThrow('in round 4, returned null');
});

describe('before the run, a rule is refused', () => {
  let calls = 0;
  const doing = (act) => ({ aggregate: ([first], context) => (act(context), first) });
  test.each([
    ['that replaces its memory', (context) => (context.memory = { a: 1 }), 'change that object in place'],
    ['whose memory differs between aggregators', ({ memory }) => (memory.a = calls += 1), 'gave two results'],
    ['that fails on its own memory', ({ memory }) => (memory.a = memory.a ? new Set() : 1), 'round 2, left an object'],
    ['that scores too few numbers', ({ score }) => score([1]), 'gave score 1 values: expected an update of 2'],
    ['that scores text', ({ score }) => score([1, 'a']), 'gave score string at coordinate 1'],
  ])('%s', (_, act, message) => {
    expect(() => new OwnRounds(doing(act))).toThrow(message);
  });

  test('that scores in a private training', () => {
    const words = { ...onTable, privacy: { mechanism: 'dp-sgd', epsilon: 5 } };
    expect(
      () =>
        new OwnRounds(
          doing(({ score }) => score()),
          words,
        ),
    ).toThrow('training.privacy would not cover');
  });
});

describe('score', () => {
  const late = ([first], { round, score }) => (round < 2 ? first : [score().accuracy, ...first.slice(1)]);
  const zeros = { 'worker-00': new Float32Array(9) };

  test('needs an export if the rule does not call it in the first round', () => {
    const unannounced = new OwnRounds({ aggregate: late }, onTable).merge(zeros);
    expect(() => unannounced.merge(zeros)).toThrow('add "export const usesScore = true" to ./mine.ts');

    const rounds = new OwnRounds({ aggregate: late, usesScore: true }, { ...onTable, rootSamples: 20 }).merge(zeros);
    expect(rounds.options.aggregate).toMatchObject({ root: { samples: 20 } });
    expect(() => rounds.merge(zeros)).not.toThrow();
  });

  test('gives a model that overflows the loss Infinity', () => {
    const aggregate = ([first], { score, memory }) => ((memory.loss = score(first.map(() => Number.NaN)).loss), first);
    expect(memoryOf(new OwnRounds({ aggregate }, onTable).merge(zeros))).toEqual({ loss: Infinity });
  });

  test('says that it has no rows outside of a scenario', () => {
    const context = { round: 2, weights: new Float32Array(1), senders: [] };
    expect(() => runOwnRule('mine', { aggregate: late }, [Float32Array.of(1)], context as never)).toThrow(
      'called score, but there are no rows of a server here',
    );
  });
});
