/** Loads node:sqlite at its first use, so that commands without a database do not pay for it. */
import type * as Sqlite from 'node:sqlite';

export function loadSqlite(): typeof Sqlite {
  return process.getBuiltinModule('node:sqlite');
}

/** The value of one of SQLite's numeric pragmas. */
export function pragmaOf(database: Sqlite.DatabaseSync, name: string): number {
  return Number(Object.values(database.prepare(`PRAGMA ${name}`).get()!)[0]);
}
