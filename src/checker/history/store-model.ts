/** The built-in models. A key-value store is one register for each key, and a state is the token of its value. */
import type { Value } from '../../kernel/codec.ts';
import { fromPlain, isRecord } from '../../kernel/values/rich-values.ts';
import { HistoryRefused, type Behaviour, type Call, type HistoryModel } from './calls.ts';
import type { MappedOperation, StoreMapping, Verb } from './store-mapping.ts';
import { tokenOf, tokenWords } from './tokens.ts';

/** Builds the history model of a key-value store, in which the calls on each key are checked separately. */
export function storeModel({ operations, initial }: StoreMapping): HistoryModel {
  const start = tokenOf(initial);
  const mapped = (name: string): MappedOperation => operations.get(name)!;
  return {
    names: [...operations.keys()],
    keptInput: (name, input) =>
      Object.fromEntries(mapped(name).fields.map(([part, field]) => [part, tokenOf(fromPlain(input[field] ?? null))])),
    keptResult: (name, result) => keptResult(name, mapped(name), result),
    partOf: ({ input }) => String(input['key']),
    newMachine: () => ({ start, behavioursOf: (calls) => behavioursOf(calls, ({ name }) => mapped(name).verb, start) }),
    argumentWords: ({ name, input }) =>
      mapped(name)
        .fields.map(([part]) => tokenWords(String(input[part])))
        .join(', '),
    remedy: 'use fewer clients, more keys, or values that are written only once',
  };
}

function keptResult(name: string, { verb, wrapper }: MappedOperation, plain: Value): string | null | undefined {
  const result: unknown = fromPlain(plain);
  if (verb === 'cas') return String(hasSwapped(name, result));
  // What a write answers is not judged. `ok: false` may mean that it failed, or that there was nothing to delete.
  if (verb !== 'read') return isRecord(result) && result['ok'] === false ? undefined : null;
  if (wrapper === undefined || !isRecord(result)) return tokenOf(result);
  return tokenOf(result['found'] === false ? null : result[wrapper]);
}

function hasSwapped(name: string, result: unknown): boolean {
  const fields = isRecord(result) ? result : { ok: result };
  const flags = Object.values(fields).filter((value) => typeof value === 'boolean');
  const flag = flags.length === 1 ? flags[0] : (fields['swapped'] ?? fields['ok']);
  if (typeof flag === 'boolean') return flag;
  throw new HistoryRefused(
    `${name} returned ${tokenWords(tokenOf(result))}, which does not say whether it swapped: ` +
      'answer true or false, or write a sequentialModel',
  );
}

function behavioursOf(calls: readonly Call[], verbOf: (call: Call) => Verb, start: string): Behaviour[] {
  // No call can tell apart the values that none reads or compares with.
  const noticed = new Set(calls.map(({ input, end }) => input['from'] ?? end?.result));
  const likenessOf = (value: string): string => (noticed.has(value) ? value : '');
  const hasSwaps = calls.some((call) => verbOf(call) === 'cas');
  const lastReads = new Map<unknown, number>();
  for (const { begun, end } of calls) lastReads.set(end?.result, Math.max(begun, lastReads.get(end?.result) ?? -1));
  const read: Behaviour = { effect: 'reads', likeness: '', apply: (state) => ({ state, result: state }) };
  return calls.map((call): Behaviour => {
    const { input, end } = call;
    const verb = verbOf(call);
    if (verb === 'read') return read;
    const written = { state: String(input['value'] ?? input['to'] ?? start), result: 'true' };
    if (verb !== 'cas') {
      const lastReadAt = hasSwaps ? undefined : (lastReads.get(written.state) ?? -1);
      return { effect: 'overwrites', likeness: likenessOf(written.state), lastReadAt, apply: () => written };
    }
    const from = String(input['from']);
    return {
      effect: end?.result === 'false' ? 'reads' : 'changes',
      likeness: `${from}\n${likenessOf(written.state)}`,
      apply: (state) => (state === from ? written : { state, result: 'false' }),
    };
  });
}
