/** The classes `Database` and `Backup` of the addon of better-sqlite3. The package has checked most arguments. */
import { Backup, type Progress } from '../backup.ts';
import { codes, openModes } from '../codes.ts';
import { Connection } from '../connection.ts';
import { isBlank, type Build } from '../defaults.ts';
import type { Facade } from '../facade.ts';
import { callDisk } from '../file.ts';
import { defineAggregate, defineFunction, type Definition, type UserFunction } from '../functions.ts';
import { missingOfBetter, refuseExtension } from '../missing.ts';
import { DatabaseState, readToggle, toResult } from './state.ts';
import { BetterStatement } from './statement.ts';
import { TableModule, type TableFactory } from './tables.ts';

/** What the package passes to the addon's constructor. */
export type OpenArguments = [
  path: string,
  name: string,
  memory: boolean,
  readonly: boolean,
  mustExist: boolean,
  timeoutMs: number,
  logger: UserFunction | null,
  image: Uint8Array | null,
  descriptor?: number | null,
];

type FunctionOptions = [name: string, count: number, safeIntegers: number, deterministic: boolean, directOnly: boolean];

const build: Build = { cacheKibibytes: 16_000, walSynchronous: 'NORMAL', missing: missingOfBetter };

function requireText(sql: unknown): asserts sql is string {
  if (typeof sql !== 'string') throw new TypeError('Expected first argument to be a string');
}

/** A step that returns nothing has changed its total in place. */
function keepingTotal(fold: UserFunction): UserFunction {
  return (total, ...values) => {
    const next = fold(total, ...values);
    return next === undefined ? total : next;
  };
}

export class BetterDatabase {
  readonly constants: object;
  readonly #connection: Connection;
  readonly #state: DatabaseState;

  constructor(facade: Facade, given: OpenArguments) {
    const [path, name, memory, readonly, mustExist, timeoutMs, logger, image, descriptor] = given;
    const { runtime } = facade;
    if (typeof descriptor === 'number') runtime.refuse('SQLite on a file descriptor', 'open the database by its path');
    const access = readonly ? openModes.readOnly : openModes.readWrite | (mustExist ? 0 : openModes.create);
    const uri = runtime.process.env['SQLITE_USE_URI'] === '1' ? openModes.uri : 0;

    const connection = new Connection(runtime, build, path, access | uri);
    connection.call('sqlite3_busy_timeout', timeoutMs);
    connection.configure('foreignKeys', true);
    connection.configure('defensive', true);
    if (image !== null) connection.deserialize('main', image, readonly);

    this.constants = { memory, readonly, name };
    this.#connection = connection;
    this.#state = new DatabaseState(facade, connection, logger);
  }

  get open(): boolean {
    return this.#connection.isOpen;
  }

  get inTransaction(): boolean {
    return this.#connection.isInTransaction;
  }

  prepare(source: unknown, database: object, isPragma: boolean, isExplain = false): BetterStatement {
    requireText(source);
    this.#state.requireReadyTo(isPragma ? 'write' : 'read');
    const { statement, rest } = this.#connection.prepare(source);
    if (statement === undefined) throw new RangeError('The supplied SQL string contains no statements');
    if (!isBlank(rest)) throw new RangeError('The supplied SQL string contains more than one statement');

    const reader = isPragma || statement.call('sqlite3_column_count') > 0;
    const readonly = statement.call('sqlite3_stmt_readonly') !== 0;
    return new BetterStatement(this.#state, statement, { reader, readonly, source, database }, isExplain);
  }

  exec(sql: unknown): void {
    requireText(sql);
    this.#state.requireReadyTo('write');
    this.#connection.exec(sql, (statement) => this.#state.log(statement, true));
  }

  backup(_database: object, schema: string, path: string, isNewFile: boolean): BetterBackup {
    this.#state.requireReadyTo('read');
    const backup = new Backup(this.#connection, schema, new Connection(this.#connection.runtime, build, path), 'main');
    return new BetterBackup(this.#state, backup, isNewFile ? path : undefined);
  }

  serialize(schema: string): Buffer {
    this.#state.requireReadyTo('configure');
    const bytes = this.#connection.serialize(schema);
    if (bytes === undefined) throw new Error('Out of memory');
    return Buffer.from(bytes.buffer);
  }

  #definitionOf([name, argumentCount, safeIntegers, isDeterministic, isDirectOnly]: FunctionOptions): Definition {
    return {
      name,
      argumentCount,
      isDeterministic,
      isDirectOnly,
      toArgument: this.#state.converterFor(safeIntegers),
      toResult: (value) => toResult(value, `User-defined function ${name}() returned`),
    };
  }

  function(compute: UserFunction, ...options: FunctionOptions): void {
    this.#state.requireReadyTo('configure');
    defineFunction(this.#connection, this.#definitionOf(options), compute);
  }

  aggregate(
    start: unknown,
    step: UserFunction,
    inverse: UserFunction | null,
    result: UserFunction | null,
    ...options: FunctionOptions
  ): void {
    this.#state.requireReadyTo('configure');
    defineAggregate(this.#connection, this.#definitionOf(options), {
      start,
      step: keepingTotal(step),
      inverse: inverse === null ? undefined : keepingTotal(inverse),
      result: result ?? undefined,
    });
  }

  table(factory: TableFactory, name: string, isEponymous: boolean): void {
    this.#state.requireReadyTo('configure');
    new TableModule(this.#state, name, factory).register(isEponymous);
  }

  loadExtension(): never {
    return refuseExtension(this.#connection.runtime);
  }

  close(): void {
    if (!this.open) return;
    this.#state.requireReadyTo('configure');
    this.#connection.close();
  }

  defaultSafeIntegers(...given: unknown[]): void {
    this.#state.hasSafeIntegers = readToggle(given);
  }

  unsafeMode(...given: unknown[]): void {
    this.#state.requireOpen();
    this.#state.isUnsafe = readToggle(given);
    this.#connection.configure('defensive', !this.#state.isUnsafe);
  }
}

export class BetterBackup {
  readonly #state: DatabaseState;
  readonly #backup: Backup;
  /** A file that the backup made is removed unless it is complete. */
  readonly #newPath: string | undefined;

  constructor(state: DatabaseState, backup: Backup, newPath: string | undefined) {
    this.#state = state;
    this.#backup = backup;
    this.#newPath = newPath;
  }

  transfer(pages: number): Progress {
    this.#state.requireOpen();
    return this.#backup.copy(pages);
  }

  close(): void {
    const path = this.#newPath;
    this.#backup.close();
    if (path === undefined || this.#backup.isDone) return;
    callDisk(this.#state.facade.runtime, codes.ok, ({ names }) => names.unlink(path));
  }
}
