/**
 * The database under a queue: PostgreSQL on a server, or PGlite (PostgreSQL compiled to WebAssembly) in a folder,
 * behind one function that runs a statement.
 *
 * Opens and closes them, and explains why a database is unusable. It defines no tables: tables.ts defines those for
 * results, and pg-boss those for batches.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Pool } from 'pg';
import {
  connectTimeoutMsOf,
  QueueRefused,
  withoutSecrets,
  type PgliteAddress,
  type PostgresAddress,
  type QueueAddress,
} from './address.ts';
import { isAway, waitMs } from './outage.ts';
import { lockPgliteFolder } from './pglite-folder.ts';
import { tlsPlanOf } from './tls-plan.ts';

export interface Answer {
  readonly rows: readonly Readonly<Record<string, unknown>>[];
}

export interface QueueDatabase {
  readonly address: QueueAddress;
  /** Runs one statement with values, or several without any. */
  readonly run: (text: string, values?: readonly unknown[]) => Promise<Answer>;
  readonly close: () => Promise<void>;
}

export interface OpeningOptions {
  /** How long to retry a server that does not answer. */
  readonly connectMsMax: number;
  readonly signal: AbortSignal;
  readonly tell: (words: string) => void;
}

/** The oldest PostgreSQL that pg-boss 12 supports, according to its README, in the form of `server_version_num`. */
const versionMin = 130_000;

/** Connections per process: enough for concurrent batch, result and heartbeat queries. */
const connectionsMax = 4;

/** A connection or a statement that takes longer counts as lost. */
const connectionMsMax = 5_000;
const statementMsMax = 60_000;

/** Opens a database and checks that it is usable. Throws `QueueRefused`. */
export async function openDatabase(address: QueueAddress, options: OpeningOptions): Promise<QueueDatabase> {
  const database = address.kind === 'pglite' ? await openPglite(address) : await openPostgres(address, options);
  try {
    await firstAnswer(database, options);
    return database;
  } catch (error) {
    await database.close();
    throw refusalOf(error, address);
  }
}

/** Translates a database error into a message for users. */
export function refusalOf(error: unknown, address: QueueAddress): QueueRefused {
  if (error instanceof QueueRefused) return error;
  const { code } = error as NodeJS.ErrnoException;
  const message = withoutSecrets(wordsOf(error), address);
  const { shown } = address;
  if (code === '28P01' || code === '28000') return new QueueRefused(`${shown} rejected this user's login: ${message}`);
  if (code === '3D000') return new QueueRefused(`${shown}: ${message}`);
  if (code === '42501') {
    return new QueueRefused(`${shown} does not allow this user to make or use the queue's tables: ${message}`);
  }
  if (/CERT|UNABLE_TO_VERIFY/u.test(code ?? '')) {
    return new QueueRefused(
      `the certificate of ${shown} is not trusted: ${message}; check the host name, and the file in sslrootcert`,
    );
  }
  if (isAway(error)) return new QueueRefused(`no PostgreSQL answers at ${shown}: ${message}`);
  return new QueueRefused(`${shown} cannot serve as a queue: ${message}`);
}

const wasiNoSpace = 51;

/**
 * An error's message. For a host with several addresses, Node's `AggregateError` has messages only in its inner errors.
 */
export function wordsOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '') return error.errors.map(wordsOf).join('; ');
  if (error instanceof Error) return error.message;
  // PGlite's file system throws plain objects with the numbers of WASI.
  const { errno }: { errno?: number } = error ?? {};
  if (errno === undefined) return String(error);
  return errno === wasiNoSpace ? 'no space is left on the disk' : `its files cannot be used (WASI error ${errno})`;
}

/** Waits for a server that is still starting; a wrong password or version is reported at once. */
async function firstAnswer(database: QueueDatabase, { connectMsMax, signal, tell }: OpeningOptions): Promise<void> {
  const from = performance.now();
  for (let tries = 0; ; tries += 1) {
    try {
      const { rows } = await database.run('SELECT version() AS version, current_setting($1) AS number', [
        'server_version_num',
      ]);
      refuseOldVersion(rows[0], database.address);
      return;
    } catch (error) {
      const left = connectMsMax - (performance.now() - from);
      if (!isAway(error) || signal.aborted || left <= 0) throw error;
      if (tries === 0) {
        tell(`${refusalOf(error, database.address).message}; it is tried for ${Math.ceil(connectMsMax / 1_000)} s.`);
      }
      await sleep(Math.min(waitMs(tries), left), undefined, { signal }).catch(() => {});
    }
  }
}

