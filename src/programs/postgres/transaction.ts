/** The record of a session's transaction, which parking.ts keeps. */
import type { Micros } from '../../kernel/time.ts';
import type { TableLock } from './internals.ts';

/** An advisory lock. Its key is one integer, or two with a space between them. */
export interface Lock {
  readonly key: string;
  readonly isShared: boolean;
}

/** Things that end with a rollback to their savepoint. `level` is 1 outside of savepoints. */
type Scoped<Item> = readonly (Item & { readonly level: number })[];

/** What a transaction has done. Lists are replaced, never changed, so that a shallow copy can undo a batch. */
export class Transaction {
  isOpen = false;
  /** BEGIN, settings and savepoints, in their order. */
  setup: readonly string[] = [];
  locks: Scoped<Lock> = [];
  tables: Scoped<TableLock> = [];
  /** LISTEN and UNLISTEN, which take effect at the commit. */
  listens: Scoped<{ readonly text: string }> = [];
  /** `now()`, since 1970. */
  startUs: Micros = 0;
  idleTimeoutUs: Micros = Infinity;
  hasRead = false;
  hasFailed = false;
  /** Whether it has done what `setup` cannot repeat, such as a write. */
  isPinned = false;
  canPark = true;

  copy(): Transaction {
    return Object.assign(new Transaction(), this);
  }

  /** Keeps a statement that has run, if it changes the session's channels. */
  noteListening(text: string, level: number): void {
    if (/^(?:listen|unlisten|discard\s+all)\b/i.test(text)) this.listens = [...this.listens, { text, level }];
  }

  /** Passes what a savepoint holds to its parent, or drops it. */
  endSavepoint(level: number, isReleased: boolean): void {
    const end = <Item>(items: Scoped<Item>): Scoped<Item> =>
      items
        .filter((item) => isReleased || item.level < level)
        .map((item) => (item.level < level ? item : { ...item, level: level - 1 }));
    this.locks = end(this.locks);
    this.tables = end(this.tables);
    this.listens = end(this.listens);
  }
}
