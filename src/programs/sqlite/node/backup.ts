/** `backup` of node:sqlite. */
import { callsOf } from '../../bindings/files/bindings.ts';
import { ignore } from '../../runtime/binding.ts';
import { Backup } from '../backup.ts';
import { openModes } from '../codes.ts';
import { Connection } from '../connection.ts';
import type { Facade } from '../facade.ts';
import { nodeError, readOptions, readPath, requireState, wrongType } from './arguments.ts';
import { DatabaseSync } from './database.ts';

const defaultPagesPerStep = 100;
const targetFlags = openModes.readWrite | openModes.create | openModes.uri;

/** Gives a promise of the number of pages. Node copies on a thread; here each step is a turn of the event loop. */
export function startBackup(facade: Facade, [wrapper, destination, options]: readonly unknown[]): object {
  const { runtime } = facade;
  const database = facade.unwrap(wrapper);
  if (!(database instanceof DatabaseSync)) throw wrongType('sourceDb', 'an object');
  const source = database.requireOpen();
  const path = readPath(destination, 'destination');

  const option = readOptions(options);
  const pagesPerStep = option('rate', 'an integer') ?? defaultPagesPerStep;
  if (pagesPerStep < 1) throw nodeError('ERR_OUT_OF_RANGE', 'The "options.rate" argument must be a positive integer.');
  const sourceSchema = option('source', 'a string') ?? 'main';
  const targetSchema = option('target', 'a string') ?? 'main';
  const report = option('progress', 'a function');

  const { promise, resolve, reject } = runtime.library.primordials.Promise.withResolvers<number>();
  const scheduleStep = (backup: Backup): void =>
    callsOf(runtime).later({ syscall: '', run: ignore }, () => step(backup));
  const step = (backup: Backup): void => {
    try {
      requireState(source.isOpen, 'database is not open');
      const progress = backup.copy(pagesPerStep);
      if (progress.remainingPages > 0) report?.(runtime.realm.adopt(progress));
      if (!backup.isDone) return scheduleStep(backup);
      resolve(progress.totalPages);
    } catch (error) {
      reject(facade.toError(error));
    }
    backup.close();
  };

  try {
    const target = new Connection(runtime, source.build, path, targetFlags);
    scheduleStep(new Backup(source, sourceSchema, target, targetSchema));
  } catch (error) {
    reject(facade.toError(error));
  }
  return promise;
}
