/** The shortcuts of the judge of histories, against the search of `linearize`, which has none of them. */
import { expect, test } from 'vitest';
import type { Call } from '../../../src/checker/history/calls.ts';
import { findProjectedViolation } from '../../../src/checker/history/few-items.ts';
import { Items } from '../../../src/checker/history/items.ts';
import { ownModel } from '../../../src/checker/history/own-model.ts';
import { tokenOf } from '../../../src/checker/history/tokens.ts';
import { linearize } from '../../../src/checker/linearizability.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { randomFraction } from '../../support/random.ts';
import { applyTo, drawnHistory, findingOf, type Moment } from './histories.ts';
import { applied, findingWith, servedHistory, server, usualModels, type Usual } from './usual-models.ts';

/** The calls that were not declined. */
function callsOf(moments: readonly Moment[]): Call[] {
  const calls = new Map<string, Call>();
  let rank = 0;
  for (const [sequence, moment] of moments.entries()) {
    if ('input' in moment) calls.set(moment.call, { ...moment, node: '', at: 0, begun: rank, end: null });
    else if (moment.outcome === 'declined') calls.delete(moment.call);
    else if (moment.outcome === 'answered') {
      const value = moment.result ?? null;
      const end = { rank, at: 0, sequence, isDeclined: false, result: tokenOf(value), value };
      calls.set(moment.call, { ...calls.get(moment.call)!, end });
      rank += 1;
    }
  }
  return [...calls.values()];
}

function isOrdered<State>(calls: readonly Call[], start: State, apply: (state: State, call: Call) => Value): boolean {
  const { verdict } = linearize<State, Call, string>({
    operations: calls.map((call) => ({
      operation: call,
      result: call.end?.result ?? undefined,
      after: calls.flatMap(({ end }, index) => (end !== null && end.rank < call.begun ? [index] : [])),
    })),
    start,
    apply(before, call) {
      const state = structuredClone(before);
      return { state, result: tokenOf(apply(state, call)) };
    },
    key: tokenOf,
    sameResult: (a, b) => a === b,
    stepsMax: 10_000_000,
  });
  expect(verdict).not.toBe('unknown');
  return verdict === 'linearizable';
}

test('a store with repeated values, deletions, swaps and open calls', () => {
  const mixes = [
    ['put', 'get'],
    ['put', 'get', 'get', 'delete'],
    ['put', 'get', 'cas', 'delete'],
    ['cas', 'cas', 'get'],
  ];
  for (let index = 0; index < 1_200; index += 1) {
    const sizes = { calls: 18, clients: 2 + (index % 5), keys: 1, values: 2 + (index % 7) };
    const moments = drawnHistory({ ...sizes, names: mixes[index % 4]!, lost: 0.15, wrong: 0.1 }, randomFraction);
    const expected = isOrdered(callsOf(moments), new Map<Value, Value>(), applyTo) ? undefined : 'fail';
    expect(findingOf(moments)?.class, JSON.stringify(moments)).toBe(expected);
  }
});

test.each<Usual>([
  'queue',
  'queue with a size',
  'queue with a capacity',
  'stack',
  'list',
  'text',
  'set',
  'counter',
  'bank',
])('a %s', (usual) => {
  const model = usualModels[usual];
  const judge = ownModel(model, new Map(Object.entries(server.operations!)));
  for (let index = 0; index < 100; index += 1) {
    const moments = servedHistory(
      usual,
      { calls: 11, clients: 3, lost: 0.12, forgetsFrom: index % 16 },
      randomFraction,
    );
    const calls = callsOf(moments);
    const isSound = isOrdered<object>(calls, model.state, (state, call) => applied(model, state, call));
    expect(findingWith(usual, moments)?.class, JSON.stringify(moments)).toBe(isSound ? undefined : 'fail');
    // The judge would not come to this for a history that is so short.
    const items = new Items(
      calls,
      calls.filter(({ name }) => name !== 'read'),
    );
    if (!isSound || items.adding.size === 0) continue;
    expect(
      findProjectedViolation({ model: judge, calls, items }, calls.at(-1)!),
      JSON.stringify(moments),
    ).toBeUndefined();
  }
});
