/** Reads the micro-operations of a transaction from the input and the result of its call. */
import { HistoryRefused } from '../../../checker/history/calls.ts';
import { tokenOf, tokenWords } from '../../../checker/history/tokens.ts';
import { chooseField } from '../../../checker/ready/mapping.ts';
import { parseText } from '../../../checker/ready/results.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';

/** A step of a transaction, as Elle has it. The value of a read is null until it is answered. */
export type MicroOperation = readonly [f: 'r' | 'w' | 'append', key: unknown, value: unknown];

/** The input of a call, with rich values. */
export type CallInput = Readonly<Record<string, unknown>>;

const functions = new Map<unknown, MicroOperation[0]>([
  ['r', 'r'],
  ['read', 'r'],
  ['get', 'r'],
  ['w', 'w'],
  ['write', 'w'],
  ['put', 'w'],
  ['set', 'w'],
  ['append', 'append'],
]);

/** Takes `['w', KEY, VALUE]` and `{ op: 'put', key, value }`. */
function parseStep(step: unknown): MicroOperation | undefined {
  if (isRecord(step)) {
    const name = step['f'] ?? step['op'] ?? step['type'] ?? step['kind'];
    return parseStep([name, step['key'] ?? step['k'], step['value'] ?? step['v']]);
  }
  if (!Array.isArray(step)) return undefined;
  const f = functions.get(step[0]);
  return f === undefined || step[1] === undefined ? undefined : [f, step[1], step[2] ?? null];
}

function parseSteps(list: unknown): MicroOperation[] | undefined {
  if (!Array.isArray(list) || list.length === 0) return undefined;
  const steps = list.map(parseStep);
  return steps.every((step) => step !== undefined) ? steps : undefined;
}

/** The entries of a Map, of an object, or of a list of pairs or of `{ key, value }`. */
function entriesOf(value: unknown): (readonly unknown[])[] {
  if (value instanceof Map) return [...value];
  if (isRecord(value)) return Object.entries(value);
  if (!Array.isArray(value)) return [];
  return value.map((entry: unknown) => (isRecord(entry) ? [entry['key'], entry['value']] : [entry].flat()));
}

/** The steps of an input with a list of them, or with `reads`, `writes` or `appends`; undefined for other inputs. */
export function parseTransaction(input: CallInput): MicroOperation[] | undefined {
  for (const field of Object.values(input)) {
    const steps = parseSteps(parseText(field));
    if (steps !== undefined) return steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
  }

  const { reads, writes, appends } = input;
  const steps = [
    ...(Array.isArray(reads) ? reads : []).map((key): MicroOperation => ['r', key, null]),
    ...entriesOf(writes).map(([key, value]): MicroOperation => ['w', key, value]),
    ...entriesOf(appends).map(([key, value]): MicroOperation => ['append', key, value]),
  ];
  return steps.length === 0 ? undefined : steps;
}

/** Whether the answer to a transaction says that it was rolled back. */
export function isAborted(result: unknown): boolean {
  const answer = parseText(result);
  if (!isRecord(answer)) return answer === false;
  return answer['ok'] === false || answer['committed'] === false || answer['aborted'] === true;
}

/** The steps with the values that the reads returned. Throws `HistoryRefused`. */
export function completeTransaction(
  steps: readonly MicroOperation[],
  result: unknown,
  resultField: string | undefined,
): MicroOperation[] {
  const keys = steps.filter(([f]) => f === 'r').map(([, key]) => key);
  const values = keys.length === 0 ? [] : findReadValues(steps, keys, parseText(result), resultField);
  if (values?.length !== keys.length) {
    throw new HistoryRefused(
      `cannot find what a transaction read in ${tokenWords(tokenOf(result))}: ` +
        'answer with a list of one value for each step or for each read, or write --with result=FIELD',
    );
  }
  return steps.map(([f, key, value]) => [f, key, f === 'r' ? (values.shift() ?? null) : value]);
}

function findReadValues(
  steps: readonly MicroOperation[],
  keys: readonly unknown[],
  answer: unknown,
  resultField?: string,
): unknown[] | undefined {
  if (answer instanceof Map) return keys.map((key) => answer.get(key));
  if (isRecord(answer)) {
    const fields = Object.keys(answer);
    const names = keys.map(String);
    if (resultField === undefined && fields.every((field) => names.includes(field))) {
      return names.map((name) => (fields.includes(name) ? answer[name] : null));
    }
    const field = resultField ?? chooseField(fields, ['txn', 'ops', 'results', 'reads', 'values', 'value']);
    return field === undefined ? undefined : findReadValues(steps, keys, answer[field]);
  }
  if (!Array.isArray(answer)) return undefined;

  const ofReads: unknown[] =
    answer.length === steps.length ? answer.filter((_, place) => steps[place]![0] === 'r') : answer;
  return ofReads.map((entry, place) => {
    const step = parseStep(isRecord(entry) ? { f: 'r', ...entry } : entry);
    return step?.[0] === 'r' && tokenOf(step[1]) === tokenOf(keys[place]) ? step[2] : entry;
  });
}
