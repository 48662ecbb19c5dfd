/** Shares one backend among sessions, so that none sees the state of another. */
import { assert } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import { Backend } from './backend.ts';
import type { ChangeFile } from './change-file.ts';
import { Copy, effectPattern, readCommitted, tableLockPattern, type Journal } from './copy.ts';
import type { Surroundings } from './emscripten.ts';
import type { Image } from './memory-files.ts';
import { resumeTransaction } from './parking.ts';
import { executes, listStatements, rollBack, Runner, type Outcome } from './runner.ts';
import { refuseSecondOwner, SessionVariables } from './session-variables.ts';
import type { Session } from './session.ts';
import { isOwnDatabase, quoteName, splitStatements } from './sql.ts';
import { listDifferences, refuseCollations, Unsupported } from './unsupported.ts';
import { readTexts, reply, request, typeOf } from './wire.ts';

/** What a database needs of its node. */
export interface World extends Surroundings {
  /**
   * Whether transactions interleave, as they do from edition 5 on. If not, add no query, hook or allocation, which
   * would change stored traces: queries read the clock, and padding in the write-ahead log holds addresses of the heap.
   */
  readonly interleaves: boolean;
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
  union all select 1 from pg_catalog.pg_cursors where is_holdable`;
const sessionObjectsAndFunctions = `${sessionObjects}
  union all select 1 from pg_catalog.pg_proc where pronamespace = pg_catalog.pg_my_temp_schema()`;
const sessionObjectPattern = /\b(?:temp(?:orary)?\s+(?:table|view|sequence)|into\s+temp(?:orary)?|with\s+hold)\b/i;
const temporarySchemaPattern = /^create\b[^(]*\bpg_temp\./i;
/** A query with `currval` or `lastval` that cannot have called `nextval` before. */
const currentValuePattern =
  /^(?![^]*\b(?:nextval|returning)\b)(?:select|insert|update|delete)\b[^]*\b(?:currval|lastval)\s*\(/i;
const deferred: Outcome = { replies: [], sleepUs: 0, isDeferred: true };

/** One start of PostgreSQL, with the state of its sessions. */
export class Database {
  readonly backend: Backend;
  readonly world: World;
  /** The session whose transaction is open in the backend. No other may run a batch. */
  holder: Session | undefined;
  /** Whether some SQL has named `synchronous_commit`, so that commits may not have been saved. */
  mayCommitLazily = false;
  readonly #file: ChangeFile;
  readonly #runner: Runner;
  readonly #variables: SessionVariables;
  readonly #startCopy: () => Backend;
  readonly #sessions = new Set<Session>();
  /** The names with a dot that SQL may have set, such as `app.tenant`. */
  readonly #customNames = new Set<string>();
  /** Before edition 5: the messages that began a transaction which was rolled back to wait for a lock. */
  readonly #beginnings = new WeakMap<Session, Buffer[]>();
  /** The session whose state the backend has. */
  #entered: Session | undefined;
  /** Before edition 5: the session that has last called `nextval`. */
  #nextvalCaller: Session | undefined;
  #journal: Journal | undefined;
  /** What the open transaction has run so far. */
  #transaction: { statements: string[]; messages: Buffer[] } = { statements: [], messages: [] };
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
    this.world = world;
    const copySettings = world.interleaves ? ['max_prepared_transactions=1'] : [];
    this.#startCopy = () => new Backend(world, image, file.saved, undefined, copySettings);
    this.backend = new Backend(world, image, file.saved, file);
    this.#runner = new Runner(this.backend, this.#sessions, world.interleaves ? 'main' : 'serial');
    this.#variables = new SessionVariables(this.backend.internals);
    for (const { text } of splitStatements(sql)) if (/^(?:create|alter)\b/i.test(text)) this.#scanForSideEffects(text);
    file.save();
  }

  /** Notes the lazy commits, functions and custom settings in SQL. `parameters` may hold the name for `set_config`. */
  #scanForSideEffects(text: string, parameters: readonly Buffer[] = []): void {
    if (this.world.interleaves) refuseCollations(text);
    for (const difference of listDifferences(text, this.world.interleaves)) this.world.advise(difference);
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
    if ((this.#nextvalCaller ?? session) !== session && currentValuePattern.test(statements[0] ?? '')) {
      throw new Unsupported("currval or lastval after another connection's nextval", 'write "edition: 5"');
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
    const { interleaves } = this.world;
    const statements = this.#admit(session, batch);
    const { isOpen, canPark } = session.transaction;
    // An undone INSERT would leave a gap in its sequence.
    if (!mayKeepBackend && isOpen && canPark && statements.some((text) => /\binsert\s+into\b/i.test(text))) {
      return deferred;
    }
    const refusal = this.holder === undefined ? this.#beginTransaction(session) : undefined;
    if (refusal !== undefined) return { replies: [], sleepUs: 0, refusal };

    const before = session.saveState();
    const { latestNextval } = this.backend.internals;
    const outcome = this.#runner.attempt(session, batch, { waitedUs, canUndo: canPark || !interleaves });
    if (!interleaves && this.backend.internals.latestNextval !== latestNextval) this.#nextvalCaller = session;
    const { transaction } = session;
    const keepsBackend = !transaction.canPark || transaction.locks.length > before.transaction.locks.length;
    if (outcome.wait !== undefined || (keepsBackend && !mayKeepBackend && outcome.canUndo)) {
      Object.assign(session, before);
      if (!interleaves) this.#keepBeginning(session, outcome.replies);
      this.#suspend(session);
      return outcome.wait === undefined ? deferred : outcome;
    }

    if (interleaves && canPark) this.#journal = { holder: session, before, batches: [] };
    this.#journal?.batches.push(batch);
    if (batch.some(executes)) {
      const nested = interleaves ? [...outcome.nestedStatements] : [];
      this.#transaction.statements = this.#transaction.statements.concat(statements, nested);
      this.#transaction.messages = this.#transaction.messages.concat(batch);
    }
    this.holder = transaction.isOpen ? session : undefined;
    if (!transaction.isOpen) this.#saveSession(session);
    this.#file.save();
    return outcome;
  }

  /** Frees the backend if the holder's transaction can be parked. Returns whether it could. */
  park(): boolean {
    if (!this.world.interleaves || this.holder?.transaction.canPark !== true) return false;
    this.#suspend(this.holder);
    return true;
  }

  /** Gives the backend to a session, and repeats what `#suspend` has rolled back. Returns a refused setting's error. */
  #beginTransaction(session: Session): Buffer | undefined {
    const { backend } = this;
    const { interleaves } = this.world;
    if (interleaves && this.#name !== undefined && this.#name !== backend.databaseName) {
      backend.renameDatabase(this.#name);
      this.#entered = undefined;
    }
    const enter = (): Buffer | undefined =>
      session.enter(backend, interleaves ? this.#variables.enter(session, this.#objectOwner) : undefined);
    const refusal = this.#entered === session ? undefined : enter();
    this.#entered = session;
    this.mayCommitLazily ||= backend.readSetting('synchronous_commit') === 'off';

    if (session.transaction.isOpen) {
      resumeTransaction(backend, session.transaction);
      this.#transaction = { statements: [...session.transaction.setup], messages: [] };
      return refusal;
    }
    const messages = this.#beginnings.get(session) ?? [];
    this.#beginnings.delete(session);
    this.#transaction = { statements: listStatements(session, messages), messages };
    for (const message of messages) {
      const isPrepared = typeOf(message) === request.parse && readTexts(message)[0] !== '';
      if (!isPrepared) session.send(this.backend, message);
    }
    return refusal;
  }

  /** Stores what the latest statements have changed of their session. The backend must be idle. */
  #saveSession(session: Session): void {
    const { backend } = this;
    const hasRun = (pattern: RegExp): boolean => this.#transaction.statements.some((text) => pattern.test(text));
    const { interleaves } = this.world;
    const mayHaveObjects = hasRun(sessionObjectPattern) || (interleaves && hasRun(temporarySchemaPattern));
    if (mayHaveObjects || this.#objectOwner === session) {
      if ((this.#objectOwner ?? session) !== session) refuseSecondOwner();
      const objects = backend.select(interleaves ? sessionObjectsAndFunctions : sessionObjects);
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
    const hasCommitted = this.#transaction.statements.some((text) => /^(?:commit|end)\b/i.test(text));
    if (hasCommitted) this.#saveSession(session);
  }

  /** Before edition 5, a transaction can wait for a lock only at its beginning. */
  #keepBeginning(session: Session, replies: readonly Buffer[]): void {
    const { statements, messages } = this.#transaction;
    const hasCommitted = replies.some((one) => typeOf(one) === reply.complete && readTexts(one)[0] === 'COMMIT');
    if (hasCommitted || !statements.every((text) => /^(?:begin|start|set)\b/i.test(text))) {
      throw new Unsupported('a wait for an advisory lock in the middle of a transaction', 'take the lock first');
    }
    session.becomeIdle();
    this.#beginnings.set(session, messages);
  }

  #openCopy(): Copy {
    const changes = this.#file.saved.length;
    if (this.#copy?.changes !== changes) this.#copy = { copy: new Copy(this.#startCopy(), this.#sessions), changes };
    return this.#copy.copy;
  }

  /** Runs a batch while another session holds the backend. Undefined if it needs that backend. */
  runOnCopy(session: Session, batch: readonly Buffer[], waitedUs: Micros): Outcome | undefined {
    const { interleaves } = this.world;
    const statements = interleaves ? this.#admit(session, batch) : listStatements(session, batch);
    const usesSeed = interleaves && this.#variables.mayBeSeeded && statements.some((text) => /random|seed/i.test(text));
    if (this.mayCommitLazily || this.#objectOwner === session || usesSeed) return undefined;

    const locksTables = this.#transaction.statements.some((text) => tableLockPattern.test(text));
    // Entering repeats each PREPARE, which must not meet a lock.
    if (locksTables && [...session.statements.values()].some((one) => typeOf(one) === request.query)) return undefined;
    if (interleaves) return this.#openCopy().run(session, batch, waitedUs, this.#journal!, locksTables);
    return locksTables || this.#beginnings.has(session)
      ? undefined
      : readCommitted(() => this.#openCopy(), session, batch);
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
      if (this.world.interleaves) this.#variables.enter(session, session);
      this.backend.run('close all; discard temp');
      this.#objectOwner = this.#entered = undefined;
    }
    this.#variables.release(session);
    return true;
  }
}
