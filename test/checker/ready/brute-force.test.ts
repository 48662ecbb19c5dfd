/** The ready checkers agree with a search through all subsets and orders of the writes of small, arbitrary histories. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { inTurn, judge, settledAt, type Kind, type TestCall, type TimedCall } from './histories.ts';

const runs = 500;

/** Up to seven overlapping calls of two clients on two values, and then the final calls. */
function histories(
  names: string[],
  result: fc.Arbitrary<Value>,
  final: fc.Arbitrary<TestCall[]>,
): fc.Arbitrary<TimedCall[]> {
  const call = fc.record({
    name: fc.constantFrom(...names),
    value: fc.constantFrom(1, 2),
    result,
    outcome: fc.constantFrom('answered', 'answered', 'answered', 'declined', 'unknown'),
    client: fc.constantFrom('c1', 'c1', 'c2'),
    span: fc.constantFrom(0, 0, 1, 3),
  });
  return fc
    .tuple(fc.array(call, { minLength: 2, maxLength: 7 }), final)
    .map(([calls, last]) => [
      ...calls.map(({ span, ...rest }, index) => ({ ...rest, from: 10 * index, to: 10 * (index + span) + index + 1 })),
      ...inTurn([], last),
    ]);
}

async function compare(
  kind: Kind,
  options: object,
  drawn: fc.Arbitrary<TimedCall[]>,
  isSound: (calls: TimedCall[]) => boolean,
): Promise<number> {
  const answers = new Set<boolean>();
  const property = fc.property(drawn, fc.nat(14), (calls, restoredAfter) => {
    const sound = isSound(calls);
    answers.add(sound);
    expect(judge(kind, calls, options, restoredAfter)).toMatch(sound ? /^(?:pass|vacuous)/u : /^fail/u);
  });
  await fc.assert(property, { numRuns: runs });
  return answers.size;
}

const isAnswered = ({ outcome = 'answered' }: TestCall): boolean => outcome === 'answered';
const precedes = (a: TimedCall, b: TimedCall): boolean => isAnswered(a) && a.to < b.from;
const readsIn = (calls: TimedCall[]): TimedCall[] => calls.filter((call) => call.name === 'read' && isAnswered(call));
const finalRead = (results: fc.Arbitrary<Value>) => results.map((result) => [{ name: 'read', result }]);

/** Every set of writes that a read may reflect. */
function viewsOf(read: TimedCall, calls: TimedCall[], isPromised: (write: TimedCall) => boolean): TimedCall[][] {
  let views: TimedCall[][] = [[]];
  for (const write of calls) {
    if (write.name === 'read' || write.outcome === 'declined' || write.from > read.to) continue;
    const grown = views.map((view) => [...view, write]);
    views = precedes(write, read) && isPromised(write) ? grown : [...views, ...grown];
  }
  return views;
}

function ordersOf(writes: TimedCall[]): TimedCall[][] {
  if (writes.length === 0) return [[]];
  return writes
    .filter((first) => !writes.some((other) => precedes(other, first)))
    .flatMap((first) => ordersOf(writes.filter((other) => other !== first)).map((rest) => [first, ...rest]));
}

test.each([
  ['set', {}, (read: TimedCall) => read.from > settledAt],
  ['set', { staleReads: false }, () => true],
  ['set session', {}, ({ client = 'c1' }: TimedCall, write: TimedCall) => client === write.client],
] as const)('%s with %j', async (kind, options, isPromised) => {
  const lists = fc.subarray([1, 2]);
  const isExplained = (read: TimedCall, calls: TimedCall[], item: number): boolean =>
    viewsOf(
      read,
      calls.filter(({ value }) => value === item),
      (write) => isPromised(read, write),
    )
      .flatMap(ordersOf)
      .some((order) => (order.at(-1)?.name === 'add') === (read.result as number[]).includes(item));
  const isSound = (calls: TimedCall[]): boolean =>
    readsIn(calls).every((read) => isExplained(read, calls, 1) && isExplained(read, calls, 2));
  expect(
    await compare(kind, options, histories(['add', 'add', 'remove', 'read'], lists, finalRead(lists)), isSound),
  ).toBe(2);
});

