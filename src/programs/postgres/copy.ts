/**
 * A second backend, for queries that wait for an idle transaction that cannot be parked.
 *
 * It recovers from the saved changes, so it sees all that is committed. It *rehearses* the holder's transaction and
 * prepares it for a two-phase commit, which keeps its locks. So PostgreSQL itself says which would really have to wait.
 */
import type { Micros } from '../../kernel/time.ts';
import type { Backend } from './backend.ts';
import { waitForSessions } from './functions.ts';
import { resumeTransaction } from './parking.ts';
import { listStatements, type Outcome, Runner, rollBack, sync, executes } from './runner.ts';
import type { Session, SessionState } from './session.ts';
import { encodeMessage, isError, isIdleAfter, readErrorField, request, typeOf } from './wire.ts';

/** The batches of the holder since it could last be parked, and its state before them. */
export interface Journal {
  readonly holder: Session;
  readonly before: SessionState;
  readonly batches: (readonly Buffer[])[];
}

/** Recovery empties unlogged tables. */
const unloggedTables = `select 1 from pg_catalog.pg_class where relpersistence = 'u'`;
/** Statements whose locks keep reads waiting in real PostgreSQL too. */
export const tableLockPattern = /^(?:lock|truncate|alter|drop)\b/i;

/** The committed state at one moment. Nothing is ever committed to it. */
export class Copy {
  readonly backend: Backend;
  readonly #sessions: ReadonlySet<Session>;
  #runner: Runner | undefined;
  /** The holder's latest batch that has been rehearsed, and whether all of its transaction could be. */
  #rehearsed: { batch: readonly Buffer[]; isWhole: boolean } | undefined;

  constructor(backend: Backend, sessions: ReadonlySet<Session>) {
    this.backend = backend;
    this.#sessions = sessions;
  }

  /**
   * Repeats the holder's transaction, and returns whether it has all its locks. Values of sequences differ here, so a
   * statement may fail.
   */
  #rehearse(runner: Runner, { holder, before, batches }: Journal): boolean {
    const { backend } = this;
    backend.onLockWait = undefined;
    backend.run('set session authorization postgres; reset role; reset all');
    backend.run(`rollback prepared 'holder'`);
    const double = holder.makeDouble(before);
    double.enter(backend);
    double.transaction.startUs = holder.transaction.startUs;
    resumeTransaction(backend, double.transaction);

    let isWhole = true;
    for (const batch of batches) {
      const { replies } = runner.attempt(double, batch, { isRehearsal: true });
      isWhole &&= !replies.some(isError);
      if (typeOf(batch.at(-1)!) === request.flush) continue;
      backend.run(replies.some(isError) ? 'rollback to orrery' : 'savepoint orrery');
      double.forgetUnnamedStatement();
    }
    // Deferred triggers run now, and Orrery's functions in them need an attempt.
    runner.attempt(double, [encodeMessage(request.query, `prepare transaction 'holder'`)], { isRehearsal: true });
    rollBack(backend);
    return isWhole && backend.select('table pg_catalog.pg_prepared_xacts').length > 0;
  }

  /** Runs a batch that changes nothing, or finds that it has to wait for a lock. Otherwise gives undefined. */
  run(
    session: Session,
    batch: readonly Buffer[],
    waitedUs: Micros,
    journal: Journal,
    locksTables: boolean,
  ): Outcome | undefined {
    const { backend } = this;
    const runner = (this.#runner ??= new Runner(backend, this.#sessions, 'copy'));
    if (backend.select(unloggedTables).length > 0) return undefined;
    const latest = journal.batches.at(-1)!;
    if (this.#rehearsed?.batch !== latest) {
      this.#rehearsed = { batch: latest, isWhole: this.#rehearse(runner, journal) };
    }
    if ((locksTables && !this.#rehearsed.isWhole) || session.enter(backend) !== undefined) return undefined;

    // The holder's next batch may release the lock.
    const { holder } = journal;
    const holds = (): boolean => journal.batches.at(-1) === latest && !holder.transaction.canPark;
    backend.onLockWait = () => void waitForSessions(backend, runner.current!, () => (holds() ? [holder] : []));

    const before = session.saveState();
    if (session.transaction.isOpen) resumeTransaction(backend, session.transaction);
    const outcome = runner.attempt(session, batch, { waitedUs, canUndo: true });
    rollBack(backend);

    const isAnswer = session.transaction.canPark && (outcome.error !== undefined || !outcome.needsMainBackend);
    if (isAnswer && outcome.wait === undefined) {
      session.saveSettings(backend, []);
      return outcome;
    }
    Object.assign(session, before);
    return outcome.wait === undefined ? undefined : outcome;
  }
}

/** What a second backend must not run before edition 5, although a read-only transaction allows it. */
export const effectPattern = /\b(?:pg_(?:try_)?advisory\w*|pg_notify|pg_sleep\w*|pg_backend_pid|set_config)\b/i;
const obstaclesToReads = `${unloggedTables}
  union all select 1 from pg_catalog.pg_proc where oid >= 16384 and prorettype <> 'trigger'::regtype
  and prosrc ~* 'advisory|notify|pg_sleep|set_config'`;
/** The SQLSTATEs of a write in a read-only transaction, and of `currval` without a value. */
const mainBackendCodes = new Set(['25006', '55000']);

/** Before edition 5, a copy answers only reads outside of transactions. Undefined if the batch is no such read. */
export function readCommitted(open: () => Copy, session: Session, batch: readonly Buffer[]): Outcome | undefined {
  const isRead = (text: string): boolean => /^(?:select|with|show)\b/i.test(text) && !effectPattern.test(text);
  if (!listStatements(session, batch).every(isRead)) return undefined;
  // A cursor needs its backend for further batches.
  if (batch.some(executes) && typeOf(batch.at(-1)!) === request.flush) return undefined;

  const { backend } = open();
  if (backend.select(obstaclesToReads).length > 0 || session.enter(backend) !== undefined) return undefined;
  backend.run('set default_transaction_read_only = on');
  const statements = new Map(session.statements);
  const replies = batch.flatMap((message) => session.send(backend, message));
  backend.send(sync);

  // After an error before Sync, further messages have to be skipped, which only the first backend can do.
  const needsMain = (one: Buffer): boolean => isError(one) && mainBackendCodes.has(readErrorField(one, 'C'));
  if (!replies.some(isIdleAfter(replies) ? needsMain : isError)) return { replies, sleepUs: 0 };
  session.statements = statements;
  return undefined;
}
