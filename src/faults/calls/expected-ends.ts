/** Compares the end of a call with its `expect`. */
import type { OperationDefinition } from '../../authoring/actors/define.ts';
import { fromJsonForm } from '../../authoring/protocols/schemas/json-form.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { fromPlain, isRecord, isTypedArray } from '../../kernel/values/rich-values.ts';
import type { CallEnd, ExpectedEnd } from './plan.ts';
import { expanded } from './written-values.ts';

/** Whether a call ended as expected. `end` must include the private content of its result. */
export function isAsExpected(
  end: CallEnd,
  expected: ExpectedEnd,
  definition: OperationDefinition | undefined,
): boolean {
  const { outcome, result, reason = '' } = end;
  if (typeof expected === 'string') return outcome === expected;
  if ('declined' in expected) return outcome === 'declined' && reason.includes(expected.declined);
  const written = expanded(expected.result);
  const expectedResult = definition?.result === undefined ? written : fromJsonForm(definition.result, written);
  return outcome === 'answered' && isSame(fromPlain(result), expectedResult);
}

function itemsOf(value: unknown): unknown[] | undefined {
  const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set || isTypedArray(value);
  return isCollection ? [...value] : undefined;
}

/**
 * Deep equality. `expected` is still in its JSON form if the result has no schema. The order of Maps and Sets does not
 * matter.
 */
function isSame(actual: unknown, expected: unknown): boolean {
  if (typeof actual === 'bigint') {
    return typeof expected !== 'object' && String(actual) === String(expected).replace(/n$/u, '');
  }
  // A vault keeps a private text as UTF-8.
  if (actual instanceof Uint8Array && typeof expected === 'string') {
    return equalBytes(actual, new TextEncoder().encode(expected));
  }
  if (actual instanceof Uint8Array && expected instanceof Uint8Array) return equalBytes(actual, expected);
  if (isRecord(actual)) {
    const keys = Object.keys(actual);
    if (!isRecord(expected) || keys.length !== Object.keys(expected).length) return false;
    return keys.every((key) => isSame(actual[key], expected[key]));
  }
  const items = itemsOf(actual);
  if (items === undefined) return actual === expected;
  const expectedItems = actual instanceof Map && isRecord(expected) ? Object.entries(expected) : itemsOf(expected);
  if (expectedItems?.length !== items.length) return false;
  if (!(actual instanceof Map || actual instanceof Set)) {
    return items.every((item, place) => isSame(item, expectedItems[place]));
  }
  for (const item of items) {
    const place = expectedItems.findIndex((other) => isSame(item, other));
    if (place < 0) return false;
    expectedItems.splice(place, 1);
  }
  return true;
}

const errorFields: ReadonlySet<string> = new Set(['error', 'code', 'statusCode', 'message', 'reason']);

const troublePattern =
  /internal (?:server )?error|server error|service unavailable|something went wrong|\bE(?:CONN|NOSPC|IO\b)/iu;

/**
 * The message of a result such as `{ success: false, message }`, if it blames the server. Any other message may be a
 * valid answer, such as a failed comparison.
 */
function findServerTrouble({ success, ok, status, message, msg }: Record<string, unknown>): string | undefined {
  const text = message ?? msg;
  const isFailed = success === false || ok === false || status === 'error';
  return isFailed && typeof text === 'string' && troublePattern.test(text) ? text : undefined;
}

/** The error of a result such as `{ error, code }` or `{ ok: false, error }`; undefined for any other result. */
export function findReportedError(result: unknown): string | undefined {
  if (!isRecord(result)) return undefined;
  if (!result['error']) return findServerTrouble(result);
  const hasData = Object.keys(result).some((field) => !errorFields.has(field));
  if (hasData && result['ok'] !== false && result['success'] !== false) return undefined;
  return typeof result['error'] === 'string' ? result['error'] : 'error';
}

/** Turns an answer that only reports an error into a decline. Any other end is returned unchanged. */
export function withErrorAsDecline(end: CallEnd): CallEnd {
  const reason = findReportedError(end.result);
  return reason === undefined ? end : { call: end.call, name: end.name, outcome: 'declined', reason };
}

const redirectPattern =
  /not (?:the |a ?)?(?:leader|primary|master|owner)|follower|redirect|\bmoved|wrong (?:node|shard)/u;
const absencePattern =
  /not ?(?:found|exist|set)|\b(?:no |unknown|miss|absent|empty|expired|deleted|removed|gone|free\b|enoent|404)/u;
/**
 * Matches the things that a node needs in order to work. If such a thing is missing, as in `noQuorum` or
 * `leaderUnknown`, the node has failed.
 */
const necessityPattern =
  /\b(?:leader|primary|master|quorum|majority|replica|peer|backend|connection|route|reply|response|answer|space|memory|disk)s?\b|unknown error/u;

/**
 * Classifies the reason of a decline: ask another node (`notLeader`), the requested thing does not exist (`notFound`),
 * or a failure.
 */
export function classifyDecline(reason: string): 'redirect' | 'absence' | 'failure' {
  const text = reason.replaceAll(/(?<=[a-z])(?=[A-Z])|[_-]/gu, ' ').toLowerCase();
  if (redirectPattern.test(text)) return 'redirect';
  return absencePattern.test(text) && !necessityPattern.test(text) ? 'absence' : 'failure';
}
