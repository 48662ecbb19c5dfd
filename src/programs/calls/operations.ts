/** The operations of a program: their inputs, their requests, and the outcomes of their answers. */
import * as Schema from 'effect/Schema';
import type { HostedOperation } from '../../authoring/actors/role-definition.ts';
import {
  fieldPattern,
  listPlaceholders,
  isHeaderValue,
  listTokens,
  operationIn,
  traitsOf,
  unroutedWords,
  type HttpOperation,
  type HttpOptions,
} from '../../authoring/protocols/http-calls.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import { unfitIn } from '../machine/printer.ts';
import type { Answer } from './answer-reader.ts';
import { reportsFailure } from './reported-failures.ts';

export interface Request {
  readonly method: string;
  readonly host: string;
  readonly port: number;
  readonly path: string;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

export type Outcome = { readonly result: Value } | { readonly reason: string };

/** Adds a line to the program's log. */
type Note = (text: string) => void;

const doubtMark = 'in doubt: ';

/** The outcome of a call that may have taken effect. */
export const inDoubt = (why: string): Outcome => ({ reason: doubtMark + why });

const isReading = (method: string): boolean => method === 'GET' || method === 'HEAD';

const Uuid = Schema.String.check(
  Schema.isPattern(/^[\da-fA-F]{8}(?:-[\da-fA-F]{4}){3}-[\da-fA-F]{12}$/u, { expected: 'a UUID' }),
);

function definitionOf(http: HttpOptions, operation: HttpOperation): HostedOperation {
  const { request, method, changes = !isReading(method), integers = [], uuids = [] } = operation;
  const traits = traitsOf(http, operation);
  const tokens = listTokens(http);
  const schemaOf = (name: string): Schema.Top => {
    if (traits.needs.includes(name)) return Schema.optionalKey(Schema.Union([Schema.String, Schema.Finite]));
    if (uuids.includes(name)) return Uuid;
    return integers.includes(name) ? Schema.Int : Schema.String;
  };
  const fields = listPlaceholders(operation)
    .filter((name) => !tokens.includes(name))
    .map((name) => [name, schemaOf(name)]);
  return {
    http: traits,
    about: request,
    changes,
    input: Schema.Struct(Object.fromEntries(fields) as Schema.Struct.Fields),
    isInDoubt: (reason) => reason.startsWith(doubtMark),
  };
}

export const definitionsOf = (http: HttpOptions): Record<string, HostedOperation> =>
  Object.fromEntries(Object.keys(http.operations).map((name) => [name, definitionOf(http, operationIn(http, name))]));

const filled = (text: string, input: ValueMap, escape: (value: string) => string = String): string =>
  text.replaceAll(fieldPattern, (_, literal?: string, field?: string) => literal ?? escape(String(input[field!])));

function filledJson(part: unknown, input: ValueMap): unknown {
  if (typeof part === 'string') {
    return /^\{[A-Za-z_]\w*\}$/u.test(part) ? input[part.slice(1, -1)] : filled(part, input);
  }
  if (typeof part !== 'object' || part === null) return part;
  if (Array.isArray(part)) return part.map((item) => filledJson(item, input));
  return Object.fromEntries(Object.entries(part).map(([key, item]) => [filled(key, input), filledJson(item, input)]));
}

/** An input in a body that is written as a text must not end its field. */
function chooseEscape(type: string): (value: string) => string {
  if (/\bjson\b/u.test(type)) return (value) => JSON.stringify(value).slice(1, -1);
  return type.includes('x-www-form-urlencoded') ? encodeURIComponent : String;
}

/** The request of a call; undefined if an input cannot stand in a header. */
export function requestOf(operation: HttpOperation, port: number, input: ValueMap): Request | undefined {
  const { method, path, body, headers: written = {} } = operation;
  const isText = typeof body === 'string';
  const headers: Record<string, string> = {};
  if (body !== undefined) headers['content-type'] = isText ? 'text/plain; charset=utf-8' : 'application/json';
  for (const [name, value] of Object.entries(written)) headers[name.toLowerCase()] = filled(String(value), input);
  if (!Object.values(headers).every(isHeaderValue)) return undefined;
  const text = isText
    ? filled(body, input, chooseEscape(headers['content-type']!))
    : JSON.stringify(filledJson(body, input));
  return { method, host: 'localhost', port, path: filled(path, input, encodeURIComponent), headers, body: text };
}

/** The request that a redirect leads to, as in `fetch`; undefined if it leads to no address of plain HTTP. */
export function redirected(request: Request, status: number, location: string): Request | undefined {
  const url = URL.parse(location, `http://${request.host}:${request.port}${request.path}`);
  if (url?.protocol !== 'http:') return undefined;
  const moved = { ...request, host: url.hostname, port: Number(url.port || 80), path: url.pathname + url.search };
  const becomesGet = status === 303 ? !isReading(request.method) : status < 303 && request.method === 'POST';
  if (!becomesGet) return moved;
  const { 'content-type': _, ...headers } = request.headers;
  return { ...moved, method: 'GET', headers, body: undefined };
}

/** Whether an operation says what a status means. */
export const isStated = ({ results = {}, declined = [] }: HttpOperation, status: number): boolean =>
  Object.hasOwn(results, status) || declined.includes(status);

/** The value of a text of JSON; undefined for any other text. */
export function jsonIn(text: string): Value | undefined {
  try {
    return JSON.parse(text) as Value;
  } catch {
    return undefined;
  }
}

function resultOf({ request, result: field }: HttpOperation, { status, headers, body }: Answer, note: Note): Value {
  const text = body.toString();
  if (status === 204) return null;
  if (field === undefined && !/\bjson\b/u.test(headers.get('content-type') ?? '')) return text;
  const json = jsonIn(text);
  if (json === undefined && field === undefined) return text;
  const steps = field?.split('.') ?? [];
  const partOf = (whole: Value, step: string): Value => {
    if (typeof whole === 'object' && whole !== null && Object.hasOwn(whole, step)) return (whole as ValueMap)[step]!;
    if (whole !== null) note(`an answer to ${request} has no field "${field}", so its result is null`);
    return null;
  };
  const result = steps.reduce(partOf, json ?? null);
  const wrong = json === undefined ? 'it is no JSON, so leave out `result`' : unfitIn(result, 0);
  if (wrong === undefined) return result;
  throw new InvariantViolation(`the answer to ${request} has no result, because ${wrong}: ${abridged(text, 200)}`);
}

export function outcomeOf(operation: HttpOperation, answer: Answer, note: Note): Outcome {
  const { method, results = {}, declined, failure } = operation;
  const { status } = answer;
  const reason = `status ${status}`;
  if (failure && status < 300 && reportsFailure(jsonIn(answer.body.toString()), failure)) {
    return inDoubt(`${reason} with a failure in its body`);
  }
  if (Object.hasOwn(results, status)) return { result: results[status] as Value };
  if (declined?.includes(status) === true) return { reason };
  if (status < 300) return { result: resultOf(operation, answer, note) };
  if (status === 404 && (isReading(method) || method === 'DELETE')) return { result: null };
  const isRefusal = declined === undefined && status >= 400 && status < 500 && status !== 408;
  if (isRefusal && (status === 404 || status === 405)) return { reason: reason + unroutedWords };
  return isRefusal ? { reason } : inDoubt(reason);
}
