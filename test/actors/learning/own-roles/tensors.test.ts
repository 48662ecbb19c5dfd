/** Named tensors travel in messages, are saved, and are reached by attacks. */
import { Count, protocol, role, Schema } from 'orrery';
import { job, learning, Tensors, Vector } from 'orrery/ml';
import { expect, test } from 'vitest';
import { weakenedKind } from '../../../../src/kernel/verdicts/notes.ts';
import { capturePrinted } from '../../../support/printed.ts';
import { dataOf, first, runFlat, tensor } from './runs.ts';

const Lists = Schema.Record(Schema.String, Schema.Array(Schema.Finite));
const body = { update: Vector, part: Tensors, more: Schema.Array(Tensors) };
const asLists = (named) => Object.fromEntries(Object.entries(named).map(([name, { values }]) => [name, [...values]]));

const begin = job('begun', { gives: { base: Tensors }, run: () => ({ base: { h: tensor([10, 10]) } }) });

/** The device of an index sends numbers that follow from that index. Only odd ones have the tensor `odd`. */
const make = job('made', {
  on: 'train',
  takes: { weights: Vector, base: Tensors, index: Count },
  gives: body,
  run: ({ weights, index }, { rows }) => ({
    update: weights,
    part: { h: tensor([index, 11]), y: { shape: [3], values: rows().y.values.slice(0, 3), isInteger: true } },
    more: [{ large: tensor([500 * index]), ...(index % 2 === 1 && { odd: tensor([index]) }) }],
  }),
});
const read = job('read', {
  takes: body,
  gives: { numbers: Lists },
  run: ({ update, part, more }) => ({ numbers: asLists({ bias: update['layer1.bias'], ...part, ...more[0] }) }),
});

/** Six devices send to a server for some rounds. Gives the numbers that it got from each, in the last round. */
async function exchange({ under = 'updates', rounds = 1, verdict = 'pass' } = {}, words = {}) {
  const messages = protocol('parts', { messages: { Part: { round: Count, ...body } } });
  const parts = learning(messages, { learners: 'device', [under]: 'Part', jobs: [begin, make, read] });
  const got = {};
  const device = role('device', {
    protocol: parts,
    knows: ['server'],
    // All devices have started by then, so an attacker overhears each of them.
    start: (node) => node.after('1s', 'begin'),
    timers: { begin: (node) => begin(node, { round: 1 }) },
    on: {
      begun({ round, base }, node) {
        make(node, { round, weights: first(node), base, index: Number(node.self.slice(-2)) + 10 * (round - 1) });
      },
      made({ round, update, part, more }, node) {
        node.send(node.known.server, 'Part', { round, update, part, more });
        if (round < rounds) begin(node, { round: round + 1 });
      },
    },
  });
  const server = role('server', {
    protocol: parts,
    on: {
      Part: (fields, node) => read(node, { ...fields, tag: node.from }),
      read: ({ tag, numbers }) => void (got[tag] = numbers),
    },
  });
  const scenario = { roles: {}, nodes: { server: 1, device: 6 }, expect: [{ sometimes: 'job-done' }] };
  const run = await runFlat({ ...scenario, ...words }, { roles: [device, server] });
  expect(run.verdict, run.findings[0]?.message).toBe(verdict);
  return { run, got, ofLiar: got['device-03'] };
}

const attack = (as: string, options = {}) => ({ wrap: { device: { ids: ['device-03'], as, ...options } } });

test('a message carries a Vector and Tensors of other sizes side by side', async () => {
  const { got } = await exchange();
  expect(Object.keys(got)).toHaveLength(6);
  expect(got['device-03']).toMatchObject({ h: [3, 11], large: [1_500], odd: [3] });
});

test('an attack reaches the vector and all tensors, also large and nested ones, but no integers', async () => {
  const honest = (await exchange()).ofLiar;
  const { ofLiar, run } = await exchange({}, attack('sign-flip', { factor: 1 }));
  expect(ofLiar).toEqual({
    bias: honest.bias.map((value) => -value),
    h: [-3, -11],
    large: [-1_500],
    odd: [-3],
    y: honest.y,
  });
  expect(dataOf(run, weakenedKind)).toEqual([]);
});

