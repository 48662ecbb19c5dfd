/**
 * The SQL statements and the version of the tables of results. pg-boss keeps the tables of batches.
 *
 * The tables are in a schema of their own, so that the database may serve other programs as well. The columns are
 * defined only here; results.ts and search-table.ts read and write the rows.
 */
import { QueueRefused } from './address.ts';
import type { QueueDatabase } from './database.ts';

/** The database's schemas for Orrery's tables, and for the tables of pg-boss. */
export const resultsSchema = 'orrery_hunt';
export const batchesSchema = 'orrery_hunt_queue';

/** The version of the tables below. A database with another version is refused. */
export const tablesVersion = 1;

/** An arbitrary advisory lock id that no other program uses; two processes must not create the tables concurrently. */
const lockNumber = 7_133_712_089;

/**
 * `results` holds the accepted result of a run; `alarms` holds results with the same key but a different trace. An
 * entry is stored as JSON text, because PostgreSQL's JSON type cannot hold every string that a message may contain.
 */
const statements = `
  BEGIN;
  SELECT pg_advisory_xact_lock(${lockNumber});
  CREATE SCHEMA IF NOT EXISTS ${resultsSchema};
  CREATE TABLE IF NOT EXISTS ${resultsSchema}.version (number integer NOT NULL);
  INSERT INTO ${resultsSchema}.version SELECT ${tablesVersion} WHERE NOT EXISTS (SELECT FROM ${resultsSchema}.version);
  CREATE TABLE IF NOT EXISTS ${resultsSchema}.results (
    code text NOT NULL, scenario text NOT NULL, seed bigint NOT NULL,
    verdict text NOT NULL, trace text, entry text NOT NULL,
    worker text NOT NULL, written_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (code, scenario, seed)
  );
  CREATE TABLE IF NOT EXISTS ${resultsSchema}.alarms (
    code text NOT NULL, scenario text NOT NULL, seed bigint NOT NULL, trace text NOT NULL,
    entry text NOT NULL, worker text NOT NULL, written_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (code, scenario, seed, trace)
  );
  COMMIT;
`;

/** Creates the tables if they are missing. Throws `QueueRefused` for tables of another version. */
export async function prepareTables(database: QueueDatabase): Promise<void> {
  // A user without the privilege to create schemas can still use tables that another user created.
  const { rows } = await database.run(`SELECT to_regclass('${resultsSchema}.alarms') IS NOT NULL AS there`);
  if (rows[0]?.['there'] !== true) await database.run(statements);
  const version = Number((await database.run(`SELECT number FROM ${resultsSchema}.version`)).rows[0]?.['number']);
  if (version === tablesVersion) return;
  throw new QueueRefused(
    `${database.address.shown} has the tables of version ${version}, and this Orrery has version ${tablesVersion}`,
  );
}

/**
 * The tables of guided searches. They hold no lasting results, and other hunts ignore them, so they need no new
 * `tablesVersion`.
 */
const searchStatements = `
  BEGIN;
  SELECT pg_advisory_xact_lock(${lockNumber});
  CREATE TABLE IF NOT EXISTS ${resultsSchema}.searches (id text PRIMARY KEY, wanted_until timestamptz NOT NULL);
  CREATE TABLE IF NOT EXISTS ${resultsSchema}.lane_news (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    search text NOT NULL REFERENCES ${resultsSchema}.searches ON DELETE CASCADE,
    lane bigint NOT NULL, news text NOT NULL
  );
  COMMIT;
`;

/** Creates the tables of guided searches if they are missing. */
export async function prepareSearchTables(database: QueueDatabase): Promise<void> {
  const { rows } = await database.run(`SELECT to_regclass('${resultsSchema}.lane_news') IS NOT NULL AS there`);
  if (rows[0]?.['there'] !== true) await database.run(searchStatements);
}
