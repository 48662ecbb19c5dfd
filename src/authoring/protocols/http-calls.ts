/** The key `http` of a program: how operations become requests, and answers their outcomes. */
import * as Schema from 'effect/Schema';
import type { HttpTraits } from './http-callers.ts';
import { described } from './schemas/quantities.ts';

const optional = Schema.optionalKey;
const textOfForm = (pattern: RegExp, expected: string) =>
  Schema.String.annotate({ expected }).check(Schema.isPattern(pattern, { expected }));

const Request = textOfForm(/^[A-Z]+ \/[!-~]*$/u, 'a method and a path, such as GET /items/{key}');
const Status = Schema.Int.check(Schema.isBetween({ minimum: 200, maximum: 599 }));
const Headers = Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Finite]));
const Sources = Schema.Record(Schema.String, Schema.String);

const FailureValue = described(
  Schema.Union([Schema.String, Schema.Finite, Schema.Boolean, Schema.Null]),
  'The value of this field of the body, such as `false` for `success`.',
);
const Failure = Schema.Union([
  Schema.Literal(false),
  Schema.Record(Schema.String, FailureValue).annotate({ entry: 'FIELD' }),
]);

const operationWords = Schema.Struct({
  request: described(Request, 'The method and the path. Each `{FIELD}` here, in headers or in the body is an input.'),
  headers: described(optional(Headers), 'Further headers.'),
  body: described(optional(Schema.Json), 'A text, or a map or list that is sent as JSON.'),
  integers: described(
    optional(Schema.Array(Schema.String)),
    'The inputs that are integers. Inputs are texts by default.',
  ),
  uuids: described(optional(Schema.Array(Schema.String)), 'The inputs that are UUIDs.'),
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
  failure: described(
    optional(Failure),
    "What an answer below status 300 has if it reports a failure, such as `{ success: false }`. `'*'` stands for any " +
      'value but null, false and an empty one. The call is then in doubt, as after status 500. `false` says that none does.',
  ),
  changes: described(optional(Schema.Boolean), 'Whether it may change data; by default unless it is GET or HEAD.'),
  keep: described(
    optional(Sources),
    'What the caller takes from the answer for later requests, such as `{ slug: article.slug }` for `{slug}`.',
  ),
  share: described(optional(Sources), 'Like `keep`, but all callers may use these ids.'),
});

const loginStep = Schema.Struct({
  request: described(Request, 'The method and the path. `{caller}` is a name that only this caller has.'),
  headers: operationWords.fields.headers,
  body: operationWords.fields.body,
  keep: described(optional(Sources), 'What the caller takes from the answer, such as `{ token: user.token }`.'),
});
const loginWords = Schema.Union([loginStep, Schema.Array(loginStep).check(Schema.isMinLength(1))]);

export const httpWords = Schema.Struct({
  port: described(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 })), 'Where the program listens.'),
  headers: described(optional(Headers), 'Headers of all requests.'),
  failure: described(optional(Failure), 'The `failure` of all operations that have none of their own.'),
  cookies: described(optional(Schema.Boolean), 'Whether each caller keeps its cookies; true by default.'),
  signUp: described(
    optional(loginWords),
    'A request, or a list of them, that each caller makes before its first call.',
  ),
  logIn: described(optional(loginWords), 'The same, made after `signUp`, and again when a call gets 401 or 403.'),
  operations: described(
    Schema.Record(
      Schema.String,
      described(Schema.Union([Request, operationWords]), 'Its `request`, or a map.'),
    ).annotate({ entry: 'NAME' }),
    'The operations by name.',
  ),
});

export type HttpOptions = typeof httpWords.Type;

export type HttpOperation = typeof operationWords.Type & { readonly method: string; readonly path: string };

/** An operation in its long form, with the headers of all. */
export function operationIn(http: HttpOptions, name: string): HttpOperation {
  const written = http.operations[name]!;
  return spellOut(http, typeof written === 'string' ? { request: written } : written);
}

function spellOut(http: HttpOptions, words: typeof operationWords.Type): HttpOperation {
  const [method = '', path = ''] = words.request.split(' ');
  const failure = words.failure ?? http.failure;
  return {
    ...words,
    method,
    path,
    headers: { ...http.headers, ...words.headers },
    ...(failure !== undefined && { failure }),
  };
}

/** Ends the reason of a call with the status 404 or 405, unless its operation names that status. */
export const unroutedWords = ': the program may have no such route';

/** Two braces stand for one. */
export const fieldPattern = /\{(\{[A-Za-z_]\w*\})\}|\{([A-Za-z_]\w*)\}/gu;

/** The names in braces in an operation. */
export function listPlaceholders({ path, headers, body }: Partial<HttpOperation>): string[] {
  const found = JSON.stringify([path, headers, body]).matchAll(fieldPattern);
  return [...new Set(Array.from(found).flatMap(([, , field]) => field ?? []))];
}

const loginParts = ['signUp', 'logIn'] as const;
/** A key of `http` whose requests come before a caller's calls. */
export type LoginPart = (typeof loginParts)[number];

/** The requests of `signUp` or `logIn`. They have no inputs, so they leave out the common headers that need one. */
export function listLoginSteps(http: HttpOptions, part: LoginPart): HttpOperation[] {
  const tokens = listTokens(http);
  const common = Object.entries(http.headers ?? {}).filter(([, body]) =>
    listPlaceholders({ body }).every((name) => tokens.includes(name)),
  );
  return [http[part] ?? []].flat().map((step) => spellOut({ ...http, headers: Object.fromEntries(common) }, step));
}

