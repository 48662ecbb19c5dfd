/** Takes the place of the native addon of better-sqlite3 11 to 13. The package's own JavaScript runs over it. */
import type { Runtime } from '../../runtime/runtime.ts';
import { engineOf } from '../engine.ts';
import { Facade } from '../facade.ts';
import { BetterBackup, BetterDatabase, type OpenArguments } from './database.ts';
import { BetterIterator, BetterStatement } from './statement.ts';

type ErrorClass = new (message: string, code: string) => Error;

/** The addon for one process. */
export function makeBetterAddon(runtime: Runtime): object {
  let SqliteError: ErrorClass;
  const facade = new Facade(runtime, {
    fromFailure: ({ message, code }) => new SqliteError(message, engineOf(runtime).nameOf(code)),
    illegalConstructor: () => new TypeError('Statements can only be constructed by the db.prepare() method'),
    callWithoutNew: () => new TypeError("Class constructors cannot be invoked without 'new'"),
  });
  const initialize = runtime.realm.own((given: ErrorClass) => void (SqliteError = given));

  return runtime.realm.adopt({
    Database: facade.expose('Database', BetterDatabase, (...given: OpenArguments) => new BetterDatabase(facade, given)),
    Statement: facade.expose('Statement', BetterStatement),
    StatementIterator: facade.expose('StatementIterator', BetterIterator),
    Backup: facade.expose('Backup', BetterBackup),
    initialize,
    // The name before version 13.
    setErrorConstructor: initialize,
  });
}
