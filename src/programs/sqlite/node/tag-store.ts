/** `SQLTagStore` of node:sqlite: template literals as statements, of which the latest are kept. */
import { nodeError, requireState } from './arguments.ts';
import type { StatementSync } from './statement.ts';

interface Database {
  readonly isOpen: boolean;
  prepare(sql: string): StatementSync;
}

export class TagStore {
  readonly #database: Database;
  readonly #capacity: number;
  /** The one that was used last comes last. */
  readonly #statements = new Map<string, StatementSync>();

  constructor(database: Database, capacity: number) {
    this.#database = database;
    this.#capacity = capacity;
  }

  get capacity(): number {
    return this.#capacity;
  }

  get db(): Database {
    return this.#database;
  }

  get size(): number {
    return this.#statements.size;
  }

  #execute(method: 'get' | 'all' | 'iterate' | 'run', [parts, ...values]: unknown[]): unknown {
    requireState(this.#database.isOpen, 'database is not open');
    if (!Array.isArray(parts)) {
      throw nodeError('ERR_INVALID_ARG_TYPE', 'First argument must be an array of strings (template literal).');
    }

    const sql = parts.join('?');
    const kept = this.#statements.get(sql);
    const prepared = kept?.lifetime.hasEnded === false ? kept : this.#database.prepare(sql);
    if (prepared.statement.parameterNames.length !== values.length) {
      throw nodeError('ERR_INVALID_ARG_VALUE', 'SQLite parameters must be bound using template literal placeholders.');
    }

    this.#statements.delete(sql);
    this.#statements.set(sql, prepared);
    if (this.size > this.#capacity) this.#statements.delete(this.#statements.keys().next().value!);
    // The empty object keeps a first value from being taken for named parameters.
    return prepared[method]({}, ...values);
  }

  get(...given: unknown[]): unknown {
    return this.#execute('get', given);
  }

  all(...given: unknown[]): unknown {
    return this.#execute('all', given);
  }

  iterate(...given: unknown[]): unknown {
    return this.#execute('iterate', given);
  }

  run(...given: unknown[]): unknown {
    return this.#execute('run', given);
  }

  clear(): void {
    this.#statements.clear();
  }
}
