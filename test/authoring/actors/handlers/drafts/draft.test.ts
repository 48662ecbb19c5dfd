/** What drafts and views promise beside the behaviour of JavaScript: their errors, their stored form and their cost. */
import { inspect } from 'node:util';
import { describe, expect, expectTypeOf, test } from 'vitest';
import { encode, type Value } from '../../../../../src/kernel/codec.ts';
import { toPlain } from '../../../../../src/kernel/values/rich-values.ts';
import { capturePrinted } from '../../../../support/printed.ts';
import { stepping, type Node } from './stepping.ts';

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);
const stateOf = (size: number) => ({
  log: numbers(size).map((n) => ({ n, bytes: Uint8Array.of(n) })),
  map: new Map(numbers(size).map((n) => [n, { n }])),
  set: new Set(numbers(size)),
  floats: new Float32Array(100),
  other: null as unknown,
});
type State = ReturnType<typeof stateOf>;
const inPlace = /cannot be changed in place.*node\.draft/u;

describe.each([3, 100])('with %i items', (size) => {
  test.each<[RegExp, (node: Node<State>, message: Set<number>) => unknown]>([
    [inPlace, ({ state }) => (state as State).map.set(1, { n: 1 })],
    [inPlace, ({ state }) => ((state as State).map.get(1)!.n = 2)],
    [inPlace, ({ state }) => (state as State).set.clear()],
    [inPlace, ({ state }) => (state as State).log.pop()],
    [inPlace, (_, message) => message.add(2)],
    [inPlace, (node, _, set = new Set<number>()) => [node.set({ set }), set.add(1)]],
    [/typed array.*through node\.draft/u, ({ state }) => (state.floats[70] = 1)],
    [/typed array.*through node\.draft/u, ({ state }) => state.log[1]!.bytes.fill(9)],
    [/an Object cannot be a key.*id/u, ({ draft }) => draft.set.add({} as never)],
    [/an Array cannot be a key/u, ({ draft }) => (draft.other = new Map([[[], 1]]))],
    [/no field "lag": did you mean "log"/u, ({ draft }) => Object.assign(draft, { lag: 1 })],
    [/cannot be deleted/u, ({ draft }) => delete draft.other],
    [/"other" holds undefined/u, ({ draft }) => (draft.other = undefined)],
    [/"pattern" holds a RegExp/u, (node) => node.set({ other: { pattern: /a/u } })],
    [/"other" holds a Cache/u, ({ draft }) => (draft.other = new (class Cache extends Map {})())],
    [/"log" has a gap/u, ({ draft }) => (draft.log.length += 1)],
    [/"__proto__": use a Map/u, ({ draft }) => Reflect.set(draft.log[0]!, '__proto__', {})],
    [/contains itself/u, ({ draft }) => (draft.other = [draft])],
    [/a Map has no field "a"/u, ({ draft }) => Object.assign(draft.map, { a: 1 })],
    [/structuredClone cannot copy.*node\.state/u, ({ state }) => structuredClone(state.map)],
  ])('a mistake throws %s (%#)', (advice, mistake) => {
    const actor = stepping(stateOf(size));
    expect(() => actor.step(mistake, toPlain(new Set([1])))).toThrow(advice);
    expect(encode(toPlain(actor.state()))).toEqual(encode(toPlain(stateOf(size))));
  });

  test('collections pass for real ones', () => {
    const call = (owner: object, name: string, ...given: unknown[]): unknown =>
      Reflect.get(owner, name)?.apply(owner, given);
    const facts = ({ log, map, set }: Node<State>['state']): unknown[] => [
      [Array.isArray(log), map instanceof Map, set instanceof Set, String(map), { ...map }],
      [JSON.stringify({ log, map }), inspect(map), inspect(set), call(map.keys(), 'toArray')],
      [call(set, 'union', new Set([-1])), call(new Set([1, -1]), 'intersection', set), call(set, 'isSubsetOf', map)],
    ];
    let seen: unknown[] = [];
    stepping(stateOf(size)).step(({ state, draft }) => (seen = [facts(state), facts(draft)]));
    expect(seen).toEqual([facts(stateOf(size)), facts(stateOf(size))]);
  });
});

test('the types of node.state are read-only, and those of node.draft are the declared ones', () => {
  expectTypeOf<Node<State>['state']['map']>().toEqualTypeOf<ReadonlyMap<number, { readonly n: number }>>();
  expectTypeOf<Node<State>['state']['set']>().toEqualTypeOf<ReadonlySet<number>>();
  expectTypeOf<Node<State>['draft']['map']>().toEqualTypeOf<State['map']>();
});

