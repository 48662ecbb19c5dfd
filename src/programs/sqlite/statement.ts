/**
 * A prepared statement. The real modules free one when it is collected, which a simulation must not depend on. So a
 * connection frees its oldest idle statements, and one that is used again is compiled again.
 */
import { programLimits } from '../limits.ts';
import { codes, SqliteFailure } from './codes.ts';
import type { Connection } from './connection.ts';
import { sqliteTap } from './tap.ts';
import { readValue, writeValue, type SqlValue } from './values.ts';
import type { Pointer, Wasm } from './wasm.ts';

/** A column of a result. All but its name are null for an expression. */
export interface Column {
  readonly name: string;
  readonly column: string | null;
  readonly table: string | null;
  readonly database: string | null;
  readonly type: string | null;
}

export class Statement {
  readonly connection: Connection;
  readonly sql: string;
  /** With their prefixes, as `:id`, and null for `?`. SQLite gives the first one the index 1. */
  readonly parameterNames: readonly (string | null)[];
  readonly #wasm: Wasm;
  readonly #mayChangeModes: boolean;
  readonly #bound = new Map<number, SqlValue>();
  /** NULL while the statement is not compiled. */
  #handle: Pointer;
  #columnNames: string[] | undefined;

  constructor(connection: Connection, handle: Pointer, sql: string) {
    this.connection = connection;
    this.sql = sql;
    this.#wasm = connection.wasm;
    this.#handle = handle;
    this.#mayChangeModes = /\b(?:journal_mode|attach|detach)\b/iu.test(sql);
    this.parameterNames = Array.from({ length: this.call('sqlite3_bind_parameter_count') }, (_, index) =>
      this.#wasm.readText(this.call('sqlite3_bind_parameter_name', index + 1)),
    );
    this.#register();
  }

  /** Counts this statement among the compiled ones, and frees the oldest that are too many. */
  #register(): void {
    const { statements } = this.connection;
    for (const old of statements) {
      if (statements.size < programLimits.sqliteStatementsMax) break;
      if (!old.#isActive) old.release();
    }
    statements.add(this);
  }