test('an omniscient attack takes each tensor from the honest senders that have it', async () => {
  const { ofLiar } = await exchange({}, attack('ipm', { factor: 1 }));
  expect(ofLiar.h[0]).toBeCloseTo(-12 / 5, 5);
  expect(ofLiar.large[0]).toBeCloseTo(-1_200, 2);
  expect(ofLiar.odd).toEqual([-3]);
});

test('tensors of a model are forged through their difference from those that the node began with', async () => {
  const { ofLiar } = await exchange({ under: 'models' }, attack('sign-flip', { factor: 1 }));
  expect(ofLiar.h).toEqual([17, 9]);
});

test.for(['alie', 'gaussian', 'min-max', 'mimic', 'optimal-alie', 'zero'])('%s forges tensors', async (as) => {
  const { ofLiar } = await exchange({}, attack(as));
  expect(ofLiar.h).not.toEqual([3, 11]);
  expect(ofLiar.large).not.toEqual([1_500]);
});

test('stale-replay sends the tensors of the round before', async () => {
  const { got } = await exchange({ rounds: 2 }, attack('stale-replay'));
  expect([got['device-02'].h[0], got['device-03'].h[0]]).toEqual([12, 3]);
});

test('label-flip and backdoor poison the rows of a job, and a factor without effect is told', async () => {
  const { y } = (await exchange()).ofLiar;
  expect((await exchange({}, attack('label-flip'))).ofLiar.y).toEqual(y.map((label) => 2 - label));
  const { ofLiar, run } = await exchange(
    { verdict: 'vacuous' },
    attack('backdoor', { share: 1, target: 'bee', factor: 5 }),
  );
  expect(ofLiar.y).toEqual([1, 1, 1]);
  expect(dataOf(run, weakenedKind)).toMatchObject([{ detail: expect.stringContaining('factor had no effect') }]);
});

test('a record keeps its tensors through a restart', async () => {
  const found = [];
  const show = job('shown', {
    takes: { base: Tensors },
    gives: { numbers: Lists },
    run: ({ base }) => ({ numbers: asLists(base) }),
  });
  const keeper = role('device', {
    protocol: learning(protocol('keeping', { messages: {} }), { learners: 'device', jobs: [begin, show] }),
    disk: { base: null },
    start: (node, { base }) => (base === null ? begin(node, { round: 1 }) : show(node, { round: 2, base })),
    on: { begun: ({ base }, node) => node.save({ base }), shown: ({ numbers }) => void found.push(numbers) },
  });
  const faults = [{ id: 'again', at: '1s', restart: '1s', kill: { device: 'all' } }];
  await runFlat({ roles: {}, nodes: { device: 1 }, faults, expect: [{ sometimes: 'job-done' }] }, { roles: [keeper] });
  expect(found).toEqual([{ h: [10, 10] }]);
});

test('a node refuses tensors that do not fit their shapes, or that exceed the limit', () => {
  const values = (numbers: number) => ({ blob: 'a'.repeat(64), bytes: 4 * numbers });
  const accepts = (shapes, numbers, integers = []) => Schema.is(Tensors)({ shapes, integers, values: values(numbers) });
  expect(accepts({ h: [2 ** 26] }, 2 ** 26)).toBe(true);
  expect(accepts({ h: [2 ** 26 + 1] }, 2 ** 26 + 1)).toBe(false);
  expect(accepts({ h: [2, 3] }, 5)).toBe(false);
  expect(accepts({ h: [2] }, 2, ['y'])).toBe(false);
});

