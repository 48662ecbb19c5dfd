/**
 * Loads node:sqlite, which is built into Node, at its first use: older versions of Node lack it, and users
 * who need no database should not see an error.
 */
import type * as Sqlite from 'node:sqlite';

export function loadSqlite(): typeof Sqlite {
  return withoutExperimentalWarning(() => process.getBuiltinModule('node:sqlite'));
}

/** The value of one of SQLite's numeric pragmas. */
export function pragmaOf(database: Sqlite.DatabaseSync, name: string): number {
  return Number(Object.values(database.prepare(`PRAGMA ${name}`).get()!)[0]);
}

/**
 * Node 24 warns at the first use that node:sqlite is experimental. A user, who did not choose it, cannot act
 * on that, so this one warning is suppressed; others pass.
 */
function withoutExperimentalWarning<T>(load: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = ((warning: string | Error, ...rest: unknown[]) => {
    if (String(warning).includes('SQLite is an experimental feature')) return;
    (emitWarning as (...words: unknown[]) => void)(warning, ...rest);
  }) as typeof process.emitWarning;
  try {
    return load();
  } finally {
    process.emitWarning = emitWarning;
  }
}
