/** A connection to a database, as all modules need it. Errors of SQLite are `SqliteFailure`s. */
import type { Runtime } from '../runtime/runtime.ts';
import { codes, openModes, SqliteFailure, switches } from './codes.ts';
import { Defaults, parsePragma, type Build } from './defaults.ts';
import { engineOf, type Engine } from './engine.ts';
import { refuseUtf16, refuseUtf16File } from './missing.ts';
import { Statement } from './statement.ts';
import { sqliteTap } from './tap.ts';
import type { Pointer, Wasm } from './wasm.ts';

/** Flags of `sqlite3_deserialize`. */
const imageFlags = { freeOnClose: 1, resizable: 2, readOnly: 4 } as const;

export class Connection {
  readonly runtime: Runtime;
  readonly engine: Engine;
  readonly wasm: Wasm;
  readonly build: Build;
  readonly location: string;
  readonly handle: Pointer;
  readonly defaults: Defaults;
  /** The statements that are compiled now, the oldest first. */
  readonly statements = new Set<Statement>();
  /** Backups and sessions, which end with the connection. */
  readonly dependents = new Set<{ close(): void }>();
  /** The number of the program's callbacks that are running. */
  callbackDepth = 0;
  /** Takes the value of `PRAGMA busy_timeout`, for a module with a busy handler of its own. */
  setBusyTimeout: ((timeoutMs: number) => void) | undefined;
  /** What a callback threw. It is thrown again once SQLite has returned. */
  #thrown: { readonly error: unknown } | undefined;

  constructor(
    runtime: Runtime,
    build: Build,
    location: string,
    flags: number = openModes.readWrite | openModes.create,
  ) {
    this.runtime = runtime;
    this.engine = engineOf(runtime);
    this.wasm = this.engine.wasm;
    this.build = build;
    this.location = location;

    const [code, handle] = this.wasm.withOutputs((output) =>
      this.wasm.call('sqlite3_open_v2', location, output, flags, 0),
    );
    this.handle = handle;
    this.defaults = new Defaults(this.engine, handle, build);
    if (code !== codes.ok) {
      const error = this.takeError();
      this.call('sqlite3_close_v2');
      throw error;
    }
    this.engine.connections.add(this);
  }

  get isOpen(): boolean {
    return this.engine.connections.has(this);
  }

  get isInTransaction(): boolean {
    return this.isOpen && this.call('sqlite3_get_autocommit') === 0;
  }

  /** Calls a C function whose first parameter is the connection. */
  call<Result = number>(name: string, ...given: (number | bigint | boolean | string | Uint8Array)[]): Result {
    return this.wasm.call<Result>(name, this.handle, ...given);
  }

  configure(name: keyof typeof switches, isOn: boolean): void {
    this.check(this.call('sqlite3__wasm_db_config_ip', switches[name], isOn, 0));
  }

  /** Throws the error of the latest call, if it had one. */
  check(code: number, sql?: string): void {
    if (code !== codes.ok || this.#thrown !== undefined) throw this.takeError(sql);
  }

  /** The error of the latest call, which ran `sql`. */
  takeError(sql = ''): unknown {
    const thrown = this.#thrown;
    this.#thrown = undefined;
    if (thrown !== undefined) return thrown.error;

    const message = this.wasm.callForText('sqlite3_errmsg', this.handle)!;
    const missing = this.build.missing.find((one) => one.message.test(message) && (one.sql?.test(sql) ?? true));
    if (missing !== undefined) this.runtime.refuse(missing.what, missing.advice);
    return new SqliteFailure(this.call('sqlite3_extended_errcode'), message);
  }

  /** Runs code of the program for SQLite, whose stack an exception must not unwind. Gives `failure` if it throws. */
  guard(failure: number, callback: () => number | void): number {
    if (this.#thrown !== undefined) return failure;
    this.callbackDepth += 1;
    try {
      return callback() ?? codes.ok;
    } catch (error) {
      this.#thrown = { error };
      return failure;
    } finally {
      this.callbackDepth -= 1;
    }
  }

  /** Compiles the first statement of a text. It is undefined if the text has none. */
  prepare(sql: string): { statement: Statement | undefined; rest: string } {
    const start = this.wasm.copyIn(sql);
    try {
      const [statement, end] = this.#prepareAt(start);
      return { statement, rest: this.wasm.readText(end)! };
    } finally {
      this.wasm.free(start);
    }
  }

  #prepareAt(start: Pointer): [Statement | undefined, end: Pointer] {
    const { wasm } = this;
    this.defaults.apply();
    const [code, handle, end] = wasm.withOutputs((output, tail) =>
      this.call('sqlite3_prepare_v2', start, -1, output, tail),
    );
    if (code !== codes.ok) {
      const sql = wasm.readText(start)!;
      const error = this.takeError(sql);
      if (error instanceof SqliteFailure) sqliteTap.ran?.({ sql, parameters: [] })({ error: error.message });
      throw error;
    }
    if (handle === 0) return [undefined, end];

    const sql = wasm.callForText('sqlite3_sql', handle)!;
    const pragma = parsePragma(sql);
    if (pragma !== undefined) this.defaults.notePragma(pragma);
    if (pragma?.name === 'busy_timeout' && pragma.value !== undefined) this.setBusyTimeout?.(Number(pragma.value));
    // A build without UTF-16 ignores this PRAGMA.
    if (pragma?.name === 'encoding' && pragma.value?.includes('16') === true) refuseUtf16(this.runtime);
    if (pragma?.name === 'encoding' && pragma.value === undefined) {
      wasm.call('sqlite3_finalize', handle);
      return [this.prepare("SELECT 'UTF-8' AS encoding").statement, end];
    }
    return [new Statement(this, handle, sql), end];
  }

  /** Runs the statements of a text, from `progress` on. `announce` gets each one before it runs. */
  exec(sql: string, announce?: (statement: Statement) => void, progress = { doneBytes: 0 }): void {
    const start = this.wasm.copyIn(sql);
    let statement: Statement | undefined;
    try {
      for (let next = start + progress.doneBytes; ;) {
        [statement, next] = this.#prepareAt(next);
        if (statement === undefined) return;
        announce?.(statement);
        statement.all();
        statement.release();
        progress.doneBytes = next - start;
      }
    } finally {
      statement?.release();
      this.wasm.free(start);
    }
  }

  /** The bytes of a database as a file would have them; undefined if it cannot be read. */
  serialize(schema: string): Uint8Array | undefined {
    this.defaults.apply();
    const [image, sizeBytes] = this.wasm.withOutputs((size) => this.call('sqlite3_serialize', schema, size, 0));
    if (image === 0 && sizeBytes !== 0) return undefined;
    const bytes = this.wasm.copyOut(image, sizeBytes);
    this.wasm.free(image);
    return bytes;
  }

  /** Replaces a database by one in memory. */
  deserialize(schema: string, bytes: Uint8Array, isReadOnly = false): void {
    refuseUtf16File(this.runtime, bytes);
    const flags = imageFlags.freeOnClose | imageFlags.resizable | (isReadOnly ? imageFlags.readOnly : 0);
    const size = BigInt(bytes.length);
    this.check(this.call('sqlite3_deserialize', schema, this.wasm.copyIn(bytes), size, size, flags));
  }

  close(): void {
    if (!this.engine.connections.delete(this)) return;
    for (const statement of this.statements) statement.release();
    for (const dependent of this.dependents) dependent.close();
    this.call('sqlite3_close_v2');
  }
}
