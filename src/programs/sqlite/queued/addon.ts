/** Takes the place of the native addon of sqlite3 5 and 6, which queues its calls and answers them by callbacks. */
import type { Runtime } from '../../runtime/runtime.ts';
import { openModes } from '../codes.ts';
import { engineOf } from '../engine.ts';
import { Facade } from '../facade.ts';
import { QueuedDatabase } from './database.ts';
import { QueuedStatement } from './statement.ts';

/** Each name's value is its position. */
const resultNames = `OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND FULL
  CANTOPEN PROTOCOL EMPTY SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB`.split(/\s+/u);
const limitNames = `LENGTH SQL_LENGTH COLUMN EXPR_DEPTH COMPOUND_SELECT VDBE_OP FUNCTION_ARG ATTACHED
  LIKE_PATTERN_LENGTH VARIABLE_NUMBER TRIGGER_DEPTH WORKER_THREADS`.split(/\s+/u);

const constants = {
  ...Object.fromEntries(resultNames.map((name, value) => [name, value])),
  ...Object.fromEntries(limitNames.map((name, value) => [`LIMIT_${name}`, value])),
  OPEN_READONLY: openModes.readOnly,
  OPEN_READWRITE: openModes.readWrite,
  OPEN_CREATE: openModes.create,
  OPEN_URI: openModes.uri,
  OPEN_FULLMUTEX: openModes.fullMutex,
  OPEN_SHAREDCACHE: openModes.sharedCache,
  OPEN_PRIVATECACHE: openModes.privateCache,
};

/** The addon for one process. */
export function makeSqlite3Addon(runtime: Runtime): object {
  const { wasm } = engineOf(runtime);
  const facade = new Facade(runtime, {
    fromFailure(failure) {
      const errno = failure.code & 0xff;
      const code = `SQLITE_${resultNames[errno]}`;
      return Object.assign(new Error(`${code}: ${failure.message}`), { errno, code });
    },
    illegalConstructor: () => new TypeError('Illegal constructor'),
    callWithoutNew: () => new TypeError("Class constructors cannot be invoked without 'new'"),
  });

  return runtime.realm.adopt({
    Database: facade.expose('Database', QueuedDatabase, (...given) => new QueuedDatabase(facade, given)),
    Statement: facade.expose('Statement', QueuedStatement, (...given) => new QueuedStatement(facade, given)),
    Backup: runtime.realm.own(() => runtime.refuse('`backup` of sqlite3', 'use VACUUM INTO')),
    VERSION: wasm.callForText('sqlite3_libversion'),
    VERSION_NUMBER: wasm.call('sqlite3_libversion_number'),
    SOURCE_ID: wasm.callForText('sqlite3_sourceid'),
    ...constants,
  });
}
