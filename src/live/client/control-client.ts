/**
 * The client of the requests that every live node answers, and of the operations that it is given. It knows no system.
 */
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import type { OperationDefinition, OperationDefinitions } from '../../authoring/actors/define.ts';
import { fromJsonForm, toJsonForm } from '../../authoring/protocols/schemas/json-form.ts';
import type { Value } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { refusalStatuses, type RefusalCode } from '../../kernel/network/admission.ts';
import { jsonToValue, valueToJson } from '../../platform/json-value.ts';
import {
  healthSchema,
  operationsPath,
  peersSchema,
  problemSchema,
  statusSchema,
  type Health,
  type NodePeers,
  type NodeStatus,
} from '../node/control/answers.ts';
import {
  Backpressure,
  BadAnswer,
  Declined,
  NoAnswer,
  QuotaExceeded,
  RateLimited,
  Refused,
  TryLater,
  Unauthorized,
  Unwell,
} from './errors.ts';

/** The token, time limits and connections of a client. */
export interface ClientOptions {
  readonly token?: string | undefined;
  /** The limit of one attempt. The default, 12 s, is longer than a node waits for its actor. */
  readonly timeoutMs?: number;
  /**
   * How long one call may wait in all where the node says Retry-After; by default 30 s. With 0 it never repeats a
   * request.
   */
  readonly waitMsMax?: number;
  /**
   * The most JSON that it reads for one operation: by default all that a node may send, and 4 MiB in a `NodeClient`.
   */
  readonly resultBytesMax?: number;
  /**
   * Keeps connections between requests. Without it each request has its own, and no proxy of the environment sees the
   * token.
   */
  readonly agent?: http.Agent | false;
}

/** The options of one request. */
export interface CallOptions {
  /** Ends the wait, and not what the node does. */
  readonly signal?: AbortSignal | undefined;
}

/** The type of an operation's result. */
export type ResultOf<Operation extends OperationDefinition> = Operation extends { readonly result: Schema.Top }
  ? Operation['result']['Type']
  : Value;

interface Answer {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly text: string;
}

/** The largest answer that the client reads. The answers of built-in roles are far shorter. */
export const answerBytesMax = 4 * 1_048_576;
/** JSON takes up to six bytes for one of a text. */
const resultBytesMax = 6 * limits.resultBytesMax + 64;
const attemptsMax = 4;

const classOfCode = { RATE_LIMITED: RateLimited, QUOTA_EXCEEDED: QuotaExceeded, BACKPRESSURE: Backpressure };

/** Leaves out the fields that the schema does not know. */
const tryDecode = <Source extends Schema.Top>(schema: Source, value: unknown): Source['Type'] | undefined =>
  Option.getOrUndefined(Schema.decodeUnknownOption(Schema.toType(schema))(value));

/**
 * The client of a node with a role of your own. Every method rejects with a `NodeApiError`.
 *
 * @example
 * ```ts
 * // Needs a running node.
 * import { Count, Schema } from 'orrery';
 * import { ControlClient } from 'orrery/client';
 *
 * const operations = { count: { about: 'The total.', changes: false, input: Schema.Struct({}), result: Count } };
 * const node = new ControlClient('http://127.0.0.1:7070', { operations });
 * export const total: number = await node.call('count', {});
 * ```
 */
export class ControlClient<Operations extends OperationDefinitions = Record<never, never>> {
  readonly address: string;
  readonly #options: ClientOptions;
  readonly #operations: OperationDefinitions;

  /** `address` is like `http://127.0.0.1:7070`. `operations` are those of the node's role. */
  constructor(address: string, options: ClientOptions & { readonly operations?: Operations } = {}) {
    const url = URL.parse(address);
    if (url?.protocol !== 'http:' && url?.protocol !== 'https:') {
      throw new TypeError('the address of a node is like http://127.0.0.1:7070');
    }
    if (/[^\x20-\x7e]/u.test(options.token ?? '')) {
      throw new TypeError('the token must be printable ASCII, without a line break');
    }
    this.address = url.origin + url.pathname.replace(/\/$/u, '');
    this.#options = options;
    this.#operations = options.operations ?? {};
  }

  /** Rejects with `Unwell` if the node should be restarted. */
  health(options?: CallOptions): Promise<Health> {
    return this.request('GET', '/healthz', healthSchema, options);
  }

  /** Rejects with `Unwell` if peers cannot rely on the node. */
  readiness(options?: CallOptions): Promise<Health> {
    return this.request('GET', '/readyz', healthSchema, options);
  }

  status(options?: CallOptions): Promise<NodeStatus> {
    return this.request('GET', '/v1/status', statusSchema, options);
  }

  peers(options?: CallOptions): Promise<NodePeers> {
    return this.request('GET', '/v1/peers', peersSchema, options);
  }

  /** In the text format of Prometheus. */
  metrics(options?: CallOptions): Promise<string> {
    return this.#textOf('GET', '/metrics', undefined, options);
  }

