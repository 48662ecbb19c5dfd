/** node:sqlite for a simulated process. It has the members of the running Node, and refuses those that are not built. */
import type * as NodeSqlite from 'node:sqlite';
import { refuser } from '../../runtime/binding.ts';
import { realBinding } from '../../runtime/internals.ts';
import type { Makers, Runtime } from '../../runtime/runtime.ts';
import { engineOf } from '../engine.ts';
import { Facade } from '../facade.ts';
import { nodeError } from './arguments.ts';
import { startBackup } from './backup.ts';
import { DatabaseSync } from './database.ts';
import { Session } from './session.ts';
import { StatementSync, StatementSyncIterator } from './statement.ts';
import { TagStore } from './tag-store.ts';

type RealSqlite = typeof NodeSqlite & {
  readonly Database?: typeof NodeSqlite.DatabaseSync;
  readonly Statement?: typeof NodeSqlite.StatementSync;
};

/** Gives `own` the keys of `real`. */
function matchMembers(runtime: Runtime, own: object, real: object): void {
  for (const key of Reflect.ownKeys(own)) if (!Object.hasOwn(real, key)) Reflect.deleteProperty(own, key);
  for (const name of Object.keys(real)) {
    if (!Object.hasOwn(own, name)) Reflect.set(own, name, refuser(runtime, name, [`\`${name}\` of node:sqlite`]));
  }
}

function sqlite(runtime: Runtime): object {
  const real = realBinding<RealSqlite>('sqlite');
  const facade = new Facade(runtime, {
    fromFailure({ message, code }) {
      const errstr = engineOf(runtime).failureOf(code).message;
      return Object.assign(nodeError('ERR_SQLITE_ERROR', message), { errcode: code, errstr });
    },
    illegalConstructor: () => nodeError('ERR_ILLEGAL_CONSTRUCTOR', 'Illegal constructor'),
    callWithoutNew: () => nodeError('ERR_CONSTRUCT_CALL_REQUIRED', 'Cannot call constructor without `new`'),
  });

  facade.expose('SQLTagStore', TagStore);
  const iterator = facade.expose('StatementSyncIterator', StatementSyncIterator);
  Object.setPrototypeOf(iterator.prototype, Reflect.get(runtime.library.primordials, 'IteratorPrototype'));

  // Later releases of Node 26 name the classes `Database` and `Statement`, and keep the earlier names as aliases.
  const realDatabase = real.Database ?? real.DatabaseSync;
  const realStatement = real.Statement ?? real.StatementSync;
  const Database = facade.expose(
    realDatabase.name,
    DatabaseSync,
    (path, options) => new DatabaseSync(facade, path, options),
  );
  const Statement = facade.expose(realStatement.name, StatementSync);
  const module = runtime.realm.adopt({
    Database,
    DatabaseSync: Database,
    Statement,
    StatementSync: Statement,
    Session: facade.expose('Session', Session),
    constants: { ...real.constants },
    backup: facade.lend('backup', (_, given) => startBackup(facade, given)),
  });
  matchMembers(runtime, Database.prototype, realDatabase.prototype);
  matchMembers(runtime, Statement.prototype, realStatement.prototype);
  matchMembers(runtime, module, { ...real, DatabaseSync: realDatabase, StatementSync: realStatement });
  return module;
}

export const sqliteModules: Makers = { sqlite };