  get #isActive(): boolean {
    return this.#handle !== 0 && this.call('sqlite3_stmt_busy') !== 0;
  }

  #compile(): Pointer {
    if (this.#handle !== 0) return this.#handle;
    const { connection, sql } = this;
    const [code, handle] = this.#wasm.withOutputs((output) =>
      connection.call('sqlite3_prepare_v2', sql, -1, output, 0),
    );
    connection.check(code);

    this.#handle = handle;
    this.#register();
    for (const [index, value] of this.#bound) this.bind(index, value);
    return handle;
  }

  /** Frees the compiled form. */
  release(): void {
    this.#wasm.call('sqlite3_finalize', this.#handle);
    this.#handle = 0;
    this.connection.statements.delete(this);
  }

  /** Calls a C function whose first parameter is the statement. */
  call(name: string, ...given: number[]): number {
    return this.#wasm.call(name, this.#compile(), ...given);
  }

  bind(index: number, value: SqlValue): void {
    this.connection.check(writeValue(this.#wasm, 'bind', [this.#compile(), index], value));
    this.#bound.set(index, value);
  }

  clearBindings(): void {
    this.#bound.clear();
    if (this.#handle !== 0) this.call('sqlite3_clear_bindings');
  }

  /** The text with the values of its parameters. */
  get expandedSql(): string {
    const pointer = this.call('sqlite3_expanded_sql');
    const text = this.#wasm.readText(pointer);
    this.#wasm.free(pointer);
    return text ?? this.sql;
  }

  get columns(): Column[] {
    return this.#mapColumns((index) => {
      const read = (fact: string): string | null => this.#wasm.readText(this.call(`sqlite3_column_${fact}`, index));
      const origin = { column: read('origin_name'), table: read('table_name'), database: read('database_name') };
      return { name: read('name')!, ...origin, type: read('decltype') };
    });
  }

  #mapColumns<Item>(read: (index: number) => Item): Item[] {
    return Array.from({ length: this.call('sqlite3_column_count') }, (_, index) => read(index));
  }

  /** Sets the values of a row of the latest execution on `target`, by the names of their columns. */
  nameValues(target: object, values: readonly unknown[]): object {
    this.#columnNames ??= this.#mapColumns((index) => this.#wasm.readText(this.call('sqlite3_column_name', index))!);
    for (const [index, name] of this.#columnNames.entries()) Reflect.set(target, name, values[index]);
    return target;
  }

  /** Runs the statement for its effect. Gives the number of rows that it changed. */
  run(): number {
    const before = this.connection.call('sqlite3_total_changes');
    this.first({ checksCommit: true });
    return this.#changesSince(before);
  }

  /** With RETURNING, the commit follows the first row. A module that does not check it loses its error. */
  first({ checksCommit }: { checksCommit: boolean }): SqlValue[] | undefined {
    return this.#execute(() => {
      const rows = this.#step(1);
      const code = this.reset();
      this.connection.check(checksCommit ? code : codes.ok);
      return rows;
    })[0];
  }

  all(): SqlValue[][] {
    return this.#execute(() => this.#step(Infinity));
  }

  /** The next row of an iteration, or its first. */
  next(): SqlValue[] | undefined {
    return (this.#isActive ? this.#step(1) : this.#execute(() => this.#step(1), false))[0];
  }

  /** Ends an execution, and gives its result code. */
  reset(): number {
    return this.#wasm.call('sqlite3_reset', this.#handle);
  }

  #step(rowsMax: number): SqlValue[][] {
    const rows: SqlValue[][] = [];
    while (rows.length < rowsMax) {
      if (this.call('sqlite3_step') !== codes.row) {
        this.connection.check(this.reset(), this.sql);
        break;
      }
      rows.push(this.#mapColumns((index) => readValue(this.#wasm, this.call('sqlite3_column_value', index))));
    }
    return rows;
  }

  #changesSince(totalBefore: number): number {
    return this.connection.call('sqlite3_total_changes') === totalBefore ? 0 : this.connection.call('sqlite3_changes');
  }

  /** Begins an execution, and tells `why` of it. `isWhole` is false if the program may read further rows. */
  #execute(readRows: () => SqlValue[][], isWhole = true): SqlValue[][] {
    const { connection } = this;
    connection.defaults.apply();
    // The schema may have changed.
    this.#columnNames = undefined;

    const totalBefore = connection.call('sqlite3_total_changes');
    const report = sqliteTap.ran?.({ sql: this.sql, parameters: this.#describeParameters() });
    try {
      const rows = readRows();
      report?.({ ...(isWhole && this.#describeResult(rows, totalBefore)), inTransaction: connection.isInTransaction });
      return rows;
    } catch (error) {
      const message = error instanceof SqliteFailure ? error.message : 'a function of the program threw';
      report?.({ error: message, inTransaction: connection.isInTransaction });
      throw error;
    } finally {
      if (this.#mayChangeModes) connection.engine.modeChanges += 1;
    }
  }

  #describeParameters(): unknown[] | Record<string, unknown> {
    const names = this.parameterNames;
    const values = names.map((_, index) => this.#bound.get(index + 1) ?? null);
    if (names.every((name) => name === null || name.startsWith('?'))) return values;
    return Object.fromEntries(names.map((name, index) => [name?.slice(1) ?? index + 1, values[index]]));
  }

  #describeResult(rows: SqlValue[][], totalBefore: number): { rows?: object[]; changes?: number } {
    if (this.call('sqlite3_column_count') > 0) return { rows: rows.map((row) => this.nameValues({}, row)) };
    const changes = this.#changesSince(totalBefore);
    return changes > 0 || /^\s*(?:insert|update|delete|replace)\b/i.test(this.sql) ? { changes } : {};
  }
}
