/** Generates through the operations of a live `inference-client`, over its control API. Only tokens reach the node, and no text. */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../kernel/codec.ts';
import { printable } from '../kernel/plain-words.ts';
import { operationsPath } from '../node/control/answers.ts';
import { jsonToValue, valueToJson } from '../platform/json-value.ts';
import { CountSchema, NodeIdSchema } from '../protocols/define.ts';
import { askControl } from '../service/control-client.ts';
import { ApiError } from './api-error.ts';
import type { Generation } from './served-model.ts';

/** The fields that are read of each result; a later version of a node may send more. */
const Described = Schema.Struct({
  name: Schema.String, shape: Schema.Unknown, contextTokens: CountSchema, endTokens: Schema.Array(CountSchema), ready: Schema.Boolean,
  route: Schema.Array(Schema.Struct({ server: NodeIdSchema, from: CountSchema, to: CountSchema })),
});
const isDescribed = Schema.is(Described);
const isBegun = Schema.is(Schema.Struct({ request: Schema.String }));
const isRead = Schema.is(Schema.Struct({ tokens: Schema.Array(CountSchema), end: Schema.NullOr(Schema.String), words: Schema.String }));
const isRefusal = Schema.is(Schema.Struct({ message: Schema.String, declined: Schema.optionalKey(Schema.String) }));
const hasResult = Schema.is(Schema.Struct({ result: Schema.Unknown }));

export type NodeModel = typeof Described.Type;

/** Longer than a control server waits for its actor. */
const answerTimeoutMs = 12_000;
/** Shorter than a control server keeps an idle connection. */
const idleMs = 2_000;

/** A read costs the node as much as a hop, so faster tokens come several at a time. */
const readEveryMs = 50;

const shown = (text: string): string => printable(text.slice(0, 500).toWellFormed());

/** The node did not do an operation. `answered` is its HTTP status, if it answered. */
export class NodeFailed extends ApiError {
  readonly answered: number | undefined;

  constructor(message: string, answered?: number) {
    super('model_unavailable', message);
    this.answered = answered;
  }
}

export class ClientNode {
  readonly #address: string;
  readonly #token: string;
  readonly #agent: Agent | false;

  /** `address` is that of the node's control server, and `token` its token. */
  constructor(address: string, token: string) {
    this.#address = address;
    this.#token = token;
    this.#agent = address.startsWith('http:') && new Agent({ keepAlive: true, timeout: idleMs });
  }

  /** Throws `NodeFailed`. */
  describe(signal: AbortSignal): Promise<NodeModel> {
    return this.#ask('inference.model', {}, isDescribed, signal);
  }

  /** Is a `Generate`. The node generates ahead, and does not wait for reads. */
  async *generate({ prompt, tokensMax, sampling }: Generation, signal: AbortSignal): AsyncGenerator<number, void> {
    // Without the signal, because only the answer names the request that must then be cancelled.
    const { request } = await this.#ask('inference.begin', { prompt, tokensMax, sampling }, isBegun);
    try {
      for (let from = 0; from < tokensMax; ) {
        const { tokens, end, words } = await this.#read(request, from, signal);
        const pause = sleep(readEveryMs);
        yield* tokens.slice(0, tokensMax - from);
        from += tokens.length;
        // The node shortens a request that exceeds its servers' caches. That must not look like the end of the text.
        if (end === 'length' && from < tokensMax) throw this.#tooLong();
        if (end === 'end' || end === 'length') return;
        if (end !== null) throw new NodeFailed(`The network could not finish the request (${shown(end)}): ${shown(words)}.`);
        if (from < tokensMax) await pause;
      }
    } finally {
      // If this fails, the node finishes the request and then forgets it.
      void this.#ask('inference.cancel', { request }, Schema.is(Schema.Unknown)).catch(() => {});
    }
  }

  /** Repeats a read that the control server ended after its ten seconds. The node itself ends a request that makes no progress. */
  async #read(request: string, from: number, signal: AbortSignal) {
    for (;;) {
      try {
        return await this.#ask('inference.read', { request, from }, isRead, signal);
      } catch (error) {
        if (!(error instanceof NodeFailed && error.answered === 504)) throw error;
      }
    }
  }

  async #ask<Result>(name: string, input: ValueMap, isResult: (value: unknown) => value is Result, signal?: AbortSignal): Promise<Result> {
    const node = `The node at ${this.#address}`;
    const body = valueToJson(input);
    const asked = { token: this.#token, body, timeoutMs: answerTimeoutMs, agent: this.#agent, ...(signal && { signal }) };
    const { code, text } = await askControl(new URL(operationsPath + name, this.#address), asked).catch((error: NodeJS.ErrnoException) => {
      throw new NodeFailed(`${node} does not answer (${error.code ?? error.message}).`);
    });
    const answer: unknown = jsonToValue(text);
    if (code === 200 && hasResult(answer) && isResult(answer.result)) return answer.result;
    if (code === 404 || !isRefusal(answer)) throw new NodeFailed(`${node} does not answer as an inference-client of this version.`, code);
    if (answer.declined === 'busy') throw new ApiError('rate_limit_exceeded', `${node} has as many requests as it takes. Try again soon.`);
    if (code === 413 || answer.declined === 'contextTooLong') throw this.#tooLong();
    throw new NodeFailed(`${node} refused: ${shown(answer.message)}`, code);
  }

  #tooLong(): ApiError {
    const message = `The node at ${this.#address} takes no request of this length. Shorten it, or ask for fewer tokens.`;
    return new ApiError('context_length_exceeded', message);
  }
}
