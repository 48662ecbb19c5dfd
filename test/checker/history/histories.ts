/** Histories of calls for the tests of `linearizable`: written ones, drawn ones, and an oracle for short ones. */
import { protocol, role, Schema, type RoleDefinition } from 'orrery';
import { chooseModel, type ModelChoice } from '../../../src/checker/history/choose-model.ts';
import { historyProperty } from '../../../src/checker/history/history.ts';
import { Evaluation } from '../../../src/judge/evaluate.ts';
import type { Finding } from '../../../src/judge/verdict.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import type { WorldData } from '../../../src/kernel/verdicts/world-kinds.ts';

type Called = WorldData['world-operation-called'];
type Ended = WorldData['world-operation-ended'];
export type Moment = Called | Ended;

const [key, value] = [Schema.String, Schema.NullOr(Schema.String)];

export const store = role('store', {
  protocol: protocol('none', { messages: { Nothing: {} } }),
  operations: {
    put: { input: { key, value }, result: Schema.Null },
    get: { input: { key }, result: value, changes: false },
    delete: { input: { key }, result: Schema.Null },
    cas: { input: { key, from: value, to: value }, result: Schema.Boolean },
  },
  serve: { put() {}, get() {}, delete() {}, cas() {} },
});

export function evaluationOf(choice: ModelChoice = {}, of: RoleDefinition = store, breaks = false): Evaluation {
  const property = historyProperty('linearizable', chooseModel(choice, [of]), 'at the end');
  return new Evaluation({ invariants: [], expectations: [{ property, breaks }], faults: [] });
}

/** The sequence number of a moment is its index. */
export function tell(evaluation: Evaluation, moments: readonly Moment[]): void {
  for (const [sequence, data] of moments.entries()) {
    const kind = 'input' in data ? 'world-operation-called' : 'world-operation-ended';
    evaluation.observe({ sequence, at: 1_000 * sequence, node: 'store-00', role: 'store', honest: true, kind, data });
  }
}

export function findingOf(moments: readonly Moment[], evaluation: Evaluation = evaluationOf()): Finding | undefined {
  tell(evaluation, moments);
  return evaluation.finish({ sequence: moments.length, at: 0, complete: true, because: 'it ended' }).findings[0];
}

/** Calls that come one after another. One without a result stays open. */
export const inTurn = (...calls: readonly (readonly [name: string, input: ValueMap, result?: Value])[]): Moment[] =>
  calls.flatMap(([name, input, result], index): Moment[] => {
    const call = `c${index + 1}`;
    const end = result === undefined ? { outcome: 'unknown' as const } : { outcome: 'answered' as const, result };
    return [
      { call, client: call, name, input },
      { call, name, ...end },
    ];
  });

export function applyTo(data: Map<Value, Value>, { name, input }: Pick<Called, 'name' | 'input'>): Value {
  const held = data.get(input['key']!) ?? null;
  if (name === 'get') return held;
  if (name === 'cas' && held !== input['from']) return false;
  data.set(input['key']!, input['value'] ?? input['to'] ?? null);
  return name === 'cas' ? true : null;
}

export interface Drawing {
  readonly calls: number;
  readonly clients: number;
  readonly keys: number;
  /** How many values there are; without it, each is written once. */
  readonly values?: number;
  readonly names: readonly string[];
  /** The shares of calls that lose their answer, and that get a wrong one. */
  readonly lost: number;
  readonly wrong: number;
}

/** Clients of one store, on which each call takes effect at a random moment: a lost one late, or never. */
export function drawnHistory(
  { calls, clients, keys, values, names, lost, wrong }: Drawing,
  random: () => number,
): Moment[] {
  const below = (bound: number): number => Math.floor(random() * bound);
  const data = new Map<Value, Value>();
  const moments: Moment[] = [];
  const late: Called[] = [];
  const busy = new Map<number, { called: Called; result?: Value }>();
  for (let made = 0; made < calls || busy.size > 0;) {
    const client = below(clients);
    const underWay = busy.get(client);
    if (late.length > 0 && random() < 0.05) applyTo(data, late.splice(below(late.length), 1)[0]!);
    if (underWay === undefined) {
      if (made === calls) continue;
      made += 1;
      const [name, at, to] = [names[below(names.length)]!, `k${below(keys)}`, `v${values ? below(values) : made}`];
      const from = random() < 0.5 ? (data.get(at) ?? null) : `v${below(values ?? made)}`;
      const input = { key: at, ...(name === 'put' && { value: to }), ...(name === 'cas' && { from, to }) };
      const called = { call: `c${client}-${made}`, client: `c${client}`, name, input };
      moments.push(called);
      busy.set(client, { called });
      continue;
    }
    const { called, result } = underWay;
    const { call, name } = called;
    if (result === undefined && random() >= lost) {
      underWay.result = applyTo(data, called);
      continue;
    }
    busy.delete(client);
    if (result === undefined) {
      const outcome = random() < 0.2 ? 'declined' : 'unknown';
      if (outcome === 'unknown' && random() < 0.5) late.push(called);
      moments.push({ call, name, outcome });
    } else if (random() >= wrong) moments.push({ call, name, outcome: 'answered', result });
    else if (name === 'cas') moments.push({ call, name, outcome: 'answered', result: !result });
    else if (name === 'get') moments.push({ call, name, outcome: 'answered', result: `v${below(values ?? made)}` });
    else moments.push({ call, name, outcome: 'declined' });
  }
  return moments;
}

/** Tries every order of every subset of the calls, on the whole store. */
export function hasOrder(moments: readonly Moment[]): boolean {
  const calls = moments.flatMap((called, begun) => {
    if (!('input' in called)) return [];
    const end = moments.find((moment): moment is Ended => 'outcome' in moment && moment.call === called.call);
    if (end?.outcome === 'declined') return [];
    return [
      { called, begun, ended: end?.outcome === 'answered' ? moments.indexOf(end) : Infinity, result: end?.result },
    ];
  });
  const goesOn = (left: typeof calls, before: Map<Value, Value>): boolean =>
    left.every(({ ended }) => ended === Infinity) ||
    left.some((next) => {
      if (left.some(({ ended }) => ended < next.begun)) return false;
      const data = new Map(before);
      const result = applyTo(data, next.called);
      return (
        (next.ended === Infinity || result === next.result) &&
        goesOn(
          left.filter((call) => call !== next),
          data,
        )
      );
    });
  return goesOn(calls, new Map());
}
