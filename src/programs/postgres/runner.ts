/** Runs the batches of clients in a backend, with Orrery's functions and hooks in it. */
import type { Backend } from './backend.ts';
import { hideOtherSessions, replaceFunctions, type Attempt } from './functions.ts';
import { inspectTransaction, watchTransactions } from './parking.ts';
import type { Session } from './session.ts';
import { splitStatements } from './sql.ts';
import { encodeMessage, isError, isIdleAfter, reply, request, typeOf } from './wire.ts';

/** The result of a batch. With `wait` or `isDeferred`, the batch has changed nothing, and has to run again. */
export interface Outcome extends Pick<Attempt, 'sleepUs' | 'wait' | 'limit'> {
  readonly replies: readonly Buffer[];
  /** The error of a setting, for which the login should have been refused. */
  readonly refusal?: Buffer;
  /** Set if the batch would have kept the backend, and was not allowed to. */
  readonly isDeferred?: boolean;
}

/** The message Sync. */
const sync = encodeMessage(request.sync);

/** Whether a message starts a statement. */
export const executes = (message: Buffer): boolean =>
  typeOf(message) === request.query || typeOf(message) === request.bind;

/** The statements that a batch runs or prepares. */
export function listStatements(session: Session, batch: readonly Buffer[]): string[] {
  const isParse = (message: Buffer | undefined): boolean => message !== undefined && typeOf(message) === request.parse;
  // A Bind after a Parse concerns the new statement, which the session does not know yet.
  const messages = batch.filter((one, index) => typeOf(one) !== request.bind || !isParse(batch[index - 1]));
  return messages.flatMap((message) => splitStatements(session.sqlOf(message)).map(({ text }) => text));
}

/** Makes a backend idle from any state. */
export function rollBack(backend: Backend): void {
  // Sync alone would commit a transaction that has no BEGIN. After an error, the backend skips every message up to Sync.
  const rollback = encodeMessage(request.query, 'rollback');
  backend.send(Buffer.concat([rollback, sync, rollback]));
}

/** The main backend or a copy, and the attempt that runs in it. */
export class Runner {
  current: Attempt | undefined;
  readonly #backend: Backend;
  readonly #isCopy: boolean;

  constructor(backend: Backend, sessions: ReadonlySet<Session>, kind: 'main' | 'copy') {
    this.#backend = backend;
    this.#isCopy = kind === 'copy';
    replaceFunctions(backend, sessions, () => this.current!);
    hideOtherSessions(backend, sessions, () => this.current!);
    watchTransactions(backend, sessions, () => this.current);
  }

  /** Runs a batch of the session that has entered the backend, and records what becomes of its transaction. */
  attempt(session: Session, batch: readonly Buffer[], given: Partial<Attempt>): Attempt & Outcome {
    const backend = this.#backend;
    const { isOpen, canPark } = session.transaction;
    const attempt: Attempt = {
      session,
      waitedUs: 0,
      sleepUs: 0,
      canUndo: false,
      isOnCopy: this.#isCopy,
      isRehearsal: false,
      needsMainBackend: false,
      namesSetConfig: batch.some((message) => /^\s*select\b[^]*\bset_config\b/i.test(session.sqlOf(message))),
      nestedStatements: new Set(),
      nextTransactionId: backend.internals.nextTransactionId,
      ...given,
    };
    session.listBlockers = undefined;
    this.current = attempt;
    const replies = batch.flatMap((message) => session.send(backend, message));
    this.current = undefined;

    const has = (messages: readonly Buffer[], type: string): boolean => messages.some((one) => typeOf(one) === type);
    const hasOpenPortal = has(replies, reply.suspended) || (has(batch, request.bind) && !has(batch, request.execute));
    session.transaction.isPinned ||= hasOpenPortal;
    // A client that has only prepared a statement need not hold the backend until it binds it.
    const isPreparation = !batch.some(executes) && !replies.some(isError);
    if (isIdleAfter(isPreparation && !isOpen ? backend.send(sync) : replies)) {
      session.becomeIdle(!replies.some(isError));
    } else inspectTransaction(backend, attempt, has(replies, reply.ready) || (isPreparation && canPark));
    return { ...attempt, replies: replies.map((one) => (isError(one) ? (attempt.error ?? one) : one)) };
  }
}
