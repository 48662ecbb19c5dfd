/**
 * The ledger: which runs were executed, how they ended, and their results.
 *
 * A study or hunt consults it before running anything, to avoid repeating work. A run that is repeated under the same
 * key must have the same trace; otherwise it is marked nondeterministic. Several processes may share a ledger. It runs
 * nothing itself and stores no run folders.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { wasStuck } from '../../platform/watchdog.ts';
import { asNondeterministic, endWordsOf, entryOfRow, rowOfEntry, type LedgerEntry, type RunKey } from './entry.ts';
import { LedgerRefused, openDatabase } from './sqlite.ts';

const columns = [
  'code',
  'scenario',
  'seed',
  'verdict',
  'trace',
  'traceWithoutHeader',
  'id',
  'events',
  'virtualUs',
  'wallSeconds',
  'attempts',
  'findings',
  'shape',
  'faultHits',
  'sometimes',
  'unexercised',
  'faultKinds',
  'intent',
  'measures',
  'evidence',
  'curves',
] as const;

export class Ledger {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #select: StatementSync;
  readonly #replace: StatementSync;

  private constructor(path: string, database: DatabaseSync) {
    this.#path = path;
    this.#database = database;
    this.#select = database.prepare('SELECT * FROM runs WHERE code = ? AND scenario = ? AND seed = ?');
    const places = columns.map(() => '?').join(', ');
    this.#replace = database.prepare(`INSERT OR REPLACE INTO runs (${columns.join(', ')}) VALUES (${places})`);
  }

  /** Opens a ledger, or creates it and its parent folders. Throws `LedgerRefused`. */
  static async open(path: string): Promise<Ledger> {
    return new Ledger(path, openDatabase(path));
  }

  /** The run of a key, if it was recorded. Throws `LedgerRefused` for a row or a file that is damaged. */
  find({ code, scenario, seed }: RunKey): LedgerEntry | undefined {
    const row = this.#orRefuse(() => this.#select.get(code, scenario, seed));
    if (row === undefined) return undefined;
    try {
      return entryOfRow(row);
    } catch (error) {
      const why = (error as Error).message.replaceAll(/\s+/gu, ' ').trim();
      throw new LedgerRefused(`${this.#path} is damaged at seed ${seed} of scenario ${scenario.slice(0, 12)}: ${why}`);
    }
  }

  /** The greatest `scenario` of a key with this code that begins with these digits. Throws `LedgerRefused`. */
  findLastScenario(code: string, digits: string): string | undefined {
    const query = 'SELECT max(scenario) AS last FROM runs WHERE code = ? AND scenario BETWEEN ? AND ?';
    // The letter g sorts after every hexadecimal digit.
    const last = this.#orRefuse(() => this.#database.prepare(query).get(code, digits, `${digits}g`))?.['last'];
    return typeof last === 'string' ? last : undefined;
  }

  /**
   * Records a run and returns the merged entry. Attempts are added to those of an earlier entry, whose measures are
   * kept alongside the new ones. A lost run never replaces a completed one. A trace that differs from the earlier one
   * marks the entry `nondeterministic` permanently: code, scenario and seed did not determine the run, and it is
   * unknown which of the two is right. With `replaces`, the earlier entry is dropped. Throws `LedgerRefused`.
   */
  record(entry: LedgerEntry, { replaces = false } = {}): LedgerEntry {
    this.#orRefuse(() => this.#database.exec('BEGIN IMMEDIATE'));
    try {
      const earlier = replaces ? undefined : this.find(entry);
      const merged = earlier === undefined ? entry : mergedWith(earlier, entry);
      const row = rowOfEntry(merged);
      this.#orRefuse(() => {
        this.#replace.run(...columns.map((column) => row[column]));
        this.#database.exec('COMMIT');
      });
      return merged;
    } catch (error) {
      // A full disk ends the transaction by itself.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      throw error;
    }
  }

  close(): void {
    this.#database.close();
  }

  /** Turns SQLite errors (a damaged file, a lock timeout, a full disk) into `LedgerRefused`. */
  #orRefuse<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SQLITE_ERROR') throw error;
      const { message } = error as Error;
      throw new LedgerRefused(`${this.#path} cannot be used as a ledger any more: ${message}`, { cause: error });
    }
  }
}

function mergedWith(earlier: LedgerEntry, entry: LedgerEntry): LedgerEntry {
  const attempts = earlier.attempts + entry.attempts;
  if (earlier.verdict === 'nondeterministic' || (entry.verdict === 'lost' && earlier.verdict !== 'lost')) {
    return { ...earlier, attempts };
  }
  if (wasStuck(earlier) || wasStuck(entry)) return { ...entry, attempts };
  const difference = differenceOf(earlier, entry);
  if (difference !== undefined) return asNondeterministic({ ...earlier, attempts }, difference);
  const curves = earlier.curves && { curves: { ...earlier.curves, ...entry.curves } };
  return { ...entry, attempts, measures: { ...earlier.measures, ...entry.measures }, ...curves };
}

/**
 * How two runs of one key differ, if they do. A fingerprint is compared with fingerprints only; against a SHA-256, the
 * verdicts are compared instead.
 */
function differenceOf(a: LedgerEntry, b: LedgerEntry): string | undefined {
  if (a.trace === null || b.trace === null || a.trace === b.trace) return undefined;
  if (a.trace.length === b.trace.length) return `the run has had the traces ${a.trace} and ${b.trace}`;
  return a.verdict === b.verdict ? undefined : `the run has ended as ${endWordsOf(a)} and as ${endWordsOf(b)}`;
}
