/** Drafts the key `http` from an OpenAPI document: the login, the operations, and where their ids come from. */
import { asList, asPart, type Endpoint, type OpenApi, type Part } from './openapi.ts';

/** The endpoint whose answer gives an id, and the id's place in that answer. */
type IdSource = { readonly name: string; readonly endpoint: Endpoint; readonly place: string };
type Request = { request: string; headers?: Part; body?: unknown; integers?: string[]; keep?: Part };

const depthMax = 5;
const searchedFieldsMax = 2_000;
const paddingLengthMax = 1_000;
const parameterPattern = /\{([^{}]+)\}/gu;
const logInPattern = /log.?[io]n|sign.?in|authenticate|\/(?:sessions?|tokens?|auth)\/?$/iu;
const signUpPattern = /sign.?up|regist/iu;
const sessionPattern = /log[-_]?(?:in|on|out)|sign[-_]?(?:in|up|out)|password|refresh|revoke|\/o?auth\//iu;
const accountPattern = /\/(?:me|users?|account|profile|sessions?)(?:\/\{[^/]*)?\/?$/iu;
const passwordName = /passw|^pass$|^pwd$/iu;
const userName = /^(?:user_?name|user|login|handle|identifier)$/iu;
const formatValues: Readonly<Record<string, string>> = {
  date: '2031-01-01',
  'date-time': '2031-01-01T00:00:00Z',
  uuid: '00000000-0000-4000-8000-000000000001',
  uri: 'https://example.com/',
  url: 'https://example.com/',
};

/** A name for an operation or a field. */
export function toCamelCase(text: string): string {
  const joined = (text.match(/[A-Za-z\d]+/gu) ?? []).map((word) => word[0]!.toUpperCase() + word.slice(1)).join('');
  return /^[A-Z]/u.test(joined) ? joined[0]!.toLowerCase() + joined.slice(1) : `the${joined}`;
}

/** The usual places of a value in an answer that is not described. */
const guessPlaces = (names: readonly string[]): string => [...names, ...names.map((name) => `*.${name}`)].join(' or ');

/** The singular of the last part of a path: `address` for `/users/{}/addresses`. */
function readNoun(path: string): string {
  const plural = path.split('/').at(-1)!;
  return plural.replace(/ies$/u, 'y').replace(/(?<=ss|x|ch|sh|status)es$|(?<!s)s$/u, '');
}

/** A path without the names of its parameters. */
const shapeOf = (path: string): string => path.replaceAll(parameterPattern, '{}').replace(/\/$/u, '');

/** Drafts the requests of one document. */
export class OperationDrafter {
  /** What the user has to know or do. */
  readonly notes: string[] = [];
  readonly #api: OpenApi;
  readonly #endpoints: readonly Endpoint[];
  readonly #logIn: Endpoint | undefined;
  readonly #signUp: Endpoint | undefined;
  /** By the shape of the path before the id. */
  readonly #ids = new Map<string, IdSource>();

  constructor(api: OpenApi) {
    this.#api = api;
    const all = api.listEndpoints();
    const posts = all.filter(({ method, path }) => method === 'POST' && !/\{|admin|reset|change/iu.test(path));
    const withPassword = posts.filter(({ body }) => this.#findField(body?.schema, [passwordName]));
    const findNamed = (pattern: RegExp, among: Endpoint[]): Endpoint | undefined =>
      among.find(({ operationId, path }) => pattern.test(`${operationId} ${path}`));
    this.#logIn = findNamed(logInPattern, withPassword) ?? findNamed(/(?:log|sign).?in\/?$/iu, posts);
    this.#signUp =
      findNamed(signUpPattern, withPassword) ??
      // Without a login, a password may protect something else, such as a link.
      withPassword.find((one) => one !== this.#logIn && /\/(?:users?|accounts?)\/?$/iu.test(one.path)) ??
      (this.#logIn && withPassword.find((one) => one !== this.#logIn)) ??
      findNamed(/sign.?up\/?$/iu, posts);

    const others = all.filter((one) => !this.#isLogin(one));
    const byReason = Map.groupBy(others, (one) => this.#findObstacle(one));
    this.#endpoints = byReason.get(undefined) ?? [];
    for (const [reason, endpoints] of byReason) {
      if (reason) {
        this.notes.push(`Left out, ${reason}: ${endpoints.map((one) => `${one.method} ${one.path}`).join(', ')}.`);
      }
    }
    for (const { path } of this.#endpoints) {
      for (const { 1: parameter, index } of path.matchAll(parameterPattern)) {
        this.#findId(shapeOf(path.slice(0, index)), parameter!);
      }
    }
  }

  #isLogin(endpoint: Endpoint): boolean {
    return endpoint === this.#logIn || endpoint === this.#signUp;
  }

  /** Why an endpoint is left out; undefined if it is drafted. */
  #findObstacle({ method, path, body, response }: Endpoint): string | undefined {
    if (response.type.includes('event-stream') || !/json|urlencoded|text\/plain|\*/u.test(body?.type ?? 'json')) {
      return 'as uploads or streams';
    }
    const concernsLogin =
      method === 'DELETE' ? accountPattern.test(path) : method !== 'GET' && sessionPattern.test(path);
    return concernsLogin && (this.#logIn ?? this.#signUp) ? 'since they change the login' : undefined;
  }

  /** The place of the shallowest text or number whose name matches. At one depth, earlier patterns go first. */
  #findField(schema: unknown, patterns: readonly RegExp[]): string | undefined {
    let level = [{ steps: [] as string[], part: this.#api.resolve(schema) }];
    const listChildren = (part: Part) =>
      Object.entries(part['items'] ? { '*': part['items'] } : asPart(part['properties']));
    for (let depth = 0; depth < depthMax; depth += 1) {
      level = level
        .flatMap(({ steps, part }) =>
          listChildren(part).map(([key, child]) => ({ steps: [...steps, key], part: this.#api.resolve(child) })),
        )
        .slice(0, searchedFieldsMax);
      const leaves = level.filter(({ part }) => listChildren(part).length === 0).map(({ steps }) => steps);
      const [found] = patterns.flatMap((pattern) => leaves.filter((steps) => pattern.test(toCamelCase(steps.at(-1)!))));
      if (found !== undefined) return found.join('.');
    }
    return undefined;
  }

  /** An id comes from the POST of its collection, or else from its list. */
  #findId(collection: string, parameter: string): void {
    const find = (method: string) =>
      this.#endpoints.find((one) => one.method === method && shapeOf(one.path) === collection);
    // With a PUT and no POST, callers choose the ids themselves.
    const hasPut = this.#endpoints.some((one) => one.method === 'PUT' && shapeOf(one.path) === `${collection}/{}`);
    const signUp = this.#signUp?.path === collection ? this.#signUp : undefined;
    const endpoint = find('POST') ?? signUp ?? (hasPut ? undefined : find('GET'));
    if (endpoint === undefined || this.#ids.has(collection)) return;

    const { schema, hasLocation } = endpoint.response;
    const own = toCamelCase(parameter);
    const patterns = [new RegExp(`^${own}$`, 'iu'), /^(?:id|uuid)$/iu, /^(?:slug|key|code)$/u];
    const guess = endpoint === find('POST') ? guessPlaces([own.replace(/.*Id$/u, 'id')]) : undefined;
    const place = this.#findField(schema, patterns) ?? (hasLocation ? 'header location' : guess);
    if (place === undefined) return;

    const noun = readNoun(collection);
    const wanted = /.Id$|^slug$/u.test(own) ? own : toCamelCase(`${noun} ${own}`);
    const name = this.#isId(wanted) ? `${wanted}${this.#ids.size}` : wanted;
    this.#ids.set(collection, { name, endpoint, place });
  }

  #isId(name: string): boolean {
    return [...this.#ids.values()].some((id) => id.name === name);
  }

  /** The words of `http`, without the port. */
  draft(): Part & { readonly operations: Part } {
    const requests = new Map(this.#endpoints.map((endpoint) => [endpoint, this.#draftRequest(endpoint)]));
    const login = [this.#signUp ?? [], this.#logIn ?? []].flat();
    for (const endpoint of login) requests.set(endpoint, this.#draftRequest(endpoint));
    const keep = (endpoint: Endpoint, values: Part): void => {
      const request = requests.get(endpoint)!;
      request.keep = { ...request.keep, ...values };
    };
    const text = JSON.stringify([...requests.values()]);
    for (const { name, endpoint, place } of this.#ids.values()) {
      if (text.includes(`{${name}}`)) keep(endpoint, { [name]: place });
    }

    // An update may change a slug.
    for (const endpoint of this.#endpoints.filter(({ method }) => method === 'PUT' || method === 'PATCH')) {
      const isBySlug = requests.get(endpoint)!.request.endsWith('{slug}') && this.#isId('slug');
      const place = isBySlug ? this.#findField(endpoint.response.schema, [/^slug$/u]) : undefined;
      if (place !== undefined) keep(endpoint, { slug: place });
    }

    const token = this.#findToken(login.at(-1));
    if (token !== undefined) keep(login.at(-1)!, { token: token.place });
    if (this.#logIn && !this.#signUp) this.notes.push('No sign-up was found: write an existing user into `logIn`.');

    const operations = new Map<string, unknown>();
    for (const endpoint of this.#endpoints) {
      const { operationId, method, path } = endpoint;
      const name = toCamelCase(
        operationId.replace('Controller_', ' ') || `${method.toLowerCase()} ${path.replaceAll('{', 'by ')}`,
      );
      const request = requests.get(endpoint)!;
      operations.set(
        operations.has(name) ? `${name}${operations.size}` : name,
        Object.keys(request).length === 1 ? request.request : request,
      );
    }
    const [signUp, logIn] = [this.#signUp, this.#logIn].map((one) => one && requests.get(one));
    return { headers: token?.headers, signUp, logIn, operations: Object.fromEntries(operations) };
  }

  /** Undefined if there is no token, as with a session in a cookie. */
  #findToken(login: Endpoint | undefined): { place: string; headers: Part } | undefined {
    const scheme = this.#api.listSecuritySchemes().find((one) => one['in'] !== 'cookie');
    if (login === undefined) {
      if (scheme) {
        this.notes.push('The API wants credentials, but no login was found: add `headers` or `logIn` to `http`.');
      }
      return undefined;
    }
    const place = this.#findField(login.response.schema, [
      /^accessToken$/iu,
      /^(?:(?:auth|id|session)?token|jwt|apiKey)$/iu,
    ]);
    if (scheme === undefined && place === undefined) return undefined;
    if (place === undefined) this.notes.push("The login's answer is not described: check the place of its `token`.");

    const { type, name, description } = scheme ?? {};
    const header = type === 'apiKey' ? String(name).toLowerCase() : 'authorization';
    const prefix = /\b(Token|JWT):? [x<{]/u.exec(String(description).replace(/.*Bearer.*/su, ''))?.[1] ?? 'Bearer';
    return {
      place: place ?? guessPlaces(['token', 'accessToken', 'access_token']),
      headers: { [header]: header === 'authorization' ? `${prefix} {token}` : '{token}' },
    };
  }

  #draftRequest(endpoint: Endpoint): Request {
    const { method, path, parameters, body } = endpoint;
    const integers: string[] = [];
    const filled = path.replaceAll(parameterPattern, (_, name: string, index: number) => {
      const id = this.#ids.get(shapeOf(path.slice(0, index)));
      if (id !== undefined) return `{${id.name}}`;
      if (userName.test(name) && this.#signUp) return '{caller}';
      const { type, enum: choices } = parameters.find((one) => one['name'] === name) ?? {};
      if (Array.isArray(choices)) return String(choices[0]);
      if (type === 'integer' || type === 'number') integers.push(toCamelCase(name));
      return `{${toCamelCase(name)}}`;
    });
    const draftParameters = (place: string): Part =>
      Object.fromEntries(
        parameters
          .filter((one) => one['in'] === place && !/^authorization$/iu.test(String(one['name'])))
          .filter((one) => one['required'] === true || /idempotency/iu.test(String(one['name'])))
          .map((one) => [one['name'], String(this.#draftValue(one, String(one['name']), endpoint, 0))]),
      );
    const query = writeForm(draftParameters('query'));
    const hasType = body !== undefined && /urlencoded|\+json/u.test(body.type);
    const headers = { ...draftParameters('header'), ...(hasType && { 'content-type': body.type }) };
    const value = body && this.#draftValue(body.schema ?? { type: 'object' }, 'value', endpoint, 0);
    const escaped = filled.toWellFormed().replaceAll(/[^!-~]/gu, encodeURIComponent);
    return {
      request: `${method} ${this.#api.findServer().basePath}${escaped}${query && `?${query}`}`,
      ...(Object.keys(headers).length > 0 && { headers }),
      ...(body && { body: body.type.includes('urlencoded') ? writeForm(asPart(value)) : value }),
      ...(integers.length > 0 && { integers }),
    };
  }

  #draftValue(written: unknown, field: string, endpoint: Endpoint, depth: number): unknown {
    const schema = this.#api.resolve(written);
    const type = [schema['type']].flat().find((one) => one !== 'null');
    const example = schema['example'] ?? asList(schema['examples'])[0] ?? schema['default'] ?? undefined;
    const isLogin = this.#isLogin(endpoint);
    const id = isLogin ? undefined : this.#findReference(field, endpoint);
    const choice = schema['const'] ?? asList(schema['enum']).find((one) => one !== null);
    if (id !== undefined || choice !== undefined) return id ?? choice;
    if (type === 'boolean') return example ?? true;
    if (type === 'integer' || type === 'number') {
      // 1 is what `always: counter` counts for a fixed amount.
      const least = Number(schema['minimum'] ?? 0) + (schema['exclusiveMinimum'] === true ? 1 : 0);
      return example ?? Math.min(Math.max(least, 1), Number(schema['maximum'] ?? Infinity));
    }
    if (type === 'array') {
      return depth >= depthMax
        ? []
        : [this.#draftValue(schema['items'], field.replace(/s$/u, ''), endpoint, depth + 1)];
    }
    if (type === 'object' || Object.keys(asPart(schema['properties'])).length > 0) {
      return depth >= depthMax ? {} : this.#draftObject(schema, endpoint, depth + 1);
    }

    const isCredential = /e?mail/iu.test(field) || userName.test(field);
    const namesCaller = isLogin || (isCredential && this.#changesAccount(endpoint));
    const unique = namesCaller ? '{caller}' : `{${toCamelCase(`new ${field}`)}}`;
    if (passwordName.test(field)) return 'A-test-passw0rd!';
    if (schema['format'] === 'email' || /e?mail$/iu.test(field)) return `${unique}@example.com`;
    const isConstrained = ['pattern', 'format'].some((key) => key in schema) || Number(schema['maxLength']) < 8;
    const fixed = isConstrained && !isCredential ? (example ?? formatValues[String(schema['format'])]) : undefined;
    // The caller's name is not padded, since sign-up and login must agree on it even if their schemas differ.
    const padding = namesCaller ? '' : 'text'.padEnd(Math.min(paddingLengthMax, Number(schema['minLength'] ?? 0)), 'x');
    return fixed ?? padding + unique;
  }

  #changesAccount({ method, path }: Endpoint): boolean {
    return this.#signUp !== undefined && method !== 'POST' && accountPattern.test(path);
  }

  /** For a field such as `productId`: the id of a product. */
  #findReference(field: string, endpoint: Endpoint): string | undefined {
    const name = toCamelCase(field);
    if (!name.endsWith('Id')) return undefined;
    for (const { path } of this.#endpoints) {
      const noun = toCamelCase(readNoun(shapeOf(path)));
      if (!name.toLowerCase().endsWith(`${noun.toLowerCase()}id`)) continue;
      this.#findId(shapeOf(path), 'id');
      const id = this.#ids.get(shapeOf(path));
      if (id !== undefined && id.endpoint !== endpoint) return `{${id.name}}`;
    }
    return undefined;
  }

  /** An optional field is left out where a drafted value is likely to be refused. */
  #draftObject({ properties, required }: Part, endpoint: Endpoint, depth: number): Part {
    const all = Object.entries(asPart(properties));
    const fields = all.filter(([field, written]) => {
      const { readOnly, pattern, items = written } = this.#api.resolve(written);
      if (readOnly === true) return false;
      if (asList(required).includes(field) || all.length === 1) return true;
      if (/(?:^id|Ids?)$/u.test(toCamelCase(field))) return this.#findReference(field, endpoint) !== undefined;
      const isNested = Object.keys(asPart(this.#api.resolve(items)['properties'])).length > 0;
      const isUnneeded = this.#isLogin(endpoint) ? required !== undefined : passwordName.test(field);
      return !isNested && !isUnneeded && pattern === undefined && !/url$|image|photo|avatar|token/iu.test(field);
    });
    return Object.fromEntries(
      fields.map(([field, schema]) => [field, this.#draftValue(schema, field, endpoint, depth)]),
    );
  }
}

/** A query or the body of a form, whose `{FIELD}`s stay readable. */
function writeForm(fields: Part): string {
  const pairs = Object.entries(fields).map(([name, value]): [string, string] => [name, String(value)]);
  return new URLSearchParams(pairs).toString().replaceAll(/%7B(\w+)%7D/gu, '{$1}');
}