  /** The OpenAPI description of this node, with the operations of its role. */
  async description(options?: CallOptions): Promise<Readonly<Record<string, unknown>>> {
    // In this document, the keys `$ref` and `$bytes` are ordinary keys and not escapes.
    const text = await this.#textOf('GET', '/openapi.json', undefined, options);
    const parsed = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Record(Schema.String, Schema.Unknown)))(
      text,
    );
    return Option.getOrThrowWith(parsed, () => new BadAnswer(this.address));
  }

  async call<Name extends keyof Operations & string>(
    name: Name,
    input: Operations[Name]['input']['Type'],
    options?: CallOptions,
  ): Promise<ResultOf<Operations[Name]>> {
    const definition = this.#operations[name];
    const body = valueToJson(toJsonForm(definition?.input, input));
    const text = await this.#textOf('POST', operationsPath + name, body, options);
    const schema = Schema.Struct({ result: definition?.result ?? Schema.Unknown });
    const value = jsonToValue(text);
    const answer = tryDecode(schema, value) ?? tryDecode(schema, fromJsonForm(schema, value));
    if (answer === undefined) throw new BadAnswer(this.address);
    return answer.result as ResultOf<Operations[Name]>;
  }

  protected async request<Source extends Schema.Top>(
    method: string,
    path: string,
    schema: Source,
    options?: CallOptions,
  ): Promise<Source['Type']> {
    return this.#checked(schema, await this.#textOf(method, path, undefined, options));
  }

  #checked<Source extends Schema.Top>(schema: Source, text: string): Source['Type'] {
    const answer = tryDecode(schema, jsonToValue(text));
    if (answer === undefined) throw new BadAnswer(this.address);
    return answer;
  }

  /** Repeats only a request of which the node has said that it did nothing. */
  async #textOf(method: string, path: string, body: string | undefined, { signal }: CallOptions = {}): Promise<string> {
    let leftMs = this.#options.waitMsMax ?? 30_000;
    for (let attempt = 1; ; attempt += 1) {
      const answer = await this.#exchange(method, path, body, signal);
      if (answer.status >= 200 && answer.status < 300) return answer.text;
      const error = this.#errorOf(answer);
      const waitMs = error instanceof TryLater ? error.retryAfterMs : undefined;
      if (waitMs === undefined || waitMs > leftMs || leftMs === 0 || attempt === attemptsMax) throw error;
      leftMs -= waitMs;
      await sleep(waitMs, undefined, { signal }).catch(() => Promise.reject(error));
    }
  }

  #errorOf({ status, retryAfter = '', text }: Answer): Refused | Unwell {
    const value = jsonToValue(text);
    const health = status === 503 ? tryDecode(healthSchema, value) : undefined;
    if (health !== undefined) return new Unwell(this.address, health);
    const problem = tryDecode(problemSchema, value);
    const retryAfterMs = /^\d{1,9}$/u.test(retryAfter) ? 1_000 * Number(retryAfter) : undefined;
    const answer = { address: this.address, status, problem, retryAfterMs };
    const code = problem?.code as RefusalCode;
    if (refusalStatuses[code] === status) return new classOfCode[code](answer);
    if (status === 401) return new Unauthorized(answer);
    return status === 409 && problem !== undefined && problem.code === undefined
      ? new Declined(answer)
      : new Refused(answer);
  }

  /** Uses node:http, because `fetch` refuses ports that browsers block, such as 6000. It follows no redirect. */
  #exchange(method: string, path: string, body: string | undefined, signal: AbortSignal | undefined): Promise<Answer> {
    const { token, timeoutMs = 12_000, agent = false } = this.#options;
    const headers = {
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
    };
    const bytesMax = body === undefined ? answerBytesMax : (this.#options.resultBytesMax ?? resultBytesMax);
    return new Promise((done, failed) => {
      const lost = (error: Error): void => failed(new NoAnswer(this.address, error));
      const request = (this.address.startsWith('https:') ? https : http).request(this.address + path, {
        method,
        headers,
        agent,
        signal,
      });
      request.on('response', (response) => {
        const parts: Buffer[] = [];
        let bytes = 0;
        response
          .on('error', lost)
          .on('data', (part: Buffer) => {
            bytes += part.length;
            if (bytes <= bytesMax) return void parts.push(part);
            failed(new BadAnswer(this.address));
            request.destroy();
          })
          .on('end', () =>
            done({
              status: response.statusCode ?? 0,
              retryAfter: response.headers['retry-after'],
              text: Buffer.concat(parts).toString(),
            }),
          );
      });
      // Without a listener, Node closes the request after the status 101 and reports nothing.
      request.on('upgrade', (_, socket) => {
        socket.destroy();
        done({ status: 101, retryAfter: undefined, text: '' });
      });
      const late = setTimeout(() => request.destroy(new Error(`no response within ${timeoutMs / 1_000} s`)), timeoutMs);
      request
        .on('error', lost)
        .on('close', () => clearTimeout(late))
        .end(body);
    });
  }
}