test('a draft ends with its step', () => {
  let kept = stateOf(0);
  stepping(stateOf(1)).step(({ draft }) => (kept = draft));
  expect(() => kept.set.add(1)).toThrow('lasts for one step');
});

test('the draft has its own copy of a part of a message or of node.state', () => {
  const actor = stepping({ jobs: [] as { tries: number }[], seen: new Set([1]), copy: new Set<number>() });
  const sent = actor.step(
    (node, job: { tries: number }) => {
      node.draft.jobs.push(job);
      node.draft.jobs[0]!.tries += 1;
      node.set({ copy: node.state.seen });
      node.draft.copy.add(2);
      node.send('holder-01', 'Carry', { value: [job, node.draft.jobs.indexOf(job)] });
    },
    { tries: 0 },
  );
  expect(sent).toEqual([[{ tries: 0 }, 0]]);
  expect(actor.state()).toEqual({ jobs: [{ tries: 1 }], seen: new Set([1]), copy: new Set([1, 2]) });
});

describe.each([Uint8Array, Float32Array])('a typed array of node.state (%#)', (Kind) => {
  type Numbers = Uint8Array | Float32Array;
  const holdersOf = (...values: number[]) => ({
    source: Kind.of(1, 2) as Numbers,
    field: Kind.from(values) as Numbers,
    inner: { field: Kind.from(values) as Numbers },
    list: [Kind.from(values) as Numbers],
    map: new Map<number, Numbers>([[0, Kind.from(values)]]),
  });

  test.each([
    ['not read', () => {}, [1, 2]],
    ['read back', (array: () => Numbers) => expect([...array()]).toEqual([1, 2]), [1, 2]],
    ['changed', (array: () => Numbers) => array().fill(9, 1), [1, 9]],
  ])('stays as a copy where the draft was given it, and it is then %s', (_, use, values) => {
    const actor = stepping(holdersOf(0));
    actor.step((node) => {
      const source = node.state.source as Numbers;
      const { draft } = node;
      draft.field = source;
      draft.inner.field = source;
      draft.list[0] = source;
      draft.map.set(0, source);
      for (const read of [() => draft.field, () => draft.inner.field, () => draft.list[0]!, () => draft.map.get(0)!]) {
        use(read);
      }
    });
    expect(actor.state()).toEqual(holdersOf(...values));
  });
});

test.each(
  [5n, [new Map([[1, 2]])], Int16Array.of(1), { $rich: 'Set', items: [] }, toPlain(1n)].map((value) => [value]),
)('a plain state takes %o by set and by draft', (value) => {
  const actor = stepping({ a: null as unknown, b: null as unknown });
  actor.step((node) => node.set({ a: value }));
  actor.step(({ draft }) => (draft.b = value));
  actor.checkpoint();
  expect(actor.step(({ state, send }) => send('holder-01', 'Carry', { value: state }))).toEqual([
    { a: value, b: value },
  ]);
});

test('a small state has one stored form, however it came about', () => {
  const actor = stepping(stateOf(200));
  actor.step(({ draft }) => {
    draft.log.length = 3;
    for (const key of numbers(200).slice(3)) for (const table of [draft.map, draft.set]) table.delete(key);
  });
  expect(actor.stored()).toEqual(toPlain(stateOf(3)));
});

function objectsIn(value: Value, found = new Set<object>()): Set<object> {
  if (typeof value !== 'object' || value === null) return found;
  for (const part of Object.values(value)) objectsIn(part, found);
  return found.add(value);
}

test('a step on large collections makes few new parts', () => {
  const actor = stepping(stateOf(3_000));
  const before = objectsIn(actor.stored());
  actor.step((node) => {
    const { log, map, set } = node.draft;
    log.splice(0, 2);
    log.length -= 50;
    log.push(node.state.log[1_000]!);
    map.get(2_000)!.n += 1;
    set.delete(7);
  });
  const made = [...objectsIn(actor.stored())].filter((part) => !before.has(part));
  expect(made.flatMap((part) => Object.keys(part)).length).toBeLessThan(400);
});

test('a queue that is used for long stays small', () => {
  const actor = stepping({ list: numbers(70), set: new Set(numbers(70)) });
  for (let round = 0; round < 40; round += 1) {
    actor.step(({ draft: { list, set } }) => {
      for (const item of list.splice(0, 35)) {
        list.push(item);
        if (set.delete(item)) set.add(item);
      }
    });
  }
  expect([actor.state().list, [...actor.state().set]]).toEqual([numbers(70), numbers(70)]);
  expect(actor.stored()).toMatchObject({ list: { height: 1 }, set: { height: 1 } });
});

