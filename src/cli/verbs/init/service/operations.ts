/** Drafts the key `http` from an OpenAPI document: the login, the operations, and where their ids come from. */
import { asList, asPart, type Endpoint, type OpenApi, type Part } from './openapi.ts';
import {
  draftNumber,
  draftPadding,
  findExample,
  findFixedText,
  findSchemaOf,
  fitsPattern,
  isNullable,
  listFormFields,
  writeForm,
  writeParameter,
  type Pair,
} from './values.ts';

/** The endpoint whose answer gives an id, and the id's place in that answer. */
type IdSource = { readonly name: string; readonly endpoint: Endpoint; readonly place: string };
type Request = { request: string; headers?: Part; body?: unknown; integers?: string[]; uuids?: string[]; keep?: Part };

/** What is collected while the values of one request are drafted. */
interface RequestDraft {
  readonly endpoint: Endpoint;
  /** The names of the inputs that are integers, and of those that are UUIDs. */
  readonly integers: Set<string>;
  readonly uuids: Set<string>;
  /** How many values it has so far. */
  values: number;
  /** Whether no valid value was found for some field. */
  isInvalid: boolean;
}

const depthMax = 5;
const searchedFieldsMax = 2_000;
/** From this depth on, or after so many values, a request gets the least that its schema allows. */
const sparseDepth = 4;
const sparseValues = 100;
const draftedDepthMax = 16;
const requestValuesMax = 1_000;
const parameterPattern = /\{([^{}]+)\}/gu;
const logInPattern = /log.?[io]n|sign.?in|authenticate|\/(?:sessions?|tokens?|auth)\/?$/iu;
const signUpPattern = /sign.?up|regist/iu;
const sessionPattern = /log[-_]?(?:in|on|out)|sign[-_]?(?:in|up|out)|password|refresh|revoke|\/o?auth\//iu;
const accountPattern = /\/(?:me|users?|account|profile|sessions?)(?:\/\{[^/]*)?\/?$/iu;
const passwordName = /passw|^pass$|^pwd$/iu;
const userName = /^(?:user_?name|user|login|handle|identifier)$/iu;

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
  /** The requests that have a field without a valid value. */
  readonly #unfinished: string[] = [];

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

    if (this.#unfinished.length > 0) {
      const reason = 'a `pattern` without an example, or a schema that requires itself, has no valid value';
      this.notes.push(`Complete these requests, since ${reason}: ${this.#unfinished.join(', ')}.`);
    }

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
    const draft: RequestDraft = { endpoint, integers: new Set(), uuids: new Set(), values: 0, isInvalid: false };
    const filled = path.replaceAll(parameterPattern, (_, name: string, index: number) => {
      const id = this.#ids.get(shapeOf(path.slice(0, index)));
      return id === undefined ? this.#draftPathParameter(name, draft) : `{${id.name}}`;
    });
    const draftParameters = (place: string): Pair[] =>
      parameters
        .filter((one) => one['in'] === place && !/^authorization$/iu.test(String(one['name'])))
        .filter((one) => one['required'] === true || /idempotency/iu.test(String(one['name'])))
        .flatMap((one) => writeParameter(one, this.#draftValue(findSchemaOf(one), String(one['name']), draft, [])));
    const query = writeForm(draftParameters('query'));
    const hasType = body !== undefined && /urlencoded|\+json/u.test(body.type);
    const headers = { ...Object.fromEntries(draftParameters('header')), ...(hasType && { 'content-type': body.type }) };
    const value = body && this.#draftValue(body.schema ?? { type: 'object' }, 'value', draft, []);
    const escaped = filled.toWellFormed().replaceAll(/[^!-~]/gu, encodeURIComponent);
    if (draft.isInvalid) this.#unfinished.push(`${method} ${path}`);
    return {
      request: `${method} ${this.#api.findServer().basePath}${escaped}${query && `?${query}`}`,
      ...(Object.keys(headers).length > 0 && { headers }),
      ...(body && { body: body.type.includes('urlencoded') ? writeForm(listFormFields(asPart(value))) : value }),
      ...(draft.integers.size > 0 && { integers: [...draft.integers] }),
      ...(draft.uuids.size > 0 && { uuids: [...draft.uuids] }),
    };
  }

  /** A parameter of the path that no answer gives. It is an input, unless only some values are valid. */
  #draftPathParameter(name: string, draft: RequestDraft): string {
    if (userName.test(name) && this.#signUp) return '{caller}';
    const schema = draft.endpoint.parameters.find((one) => one['name'] === name) ?? {};
    const input = toCamelCase(name);
    const isNumber = schema['type'] === 'integer' || schema['type'] === 'number';
    const isFree = isNumber
      ? [1, 10_001].every((wanted) => draftNumber(schema, wanted) === wanted)
      : !('pattern' in schema || 'minLength' in schema || schema['format'] === 'email' || findFixedText(schema));
    if (schema['format'] === 'uuid') draft.uuids.add(input);
    else if (!isFree || 'enum' in schema) {
      return encodeURIComponent(String(this.#draftValue(schema, name, draft, []))).replaceAll(/%7B(\w+)%7D/gu, '{$1}');
    } else if (isNumber) draft.integers.add(input);
    return `{${input}}`;
  }

  /** `outer` has the schemas that contain this one. `place` counts the items of a list, which may have to differ. */
  #draftValue(written: unknown, field: string, draft: RequestDraft, outer: readonly unknown[], place = 0): unknown {
    const schema = this.#api.resolve(written);
    const type = [schema['type']].flat().find((one) => one !== 'null');
    const id = this.#isLogin(draft.endpoint) || place > 0 ? undefined : this.#findReference(field, draft.endpoint);
    const choices = asList(schema['enum']).filter((one) => one !== null);
    const choice = schema['const'] ?? choices[place % choices.length];
    draft.values += 1;
    if (id !== undefined || choice !== undefined) return id ?? choice;
    if (type === 'boolean') return findExample(schema) ?? place === 0;
    if (type === 'integer' || type === 'number') {
      const first = findExample(schema) ?? draftNumber(schema, 1);
      return place === 0 ? first : draftNumber(schema, Number(first) + place * Number(schema['multipleOf'] ?? 1));
    }
    const isObject = type === 'object' || Object.keys(asPart(schema['properties'])).length > 0;
    if (type !== 'array' && !isObject) return this.#draftText(schema, place === 0 ? field : `${field} ${place}`, draft);

    // Schemas that name each other would grow without bound. So from some depth or size on, the draft is sparse:
    // a value that may be null is null, and a list that may be empty is empty.
    const identity = schema['$ref'] ?? written;
    const isRecursive = [identity, this.#api.resolve(schema['items'])['$ref']].some((one) => outer.includes(one));
    const isSparse = isRecursive || outer.length >= sparseDepth || draft.values > sparseValues;
    if (isSparse && isNullable(schema)) return null;
    if (outer.length >= draftedDepthMax || draft.values > requestValuesMax || (isObject && outer.includes(identity))) {
      draft.isInvalid = true;
      draft.values = Infinity;
      return isObject ? {} : [];
    }
    const inner = [...outer, identity];
    if (isObject) return this.#draftObject(schema, draft, inner);

    const usualLength = Math.min(isSparse ? 0 : 1, Number(schema['maxItems'] ?? 1));
    const length = Math.min(requestValuesMax, Math.max(usualLength, Number(schema['minItems'] ?? 0)));
    const itemField = field.replace(/s$/u, '');
    return Array.from({ length }, (_, index) => this.#draftValue(schema['items'], itemField, draft, inner, index));
  }

  #draftText(schema: Part, field: string, draft: RequestDraft): unknown {
    const { endpoint } = draft;
    const isLogin = this.#isLogin(endpoint);
    const isCredential = /e?mail/iu.test(field) || userName.test(field);
    const namesCaller = isLogin || (isCredential && this.#changesAccount(endpoint));
    const input = namesCaller ? 'caller' : toCamelCase(`new ${field}`);
    if (passwordName.test(field)) return 'A-test-passw0rd!';
    if (schema['format'] === 'email' || /e?mail$/iu.test(field)) return `{${input}}@example.com`;
    // A key for idempotency, or the id of a new thing, must differ from call to call.
    if (schema['format'] === 'uuid' && !namesCaller) {
      draft.uuids.add(input);
      return `{${input}}`;
    }
    const fixed = isCredential ? undefined : findFixedText(schema);
    if (fixed !== undefined) return fixed;
    // The caller's name is not padded, since sign-up and login must agree on it even if their schemas differ.
    const text = `${namesCaller ? '' : draftPadding(schema)}{${input}}`;
    draft.isInvalid ||= !namesCaller && !fitsPattern(schema, text.replace(`{${input}}`, 'v1'));
    return text;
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
  #draftObject({ properties, required }: Part, draft: RequestDraft, outer: readonly unknown[]): Part {
    const { endpoint } = draft;
    const all = Object.entries(asPart(properties));
    const fields = all.filter(([field, written]) => {
      const { readOnly, pattern, items = written } = this.#api.resolve(written);
      if (readOnly === true) return false;
      if (asList(required).includes(field) || (all.length === 1 && outer.length < sparseDepth)) return true;
      if (/(?:^id|Ids?)$/u.test(toCamelCase(field))) return this.#findReference(field, endpoint) !== undefined;
      const isNested = Object.keys(asPart(this.#api.resolve(items)['properties'])).length > 0;
      const isUnneeded = this.#isLogin(endpoint) ? required !== undefined : passwordName.test(field);
      return !isNested && !isUnneeded && pattern === undefined && !/url$|image|photo|avatar|token/iu.test(field);
    });
    return Object.fromEntries(fields.map(([field, schema]) => [field, this.#draftValue(schema, field, draft, outer)]));
  }
}