/** Refuses a server that is too old, or is not PostgreSQL, by its answer. */
export function refuseOldVersion(
  row: Readonly<Record<string, unknown>> | undefined,
  { shown }: Pick<QueueAddress, 'shown'>,
): void {
  const number = Number(row?.['number']);
  const named = String(row?.['version'] ?? 'nothing').slice(0, 60);
  if (!Number.isInteger(number)) throw new QueueRefused(`${shown} answers as ${named}, which is not PostgreSQL`);
  if (number >= versionMin) return;
  throw new QueueRefused(`${shown} is ${named}; a queue needs PostgreSQL ${versionMin / 10_000} or later`);
}

async function openPostgres(address: PostgresAddress, { tell }: OpeningOptions): Promise<QueueDatabase> {
  const { default: pg } = await import('pg');
  const { connectionString, attempts, warning } = tlsPlanOf(address, process.env);
  if (warning !== undefined) tell(warning);
  const timeoutMs = connectTimeoutMsOf(address, process.env['PGCONNECT_TIMEOUT']) ?? connectionMsMax;
  if (Number.isNaN(timeoutMs)) tell('connect_timeout (or PGCONNECT_TIMEOUT) is ignored: write a number of seconds.');
  const pools = attempts.map(
    (ssl) =>
      new pg.Pool({
        connectionString,
        ssl,
        max: connectionsMax,
        connectionTimeoutMillis: Number.isNaN(timeoutMs) ? connectionMsMax : timeoutMs,
        query_timeout: statementMsMax,
        keepAlive: true,
        application_name: 'orrery',
      }),
  );
  // A broken idle connection reports its error here; the next statement detects the outage anyway.
  for (const pool of pools) pool.on('error', () => {});
  let accepted: Pool | undefined;
  return {
    address,
    run: async (text, values) => {
      // A server that has restarted may have gained or lost TLS.
      if (accepted === undefined || accepted.totalCount === 0) accepted = await firstAccepted(pools);
      const answer = await accepted.query(text, values === undefined ? undefined : [...values]);
      // A query with several statements returns one result per statement.
      const answers = Array.isArray(answer) ? (answer as (typeof answer)[]) : [answer];
      return { rows: answers.flatMap(({ rows }) => rows as Record<string, unknown>[]) };
    },
    close: async () => void (await Promise.all(pools.map((pool) => pool.end()))),
  };
}

/**
 * The first pool that can connect. Like libpq, it tries the next one after a failed handshake or a rejected login
 * (SQLSTATE class 28).
 */
async function firstAccepted([pool, ...others]: readonly Pool[]): Promise<Pool> {
  try {
    (await pool!.connect()).release();
    return pool!;
  } catch (error) {
    const isOtherAnswer =
      error instanceof Error && 'severity' in error && !('code' in error && String(error.code).startsWith('28'));
    if (others.length === 0 || isAway(error) || isOtherAnswer) throw error;
    return firstAccepted(others).catch((next: Error) => {
      const first = wordsOf(error);
      if (!isAway(next) && first !== next.message && !first.includes('does not support SSL')) {
        next.message = `${first}; ${next.message}`;
      }
      throw next;
    });
  }
}

async function openPglite(address: PgliteAddress): Promise<QueueDatabase> {
  const { path, markOpened, unlock } = lockPgliteFolder(address);
  const [{ PGlite }, { fromPglite }] = await Promise.all([import('@electric-sql/pglite'), import('pg-boss')]);
  try {
    const pglite = await PGlite.create(path);
    markOpened();
    const adapter = fromPglite(pglite);
    return {
      address,
      run: async (text, values) => {
        const { rows } = await adapter.executeSql(text, values === undefined ? undefined : [...values]);
        return { rows: rows as Record<string, unknown>[] };
      },
      close: async () => {
        await pglite.close();
        unlock();
      },
    };
  } catch (error) {
    unlock();
    throw refusalOf(error, address);
  }
}
