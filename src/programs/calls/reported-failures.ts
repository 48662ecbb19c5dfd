/** Recognizes a failure that a service reports in the body of an answer whose status says success. */
import type { HttpOperation } from '../../authoring/protocols/http-calls.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';

type Failure = Exclude<HttpOperation['failure'], false | undefined>;

/** The usual forms: a flag, a status in words, and the errors of JSON-RPC and GraphQL. */
const usualFailures: readonly Failure[] = [
  { success: false },
  { ok: false },
  { status: 'error' },
  { status: 'fail' },
  { error: '*' },
  { errors: '*' },
];

function readField(body: unknown, path: string): unknown {
  const stepInto = (whole: unknown, step: string): unknown =>
    typeof whole === 'object' && whole !== null && Object.hasOwn(whole, step) ? Reflect.get(whole, step) : undefined;
  return path.split('.').reduce(stepInto, body);
}

function isEmpty(value: unknown): boolean {
  return !value || ((Array.isArray(value) || isRecord(value)) && Object.keys(value).length === 0);
}

/** Whether a JSON body has every field of `failure`, with its value. */
export function reportsFailure(body: unknown, failure: Failure): boolean {
  return Object.entries(failure).every(([path, wanted]) => {
    const value = readField(body, path);
    return wanted === '*' ? !isEmpty(value) : value === wanted;
  });
}

/** The usual form of failure that a body has, as a scenario would write it; undefined if it has none. */
export function findUsualFailure(body: unknown): string | undefined {
  const failure = usualFailures.find((one) => reportsFailure(body, one));
  return (
    failure && Object.entries(failure).map(([field, value]) => `{ ${field}: ${value === '*' ? "'*'" : value} }`)[0]
  );
}
