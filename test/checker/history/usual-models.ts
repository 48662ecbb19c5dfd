/** The models that users write first, and drawn histories of a server that follows one. */
import { protocol, role, Schema, sequentialModel } from 'orrery';
import type { SequentialModel } from '../../../src/authoring/actors/handlers/sequential-model.ts';
import type { Finding } from '../../../src/judge/verdict.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { evaluationOf, findingOf, type Moment } from './histories.ts';

const input = { item: Schema.String, from: Schema.Number, to: Schema.Number, amount: Schema.Number };
const result = Schema.Unknown;

export const server = role('server', {
  protocol: protocol('none', { messages: {} }),
  operations: { add: { input, result }, take: { input, result }, read: { input: {}, result, changes: false } },
  serve: { add() {}, take() {}, read() {} },
});

type Added = { readonly item: string };
const none: string[] = [];
const add = ({ item }: Added, items: string[]): void => void items.push(item);
const take = (_: unknown, items: string[]): string | undefined => items.shift();

export const usualModels = {
  queue: sequentialModel(server, { state: none, apply: { add, take } }),
  'queue with a size': sequentialModel(server, {
    state: none,
    apply: { add, take: (_, items) => ({ item: items.shift() ?? null }), read: (_, items) => items.length },
  }),
  'queue with a capacity': sequentialModel(server, {
    state: none,
    apply: { add: ({ item }, items) => items.length < 3 && items.push(item) > 0, take },
  }),
  stack: sequentialModel(server, { state: none, apply: { add, take: (_, items) => items.pop() } }),
  list: sequentialModel(server, { state: none, apply: { add, read: (_, items) => items } }),
  text: sequentialModel(server, {
    state: { text: '' },
    apply: { add: ({ item }, state) => void (state.text += item), read: (_, { text }) => text },
  }),
  set: sequentialModel(server, {
    state: new Set<string>(),
    apply: { add: ({ item }, items) => void items.add(item), read: (_, items) => [...items].sort() },
  }),
  counter: sequentialModel(server, {
    state: { total: 0 },
    apply: { add: ({ amount }, state) => (state.total += amount), read: (_, { total }) => total },
  }),
  lock: sequentialModel(server, {
    state: new Set<number>(),
    apply: {
      add: ({ from }, holders) => holders.size === 0 && holders.add(from).has(from),
      take: ({ from }, holders) => holders.delete(from),
    },
  }),
  bank: sequentialModel(server, {
    state: [20, 20, 20],
    apply: {
      add({ from, to, amount }, balances) {
        if (balances[from]! < amount) return false;
        balances[from]! -= amount;
        balances[to]! += amount;
        return true;
      },
      read: (_, balances) => balances,
    },
  }),
};
export type Usual = keyof typeof usualModels;

const fieldsOf: Partial<Record<Usual, readonly string[]>> = {
  counter: ['amount'],
  lock: ['from'],
  bank: ['from', 'to', 'amount'],
};

export interface Serving {
  readonly calls: number;
  readonly clients: number;
  /** The share of calls that lose their answer. Half of them take effect, some of them late. */
  readonly lost: number;
  /** From this call on, the server forgets every third change. */
  readonly forgetsFrom?: number;
}

export const applied = (model: SequentialModel, state: object, called: { name: string; input: Value }): Value =>
  structuredClone(Reflect.apply(model.apply[called.name]!, undefined, [called.input, state]) ?? null);

export function servedHistory(usual: Usual, serving: Serving, random: () => number): Moment[] {
  const { calls, clients, lost, forgetsFrom = Infinity } = serving;
  const model = usualModels[usual];
  const below = (bound: number): number => Math.floor(random() * bound);
  const names = Object.keys(model.apply);
  const state = structuredClone(model.state);
  const moments: Moment[] = [];
  const events: [at: number, happen: () => unknown][] = [];
  const freeAt = Array.from({ length: clients }, () => 0);
  for (let number = 0; number < calls; number += 1) {
    const client = freeAt.indexOf(Math.min(...freeAt));
    const [call, name] = [`c${number}`, random() < 0.1 ? 'add' : names[below(names.length)]!];
    const drawn = { item: `v${number}`, from: below(3), to: below(3), amount: 1 + below(9) };
    const fields = name === 'read' ? [] : (fieldsOf[usual] ?? (name === 'add' ? ['item'] : []));
    const given = Object.entries(drawn).filter(([field]) => fields.includes(field));
    const called = { call, client: `c${client}`, name, input: Object.fromEntries(given) };
    const [calledAt, there, back] = [freeAt[client]! + random(), random(), random()];
    freeAt[client] = calledAt + there + back;
    const isForgotten = number >= forgetsFrom && number % 3 === 0;
    let answer: Value = null;
    const serve = (): unknown => (answer = applied(model, isForgotten ? structuredClone(state) : state, called));
    const end = (): unknown => moments.push({ call, name, outcome: 'answered', result: answer });
    events.push([calledAt, () => moments.push(called)]);
    if (random() >= lost) events.push([calledAt + there, serve], [calledAt + there + back, end]);
    else if (random() < 0.5) events.push([calledAt + 5 * there, serve]);
  }
  for (const [, happen] of events.sort(([a], [b]) => a - b)) happen();
  return moments;
}

export function findingWith(usual: Usual, moments: readonly Moment[]): Finding | undefined {
  const model = usualModels[usual];
  const ignore = ['take', 'read'].filter((name) => !Object.hasOwn(model.apply, name));
  return findingOf(moments, evaluationOf({ model, ignore }, server));
}
