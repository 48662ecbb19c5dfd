/**
 * Generates through the operations of a live `inference-client`, over its control API. Only tokens reach the node, and
 * no text.
 */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../kernel/text/plain-words.ts';
import { ControlClient, type ResultOf } from '../../live/client/control-client.ts';
import { NoAnswer, NodeApiError, Refused, TryLater } from '../../live/client/errors.ts';
import { inferenceOperations, type InputOf, type ModelAnswer } from '../../protocols/inference/operations.ts';
import { ApiError } from './api-error.ts';
import type { Generation } from './served-model.ts';

type Operations = typeof inferenceOperations;

export type NodeModel = ModelAnswer;

/** The endpoint's own caller is told to try again, unless the node asks for a short wait. */
const waitMsMax = 2_000;
/** Shorter than a control server keeps an idle connection. */
const idleMs = 2_000;

/** A read costs the node as much as a hop, so faster tokens come several at a time. */
const readEveryMs = 50;

const shortenForMessage = (text: string): string => printable(text.slice(0, 500).toWellFormed());

/** The node did not do an operation. `answered` is its HTTP status, if it answered. */
export class NodeFailed extends ApiError {
  readonly answered: number | undefined;

  constructor(message: string, answered?: number) {
    super('model_unavailable', message);
    this.answered = answered;
  }
}

export class ClientNode {
  readonly #client: ControlClient<Operations>;

  /** `address` is that of the node's control server, and `token` its token. */
  constructor(address: string, token: string) {
    const agent = address.startsWith('http:') && new Agent({ keepAlive: true, timeout: idleMs });
    this.#client = new ControlClient(address, { token, agent, waitMsMax, operations: inferenceOperations });
  }

  /** Throws `NodeFailed`. */
  describe(signal: AbortSignal): Promise<NodeModel> {
    return this.#ask('inference.model', {}, signal);
  }

  /** Is a `Generate`. The node generates ahead, and does not wait for reads. */
  async *generate({ prompt, tokensMax, sampling }: Generation, signal: AbortSignal): AsyncGenerator<number, void> {
    // Without the signal, because only the answer names the request that must then be cancelled.
    const { request } = await this.#ask('inference.begin', { prompt, tokensMax, sampling });
    try {
      for (let from = 0; from < tokensMax;) {
        const { tokens, end, words } = await this.#read(request, from, signal);
        const pause = sleep(readEveryMs);
        yield* tokens.slice(0, tokensMax - from);
        from += tokens.length;
        // The node shortens a request that exceeds its servers' caches. That must not look like the end of the text.
        if (end === 'length' && from < tokensMax) throw this.#tooLong();
        if (end === 'end' || end === 'length') return;
        if (end !== null) {
          throw new NodeFailed(
            `The network could not finish the request (${shortenForMessage(end)}): ${shortenForMessage(words)}.`,
          );
        }
        if (from < tokensMax) await pause;
      }
    } finally {
      // If this fails, the node finishes the request and then forgets it.
      void this.#ask('inference.cancel', { request }).catch(() => {});
    }
  }

  /**
   * Repeats a read that the control server ended after its ten seconds. The node itself ends a request that makes no
   * progress.
   */
  async #read(request: string, from: number, signal: AbortSignal) {
    for (;;) {
      try {
        return await this.#ask('inference.read', { request, from }, signal);
      } catch (error) {
        if (!(error instanceof NodeFailed && error.answered === 504)) throw error;
      }
    }
  }

  #ask<Name extends keyof Operations>(
    name: Name,
    input: InputOf<Name>,
    signal?: AbortSignal,
  ): Promise<ResultOf<Operations[Name]>> {
    return this.#client.call(name, input, { signal }).catch((error: unknown) => {
      throw error instanceof NodeApiError ? this.#failureOf(error) : error;
    });
  }

  #failureOf(error: NodeApiError): ApiError {
    const node = `The node at ${this.#client.address}`;
    if (error instanceof NoAnswer) return new NodeFailed(`${node} does not answer (${error.reason}).`);
    if (!(error instanceof Refused) || error.status === 404) {
      return new NodeFailed(`${node} does not answer as an inference-client of this version.`, 404);
    }
    if (error instanceof TryLater) return new NodeFailed(`${node} refused: ${error.words}`, 503);
    if (error.declined === 'busy') {
      return new ApiError('rate_limit_exceeded', `${node} has as many requests as it takes. Try again soon.`);
    }
    if (error.status === 413 || error.declined === 'contextTooLong') return this.#tooLong();
    return new NodeFailed(`${node} refused: ${error.words}`, error.status);
  }

  #tooLong(): ApiError {
    const message = `The node at ${this.#client.address} takes no request of this length. Shorten it, or ask for fewer tokens.`;
    return new ApiError('context_length_exceeded', message);
  }
}