/** By name, where the values are that callers take from an answer. */
export const keptBy = ({ keep, share }: Partial<HttpOperation>): Record<string, string> => ({ ...keep, ...share });

const listOperations = (http: HttpOptions): HttpOperation[] =>
  Object.keys(http.operations).map((name) => operationIn(http, name));
const listKept = (operations: readonly Partial<HttpOperation>[]): string[] =>
  operations.flatMap((one) => Object.keys(keptBy(one)));

/** Whether `http` tells callers apart. If not, `{caller}` is an input like any other. */
const distinguishesCallers = (http: HttpOptions): boolean =>
  http.cookies === true || loginParts.some((part) => part in http) || listKept(listOperations(http)).length > 0;

/** The names of which a caller has one value: `caller`, what its login keeps, and what is kept for authorization. */
export function listTokens(http: HttpOptions): string[] {
  if (!distinguishesCallers(http)) return [];
  const operations = listOperations(http);
  const authorizations = operations
    .flatMap(({ headers = {} }) => Object.entries(headers))
    .filter(([name]) => /auth|token|cookie/iu.test(name));
  const sent = listPlaceholders({ body: [http.headers ?? {}, authorizations] });
  const keptByLogin = listKept(loginParts.flatMap((part) => http[part] ?? []));
  return ['caller', ...keptByLogin, ...listKept(operations).filter((name) => sent.includes(name))];
}

/** How an operation deals with sessions and ids. */
export function traitsOf(http: HttpOptions, operation: HttpOperation): HttpTraits {
  const { method, path, share } = operation;
  const tokens = listTokens(http);
  const ids = new Set(listKept(listOperations(http)).filter((name) => !tokens.includes(name)));
  const needs = listPlaceholders(operation)
    .filter((name) => ids.has(name))
    .sort();
  return {
    method,
    hasSignUp: 'signUp' in http,
    hasLogIn: 'logIn' in http,
    needs,
    gives: listKept([operation]).filter((name) => ids.has(name)),
    isShared: share !== undefined,
    deletes: needs.find((name) => method === 'DELETE' && path.replace(/\/$/u, '').endsWith(`{${name}}`)),
  };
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
  const { body, headers = {}, results = {}, failure } = operation;
  const unquoted = unquotedIn(body);
  if (unquoted !== undefined) {
    const remedy = `write '{${unquoted}}' in quotes, or the whole body as a text of JSON`;
    yield { path: ['body'], message: `has {${unquoted}}, which is a map in YAML: ${remedy}` };
  }
  for (const key of ['integers', 'uuids'] as const) {
    for (const name of (operation[key] ?? []).filter((one) => !listPlaceholders(operation).includes(one))) {
      yield { path: [key], message: `names "${name}", but the request has no {${name}}` };
    }
  }
  if (failure && Object.keys(failure).length === 0) {
    yield { path: ['failure'], message: 'is empty: name a field and its value, as in { success: false }' };
  }
  for (const status of Object.keys(results).filter((key) => !/^[2-5]\d\d$/u.test(key))) {
    yield { path: ['results', status], message: 'expected a status from 200 to 599 as the key' };
  }
  for (const [name, value] of Object.entries(headers)) {
    if (/^[\w!#$%&'*+.^`|~-]+$/u.test(name) && isHeaderValue(String(value))) continue;
    yield { path: ['headers', name], message: `the header "${name}" has a character that HTTP does not allow there` };
  }
}

function* mistakesOfKept(http: HttpOptions, operation: HttpOperation): Generator<Mistake> {
  const { keep, share } = operation;
  if (keep && share) yield { path: ['share'], message: 'cannot stand beside "keep": write one of them' };
  for (const name of Object.keys(keptBy(operation))) {
    const path = [share ? 'share' : 'keep', name];
    const requests = [...listOperations(http), ...loginParts.flatMap((part) => listLoginSteps(http, part))];
    if (!requests.some((other) => listPlaceholders(other).includes(name))) {
      yield { path, message: `has no effect, because no request has {${name}}` };
    }
    if (share && listTokens(http).includes(name)) yield { path, message: 'belongs to one caller: write "keep"' };
  }
}

function* mistakesOfLogin(http: HttpOptions): Generator<Mistake> {
  const tokens = listTokens(http);
  for (const part of loginParts) {
    for (const [index, step] of listLoginSteps(http, part).entries()) {
      const place = Array.isArray(http[part]) ? [part, String(index)] : [part];
      for (const name of listPlaceholders(step).filter((one) => !tokens.includes(one))) {
        yield { path: place, message: `has {${name}}, but takes no inputs: write a fixed value, or use {caller}` };
      }
      for (const { path, message } of [...mistakesOfOperation(step), ...mistakesOfKept(http, step)]) {
        yield { path: [...place, ...path], message };
      }
    }
  }
}

export const isHeaderValue = (text: string): boolean => /^[\t -~\u0080-\u00ff]*$/u.test(text);

/** What the schema cannot say. Paths begin below `http`. */
export function mistakesOfHttp(http: HttpOptions): Mistake[] {
  const names = Object.keys(http.operations);
  if (names.length === 0) return [{ path: ['operations'], message: 'is empty: write one such as get: GET /items' }];
  const operationMistakes = names.flatMap((name) => {
    const operation = operationIn(http, name);
    const mistakes = [...mistakesOfOperation(operation), ...mistakesOfKept(http, operation)];
    return mistakes.map(({ path, message }) => ({ path: ['operations', name, ...path], message }));
  });
  return [...mistakesOfLogin(http), ...operationMistakes];
}