test.each([true, false])('counter with staleReads: %s', async (staleReads) => {
  const totals = fc.integer({ min: -1, max: 3 });
  const isSound = (calls: TimedCall[]): boolean =>
    readsIn(calls).every((read) => {
      const sums = viewsOf(read, calls, () => !staleReads || read.from > settledAt).map((view) =>
        view.reduce((sum, { name, value }) => sum + Number(value) * (name === 'add' ? 1 : -1), 0),
      );
      const total = Number(read.result);
      return read.from > settledAt ? sums.includes(total) : Math.min(...sums) <= total && total <= Math.max(...sums);
    });
  const drawn = histories(['add', 'add', 'subtract', 'read'], totals, finalRead(totals));
  expect(await compare('counter', { staleReads }, drawn, isSound)).toBe(2);
});

test('read-your-writes of a register', async () => {
  const values = fc.constantFrom(null, 1, 2);
  const isSound = (calls: TimedCall[]): boolean =>
    readsIn(calls).every((read) => {
      const views = viewsOf(read, calls, ({ client }) => client === (read.client ?? 'c1'));
      const lasts = views.flatMap(ordersOf).map((order) => order.at(-1));
      return lasts.some((last) => last === undefined || (last.name === 'put' ? last.value : null) === read.result);
    });
  const drawn = histories(['put', 'put', 'delete', 'read'], values, finalRead(values));
  expect(await compare('store session', {}, drawn, isSound)).toBe(2);
});

test('queue', async () => {
  /** Tries every way to give each dequeue an enqueue of its own. */
  const canMatch = ([pop, ...pops]: TimedCall[], pushes: TimedCall[]): boolean => {
    if (pop === undefined) return !pushes.some(isAnswered);
    if ((!isAnswered(pop) || pop.result === null) && canMatch(pops, pushes)) return true;
    return pushes
      .filter((push) => !isAnswered(pop) || (push.value === pop.result && push.from < pop.to))
      .some((push) =>
        canMatch(
          pops,
          pushes.filter((other) => other !== push),
        ),
      );
  };
  const named = (calls: TimedCall[], wanted: string): TimedCall[] =>
    calls.filter(({ name, outcome }) => name === wanted && outcome !== 'declined');
  const drains = fc
    .array(fc.constantFrom(1, 2), { maxLength: 3 })
    .map((items) => [...items, null].map((result) => ({ name: 'pop', result })));
  const drawn = histories(['push', 'push', 'pop'], fc.constantFrom(null, 1, 2), drains);
  expect(await compare('queue', {}, drawn, (calls) => canMatch(named(calls, 'pop'), named(calls, 'push')))).toBe(2);
});

test('three replicas with Lamport clocks raise no alarm, although an earlier write may win', async () => {
  type Stamp = { readonly time: number; readonly isPresent: boolean };
  const later = (a: Stamp, b: Stamp): Stamp => (a.time > b.time ? a : b);
  const steps = fc.array(fc.tuple(fc.constantFrom('add', 'remove', 'read', 'merge'), fc.nat(2)), { minLength: 6 });
  const property = fc.property(steps, (drawn) => {
    const replicas: Stamp[] = [0, 1, 2].map(() => ({ time: 0, isPresent: false }));
    const calls: TestCall[] = [];
    for (const [name, index] of drawn) {
      const own = replicas[index]!;
      if (name === 'merge') replicas[index] = later(own, replicas[(index + 1) % 3]!);
      else calls.push({ name, node: `n-0${index}`, value: 1, result: own.isPresent ? [1] : [] });
      if (name === 'add' || name === 'remove') {
        replicas[index] = { time: Math.floor(own.time) + 1 + index / 4, isPresent: name === 'add' };
      }
    }

    const history = inTurn(calls, [{ name: 'read', result: replicas.reduce(later).isPresent ? [1] : [] }]);
    expect(judge('set', history)).toMatch(/^(?:pass|vacuous)/u);
    expect(judge('set session', history, { sticky: true })).toMatch(/^(?:pass|vacuous)/u);
  });
  await fc.assert(property, { numRuns: runs });
});
