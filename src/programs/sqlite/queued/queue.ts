/**
 * The calls of one database of sqlite3. They begin by the addon's rules for `serialize`. The work that the addon gives
 * to threads is then done in its order, a piece at a time, and waits for locks without blocking the event loop.
 */
import type { EventEmitter } from 'node:events';
import { asyncFrames } from '../../runtime/isolate.ts';
import { codes, SqliteFailure } from '../codes.ts';
import type { Connection } from '../connection.ts';
import type { Facade } from '../facade.ts';

/** The time of a piece of work, and the wait between its tries for a lock. */
const workUs = 100;
const retryUs = 2_000;

/** `error` is null after a success. */
type Finish = (error: unknown) => void;
type Job = { readonly work: () => void; readonly finish: Finish; readonly frame: unknown };
type Call = { readonly begin: () => void; readonly callback: unknown; readonly isExclusive: boolean };

/** What a database shares with its statements. */
export class CallQueue {
  /** Undefined until the database has been opened. */
  connection: Connection | undefined;
  isSerial = false;
  busyTimeoutMs = 1_000;
  /** Set by the busy handler, which SQLite does not call where a wait would be a deadlock. */
  mayWait = false;
  readonly facade: Facade;
  readonly database: object;
  readonly #calls: Call[] = [];
  readonly #jobs: Job[] = [];
  /** Whether the call that began last keeps the others waiting. */
  #isLocked = false;

  constructor(facade: Facade, database: object) {
    this.facade = facade;
    this.database = database;
  }

  emit(owner: object, event: string, ...values: unknown[]): void {
    (this.facade.toProgram(owner) as EventEmitter).emit(event, ...values);
  }

  /** Calls the program back. Without a callback, an error becomes an event of `owner`. */
  answer(owner: object, callback: unknown, error: unknown, ...results: unknown[]): void {
    const { toError, toProgram } = this.facade;
    const given = error === null ? [null, ...results.map(toProgram)] : [toError(error)];
    if (typeof callback === 'function') Reflect.apply(callback, toProgram(owner), given);
    else if (error !== null) this.emit(owner, 'error', ...given);
  }

  /** Begins a call now, or once it is its turn. */
  schedule(begin: () => void, callback: unknown, isExclusive = false): void {
    if (this.connection?.isOpen === false) {
      return this.answer(this.database, callback, new SqliteFailure(codes.misuse, 'Database is closed'));
    }
    const mustWait = (this.#isLocked || isExclusive || this.isSerial) && this.#jobs.length > 0;
    if (this.connection === undefined || mustWait) {
      return void this.#calls.push({ begin, callback, isExclusive: isExclusive || this.isSerial });
    }
    this.#isLocked = isExclusive;
    begin();
  }

  #beginCalls(): void {
    while (this.connection !== undefined && this.#calls.length > 0) {
      if ((this.#isLocked || this.#calls[0]!.isExclusive) && this.#jobs.length > 0) return;
      const { begin, callback, isExclusive } = this.#calls.shift()!;
      this.#isLocked = isExclusive;
      if (this.connection.isOpen) begin();
      else this.answer(this.database, callback, new SqliteFailure(codes.misuse, 'Database handle is closed'));
    }
  }

  /** Does `work` later, as a thread would. It is repeated while a lock stops it. */
  submit(work: () => void, finish: Finish): void {
    this.facade.runtime.loop.active.add(this);
    if (this.#jobs.push({ work, finish, frame: asyncFrames.current() }) === 1) this.#planJob(0);
  }

  #planJob(waitedUs: number): void {
    const { machine, loop } = this.facade.runtime;
    const job = this.#jobs[0]!;
    const post = (): void => loop.post(() => this.#runJob(job, waitedUs), job.frame);
    machine.clock.after(waitedUs === 0 ? workUs : retryUs, post);
  }

  #runJob({ work, finish }: Job, waitedUs: number): void {
    let error: SqliteFailure | null = null;
    this.mayWait = false;
    try {
      work();
    } catch (thrown) {
      if (!(thrown instanceof SqliteFailure)) throw thrown;
      const isLockedOut = this.mayWait && (thrown.code & 0xff) === codes.busy;
      if (isLockedOut && waitedUs < this.busyTimeoutMs * 1_000) return this.#planJob(waitedUs + retryUs);
      error = thrown;
    }

    try {
      finish(error);
    } finally {
      this.#jobs.shift();
      if (this.#jobs.length > 0) this.#planJob(0);
      else this.facade.runtime.loop.active.delete(this);
      this.#beginCalls();
    }
  }
}
