/** Shows a test each change that this process is about to make to the files in a folder. SQLite's are not seen. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve, sep } from 'node:path';

export interface Change {
  /** Counted from 0. */
  readonly index: number;
  readonly needsSpace: boolean;
  readonly isRemoval: boolean;
  /** Does a part of the change, as a kill or a full disk would: half of the bytes, or most of a removed folder. */
  readonly tear: () => void;
}

type Call = (...given: unknown[]) => unknown;

/** For each function of node:fs, the position of the path that it changes. */
const pathPositions = {
  writeFile: 0,
  appendFile: 0,
  write: 0,
  open: 0,
  mkdir: 0,
  rm: 0,
  unlink: 0,
  truncate: 0,
  rename: 1,
  link: 1,
  symlink: 1,
  copyFile: 1,
};
const writingBytes = ['writeFile', 'appendFile', 'write'];
const needingSpace = new Set([...writingBytes, 'copyFile', 'symlink']);
const removing = new Set(['rm', 'unlink']);

function tear(name: string, [target, content, options]: readonly unknown[]): void {
  if (name === 'rm' && fs.lstatSync(String(target)).isDirectory()) {
    const names = fs.readdirSync(String(target));
    for (const entry of names.slice(1)) fs.rmSync(resolve(String(target), entry), { recursive: true });
  }
  if (!writingBytes.includes(name)) return;
  const bytes = Buffer.from(content as Uint8Array);
  const half = bytes.subarray(0, bytes.length >> 1);
  if (name === 'writeFile') fs.writeFileSync(target as string, half, options as fs.WriteFileOptions);
  else fs.appendFileSync(target as string, half);
}

function changesFolder(folder: string, name: string, target: unknown, flags: unknown): boolean {
  const path = typeof target === 'number' ? fs.readlinkSync(`/proc/self/fd/${target}`) : resolve(String(target));
  if (!path.startsWith(folder + sep)) return false;
  if (name === 'open') return /[wa]/u.test(String(flags));
  if (name === 'mkdir') return !fs.existsSync(path);
  return name !== 'rm' || fs.existsSync(path);
}

interface Watch {
  readonly folder: string;
  readonly onChange: (change: Change) => void;
  count: number;
}

let isWrapped = false;
let currentWatch: Watch | undefined;

/**
 * Call this before Orrery is loaded: a module from the code cache copies the functions of node:fs, and would keep the
 * unwrapped ones. The functions stay wrapped until the process ends.
 */
export function wrapFunctions(): void {
  let isNested = false;
  const wrap = (module: object, key: string, name: string, position: number): void => {
    const original = Reflect.get(module, key) as Call | undefined;
    if (original === undefined) return;
    const watched: Call = (...given) => {
      const watch = isNested ? undefined : currentWatch;
      if (!watch || !changesFolder(watch.folder, name, given[position], given[1])) return original(...given);
      isNested = true;
      try {
        watch.onChange({
          index: watch.count++,
          needsSpace: needingSpace.has(name),
          isRemoval: removing.has(name),
          tear: () => tear(name, given),
        });
        return original(...given);
      } finally {
        isNested = false;
      }
    };
    Reflect.set(module, key, module === fs ? watched : async (...given: unknown[]) => watched(...given));
  };
  for (const [name, position] of Object.entries(pathPositions)) {
    wrap(fs, `${name}Sync`, name, position);
    wrap(fs.promises, name, name, position);
  }
  syncBuiltinESMExports();
  isWrapped = true;
}

/** `onChange` prevents a change by throwing. Returns the function that ends the watching. */
export function watchChanges(folder: string, onChange: (change: Change) => void): () => void {
  if (!isWrapped) {
    throw new Error('Changes are seen only in a long test file whose first import is watch-from-start.ts.');
  }
  currentWatch = { folder, onChange, count: 0 };
  return () => void (currentWatch = undefined);
}
