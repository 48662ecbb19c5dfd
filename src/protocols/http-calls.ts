/** The key `http` of a program: how operations become requests, and answers their outcomes. */
import * as Schema from 'effect/Schema';
import { described } from './quantities.ts';

const optional = Schema.optionalKey;
const textOfForm = (pattern: RegExp, expected: string) =>
  Schema.String.annotate({ expected }).check(Schema.isPattern(pattern, { expected }));

const Request = textOfForm(/^[A-Z]+ \/[!-~]*$/u, 'a method and a path, such as GET /items/{key}');
const Status = Schema.Int.check(Schema.isBetween({ minimum: 200, maximum: 599 }));
const Headers = Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Finite]));

const operationWords = Schema.Struct({
  request: described(Request, 'The method and the path. Each `{FIELD}` here, in headers or in the body is an input.'),
  headers: described(optional(Headers), 'Further headers.'),
  body: described(optional(Schema.Json), 'A text, or a map or list that is sent as JSON.'),
  integers: described(optional(Schema.Array(Schema.String)), 'The inputs that are integers; all others are texts.'),
  result: described(
    optional(Schema.String),
    'The field of a JSON answer that is the result, such as `data.value`. By default it is the whole body.',
  ),
  results: described(
    optional(Schema.Record(Schema.String, Schema.Json)),
    'Fixed results by status, such as `{ 204: true, 412: false }`. For GET, HEAD and DELETE, 404 gives null.',
  ),
  declined: described(
    optional(Schema.Array(Status)),
    'The statuses which promise that the call has no effect; by default 400 to 499 but 408.',
  ),
  changes: described(optional(Schema.Boolean), 'Whether it may change data; by default unless it is GET or HEAD.'),
});

export const httpWords = Schema.Struct({
  port: described(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 })), 'Where the program listens.'),
  headers: described(optional(Headers), 'Headers of all requests.'),
  operations: described(
    Schema.Record(
      Schema.String,
      described(Schema.Union([Request, operationWords]), 'Its `request`, or a map.'),
    ).annotate({ entry: 'NAME' }),
    'The operations by name.',
  ),
});

export type HttpWords = typeof httpWords.Type;

export type HttpOperation = typeof operationWords.Type & { readonly method: string; readonly path: string };

/** An operation in its long form, with the headers of all. */
export function operationIn(http: HttpWords, name: string): HttpOperation {
  const written = http.operations[name]!;
  const words = typeof written === 'string' ? { request: written } : written;
  const [method = '', path = ''] = words.request.split(' ');
  return { ...words, method, path, headers: { ...http.headers, ...words.headers } };
}

/** Ends the reason of a call with the status 404 or 405, unless its operation names that status. */
export const unroutedWords = ': the program may have no such route';

/** Two braces stand for one. */
export const fieldPattern = /\{(\{[A-Za-z_]\w*\})\}|\{([A-Za-z_]\w*)\}/gu;

/** The inputs of an operation. */
export function fieldsOf({ path, headers, body }: HttpOperation): string[] {
  const found = JSON.stringify([path, headers, body]).matchAll(fieldPattern);
  return [...new Set(Array.from(found).flatMap(([, , field]) => field ?? []))];
}

type Mistake = { readonly path: readonly string[]; readonly message: string };

/** YAML reads `{value}` without quotes as a map with one empty key. */
function unquotedIn(body: unknown): string | undefined {
  if (typeof body !== 'object' || body === null) return undefined;
  const [only, ...others] = Object.entries(body);
  if (!Array.isArray(body) && others.length === 0 && only?.[1] === null) return only[0];
  return Object.values(body).map(unquotedIn).find(Boolean);
}

function* mistakesOfOperation(operation: HttpOperation): Generator<Mistake> {
  const { body, headers = {}, integers = [], results = {} } = operation;
  const unquoted = unquotedIn(body);
  if (unquoted !== undefined) {
    const remedy = `write '{${unquoted}}' in quotes, or the whole body as a text of JSON`;
    yield { path: ['body'], message: `has {${unquoted}}, which is a map in YAML: ${remedy}` };
  }
  for (const name of integers.filter((one) => !fieldsOf(operation).includes(one))) {
    yield { path: ['integers'], message: `names "${name}", but the request has no {${name}}` };
  }
  for (const status of Object.keys(results).filter((key) => !/^[2-5]\d\d$/u.test(key))) {
    yield { path: ['results', status], message: 'expected a status from 200 to 599 as the key' };
  }
  for (const [name, value] of Object.entries(headers)) {
    if (/^[\w!#$%&'*+.^`|~-]+$/u.test(name) && isHeaderValue(String(value))) continue;
    yield { path: ['headers', name], message: `the header "${name}" has a character that HTTP does not allow there` };
  }
}

export const isHeaderValue = (text: string): boolean => /^[\t -~\u0080-\u00ff]*$/u.test(text);

/** What the schema cannot say. Paths begin below `http`. */
export function mistakesOfHttp(http: HttpWords): Mistake[] {
  const names = Object.keys(http.operations);
  if (names.length === 0) return [{ path: ['operations'], message: 'is empty: write one such as get: GET /items' }];
  return names.flatMap((name) =>
    Array.from(mistakesOfOperation(operationIn(http, name)), ({ path, message }) => ({
      path: ['operations', name, ...path],
      message,
    })),
  );
}
