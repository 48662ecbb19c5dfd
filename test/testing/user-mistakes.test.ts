/** Mistakes in users' data and declarations, and mistakes in functions that show only late. */
import { configureGlobal } from 'fast-check';
import { act, Count, defineRole, protocol, role, roleSetup, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { actorModel } from '../../src/checker/actors/actor-model.ts';
import { nodesOf } from '../../src/checker/actors/system.ts';
import { fc } from '../../src/testing/fast-check.ts';
import { capturePrinted } from '../support/printed.ts';
import { training } from './training-sites.ts';
import { checked, simulated, wire, type Untyped } from './user-sites.ts';

const counting = (parts: object): object => ({
  init: () => [{ n: 0 }],
  actions: ({ n }: Untyped) => (n < 2_500 ? ['add'] : []),
  next: ({ n }: Untyped) => ({ n: n + 1 }),
  properties: [{ name: 'small', kind: 'always', holds: ({ n }: Untyped) => n < 2_400 }],
  ...parts,
});
const property = (kind: string, answer: unknown): object => ({ name: 'wish', kind, holds: () => answer });

test.each([
  [
    { next: (state: Untyped) => (state.n === 2_300 ? Object.assign(state, { n: 0 }) : { n: state.n + 1 }) },
    /^crash .*`next`.* in place/u,
  ],
  [
    { next: ({ n }: Untyped) => (n === 2_300 ? undefined : { n: n + 1 }) },
    /^crash .*`next` of the model returned undefined/u,
  ],
  [{ fingerprint: ({ n }: Untyped) => String(n) }, /^crash .*`fingerprint` of the model wrote no word/u],
  [{ next: () => ({ seen: [new Set()] }) }, /^crash .*"state.seen\[0\]" holds a Set.*`fingerprint`/u],
  [{ properties: [property('Always', true)] }, /`kind` of the expectation "wish" is "Always": write 'always'/u],
  [{ properties: [property('always', 'no')] }, /"wish" returned "no": it must return true or false/u],
  [{ properties: [property('eventually', [])] }, /"wish" returned an Array/u],
  [
    { properties: [property('sometimes', true), property('sometimes', false)] },
    /two expectations have the name "wish"/u,
  ],
  [{ actionText: undefined }, /^fail 2401 /u],
])('a model with %o', async (parts, message) => {
  for (const order of ['bfs', 'dfs']) {
    expect(await checked(() => counting(parts), order).catch(String)).toMatch(message);
  }
});

const always = (holds: (state: Untyped) => boolean): object[] => [{ name: 'wish', kind: 'always', holds }];

test.each<[string, Untyped, RegExp]>([
  ['holds', { properties: always(({ list }) => list.sort()[0] === 1) }, /^pass 2501$/u],
  [
    'holds, which must hide no violation',
    {
      properties: always(({ n, list }) => [n < 2_400 || list[0] === 1, list.sort()][0]),
    },
    /^fail 2401 /u,
  ],
  [
    'next',
    {
      next: ({ n, list }: Untyped) => ({
        n: n + 1,
        list: list.sort((a: number, b: number) => (n % 2 ? b - a : a - b)),
      }),
      properties: always(({ n, list }) => list[n % 2] === 2),
    },
    /^pass 2501$/u,
  ],
  [
    'actions',
    {
      actions: ({ n, list }: Untyped) => (n === 0 ? [list.sort().indexOf(1)] : []),
      next: ({ list }: Untyped, at: number) => ({ n: list[at], list }),
      properties: always(({ n }) => n < 2),
    },
    /^pass 2$/u,
  ],
])('a model may reorder an array in %s', async (_, parts, result) => {
  capturePrinted();
  const listed = { init: () => [{ n: 0, list: [2, 1] }], next: (state: Untyped) => ({ ...state, n: state.n + 1 }) };
  for (const order of ['bfs', 'dfs']) {
    expect(await checked(() => counting({ ...listed, ...parts }), order)).toMatch(result);
  }
});

test('a checked chart and a predicate may sort in place', async () => {
  const takeLeast = act(({ context }: Untyped) => ({ context: { least: context.list.sort()[0] } }));
  const chart: Untyped = {
    context: ({ input }: Untyped) => ({ peers: input.config.known.box.sort(), list: [2, 1], least: 1 }),
    initial: 'waiting',
    states: { waiting: { after: { 1: { target: 'sorted', actions: takeLeast } } }, sorted: {} },
  };
  const machine = roleSetup().createMachine(chart);
  const box = defineRole({ name: 'box', about: '', protocols: [wire], knows: ['box'], tasks: [], machine });
  const isLeast = ({ context }: Untyped): boolean => context.list.sort()[0] === context.least;
  expect(
    await checked(() =>
      actorModel({
        nodes: nodesOf([{ role: box, count: 2 }]),
        network: 'unordered',
        budgets: { firings: 2 },
        predicates: [{ name: 'least', kind: 'always', holds: (view) => isLeast(view.chart('box-00')) }],
      }),
    ),
  ).toBe('pass 4');
});

test('a `next` that changes an action that all states share is named', async () => {
  const printed = capturePrinted();
  const action = { left: 1 };
  await checked(() =>
    counting({ actions: () => [action], next: (_: unknown, taken: Untyped) => (taken.left-- > 0 ? { n: 1 } : null) }),
  );
  expect(printed()).toContain('`next` of the model changed its action in place');
});

function sending(name: string, box: Schema.Top, value: unknown): Promise<string> {
  const spoken = protocol('boxes', { messages: { Hello: { box } }, observations: { read: { box } } });
  return simulated([
    role(name, {
      protocol: spoken,
      start: (node) => node.send(node.self, 'Hello', { box: value }),
      on: { Hello: (message, node) => node.observe('read', message) },
    }),
  ]);
}

const inner = Schema.Struct({ n: Count });

test.each<[string, Schema.Top, (part: object) => unknown, string]>([
  ['struct', inner, (part) => part, 'box.pin'],
  ['array', Schema.Array(inner), (part) => [{ n: 0 }, part], 'box.1.pin'],
  ['tuple', Schema.Tuple([Count, inner]), (part) => [0, part], 'box.1.pin'],
  ['union', Schema.Union([Schema.Null, Schema.Struct({ pin: Count }), inner]), (part) => part, 'box.pin'],
  [
    'tagged-union',
    Schema.Union([
      Schema.Struct({ type: Schema.Literal('a'), n: Count, pin: Schema.String }),
      Schema.Struct({ type: Schema.Literals(['b', 'c']), n: Count }),
    ]),
    (part) => ({ type: 'c', ...part }),
    'box.pin',
  ],
  ['record', Schema.Record(Schema.String, inner), (part) => ({ any: part }), 'box.any.pin'],
  [
    'suspension',
    Schema.Struct({ more: Schema.optional(Schema.suspend(() => inner)) }),
    (more) => ({ more }),
    'box.more.pin',
  ],
  ['map', Schema.ReadonlyMap(Count, Schema.Struct({ n: Count })), (item) => new Map([[1, item]]), 'box.*.pin'],
])('an undeclared field in a %s is named once, without its value', async (name, schema, around, path) => {
  const printed = capturePrinted();
  await sending(name, schema, around({ n: 1 }));
  expect(printed()).toBe('');
  expect(await sending(name, schema, around({ n: 1, pin: 'secret' }))).toMatch(/^pass/u);
  expect(printed()).toBe(
    ['message Hello', 'observation read']
      .map(
        (what) =>
          `warning: the ${what} of the role ${name} has the undeclared field "${path}": add it to the schema, or leave it out\n`,
      )
      .join(''),
  );
});

test.each([
  [Schema.BigInt, /^pass/u],
  [Schema.Unknown, /^pass/u],
  [Count, /^crash .*Expected number at \["box"\]\["amount"\]/u],
])('a BigInt is sent where its schema allows it, and else named: %#', async (amount, verdict) => {
  expect(await sending('payer', Schema.Struct({ amount }), { amount: 1n })).toMatch(verdict);
});

test.each([
  ['bx', 'did you mean "box"?'],
  ['worker', 'add the role'],
])('knows: %s is no role of the scenario', async (name, remedy) => {
  const printed = capturePrinted();
  await simulated([role('box', { protocol: wire, knows: ['box', name] })]);
  expect(printed().match(/knows "\w+"/gu)).toEqual([`knows "${name}"`]);
  expect(printed()).toContain(remedy);
});

test('a training fails if every evaluation does', async () => {
  const result = await training((name, right) =>
    name !== 'evaluate'
      ? right
      : (weights: Untyped, batch: Untyped) => {
          if (weights.w[0] < 0.98) throw new Error('planted');
          return right(weights, batch);
        },
  );
  expect(result).toMatch(/^fail .*every evaluation failed: .*planted/u);
});

test('a training fails if its last evaluation does, because its figures would be those of an earlier model', async () => {
  let firstWeight: number | undefined;
  const result = await training((name, right) =>
    name !== 'evaluate'
      ? right
      : (weights: Untyped, batch: Untyped) => {
          if (weights.w[0] < 0.98) firstWeight ??= weights.w[0];
          if (weights.w[0] < firstWeight!) throw new Error('planted');
          return right(weights, batch);
        },
  );
  expect(result).toMatch(/^fail .*the last evaluation failed, .*planted/u);
});

test("the helpers share the user's fast-check, and so its settings", () => {
  expect(fc.configureGlobal).toBe(configureGlobal);
});
