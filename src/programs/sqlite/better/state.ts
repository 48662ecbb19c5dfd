/** What a database of better-sqlite3 shares with its statements, and the addon's checks and conversions. */
import type { Connection } from '../connection.ts';
import type { Facade } from '../facade.ts';
import type { UserFunction } from '../functions.ts';
import type { Statement } from '../statement.ts';
import { toSqlValue, type SqlValue } from '../values.ts';

const busyMessage = 'This database connection is busy executing a query';
/** The package passes 0 or 1 for the option `safeIntegers`, and this if it is absent. */
const asTheDatabase = 2;

/** The argument of a method such as `pluck`, which is true if it is left out. */
export function readToggle(given: readonly unknown[]): boolean {
  if (given.length === 0) return true;
  if (typeof given[0] !== 'boolean') throw new TypeError('Expected first argument to be a boolean');
  return given[0];
}

/** Converts what a function returned or a table yielded. `source` begins the message of an error. */
export function toResult(value: unknown, source: string): SqlValue {
  const result = toSqlValue(value ?? null);
  if (result !== undefined) return result;
  if (typeof value === 'bigint') throw new RangeError(`${source} a bigint that was too big`);
  throw new TypeError(`${source} an invalid value`);
}

export class DatabaseState {
  readonly facade: Facade;
  readonly connection: Connection;
  hasSafeIntegers = false;
  isUnsafe = false;
  openIterators = 0;
  readonly #logger: UserFunction | null;

  constructor(facade: Facade, connection: Connection, logger: UserFunction | null) {
    this.facade = facade;
    this.connection = connection;
    this.#logger = logger;
  }

  requireOpen(): void {
    if (!this.connection.isOpen) throw new TypeError('The database connection is not open');
  }

  requireNoCallback(): void {
    if (this.connection.callbackDepth > 0) throw new TypeError(busyMessage);
  }

  /** Open iterators allow reads, and in unsafe mode writes too. */
  requireReadyTo(purpose: 'read' | 'write' | 'configure'): void {
    this.requireOpen();
    this.requireNoCallback();
    const allowsIterators = purpose === 'read' || (purpose === 'write' && this.isUnsafe);
    if (this.openIterators > 0 && !allowsIterators) throw new TypeError(busyMessage);
  }

  /** Calls the option `verbose`. `exec` shows a statement without what separates it from the one before. */
  log(statement: Statement, isOfScript = false): void {
    const logger = this.#logger;
    if (logger === null) return;
    const { expandedSql } = statement;
    this.connection.callbackDepth += 1;
    try {
      logger(isOfScript ? expandedSql.replace(/^[\s;]+/, '') : expandedSql);
    } finally {
      this.connection.callbackDepth -= 1;
    }
  }

  /** Makes the function that converts values of SQLite for the program. */
  converterFor(safeIntegers: number | boolean): (value: SqlValue) => unknown {
    const isSafe = safeIntegers === asTheDatabase ? this.hasSafeIntegers : Boolean(safeIntegers);
    return (value) => {
      if (typeof value === 'bigint') return isSafe ? value : Number(value);
      return value instanceof Uint8Array ? this.facade.toProgram(Buffer.from(value.buffer)) : value;
    };
  }
}
