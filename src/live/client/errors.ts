/** How a request to a node can fail. A message is a sentence about the node, and holds no token. */
import type { RefusalCode } from '../../kernel/admission.ts';
import { printable } from '../../kernel/plain-words.ts';
import type { Health, Problem } from '../node/control/answers.ts';

export abstract class NodeApiError extends Error {
  /** Whether the node may have done what was asked. Find out before you repeat a change. */
  readonly mayHaveBeenDone: boolean;

  constructor(message: string, mayHaveBeenDone: boolean, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.mayHaveBeenDone = mayHaveBeenDone;
  }
}

/** The connection failed, the time ran out, or the caller's signal ended the wait. */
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

/** The answer does not follow the contract, so something else listens there. */
export class BadAnswer extends NodeApiError {
  constructor(address: string) {
    super(`${address} answers, but not as the API of an Orrery node does`, true);
  }
}

/** A probe failed. */
export class Unwell extends NodeApiError {
  readonly checks: Health['checks'];

  constructor(address: string, { checks }: Health) {
    super(
      `${address} fails the checks: ${shown(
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

/** An answer with a status of failure. */
export class Refused extends NodeApiError {
  readonly status: number;
  /** A published code, such as RATE_LIMITED, or one of a later version. */
  readonly code: string | undefined;
  /** The word with which the node or its actor declined an operation, such as `notFinal`. */
  readonly declined: string | undefined;
  /** What the node said, fit for a terminal. */
  readonly words: string;
  readonly retryAfterMs: number | undefined;

  constructor({ address, status, problem, retryAfterMs }: RefusingAnswer) {
    const words = problem === undefined ? `it answered with status ${status}` : shown(problem.message);
    super(`${address} refused: ${words}`, status >= 500 && problem?.code !== ('BACKPRESSURE' satisfies RefusalCode));
    this.status = status;
    this.code = problem?.code;
    this.declined = problem?.declined;
    this.words = words;
    this.retryAfterMs = retryAfterMs;
  }
}

export class Unauthorized extends Refused {}
/** The node or its actor cannot do this. */
export class Declined extends Refused {}
/** The node did nothing, and takes the request again after `retryAfterMs`. */
export abstract class TryLater extends Refused {}
export class RateLimited extends TryLater {}
export class QuotaExceeded extends TryLater {}
export class Backpressure extends TryLater {}

const shown = (text: string): string => printable(text.slice(0, 500).toWellFormed());
