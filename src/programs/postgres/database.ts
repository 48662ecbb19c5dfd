/** Shares one backend among sessions, a transaction at a time, so that none sees the state of another. */
import { assert } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import { Backend } from './backend.ts';
import type { ChangeFile } from './change-file.ts';
import type { Surroundings } from './emscripten.ts';
import { replaceFunctions, type Attempt } from './functions.ts';
import type { Image } from './memory-files.ts';
import { Unsupported, type Session } from './session.ts';
import { quoteName, splitStatements } from './sql.ts';
import { encodeMessage, isError, isIdleAfter, readErrorField, readTexts, reply, request, typeOf } from './wire.ts';

/** What came of a batch. After one with a `wait`, nothing has changed, and it has to be run again. */
export interface Outcome extends Pick<Attempt, 'sleepUs' | 'wait'> {
  readonly replies: readonly Buffer[];
  /** The error of a setting, for which the login should have been refused. */
  readonly refusal?: Buffer;
}

/** An image, and the SQL from which it was made. */
export interface Prepared {
  readonly image: Image;
  readonly sql: string;
}

const sync = encodeMessage(request.sync);

// sql.ts says why patterns for SQL lack the flag `u`.
/** Statements after which the settings of a session may be others. */
const settingPattern = /^(?:set(?!\s+(?:local|transaction)\b)|reset|discard|do|call|(?:un)?listen)\b|\bset_config\b/i;
/** The name of a custom setting, in a statement and in a parameter. */
const customNamePattern = /(?:\bset\s+(?:session\s+)?"?|set_config\s*\(\s*')(\w+\.[\w.]*\w)/gi;
const dottedNamePattern = /\b\d*([a-z_]\w*\.[\w.]*\w)/gi;
/** What a second backend must not run, although a read-only transaction allows it. */
const effectPattern = /\b(?:pg_(?:try_)?advisory\w*|pg_notify|pg_sleep\w*|pg_backend_pid|set_config)\b/i;
const sessionObjects = `select 1 from pg_catalog.pg_class where relnamespace = pg_catalog.pg_my_temp_schema()
  union all select 1 from pg_catalog.pg_cursors where is_holdable`;
const sessionObjectPattern = /\b(?:temp(?:orary)?\s+(?:table|view|sequence)|into\s+temp(?:orary)?|with\s+hold)\b/i;
/** Unlogged tables, which recovery empties, and the user's functions that may do what a read must not. */
const obstaclesToCopies = `select 1 from pg_catalog.pg_class where relpersistence = 'u'
  union all select 1 from pg_catalog.pg_proc where oid >= 16384 and prorettype <> 'trigger'::regtype
  and prosrc ~* 'advisory|notify|pg_sleep|set_config'`;
/** Statements whose locks keep reads waiting in real PostgreSQL too. */
const tableLockPattern = /^(?:lock|truncate|alter|drop)\b/i;
/** The SQLSTATE of a write in a read-only transaction. */
const readOnlyCode = '25006';

const executes = (message: Buffer): boolean => typeOf(message) === request.query || typeOf(message) === request.bind;

/** The statements that a batch runs or prepares. */
function listStatements(session: Session, batch: readonly Buffer[]): string[] {
  const isParse = (message: Buffer | undefined): boolean => message !== undefined && typeOf(message) === request.parse;
  // A Bind after a Parse concerns the new statement, which the session does not know yet.
  const messages = batch.filter((one, index) => typeOf(one) !== request.bind || !isParse(batch[index - 1]));
  return messages.flatMap((message) => splitStatements(session.sqlOf(message)).map(({ text }) => text));
}

/** One start of PostgreSQL, with the state of its sessions. */
export class Database {
  readonly backend: Backend;
  /** The session whose transaction is open. No other may run a batch. */
  holder: Session | undefined;
  /** Whether some SQL has named `synchronous_commit`, so that commits may not have been saved. */
  mayCommitLazily = false;
  readonly #file: ChangeFile;
  readonly #startCopy: () => Backend;
  readonly #sessions = new Set<Session>();
  /** The names with a dot that SQL may have set, such as `app.tenant`. */
  readonly #customNames = new Set<string>();
  /** The messages that began the transaction of a session, which was rolled back to wait for a lock. */
  readonly #beginnings = new WeakMap<Session, Buffer[]>();
  /** The session whose state the backend has. */
  #entered: Session | undefined;
  /** The running attempt, or else the latest. */
  #attempt: Attempt | undefined;
  /** What the open transaction has run so far. */
  #transaction: { statements: string[]; messages: Buffer[] } = { statements: [], messages: [] };
  /** The session that has temporary tables or held cursors. */
  #objectOwner: Session | undefined;
  /** Whether the body of a function may change settings, take advisory locks or notify. */
  #hasHiddenEffects = false;
  /** The second backend, and the number of saved changes that it has. */
  #copy: { backend: Backend; changes: number } | undefined;
  /** What clients call the database. */
  #name: string | undefined;

  /** Starts PostgreSQL. This and all methods throw a `BackendExit` if it ends. */
  constructor(world: Surroundings, { image, sql }: Prepared, file: ChangeFile) {
    this.#file = file;
    this.#startCopy = () => new Backend(world, image, file.saved);
    this.backend = new Backend(world, image, file.saved, file);
    replaceFunctions(this.backend, this.#sessions, () => this.#attempt!);
    for (const { text } of splitStatements(sql)) if (/^(?:create|alter)\b/i.test(text)) this.#scanForSideEffects(text);
    file.save();
  }

  /** Notes the lazy commits, functions and custom settings in SQL. `parameters` may hold the name for `set_config`. */
  #scanForSideEffects(text: string, parameters: readonly Buffer[] = []): void {
    this.mayCommitLazily ||= /synchronous_commit/i.test(text);
    this.#hasHiddenEffects ||= /^create\b/i.test(text) && effectPattern.test(text);

    const written = text.matchAll(customNamePattern);
    const bound = /set_config\s*\(\s*\$/i.test(text) ? parameters.join().matchAll(dottedNamePattern) : [];
    for (const [, name] of [...written, ...bound]) this.#customNames.add(name!.toLowerCase());
  }

  /** Refuses what one backend cannot keep apart for several sessions. */
  #refuseSharedState(session: Session, statements: readonly string[]): void {
    const isOwnName = !['', 'postgres', 'template1'].includes(session.database);
    if (isOwnName) this.#name ??= session.database;
    if (isOwnName && this.#name !== session.database) {
      throw new Unsupported(`two databases (${this.#name}, ${session.database})`, 'give each a role of its own');
    }
    if ((this.#objectOwner ?? session) !== session && statements.some((text) => sessionObjectPattern.test(text))) {
      throw new Unsupported('temporary tables or held cursors of two connections', 'use ON COMMIT DROP');
    }
    if (this.#attempt?.session !== session && /^select\s+(?:currval|lastval)\s*\(/i.test(statements[0] ?? '')) {
      throw new Unsupported('currval and lastval outside of a transaction', 'use INSERT … RETURNING');
    }
  }

  /** Runs a batch of the holder, or of any session if there is none. A commit is saved before this returns. */
  run(session: Session, batch: readonly Buffer[], waitedUs: Micros): Outcome {
    assert((this.holder ?? session) === session, 'a batch runs inside the transaction of another session');
    const { backend } = this;
    const statements = listStatements(session, batch);
    this.#refuseSharedState(session, statements);
    for (const text of statements) this.#scanForSideEffects(text, batch);

    const attempt: Attempt = { session, waitedUs, sleepUs: 0 };
    this.#attempt = attempt;
    session.awaitedLock = undefined;
    const refusal = this.holder === undefined ? this.#beginTransaction(session) : undefined;
    if (refusal !== undefined) return { replies: [], sleepUs: 0, refusal };

    const before = { statements: new Map(session.statements), locks: [...session.locks] };
    const replies = batch.flatMap((message) => session.send(backend, message));
    if (attempt.wait !== undefined) {
      this.#suspend(session, replies);
      Object.assign(session, before);
      return { replies: [], sleepUs: 0, wait: attempt.wait };
    }

    // A client that has only prepared a statement need not hold the backend until it binds it.
    const isPreparation = this.holder === undefined && !batch.some(executes) && !replies.some(isError);
    if (batch.some(executes)) {
      this.#transaction.statements = this.#transaction.statements.concat(statements);
      this.#transaction.messages = this.#transaction.messages.concat(batch);
    }
    this.holder = session;
    const isIdle = isIdleAfter(isPreparation ? backend.send(sync) : replies);
    if (isIdle) this.#endTransaction(session, !replies.some(isError));

    this.#file.save();
    return { replies: replies.map((one) => (isError(one) ? (attempt.error ?? one) : one)), sleepUs: attempt.sleepUs };
  }

  /** Gives the backend to a session, and repeats what `#suspend` has rolled back. Returns a refused setting's error. */
  #beginTransaction(session: Session): Buffer | undefined {
    const refusal = this.#entered === session ? undefined : session.enter(this.backend);
    this.#sessions.add(session);
    this.#entered = session;
    this.mayCommitLazily ||= this.backend.readSetting('synchronous_commit') === 'off';

    const messages = this.#beginnings.get(session) ?? [];
    this.#beginnings.delete(session);
    this.#transaction = { statements: listStatements(session, messages), messages };
    for (const message of messages) {
      const isPrepared = typeOf(message) === request.parse && readTexts(message)[0] !== '';
      if (!isPrepared) session.send(this.backend, message);
    }
    return refusal;
  }

  /** Frees the backend, and stores what the transaction has changed of its session. */
  #endTransaction(session: Session, isCommitted: boolean): void {
    const { backend } = this;
    const hasRun = (pattern: RegExp): boolean => this.#transaction.statements.some((text) => pattern.test(text));
    this.holder = undefined;
    session.endTransaction(isCommitted);

    if (hasRun(sessionObjectPattern) || this.#objectOwner === session) {
      this.#objectOwner = backend.select(sessionObjects).length > 0 ? session : undefined;
      this.#entered = undefined;
    }
    if (hasRun(settingPattern) || (this.#hasHiddenEffects && this.#customNames.size > 0)) {
      session.saveSettings(backend, this.#customNames);
      // The backend listens for all sessions, and UNLISTEN may have ended that.
      const channels = new Set([...this.#sessions].flatMap((one) => [...one.channels]));
      backend.run([...channels].map((channel) => `listen ${quoteName(channel)}`).join(';'));
      this.#entered = undefined;
    }
  }

  #rollBack(): void {
    // Sync alone would commit a transaction that has no BEGIN. After an error, the backend skips all up to Sync.
    const rollback = encodeMessage(request.query, 'rollback');
    this.backend.send(Buffer.concat([rollback, sync, rollback]));
    this.holder = this.#entered = undefined;
  }

  /** Frees the backend while a session waits for a lock. Its transaction must have done nothing that it could notice. */
  #suspend(session: Session, replies: readonly Buffer[]): void {
    const { statements, messages } = this.#transaction;
    const hasCommitted = replies.some((one) => typeOf(one) === reply.complete && readTexts(one)[0] === 'COMMIT');
    if (hasCommitted || !statements.every((text) => /^(?:begin|start|set)\b/i.test(text))) {
      throw new Unsupported('a wait for an advisory lock in the middle of a transaction', 'take the lock first');
    }
    this.#rollBack();
    this.#beginnings.set(session, messages);
  }

  /**
   * Answers a read while another session holds the backend. A second backend does so, which recovers from the saved
   * changes, and therefore sees all that is committed. Undefined if the batch is not such a read.
   */
  readCommitted(session: Session, batch: readonly Buffer[]): Buffer[] | undefined {
    const isRead = (text: string): boolean => /^(?:select|with|show)\b/i.test(text) && !effectPattern.test(text);
    if (!listStatements(session, batch).every(isRead) || this.#beginnings.has(session) || this.mayCommitLazily) {
      return undefined;
    }
    // A cursor needs its backend for further batches.
    if (batch.some(executes) && typeOf(batch.at(-1)!) === request.flush) return undefined;
    if (this.#transaction.statements.some((text) => tableLockPattern.test(text))) return undefined;

    const changes = this.#file.saved.length;
    if (this.#copy?.changes !== changes) this.#copy = { backend: this.#startCopy(), changes };
    const { backend } = this.#copy;
    const obstacles = backend.select(obstaclesToCopies);
    if (obstacles.length > 0 || this.#objectOwner === session || session.enter(backend) !== undefined) return undefined;

    backend.run('set default_transaction_read_only = on');
    const statements = new Map(session.statements);
    const replies = batch.flatMap((message) => session.send(backend, message));
    backend.send(sync);

    // After an error before Sync, further messages have to be skipped, which only the first backend can do.
    const isWrite = (one: Buffer): boolean => isError(one) && readErrorField(one, 'C') === readOnlyCode;
    if (!replies.some(isIdleAfter(replies) ? isWrite : isError)) return replies;
    session.statements = statements;
    return undefined;
  }

  /** Saves the commits of `synchronous_commit = off`. The backend must be free. */
  checkpoint(): void {
    this.backend.run('set session authorization postgres; reset role; checkpoint');
    this.#entered = undefined;
    this.#file.save();
  }

  /** Ends a session, and rolls its transaction back. Returns false if that has to wait until the backend is free. */
  close(session: Session): boolean {
    if (this.holder === session) this.#rollBack();
    this.#sessions.delete(session);
    if (this.#objectOwner !== session) return true;
    if (this.holder !== undefined) return false;

    this.backend.run('close all; discard temp');
    this.#objectOwner = this.#entered = undefined;
    return true;
  }
}
