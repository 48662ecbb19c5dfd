/** `StatementSync` of node:sqlite, and its iterator. */
import type { Statement } from '../statement.ts';
import type { SqlValue } from '../values.ts';
import { readArgument, requireState } from './arguments.ts';
import { bindArguments, fromSqlValue, type StatementOptions } from './values.ts';

/** The statements of a database are finalized together, when it is closed or replaced. */
export interface Lifetime {
  hasEnded: boolean;
}

const withoutPrototype = (members: object = {}): object => Object.assign(Object.create(null) as object, members);

export class StatementSync {
  readonly statement: Statement;
  readonly lifetime: Lifetime;
  readonly #options: StatementOptions;
  /** An iterator is valid until the next execution begins. */
  #executions = 0;
  #isClosed = false;
  #isRunning = false;

  constructor(statement: Statement, lifetime: Lifetime, options: StatementOptions) {
    this.statement = statement;
    this.lifetime = lifetime;
    this.#options = options;
  }

  #requireOpen(): Statement {
    requireState(!this.#isClosed && !this.lifetime.hasEnded, 'statement has been finalized');
    return this.statement;
  }

  /** A function of the program must not reset the statement that called it. */
  #use<Result>(work: (statement: Statement) => Result): Result {
    const statement = this.#requireOpen();
    requireState(!this.#isRunning, 'statement is already being executed');
    this.#isRunning = true;
    try {
      return work(statement);
    } finally {
      this.#isRunning = false;
    }
  }

  #begin(given: readonly unknown[]): void {
    this.#use((statement) => {
      this.#executions += 1;
      statement.reset();
      bindArguments(statement, given, this.#options);
    });
  }

  #toRow(row: SqlValue[]): object {
    const { runtime } = this.statement.connection;
    const values = row.map((value) => fromSqlValue(runtime, value, this.#options.readBigInts));
    return this.#options.returnArrays
      ? runtime.realm.adopt(values)
      : this.statement.nameValues(withoutPrototype(), values);
  }

  get sourceSQL(): string {
    return this.#requireOpen().sql;
  }

  get expandedSQL(): string {
    return this.#requireOpen().expandedSql;
  }

  iterate(...given: unknown[]): StatementSyncIterator {
    this.#begin(given);
    const execution = this.#executions;
    return new StatementSyncIterator({
      requireOpen: () => this.#requireOpen(),
      reset: () => this.#use((statement) => statement.reset()),
      read: () => {
        requireState(execution === this.#executions, 'iterator was invalidated');
        const row = this.#use((statement) => statement.next());
        return row && this.#toRow(row);
      },
    });
  }

  all(...given: unknown[]): object[] {
    this.#begin(given);
    return this.#use((statement) => statement.all()).map((row) => this.#toRow(row));
  }

  get(...given: unknown[]): object | undefined {
    this.#begin(given);
    const row = this.#use((statement) => statement.first({ checksCommit: true }));
    return row && this.#toRow(row);
  }

  run(...given: unknown[]): object {
    this.#begin(given);
    this.#use((statement) => statement.run());
    const convert = this.#options.readBigInts ? BigInt : Number;
    const read = (name: string): number | bigint => convert(this.statement.connection.call<bigint>(name));
    return { changes: read('sqlite3_changes64'), lastInsertRowid: read('sqlite3_last_insert_rowid') };
  }

  columns(): object[] {
    const { columns } = this.#requireOpen();
    return columns.map(({ column, database, name, table, type }) =>
      withoutPrototype({ column, database, name, table, type }),
    );
  }

  #set(option: keyof StatementOptions, value: unknown, name: string = option): void {
    this.#requireOpen();
    this.#options[option] = readArgument(value, name, 'a boolean');
  }

  setAllowBareNamedParameters(value: unknown): void {
    this.#set('allowBareNamedParameters', value);
  }

  setAllowUnknownNamedParameters(value: unknown): void {
    this.#set('allowUnknownNamedParameters', value, 'enabled');
  }

  setReadBigInts(value: unknown): void {
    this.#set('readBigInts', value);
  }

  setReturnArrays(value: unknown): void {
    this.#set('returnArrays', value);
  }

  close(): void {
    this.#use((statement) => statement.release());
    this.#isClosed = true;
  }

  [Symbol.dispose](): void {
    if (!this.#isClosed && !this.lifetime.hasEnded) this.close();
  }
}

interface RowSource {
  requireOpen(): void;
  reset(): void;
  read(): object | undefined;
}

export class StatementSyncIterator {
  readonly #source: RowSource;
  #isDone = false;

  constructor(source: RowSource) {
    this.#source = source;
  }

  next(): object {
    this.#source.requireOpen();
    const row = this.#isDone ? undefined : this.#source.read();
    this.#isDone = row === undefined;
    return withoutPrototype({ done: this.#isDone, value: row ?? null });
  }

  return(): object {
    this.#source.reset();
    this.#isDone = true;
    return this.next();
  }
}
