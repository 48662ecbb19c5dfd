/**
 * Results of runs in a database: each key once, however often and on whichever machine its run was executed.
 *
 * A result is written in one statement, so a worker that dies writes it completely or not at all. Writing the same run
 * again changes nothing; a run with a different trace is stored separately, as an alarm. What is read back is validated
 * against the ledger's schema, as any program may have written it.
 */
import * as Schema from 'effect/Schema';
import { truncated } from '../../kernel/text/plain-words.ts';
import { LedgerEntry } from '../results/entry.ts';
import { QueueRefused } from './address.ts';
import type { QueueDatabase } from './database.ts';
import { resultsSchema } from './tables.ts';

/** What results of a scenario share: their key without the seed. */
export interface ResultFamily {
  readonly code: string;
  readonly scenario: string;
}

/**
 * Maximum characters of an entry. A longer one is shortened before writing (see `entryText`) and refused on reading.
 */
export const entryLettersMax = 65_536;

/** Characters of a finding's message that are kept when an entry is too long. */
const messageLettersMax = 2_000;

/** Maximum rows per query. */
const rowsMax = 500;

/** Fetches one character more than the limit, to detect an oversized entry without fetching all of it. */
const entryColumn = `left(entry, ${entryLettersMax + 1}) AS entry`;

const decodeEntry = Schema.decodeUnknownSync(LedgerEntry, { onExcessProperty: 'error' });

const sameRun = (table: string): string =>
  `${table}.code = $1 AND ${table}.scenario = $2 AND ${table}.seed = ANY($3::bigint[])`;

export class ResultTable {
  readonly #database: QueueDatabase;

  constructor(database: QueueDatabase) {
    this.#database = database;
  }

  /**
   * Writes a result and returns whether a different trace was already stored, which raises an alarm. A lost run never
   * replaces a completed one.
   */
  async write(entry: LedgerEntry, worker: string): Promise<{ readonly differs: boolean }> {
    const { code, scenario, seed, verdict, trace } = entry;
    const { rows } = await this.#database.run(writeStatement, [
      code,
      scenario,
      seed,
      verdict,
      trace,
      entryText(entry),
      worker,
    ]);
    return { differs: rows[0]?.['differs'] === true };
  }

  /** Returns which of these seeds already have a result. */
  async known({ code, scenario }: ResultFamily, seeds: readonly number[]): Promise<ReadonlySet<number>> {
    const { rows } = await this.#database.run(`SELECT seed FROM ${resultsSchema}.results r WHERE ${sameRun('r')}`, [
      code,
      scenario,
      seeds,
    ]);
    return new Set(rows.map((row) => Number(row['seed'])));
  }

  /** Some of the results of the seeds, at most 500: ask again for those that are missing. */
  async read({ code, scenario }: ResultFamily, seeds: readonly number[]): Promise<readonly LedgerEntry[]> {
    const text = `SELECT seed, ${entryColumn} FROM ${resultsSchema}.results r WHERE ${sameRun('r')} LIMIT ${rowsMax}`;
    const { rows } = await this.#database.run(text, [code, scenario, seeds]);
    return rows.map((row) => this.#entryOf(row, { code, scenario }));
  }

  /** The entries of those runs of these seeds whose trace differed from the stored result. */
  async alarms({ code, scenario }: ResultFamily, seeds: readonly number[]): Promise<readonly LedgerEntry[]> {
    const text = `SELECT seed, ${entryColumn} FROM ${resultsSchema}.alarms a WHERE ${sameRun('a')} LIMIT ${rowsMax}`;
    const { rows } = await this.#database.run(text, [code, scenario, seeds]);
    return rows.map((row) => this.#entryOf(row, { code, scenario }));
  }

  /** Deletes the results of lost runs, so that they are executed again. */
  async forgetLost({ code, scenario }: ResultFamily, seeds: readonly number[]): Promise<void> {
    const text = `DELETE FROM ${resultsSchema}.results r WHERE ${sameRun('r')} AND verdict = 'lost'`;
    await this.#database.run(text, [code, scenario, seeds]);
  }

  #entryOf(row: Readonly<Record<string, unknown>>, family: ResultFamily): LedgerEntry {
    const text = String(row['entry']);
    const { shown } = this.#database.address;
    if (text.length > entryLettersMax) {
      throw new QueueRefused(`${shown} has a result of more than ${entryLettersMax} characters`);
    }
    let entry: LedgerEntry;
    try {
      entry = decodeEntry(JSON.parse(text));
    } catch (error) {
      const why = truncated((error as Error).message.replaceAll(/\s+/gu, ' '), 200);
      throw new QueueRefused(`${shown} has a result that cannot be read: ${why}`);
    }
    const isItsOwn =
      entry.code === family.code && entry.scenario === family.scenario && entry.seed === Number(row['seed']);
    if (isItsOwn) return entry;
    throw new QueueRefused(
      `${shown} has a result of another run under the key of scenario ${family.scenario.slice(0, 12)}`,
    );
  }
}

/**
 * `standing` returns the row as it is after the statement and holds its lock, so two workers that write the same key
 * concurrently cannot miss each other. A fingerprint is compared only with a fingerprint; against a SHA-256, the
 * verdicts are compared instead, as in the ledger.
 */
const writeStatement = `
  WITH standing AS (
    INSERT INTO ${resultsSchema}.results AS r (code, scenario, seed, verdict, trace, entry, worker)
    VALUES ($1::text, $2::text, $3::bigint, $4::text, $5::text, $6::text, $7::text)
    ON CONFLICT (code, scenario, seed) DO UPDATE SET
      verdict = CASE WHEN r.verdict = 'lost' THEN excluded.verdict ELSE r.verdict END,
      trace = CASE WHEN r.verdict = 'lost' THEN excluded.trace ELSE r.trace END,
      entry = CASE WHEN r.verdict = 'lost' THEN excluded.entry ELSE r.entry END,
      worker = CASE WHEN r.verdict = 'lost' THEN excluded.worker ELSE r.worker END
    RETURNING trace <> $5::text AND (length(trace) = length($5::text) OR verdict <> $4::text) AS differs
  ), alarm AS (
    INSERT INTO ${resultsSchema}.alarms (code, scenario, seed, trace, entry, worker)
    SELECT $1::text, $2::text, $3::bigint, $5::text, $6::text, $7::text FROM standing WHERE differs
    ON CONFLICT DO NOTHING
  )
  SELECT coalesce(differs, false) AS differs FROM standing
`;

/**
 * The entry as JSON. If it is too long, only the first finding is kept, with a truncated message. If it is still too
 * long, the hit counts per fault are dropped: there may be thousands, and a hunt counts hits by kind.
 */
function entryText(entry: LedgerEntry): string {
  const findings = entry.findings
    .slice(0, 1)
    .map((finding) => ({ ...finding, message: truncated(finding.message, messageLettersMax) }));
  const shorter = [entry, { ...entry, findings }, { ...entry, findings, faultHits: {} }].map((one) =>
    JSON.stringify(one),
  );
  return shorter.find((text) => text.length <= entryLettersMax) ?? shorter.at(-1)!;
}
