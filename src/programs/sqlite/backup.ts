/** An online backup (sqlite.org/backup.html), which copies a database a few pages at a time. */
import { codes } from './codes.ts';
import type { Connection } from './connection.ts';
import type { Pointer } from './wasm.ts';

/** What both modules tell a program during a backup. */
export interface Progress {
  readonly totalPages: number;
  readonly remainingPages: number;
}

const harmlessCodes = new Set<number>([codes.ok, codes.done, codes.busy, codes.locked]);

/** A backup in progress. It closes the connection to its target when it ends. */
export class Backup {
  isDone = false;
  readonly #source: Connection;
  readonly #target: Connection;
  readonly #handle: Pointer;

  constructor(source: Connection, sourceSchema: string, target: Connection, targetSchema: string) {
    this.#source = source;
    this.#target = target;
    source.defaults.apply();
    this.#handle = target.call('sqlite3_backup_init', targetSchema, source.handle, sourceSchema);
    if (this.#handle === 0) {
      const error = target.takeError();
      target.close();
      throw error;
    }
    source.dependents.add(this);
  }

  /** Copies nothing while one of the databases is locked. */
  copy(pages: number): Progress {
    const { wasm, engine } = this.#source;
    const code = wasm.call('sqlite3_backup_step', this.#handle, pages) & 0xff;
    if (!harmlessCodes.has(code)) throw engine.failureOf(code);

    this.isDone = code === codes.done;
    const totalPages = wasm.call('sqlite3_backup_pagecount', this.#handle);
    return { totalPages, remainingPages: wasm.call('sqlite3_backup_remaining', this.#handle) };
  }

  close(): void {
    if (!this.#source.dependents.delete(this)) return;
    this.#source.wasm.call('sqlite3_backup_finish', this.#handle);
    this.#target.close();
  }
}
