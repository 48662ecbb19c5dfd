/** `Statement` of sqlite3. Its calls run one after the other, once it has been prepared. */
import { types } from 'node:util';
import { codes, SqliteFailure } from '../codes.ts';
import type { Facade } from '../facade.ts';
import type { Statement } from '../statement.ts';
import { toSqlValue, type SqlValue } from '../values.ts';
import { QueuedDatabase } from './database.ts';
import type { CallQueue } from './queue.ts';

/**
 * A parameter of a statement, keyed by its position or name. Like the addon, this module skips a value that it cannot
 * convert.
 */
type Parameter = readonly [key: string, value: SqlValue | undefined];

function convertParameter(value: unknown): SqlValue | undefined {
  if (typeof value === 'boolean' || (typeof value === 'number' && (value | 0) === value)) return BigInt(value);
  if (types.isDate(value)) return Number(value);
  if (types.isRegExp(value)) return String(value);
  if (value === undefined || typeof value === 'bigint') return undefined;
  return value === null ? null : (toSqlValue(value) ?? '[object Object]');
}

function readParameters(given: readonly unknown[]): Parameter[] {
  const [first] = given;
  const isValue = Object(first) !== first || types.isDate(first) || types.isRegExp(first) || ArrayBuffer.isView(first);
  const values = isValue ? given : (first as object);
  if (Array.isArray(values)) return Array.from(values, (value, index) => [String(index + 1), convertParameter(value)]);
  return Object.entries(values).map(([key, value]) => [key, convertParameter(value)]);
}

function convertRow(statement: Statement, row: readonly SqlValue[]): object {
  const values = row.map((value) => {
    if (typeof value === 'bigint') return Number(value);
    return value instanceof Uint8Array ? Buffer.from(value.buffer) : value;
  });
  return statement.nameValues({}, values);
}

function readRows(statement: Statement): object[] {
  statement.reset();
  return statement.all().map((row) => convertRow(statement, row));
}

const takeCallback = (given: unknown[]): unknown => (typeof given.at(-1) === 'function' ? given.pop() : undefined);

/** A prepared statement. Programs see its methods. */
export class QueuedStatement {
  readonly constants: object;
  readonly #queue: CallQueue;
  readonly #calls: { readonly begin: () => void; readonly callback: unknown }[] = [];
  /** Undefined for a text without a statement. */
  #statement: Statement | undefined;
  /**
   * A statement that cannot be prepared stays `busy` for ever, because the real addon drops the calls of such a
   * statement.
   */
  #state: 'busy' | 'idle' | 'finalized' = 'busy';
  /** Whether `get` has no further row. */
  #isDone = false;

  constructor(facade: Facade, [wrapper, sql, callback]: unknown[]) {
    const database = facade.unwrap(wrapper);
    if (!(database instanceof QueuedDatabase)) throw new TypeError('Database object expected');
    if (typeof sql !== 'string') throw new TypeError('SQL query expected');
    const { queue } = database;
    this.constants = { sql };
    this.#queue = queue;

    const prepare = (): void => void (this.#statement = queue.connection!.prepare(sql).statement);
    const finish = (error: unknown): void => {
      queue.answer(this, callback, error);
      if (error === null) this.#resume();
    };
    queue.schedule(() => queue.submit(prepare, finish), callback);
  }

  #resume(): void {
    this.#state = 'idle';
    this.#beginCalls();
  }

  #beginCalls(): void {
    while (this.#state !== 'busy' && this.#calls.length > 0) {
      const { begin, callback } = this.#calls.shift()!;
      if (this.#state === 'idle') begin();
      else this.#queue.answer(this, callback, new SqliteFailure(codes.misuse, 'Statement is already finalized'));
    }
  }

  #bind(parameters: readonly Parameter[]): Statement {
    const statement = this.#statement;
    if (statement === undefined) throw new SqliteFailure(codes.misuse, 'not an error');
    if (parameters.length === 0) return statement;

    this.#isDone = false;
    statement.reset();
    statement.clearBindings();
    for (const [key, value] of parameters) {
      const position = /^\d+$/u.test(key) ? Number(key) : statement.parameterNames.indexOf(key) + 1;
      if (value !== undefined) statement.bind(position, value);
    }
    return statement;
  }

  /**
   * Queues a call. `given` holds its parameters and its callback. The callback gets the results of `work`, unless
   * `deliver` is there to take them.
   */
  #schedule(given: unknown[], work: (statement: Statement) => unknown[], deliver?: (results: unknown[]) => void): this {
    const callback = takeCallback(given);
    const parameters = readParameters(given);
    let results: unknown[] = [];
    const finish = (error: unknown): void => {
      deliver?.(results);
      if (deliver === undefined || error !== null) this.#queue.answer(this, callback, error, ...results);
      this.#resume();
    };
    const begin = (): void => {
      this.#state = 'busy';
      this.#queue.submit(() => (results = work(this.#bind(parameters))), finish);
    };
    this.#calls.push({ begin, callback });
    this.#beginCalls();
    return this;
  }

  bind(...given: unknown[]): this {
    return this.#schedule(given, () => []);
  }

  reset(...given: unknown[]): this {
    return this.#schedule(given, (statement) => {
      statement.reset();
      this.#isDone = false;
      return [];
    });
  }

  run(...given: unknown[]): this {
    return this.#schedule(given, (statement) => {
      statement.reset();
      statement.run();
      Object.assign(this.#queue.facade.toProgram(this) as object, {
        lastID: Number(statement.connection.call('sqlite3_last_insert_rowid')),
        changes: statement.connection.call('sqlite3_changes'),
      });
      return [];
    });
  }

  get(...given: unknown[]): this {
    return this.#schedule(given, (statement) => {
      if (this.#isDone) return [];
      // A write with RETURNING commits here, where it can wait for its lock.
      const isWrite = statement.call('sqlite3_stmt_readonly') === 0;
      const row = isWrite ? statement.first({ checksCommit: true }) : statement.next();
      this.#isDone = isWrite || row === undefined;
      return row === undefined ? [] : [convertRow(statement, row)];
    });
  }

  all(...given: unknown[]): this {
    return this.#schedule(given, (statement) => [readRows(statement)]);
  }

  each(...given: unknown[]): this {
    const complete = typeof given.at(-2) === 'function' ? takeCallback(given) : undefined;
    const callback = given.at(-1);
    return this.#schedule(given, readRows, (rows) => {
      for (const row of rows) this.#queue.answer(this, callback, null, row);
      this.#queue.answer(this, complete, null, rows.length);
    });
  }

  finalize(callback?: unknown): object {
    const begin = (): void => {
      this.#state = 'finalized';
      this.#statement?.release();
      if (typeof callback === 'function') Reflect.apply(callback, this.#queue.facade.toProgram(this), []);
    };
    this.#calls.push({ begin, callback });
    this.#beginCalls();
    return this.#queue.database;
  }
}
