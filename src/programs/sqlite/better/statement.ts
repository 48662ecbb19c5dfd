/** The classes `Statement` and `StatementIterator` of the addon of better-sqlite3. */
import type { Column, Statement } from '../statement.ts';
import type { SqlValue } from '../values.ts';
import { bindArguments } from './parameters.ts';
import { readToggle, type DatabaseState } from './state.ts';

type RowForm = 'flat' | 'pluck' | 'expand' | 'raw';

interface StatementFacts {
  readonly reader: boolean;
  readonly readonly: boolean;
  readonly source: string;
  readonly database: object;
}

export class BetterStatement {
  readonly constants: StatementFacts;
  readonly #state: DatabaseState;
  readonly #statement: Statement;
  #form: RowForm = 'flat';
  #hasSafeIntegers: boolean;
  /** Whether the parameters are bound for good. */
  #isBound: boolean;
  #iterator: BetterIterator | undefined;

  constructor(state: DatabaseState, statement: Statement, facts: StatementFacts, isBound: boolean) {
    this.constants = facts;
    this.#state = state;
    this.#statement = statement;
    this.#hasSafeIntegers = state.hasSafeIntegers;
    this.#isBound = isBound;
  }

  get busy(): boolean {
    return this.#iterator?.isOpen === true;
  }

  #requireIdle(): void {
    this.#state.requireNoCallback();
    if (this.busy) throw new TypeError('This statement is busy executing a query');
  }

  #requireReader(method: string): void {
    if (!this.constants.reader) throw new TypeError(`The ${method}() method is only for statements that return data`);
  }

  #begin(purpose: 'read' | 'write', given: readonly unknown[]): void {
    if (purpose === 'read' && !this.constants.reader) {
      throw new TypeError('This statement does not return data. Use run() instead');
    }
    this.#state.requireOpen();
    this.#requireIdle();
    this.#state.requireReadyTo(purpose);

    if (!this.#isBound) bindArguments(this.#statement, given);
    else if (given.length > 0) throw new TypeError('This statement already has bound parameters');
  }

  readonly #toRow = (row: SqlValue[]): unknown => {
    const values = row.map(this.#state.converterFor(this.#hasSafeIntegers));
    if (this.#form === 'flat') return this.#statement.nameValues({}, values);
    if (this.#form === 'pluck') return values[0];
    if (this.#form === 'raw') return values;

    const tables = new Map<string, object>();
    for (const [index, { table, name }] of this.#statement.columns.entries()) {
      tables.set(table ?? '$', { ...tables.get(table ?? '$'), [name]: values[index] });
    }
    return Object.fromEntries(tables);
  };

  run(...given: unknown[]): object {
    this.#begin('write', given);
    this.#state.log(this.#statement);
    const changes = this.#statement.run();
    const rowId = this.#state.connection.call<bigint>('sqlite3_last_insert_rowid');
    return { changes, lastInsertRowid: this.#hasSafeIntegers ? rowId : Number(rowId) };
  }

  get(...given: unknown[]): unknown {
    this.#begin('read', given);
    this.#state.log(this.#statement);
    const row = this.#statement.first({ checksCommit: false });
    return row && this.#toRow(row);
  }

  all(...given: unknown[]): unknown[] {
    this.#begin('read', given);
    this.#state.log(this.#statement);
    return this.#statement.all().map(this.#toRow);
  }

  iterate(...given: unknown[]): BetterIterator {
    this.#begin('read', given);
    this.#iterator = new BetterIterator(this.#state, this.#statement, this, this.#toRow);
    return this.#iterator;
  }

  bind(...given: unknown[]): this {
    if (this.#isBound) throw new TypeError('The bind() method can only be invoked once per statement object');
    this.#state.requireOpen();
    this.#requireIdle();
    bindArguments(this.#statement, given);
    this.#isBound = true;
    return this;
  }

  #toggle(form: RowForm, given: readonly unknown[]): this {
    this.#requireReader(form);
    this.#requireIdle();
    if (readToggle(given)) this.#form = form;
    else if (this.#form === form) this.#form = 'flat';
    return this;
  }

  pluck(...given: unknown[]): this {
    return this.#toggle('pluck', given);
  }

  expand(...given: unknown[]): this {
    return this.#toggle('expand', given);
  }

  raw(...given: unknown[]): this {
    return this.#toggle('raw', given);
  }

  safeIntegers(...given: unknown[]): this {
    this.#requireIdle();
    this.#hasSafeIntegers = readToggle(given);
    return this;
  }

  columns(): Column[] {
    this.#requireReader('columns');
    this.#state.requireReadyTo('read');
    return this.#statement.columns;
  }

  toString(): string {
    return this.#isBound && this.#state.connection.isOpen ? this.#statement.expandedSql : this.constants.source;
  }
}

export class BetterIterator {
  readonly constants: object;
  isOpen = true;
  readonly #state: DatabaseState;
  readonly #statement: Statement;
  readonly #toRow: (row: SqlValue[]) => unknown;
  #hasBegun = false;

  constructor(state: DatabaseState, statement: Statement, owner: BetterStatement, toRow: (row: SqlValue[]) => unknown) {
    this.constants = { statement: state.facade.toProgram(owner) };
    this.#state = state;
    this.#statement = statement;
    this.#toRow = toRow;
    state.openIterators += 1;
  }

  next(): IteratorResult<unknown> {
    this.#state.requireNoCallback();
    if (!this.isOpen) return this.return();
    try {
      if (!this.#hasBegun) this.#state.log(this.#statement);
      this.#hasBegun = true;
      const row = this.#statement.next();
      return row === undefined ? this.return() : { value: this.#toRow(row), done: false };
    } catch (error) {
      this.return();
      throw error;
    }
  }

  return(): IteratorResult<unknown> {
    this.#state.requireNoCallback();
    if (this.isOpen) {
      this.isOpen = false;
      this.#state.openIterators -= 1;
      this.#statement.reset();
    }
    return { value: undefined, done: true };
  }

  [Symbol.iterator](): this {
    return this;
  }
}
