/** Notices which files this thread reads or imports. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { fileURLToPath } from 'node:url';
import { registerHooks } from './newer-node.ts';

type Functions = Record<string, (...given: unknown[]) => unknown>;

const readers = [
  [fs, ['readFile', 'readFileSync', 'open', 'openSync']],
  [fs.promises, ['readFile', 'open']],
] as const;

const watchers = new Set<Set<string>>();
let stopWatching: (() => void) | undefined;

function noteRead(file: unknown): void {
  if (typeof file !== 'string' && !(file instanceof URL)) return;
  const path = String(file).startsWith('file:') ? fileURLToPath(file) : file;
  if (fs.existsSync(path)) for (const paths of watchers) paths.add(fs.realpathSync(path));
}

/** Returns the function that undoes it. */
function wrapReader(owner: Functions, name: string): () => void {
  const original = owner[name]!;
  owner[name] = (...given) => {
    noteRead(given[0]);
    return original(...given);
  };
  return () => void (owner[name] = original);
}

function startWatching(): () => void {
  const undoers = readers.flatMap(([owner, names]) => names.map((name) => wrapReader(owner as never, name)));
  syncBuiltinESMExports();
  const hooks = registerHooks({
    load(url, context, next) {
      noteRead(url);
      return next(url, context);
    },
  });
  return () => {
    hooks.deregister();
    for (const undo of undoers) undo();
    syncBuiltinESMExports();
  };
}

/** Adds to `paths` the real path of each file that is read while `work` is under way. */
export async function collectFileReads<Result>(paths: Set<string>, work: () => Promise<Result>): Promise<Result> {
  if (watchers.size === 0) stopWatching = startWatching();
  watchers.add(paths);
  try {
    return await work();
  } finally {
    watchers.delete(paths);
    if (watchers.size === 0) stopWatching?.();
  }
}
