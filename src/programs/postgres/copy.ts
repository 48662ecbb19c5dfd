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
import { type Outcome, Runner, rollBack } from './runner.ts';
import type { Session, SessionState } from './session.ts';
import { encodeMessage, isError, request, typeOf } from './wire.ts';

/** The batches of the holder since it could last be parked, and its state before them. */
export interface Journal {
  readonly holder: Session;
  readonly before: SessionState;
  readonly batches: (readonly Buffer[])[];
}

/** Recovery empties unlogged tables. */
const unloggedTables = `select 1 from pg_catalog.pg_class where relpersistence = 'u'`;

/** The committed state at one moment. Nothing is ever committed to it. */
export class Copy {
  readonly #backend: Backend;
  readonly #runner: Runner;
  /** The holder's latest batch that has been rehearsed, and whether all of its transaction could be. */
  #rehearsed: { batch: readonly Buffer[]; isWhole: boolean } | undefined;

  constructor(backend: Backend, sessions: ReadonlySet<Session>) {
    this.#backend = backend;
    this.#runner = new Runner(backend, sessions, 'copy');
  }

  /**
   * Repeats the holder's transaction, and returns whether it has all its locks. Values of sequences differ here, so a
   * statement may fail.
   */
  #rehearse({ holder, before, batches }: Journal): boolean {
    const backend = this.#backend;
    const runner = this.#runner;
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
    const backend = this.#backend;
    const runner = this.#runner;
    if (backend.select(unloggedTables).length > 0) return undefined;
    const latest = journal.batches.at(-1)!;
    if (this.#rehearsed?.batch !== latest) {
      this.#rehearsed = { batch: latest, isWhole: this.#rehearse(journal) };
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