test('a new Map is not converted again at each read of node.state', () => {
  let conversions = 0;
  const counted = Object.freeze({
    get n() {
      return (conversions += 1);
    },
  });
  const actor = stepping(stateOf(0));
  actor.step((node) => {
    const map = (node.draft.map = new Map([[0, counted]]));
    while (node.state.map.size < 500) map.set(map.size, Object.freeze({ n: 0 }));
  });
  expect([actor.state().map.size, conversions < 100]).toEqual([500, true]);
});

test.each([true, false])('a change of an object with two places is warned of, while both are there: %s', (stays) => {
  const printed = capturePrinted();
  const actor = stepping(stateOf(1), `aliasing-${stays}`);
  actor.step(({ draft }) => (draft.other = draft.map.get(0)));
  if (!stays) actor.step(({ draft }) => (draft.other = null));
  expect(printed()).toBe('');
  actor.step(({ draft }) => (draft.map.get(0)!.n += 1));
  expect(printed().includes('an object in "map" that was put in two places')).toBe(stays);
});

const jobOf = (id: number) => ({ id, acks: new Set<number>(), body: { bytes: Uint8Array.of(0) } });
type Job = ReturnType<typeof jobOf>;
const jobsOf = () => ({ log: [] as Job[], byId: new Map<number, Job>() });

describe.each(['new', 'received'])('a %s entry in a log and in a Map', (source) => {
  test.each<[string, (job: Job, state: ReturnType<typeof jobsOf>) => unknown]>([
    ['field', (job) => (job.id = 2)],
    ['part', (job) => job.acks.add(1)],
    ['bytes', (job) => job.body.bytes.fill(1)],
    ['removed', (job, { byId }) => byId.delete(1) && job.acks.add(1)],
    ['search', (job, { log }) => log.indexOf(job)],
  ])('gets a warning once its two places matter: %s', (name, use) => {
    const printed = capturePrinted();
    const actor = stepping(jobsOf(), `${source}-${name}`);
    actor.step(
      (node, received: Job) => {
        const job = source === 'new' ? jobOf(1) : received;
        node.draft.log.push(job);
        node.draft.byId.set(node.state.log.length, job);
      },
      toPlain(jobOf(1)),
    );
    actor.step(({ draft }) => draft.byId.get(1)!.body.bytes[0]);
    expect(printed()).toBe('');
    actor.step(({ draft }) => use(draft.byId.get(1)!, draft));
    expect(printed()).toContain('"byId" that was put in two places');
  });
});

describe.each([4, 70])('an item of node.state, one of %i,', (size) => {
  type Jobs = Node<{ jobs: object[]; seen: Set<number> }>;
  test.each<[string, (node: Jobs, job: object) => unknown]>([
    ['after a set', (node, job) => node.set({ jobs: node.state.jobs.filter((other) => other !== job) })],
    ['in the draft', ({ draft: { jobs } }, job) => jobs.splice(jobs.indexOf(job), 1)],
  ])('is found %s', (_, remove) => {
    for (const part of [1, 1n, new Set([1]), Uint8Array.of(1)]) {
      const actor = stepping({ jobs: numbers(size).map((id): object => ({ id, part })), seen: new Set<number>() });
      actor.step((node) => node.state.jobs.slice(1, -1).forEach((job) => remove(node, job)));
      expect(actor.state().jobs).toEqual([0, size - 1].map((id) => ({ id, part })));
    }
  });
});

test.each([1, 1n])('a state with %o has real values, and bytes that a step may change in place', (n) => {
  const first = { n, key: { n, bytes: Uint8Array.of(0) }, log: numbers(70).map(() => ({ n })) };
  const actor = stepping(first);
  for (let round = 0; round < 3; round += 1) {
    const before = actor.stored();
    const encoded = encode(before);
    actor.step((node) => {
      const entry = { n };
      node.state.key.bytes[0]! += 1;
      node.set({ log: [...first.log, entry] });
      node.state.key.bytes[0]! += 1;
      expect([node.state.log.indexOf(entry), structuredClone(node.state).n]).toEqual([70, n]);
    });
    expect(encode(before)).toEqual(encoded);
    if (round === 1) actor.checkpoint();
  }
  expect(actor.state().key).toEqual({ n, bytes: Uint8Array.of(6) });
});
