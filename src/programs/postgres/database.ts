/** Shares one backend among sessions, so that none sees the state of another. */
import { assert } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import { Backend } from './backend.ts';
import type { ChangeFile } from './change-file.ts';
import { Copy, type Journal } from './copy.ts';
import type { Surroundings } from './emscripten.ts';
import type { Image } from './memory-files.ts';
import { resumeTransaction } from './parking.ts';
import { executes, listStatements, rollBack, Runner, type Outcome } from './runner.ts';
import { refuseSecondOwner, SessionVariables } from './session-variables.ts';
import type { Session } from './session.ts';
import { isOwnDatabase, quoteName, splitStatements } from './sql.ts';
import { listDifferences, refuseCollations, Unsupported } from './unsupported.ts';
import { request, typeOf } from './wire.ts';

/** What a database needs of its node. */
export interface World extends Surroundings {
  advise(text: string): void;
}

/** An image, and the SQL from which it was made. */
export interface Prepared {
  readonly image: Image;
  readonly sql: string;
}

// sql.ts says why patterns for SQL lack the flag `u`.
/** Statements after which the settings of a session may be others. */
const settingPattern = /^(?:set(?!\s+(?:local|transaction)\b)|reset|discard|do|call|(?:un)?listen)\b|\bset_config\b/i;
/** The name of a custom setting, in a statement and in a parameter. */
const customNamePattern = /(?:\bset\s+(?:session\s+)?"?|set_config\s*\(\s*')(\w+\.[\w.]*\w)/gi;
const dottedNamePattern = /\b\d*([a-z_]\w*\.[\w.]*\w)/gi;
const sessionObjects = `select 1 from pg_catalog.pg_class where relnamespace = pg_catalog.pg_my_temp_schema()
  union all select 1 from pg_catalog.pg_cursors where is_holdable
  union all select 1 from pg_catalog.pg_proc where pronamespace = pg_catalog.pg_my_temp_schema()`;
const sessionObjectPattern = /\b(?:temp(?:orary)?\s+(?:table|view|sequence)|into\s+temp(?:orary)?|with\s+hold)\b/i;
const temporarySchemaPattern = /^create\b[^(]*\bpg_temp\./i;
/** Calls by which a function may change settings, take advisory locks, notify or wait. */
const effectPattern = /\b(?:pg_(?:try_)?advisory\w*|pg_notify|pg_sleep\w*|pg_backend_pid|set_config)\b/i;
/** Statements whose locks keep reads waiting in real PostgreSQL too. */
const tableLockPattern = /^(?:lock|truncate|alter|drop)\b/i;
const deferred: Outcome = { replies: [], sleepUs: 0, isDeferred: true };

/** One start of PostgreSQL, with the state of its sessions. */
export class Database {
  readonly backend: Backend;
  /** The session whose transaction is open in the backend. No other may run a batch. */
  holder: Session | undefined;
  /** Whether some SQL has named `synchronous_commit`, so that commits may not have been saved. */
  mayCommitLazily = false;
  readonly #world: World;
  readonly #file: ChangeFile;
  readonly #runner: Runner;
  readonly #variables: SessionVariables;
  readonly #startCopy: () => Backend;
  readonly #sessions = new Set<Session>();
  /** The names with a dot that SQL may have set, such as `app.tenant`. */
  readonly #customNames = new Set<string>();
  /** The session whose state the backend has. */
  #entered: Session | undefined;
  #journal: Journal | undefined;
  /** The statements that the open transaction has run so far. */
  #executed: readonly string[] = [];
  /** The session that has temporary tables or held cursors. */
  #objectOwner: Session | undefined;
  /** Whether the body of a function may change settings, take advisory locks or notify. */
  #hasHiddenEffects = false;
  /** The second backend, and the number of saved changes that it has. */
  #copy: { copy: Copy; changes: number } | undefined;
  /** What clients call the database. */
  #name: string | undefined;

  /** Starts PostgreSQL. This and all methods throw a `BackendExit` if it ends. */
  constructor(world: World, { image, sql }: Prepared, file: ChangeFile) {
    this.#file = file;
    this.#world = world;
    this.#startCopy = () => new Backend(world, image, file.saved, undefined, ['max_prepared_transactions=1']);
    this.backend = new Backend(world, image, file.saved, file);
    this.#runner = new Runner(this.backend, this.#sessions, 'main');
    this.#variables = new SessionVariables(this.backend.internals);
    for (const { text } of splitStatements(sql)) if (/^(?:create|alter)\b/i.test(text)) this.#scanForSideEffects(text);
    file.save();
  }

  /** Notes the lazy commits, functions and custom settings in SQL. `parameters` may hold the name for `set_config`. */
  #scanForSideEffects(text: string, parameters: readonly Buffer[] = []): void {
    refuseCollations(text);
    for (const difference of listDifferences(text)) this.#world.advise(difference);
    this.#variables.mayBeSeeded ||= /\bsetseed\b|^set\s+(?:\w+\s+)?seed\b/i.test(text);
    this.mayCommitLazily ||= /synchronous_commit/i.test(text);
    this.#hasHiddenEffects ||= /^create\b/i.test(text) && effectPattern.test(text);

    const written = text.matchAll(customNamePattern);
    const bound = /set_config\s*\(\s*\$/i.test(text) ? parameters.join().matchAll(dottedNamePattern) : [];
    for (const [, name] of [...written, ...bound]) this.#customNames.add(name!.toLowerCase());
  }

  /** Gives the statements of a batch. Refuses what one backend cannot keep apart for several sessions. */
  #admit(session: Session, batch: readonly Buffer[]): string[] {
    const statements = listStatements(session, batch);
    const isOwnName = isOwnDatabase(session.database);
    if (isOwnName) this.#name ??= session.database;
    if (isOwnName && this.#name !== session.database) {
      throw new Unsupported(`two databases (${this.#name}, ${session.database})`, 'give each a role of its own');
    }
    if ((this.#objectOwner ?? session) !== session && statements.some((text) => sessionObjectPattern.test(text))) {
      refuseSecondOwner();
    }
    for (const text of statements) this.#scanForSideEffects(text, batch);
    this.#sessions.add(session);
    return statements;
  }

  /**
   * Runs a batch of the holder, or of any session if there is none. A commit is saved before this returns.
   * Unless it `mayKeepBackend`, a batch after which its transaction could not be parked is deferred.
   */
  run(session: Session, batch: readonly Buffer[], waitedUs: Micros, mayKeepBackend: boolean): Outcome {
    assert((this.holder ?? session) === session, 'a batch runs inside the transaction of another session');
    const statements = this.#admit(session, batch);
    const { isOpen, canPark } = session.transaction;
    // An undone INSERT would leave a gap in its sequence.
    if (!mayKeepBackend && isOpen && canPark && statements.some((text) => /\binsert\s+into\b/i.test(text))) {
      return deferred;
    }
    const refusal = this.holder === undefined ? this.#beginTransaction(session) : undefined;
    if (refusal !== undefined) return { replies: [], sleepUs: 0, refusal };

    const before = session.saveState();
    const outcome = this.#runner.attempt(session, batch, { waitedUs, canUndo: canPark });
    const { transaction } = session;
    const keepsBackend = !transaction.canPark || transaction.locks.length > before.transaction.locks.length;
    if (outcome.wait !== undefined || (keepsBackend && !mayKeepBackend && outcome.canUndo)) {
      Object.assign(session, before);
      this.#suspend(session);
      return outcome.wait === undefined ? deferred : outcome;
    }

    if (canPark) this.#journal = { holder: session, before, batches: [] };
    this.#journal?.batches.push(batch);
    if (batch.some(executes)) this.#executed = [...this.#executed, ...statements, ...outcome.nestedStatements];
    this.holder = transaction.isOpen ? session : undefined;
    if (!transaction.isOpen) this.#saveSession(session);
    this.#file.save();
    return outcome;
  }

  /** Frees the backend if the holder's transaction can be parked. Returns whether it could. */
  park(): boolean {
    if (this.holder?.transaction.canPark !== true) return false;
    this.#suspend(this.holder);
    return true;
  }

  /** Gives the backend to a session, and repeats what `#suspend` has rolled back. Returns a refused setting's error. */
  #beginTransaction(session: Session): Buffer | undefined {
    const { backend } = this;
    if (this.#name !== undefined && this.#name !== backend.databaseName) {
      backend.renameDatabase(this.#name);
      this.#entered = undefined;
    }
    const refusal =
      this.#entered === session ? undefined : session.enter(backend, this.#variables.enter(session, this.#objectOwner));
    this.#entered = session;
    this.mayCommitLazily ||= backend.readSetting('synchronous_commit') === 'off';

    const { transaction } = session;
    if (transaction.isOpen) resumeTransaction(backend, transaction);
    this.#executed = transaction.isOpen ? transaction.setup : [];
    return refusal;
  }

  /** Stores what the latest statements have changed of their session. The backend must be idle. */
  #saveSession(session: Session): void {
    const { backend } = this;
    const hasRun = (pattern: RegExp): boolean => this.#executed.some((text) => pattern.test(text));
    const mayHaveObjects = hasRun(sessionObjectPattern) || hasRun(temporarySchemaPattern);
    if (mayHaveObjects || this.#objectOwner === session) {
      if ((this.#objectOwner ?? session) !== session) refuseSecondOwner();
      const objects = backend.select(sessionObjects);
      this.#objectOwner = objects.length > 0 ? session : undefined;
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
    rollBack(this.backend);
    this.holder = this.#entered = undefined;
  }

  #suspend(session: Session): void {
    this.#rollBack();
    // One batch may have ended a transaction and begun this one.
    const hasCommitted = this.#executed.some((text) => /^(?:commit|end)\b/i.test(text));
    if (hasCommitted) this.#saveSession(session);
  }

  #openCopy(): Copy {
    const changes = this.#file.saved.length;
    if (this.#copy?.changes !== changes) this.#copy = { copy: new Copy(this.#startCopy(), this.#sessions), changes };
    return this.#copy.copy;
  }

  /** Runs a batch while another session holds the backend. Undefined if it needs that backend. */
  runOnCopy(session: Session, batch: readonly Buffer[], waitedUs: Micros): Outcome | undefined {
    const statements = this.#admit(session, batch);
    const usesSeed = this.#variables.mayBeSeeded && statements.some((text) => /random|seed/i.test(text));
    if (this.mayCommitLazily || this.#objectOwner === session || usesSeed) return undefined;

    const locksTables = this.#executed.some((text) => tableLockPattern.test(text));
    // Entering repeats each PREPARE, which must not meet a lock.
    if (locksTables && [...session.statements.values()].some((one) => typeOf(one) === request.query)) return undefined;
    return this.#openCopy().run(session, batch, waitedUs, this.#journal!, locksTables);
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
    session.becomeIdle();
    if (this.#objectOwner === session) {
      if (this.holder !== undefined && !this.park()) return false;
      this.#variables.enter(session, session);
      this.backend.run('close all; discard temp');
      this.#objectOwner = this.#entered = undefined;
    }
    this.#variables.release(session);
    return true;
  }
}
