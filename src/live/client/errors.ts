/** How a request to a node can fail. A message is a sentence about the node, and holds no token. */
import type { RefusalCode } from '../../kernel/network/admission.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import type { Health, Problem } from '../node/control/answers.ts';

/**
 * The base class of all failures of a request.
 *
 * @example
 * ```ts
 * import { NodeApiError } from 'orrery/client';
 *
 * export const isSafeToRepeat = (error: unknown) => error instanceof NodeApiError && !error.mayHaveBeenDone;
 * ```
 */
export abstract class NodeApiError extends Error {
  /** Whether the node may have done what was asked. Find out before you repeat a change. */
  readonly mayHaveBeenDone: boolean;

  constructor(message: string, mayHaveBeenDone: boolean, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.mayHaveBeenDone = mayHaveBeenDone;
  }
}

/**
 * The connection failed, the time ran out, or the caller's signal ended the wait.
 *
 * @example
 * ```ts
 * import { NoAnswer } from 'orrery/client';
 *
 * export const isDown = (error: unknown) => error instanceof NoAnswer && error.reason === 'ECONNREFUSED';
 * ```
 */
export class NoAnswer extends NodeApiError {
  /** The system's code, such as ECONNREFUSED, or some words. */
  readonly reason: string;

  constructor(address: string, cause: NodeJS.ErrnoException) {
    const reason = cause.code ?? cause.message;
    super(`${address} does not answer: ${reason}`, cause.syscall !== 'connect' && cause.syscall !== 'getaddrinfo', {
      cause,
    });
    this.reason = reason;
  }
}

/**
 * The answer does not follow the contract, so something else listens there.
 *
 * @example
 * ```ts
 * import { BadAnswer } from 'orrery/client';
 *
 * export const isWrongPort = (error: unknown) => error instanceof BadAnswer;
 * ```
 */
export class BadAnswer extends NodeApiError {
  constructor(address: string) {
    super(`${address} answers, but not as the API of an Orrery node does`, true);
  }
}

/**
 * A probe failed.
 *
 * @example
 * ```ts
 * import { Unwell } from 'orrery/client';
 *
 * export const failedChecks = (error: Unwell) => error.checks.filter(({ passes }) => !passes);
 * ```
 */
export class Unwell extends NodeApiError {
  readonly checks: Health['checks'];

  constructor(address: string, { checks }: Health) {
    super(
      `${address} fails the checks: ${shortenForMessage(
        checks
          .filter(({ passes }) => !passes)
          .map(({ name }) => name)
          .join(', '),
      )}`,
      false,
    );
    this.checks = checks;
  }
}

export interface RefusingAnswer {
  readonly address: string;
  readonly status: number;
  /** Undefined if the body is none of a node. */
  readonly problem: Problem | undefined;
  readonly retryAfterMs: number | undefined;
}

/**
 * An answer with a status of failure.
 *
 * @example
 * ```ts
 * import { Refused } from 'orrery/client';
 *
 * export const statusOf = (error: unknown) => (error instanceof Refused ? error.status : undefined);
 * ```
 */
export class Refused extends NodeApiError {
  readonly status: number;
  /** A published code, such as RATE_LIMITED, or one of a later version. */
  readonly code: string | undefined;
  /** The word with which the node or its actor declined an operation, such as `notFinal`. */
  readonly declined: string | undefined;
  /** The field of the input that is malformed or too large, such as `entries[2].key`. */
  readonly field: string | undefined;
  /** What the node said, fit for a terminal. */
  readonly words: string;
  readonly retryAfterMs: number | undefined;

  constructor({ address, status, problem, retryAfterMs }: RefusingAnswer) {
    const words = problem === undefined ? `it answered with status ${status}` : shortenForMessage(problem.message);
    super(`${address} refused: ${words}`, status >= 500 && problem?.code !== ('BACKPRESSURE' satisfies RefusalCode));
    this.status = status;
    this.code = problem?.code;
    this.declined = problem?.declined;
    this.field = problem?.field;
    this.words = words;
    this.retryAfterMs = retryAfterMs;
  }
}

/**
 * The request needs the node's token, which is missing or wrong.
 *
 * @example
 * ```ts
 * import { Unauthorized } from 'orrery/client';
 *
 * export const shouldAskForToken = (error: unknown) => error instanceof Unauthorized;
 * ```
 */
export class Unauthorized extends Refused {}

/**
 * The node or its actor cannot do this.
 *
 * @example
 * ```ts
 * import { Declined } from 'orrery/client';
 *
 * export const isTooEarly = (error: unknown) => error instanceof Declined && error.declined === 'notFinal';
 * ```
 */
export class Declined extends Refused {}

/**
 * The node did nothing, and takes the request again after `retryAfterMs`.
 *
 * @example
 * ```ts
 * import { TryLater } from 'orrery/client';
 *
 * export const pauseMs = (error: unknown) => (error instanceof TryLater ? error.retryAfterMs : undefined);
 * ```
 */
export abstract class TryLater extends Refused {}

/**
 * The caller sends requests too fast.
 *
 * @example
 * ```ts
 * import { RateLimited } from 'orrery/client';
 *
 * export const shouldSlowDown = (error: unknown) => error instanceof RateLimited;
 * ```
 */
export class RateLimited extends TryLater {}

/**
 * The caller has used up its quota.
 *
 * @example
 * ```ts
 * import { QuotaExceeded } from 'orrery/client';
 *
 * export const msUntilNewQuota = (error: unknown) => (error instanceof QuotaExceeded ? error.retryAfterMs : 0);
 * ```
 */
export class QuotaExceeded extends TryLater {}

/**
 * The node has too much work under way.
 *
 * @example
 * ```ts
 * import { Backpressure } from 'orrery/client';
 *
 * export const shouldTryAnotherNode = (error: unknown) => error instanceof Backpressure;
 * ```
 */
export class Backpressure extends TryLater {}

const shortenForMessage = (text: string): string => printable(text.slice(0, 500).toWellFormed());
