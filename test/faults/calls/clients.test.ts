/** Workloads: what they draw, their generators, and their checkpoints. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeId, role, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { writtenInput } from '../../../src/faults/calls/written-values.ts';
import { toPlain } from '../../../src/kernel/values/rich-values.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { get, run } from './scenarios.ts';
import { parts, store } from './store.ts';

test('by default calls overlap at three keys, write new values, and swaps go both ways', async () => {
  const { verdict, calls } = await run({ workload: {}, expect: [{ always: 'linearizable' }] });
  const written = calls.flatMap(({ input }) => input['value'] ?? input['to'] ?? []);
  const swaps = calls.filter(({ name }) => name === 'cas');
  const won = swaps.filter(({ result }) => result === true).length / swaps.length;
  expect(verdict).toBe('pass');
  expect(new Set(calls.map(({ input }) => input['key']))).toEqual(new Set('abc'));
  expect(new Set(written).size).toBe(written.length);
  expect(Math.abs(won - 0.5)).toBeLessThan(0.3);
  expect(calls.slice(1).some(({ calledAt }, index) => calledAt < calls[index]!.endedAt!)).toBe(true);
  for (const own of Map.groupBy(calls, ({ client }) => client).values()) {
    expect(own.slice(1).every(({ calledAt }, index) => calledAt > own[index]!.endedAt!)).toBe(true);
  }
});

test('each workload of a list follows its options', async () => {
  const writers = {
    clients: 3,
    calls: 10,
    nodes: 'store-01',
    mix: { put: 1 },
    fields: { key: ['k'], 'put.value': { size: '100 B' } },
  };
  const readers = { clients: 1, from: '5s', until: '6s', keys: 1, mix: { get: 1 } };
  const { calls } = await run({ workload: [writers, readers] });
  const write = { node: 'store-01', name: 'put', input: { key: 'k', value: expect.stringMatching(/^.{100}$/u) } };
  expect(calls.slice(0, 11)).toMatchObject([...Array.from({ length: 10 }, () => write), get]);
  for (const call of calls.slice(10)) {
    expect(call).toMatchObject({ ...get, client: 'c4' });
    expect(Math.floor(call.calledAt / 1e6)).toBe(5);
  }
});

test('clients leave out a node that has yet to join', async () => {
  const { calls } = await run({
    workload: { until: '3s' },
    faults: [{ id: 'late', at: '2s', join: { id: 'store-02' } }],
  });
  expect(calls.find(({ node }) => node === 'store-02')!.calledAt).toBeGreaterThan(2_000_000);
});

const echoing = (input: Schema.Struct.Fields) =>
  role('store', {
    protocol: parts.protocol,
    operations: { echo: { input } },
    serve: { echo: (given, node) => node.answer(node.call, given) },
  });

test('bounded and rich inputs are drawn, and can be written and expected', async () => {
  const echo = echoing({
    small: Schema.Int.check(Schema.isBetween({ minimum: -7, maximum: -3 })),
    share: Schema.Finite.check(Schema.isGreaterThan(0), Schema.isLessThan(1)),
    even: Schema.Int.check(Schema.isMultipleOf(10)),
    digest: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u)),
    short: Schema.String.check(Schema.isMaxLength(1)),
    peer: NodeId,
    mode: Schema.optionalKey(Schema.Literals(['a', 'b'])),
    list: Schema.Array(Schema.Struct({ key: Schema.String, pair: Schema.Tuple([Schema.Boolean, Schema.Int]) })).check(
      Schema.isMinLength(5),
    ),
    table: Schema.ReadonlyMap(Schema.Int, Schema.ReadonlySet(Schema.BigInt)),
    many: Schema.ReadonlySet(Schema.String).check(Schema.isMinSize(5)),
    bytes: Schema.Uint8Array.check(Schema.isMinLength(100)),
    floats: Schema.instanceOf(Float32Array),
    die: Schema.Int,
  });
  const drawn = await run({ workload: { calls: 12, fields: { die: { min: 20, max: 21 } } } }, echo);
  expect(drawn.measures['calls-answered']).toBe(12);
  expect(new Set(drawn.calls.map(({ input }) => input['die']))).toEqual(new Set([20, 21]));
  const inputs = drawn.calls.map(({ input }) => writtenInput(toPlain(input)));
  const operate = inputs.map((input) => ({ name: 'echo', input, expect: { result: input } }));
  const wrong = { ...operate[0], expect: { result: { ...inputs[0], table: inputs[1]!['table'] } } };
  const written = await run({ operate: [...operate, wrong] }, echo);
  expect(written.findings).toMatchObject([{ property: 'the call call-13 ends as expected' }]);
  expect(written.calls.slice(0, 12).map(({ input }) => input)).toEqual(drawn.calls.map(({ input }) => input));
});

test('a field that cannot be drawn is named before the run', async () => {
  const echo = echoing({ mail: Schema.String.check(Schema.isPattern(/@/u)) });
  await expect(run({ workload: {} }, echo)).rejects.toThrow(/workload: .*field mail.*under `fields`/u);
});

function generating(body: string, words: object = {}) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'calls.mjs'), `export const generate = ${body};`);
  return run({ workload: { generator: './calls.mjs', clients: 2 }, ...words }, store, folder);
}

const appending = `({ client: key, last, memory, number }) => {
  (memory.seen ??= new Set()).add(number);
  if (number > 41) return null;
  if (last?.name !== 'get') return { name: 'get', input: { key } };
  return { name: 'put', input: { key, value: (last.result ?? '') + memory.seen.size } };
}`;

test("a generator has its client's memory and last outcome", async () => {
  const { calls } = await generating(appending);
  expect(calls).toHaveLength(82);
  expect(calls.at(-1)!.result).toBe(Array.from({ length: 20 }, (_, index) => 2 * index + 2).join(''));
});

test.each([
  ['() => ({ name: "get", input: { key: String(Math.random()) } })', 'Math.random was used by the generator'],
  ['async () => null', 'leave out `async`'],
  ['() => {}', 'or null when the client is done'],
  ['() => ({ name: "gett" })', 'its nodes have put, get, cas'],
  ['() => ({ name: "get", node: "far" })', 'the scenario does not have'],
  ['() => ({ name: "get", key: "a" })', 'a call has name, input and node'],
  ['({ last }) => last.name', 'calls.mjs:1'],
])('the generator %s is a crash that says why', async (body, words) => {
  expect((await generating(body)).findings).toMatchObject([
    { class: 'crash', message: expect.stringContaining(words) },
  ]);
});

test('a file without a generator is refused', () => expect(generating('5')).rejects.toThrow('exports no generator'));

test('a run goes on alike from a start that was saved amid calls', async () => {
  const words = { warm: { until: '2s', seed: 5 }, operate: [{ ...get, at: { observe: 'stored', occurrence: 25 } }] };
  for (const ran of [await run({ ...words, workload: { calls: 100 } }), await generating(appending, words)]) {
    const runner = new TrialRunner();
    const again = () => runner.execute(ran.scenario, { registry: ran.registry, files: ran.files, quick: true });
    const [saved, restored] = [await again(), await again()];
    expect([ran.verdict, restored.hashes, restored.calls]).toEqual(['pass', saved.hashes, ran.execution.calls]);
  }
});

test.each([
  [true, false],
  [false, true],
])('with untilStop: %s, whether clients call after one of their nodes has stopped is %s', async (untilStop, goesOn) => {
  const faults = [{ id: 'stop', at: '2s', kill: { id: 'store-02' }, restart: '100ms' }];
  const { calls } = await run({ workload: { until: '4s', every: '200ms', untilStop }, faults });
  expect(calls.some(({ calledAt }) => calledAt < 2e6)).toBe(true);
  expect(calls.some(({ calledAt }) => calledAt > 2e6)).toBe(goesOn);
});
