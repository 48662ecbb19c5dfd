/** `Database` of sqlite3. The package adds `run`, `get`, `all` and the methods of events. */
import { codes, openModes, SqliteFailure } from '../codes.ts';
import { Connection } from '../connection.ts';
import type { Build } from '../defaults.ts';
import type { Facade } from '../facade.ts';
import { missingOfNode, refuseExtension } from '../missing.ts';
import { CallQueue } from './queue.ts';

const build: Build = { cacheKibibytes: 2_000, walSynchronous: 'FULL', missing: missingOfNode };
const usualMode = openModes.readWrite | openModes.create | openModes.fullMutex;

/** A connection. Programs see its methods. */
export class QueuedDatabase {
  readonly constants: object;
  readonly queue: CallQueue;

  constructor(facade: Facade, [filename, ...rest]: unknown[]) {
    if (typeof filename !== 'string') throw new TypeError('String expected');
    const mode = Number.isInteger(rest[0]) ? (rest.shift() as number) : usualMode;
    if (mode & openModes.sharedCache) facade.runtime.refuse("SQLite's shared cache", 'leave out OPEN_SHAREDCACHE');
    const queue = new CallQueue(facade, this);
    this.constants = { filename, mode };
    this.queue = queue;

    const open = (): void => {
      const connection = new Connection(facade.runtime, build, filename, mode);
      const noteWait = connection.wasm.addFunction('ii:i', () => void (queue.mayWait = true));
      connection.call('sqlite3_busy_handler', noteWait, 0);
      connection.setBusyTimeout = (timeoutMs) => {
        queue.busyTimeoutMs = timeoutMs;
        connection.call('sqlite3_busy_handler', noteWait, 0);
      };
      connection.configure('foreignKeys', false);
      connection.configure('quotedInQueries', true);
      connection.configure('quotedInSchema', true);
      queue.connection = connection;
    };
    queue.submit(open, (error) => this.#finish(rest[0], error, 'open'));
  }

  get open(): boolean {
    return this.queue.connection?.isOpen === true;
  }

  #finish(callback: unknown, error: unknown, event?: string): void {
    this.queue.answer(this, callback, error);
    if (error === null && event !== undefined) this.queue.emit(this, event);
  }

  #runAlone(work: (connection: Connection) => void, callback: unknown, event?: string): this {
    const { queue } = this;
    const finish = (error: unknown): void => this.#finish(callback, error, event);
    queue.schedule(() => queue.submit(() => work(queue.connection!), finish), callback, true);
    return this;
  }

  close(callback?: unknown): this {
    const close = (connection: Connection): void => {
      if (connection.statements.size === 0) return connection.close();
      throw new SqliteFailure(codes.busy, 'unable to close due to unfinalized statements or unfinished backups');
    };
    return this.#runAlone(close, callback, 'close');
  }

  exec(sql: unknown, callback?: unknown): this {
    if (typeof sql !== 'string') throw new TypeError('Argument 0 must be a string');
    // After a wait for a lock, it goes on with the statement that has failed.
    const progress = { doneBytes: 0 };
    return this.#runAlone((connection) => connection.exec(sql, undefined, progress), callback);
  }

  wait(callback?: unknown): this {
    this.queue.schedule(() => this.#finish(callback, null), callback, true);
    return this;
  }

  #setSerial(isSerial: boolean, callback: unknown): this {
    const before = this.queue.isSerial;
    this.queue.isSerial = isSerial;
    if (typeof callback !== 'function') return this;
    Reflect.apply(callback, this.queue.facade.toProgram(this), []);
    this.queue.isSerial = before;
    return this;
  }

  serialize(callback?: unknown): this {
    return this.#setSerial(true, callback);
  }

  parallelize(callback?: unknown): this {
    return this.#setSerial(false, callback);
  }

  configure(option: string, value: number, limit: number): this {
    const { queue } = this;
    if (/^(?:trace|profile|change)$/u.test(option)) {
      queue.facade.runtime.refuse(`the event "${option}" of sqlite3`, 'leave out its listener under test');
    }
    if (option === 'busyTimeout') queue.schedule(() => (queue.busyTimeoutMs = value), undefined);
    else if (option === 'limit') queue.schedule(() => queue.connection!.call('sqlite3_limit', value, limit), undefined);
    else throw new TypeError(`${option} is not a valid configuration option`);
    return this;
  }

  /** No statement is under way while the program runs. */
  interrupt(): this {
    if (!this.open) throw new Error('Database is not open');
    return this;
  }

  loadExtension(): never {
    return refuseExtension(this.queue.facade.runtime);
  }
}