test('a part of a model that is sent as a Vector is rejected with its size and the remedy', async () => {
  const readPrinted = capturePrinted();
  const messages = protocol('short', { messages: { Head: { update: Vector, part: Tensors } } });
  const device = role('device', {
    protocol: learning(messages, { learners: 'device', jobs: [begin] }),
    knows: ['device'],
    start: (node) => begin(node, { round: 1 }),
    on: {
      begun: ({ base }, node) => node.send(node.known.device, 'Head', { update: base.values, part: base }),
      Head: () => expect.unreachable(),
    },
  });
  await runFlat({ roles: {}, nodes: { device: 2 }, expect: [{ sometimes: 'job-done' }] }, { roles: [device] });
  expect(readPrinted()).toMatch(/Head was rejected for its size: .* 8 bytes where 60 .* as Tensors$/mu);
});

const isFlipped = job('compared', {
  takes: { sent: Schema.Array(Vector), honest: Vector },
  gives: { flipped: Schema.Array(Schema.Boolean) },
  run: ({ sent, honest }) => ({
    flipped: sent.map((one) => one['layer1.weight'].values[0] === -honest['layer1.weight'].values[0]),
  }),
});

/** A liar sends the first weights in each vector of a message. Gives whether each of them arrived with the other sign. */
async function flipVectors(fields, fill, pick, words = attack('sign-flip', { factor: 1 })) {
  const messages = protocol('nested', { messages: { Part: fields } });
  const parts = learning(messages, { learners: 'device', updates: 'Part', jobs: [begin, isFlipped] });
  const got = {};
  const device = role('device', {
    protocol: parts,
    knows: ['server'],
    start: (node) => begin(node, { round: 1 }),
    on: { begun: ({ base }, node) => node.send(node.known.server, 'Part', fill(first(node), base)) },
  });
  const server = role('server', {
    protocol: parts,
    on: {
      Part: (message, node) => isFlipped(node, { round: 1, tag: node.from, sent: pick(message), honest: first(node) }),
      compared: ({ tag, flipped }) => void (got[tag] = flipped),
    },
  });
  const scenario = { roles: {}, nodes: { server: 1, device: 4 }, expect: [{ sometimes: 'job-done' }] };
  await runFlat({ ...scenario, ...words }, { roles: [device, server] });
  return got['device-03'];
}

test.for([
  ['nullable', Schema.NullOr(Vector), (one) => one, (field) => [field]],
  ['optional', Schema.optionalKey(Vector), (one) => one, (field) => [field]],
  ['listed', Schema.Array(Vector), (one) => [one, one], (field) => field],
  ['nested', Schema.Struct({ a: Vector, b: Vector }), (one) => ({ a: one, b: one }), Object.values],
])('an attack reaches a %s Vector, alone and beside Tensors', async ([, schema, fill, pick]) => {
  const readPrinted = capturePrinted();
  const all = pick(fill(true));
  const pickField = ({ field }) => pick(field);
  expect(await flipVectors({ field: schema }, (one) => ({ field: fill(one) }), pickField)).toEqual(all);
  const beside = (one, part) => ({ field: fill(one), part });
  expect(await flipVectors({ field: schema, part: Tensors }, beside, pickField)).toEqual(all);
  expect(readPrinted()).toBe('');
});

test('a message whose only Vector is null arrives as it is', async () => {
  const pick = ({ field }) => (field === null ? [] : undefined);
  expect(await flipVectors({ field: Schema.NullOr(Vector) }, () => ({ field: null }), pick)).toEqual([]);
});

test.for([
  ['second', Vector, {}],
  ['nullable', Schema.NullOr(Vector), { part: Tensors }],
])('beside a plain Vector, a %s one is forged too', async ([name, schema, more]) => {
  const readPrinted = capturePrinted();
  const fields = { update: Vector, [name]: schema, ...more };
  const fill = (one, part) => ({ update: one, [name]: one, ...(more.part && { part }) });
  const pick = (message) => [message.update, message[name]];
  expect(await flipVectors(fields, fill, pick, {})).toEqual([false, false]);
  expect(await flipVectors(fields, fill, pick)).toEqual([true, true]);
  expect(readPrinted()).toBe('');
});
