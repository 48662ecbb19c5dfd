/**
 * Detects changes of files and folders by polling their metadata.
 *
 * It follows paths and not inodes, so it sees a save by rename, a file that does not exist yet, and a mount of a
 * container.
 */
import { readdirSync, statSync, type Stats } from 'node:fs';
import { join } from 'node:path';

/** Limit for the entries of one folder of data. */
const entriesMax = 100_000;

/** A file, or the files in and below a folder. Hidden files and backups of editors are left out. */
function filesAt(root: string): (readonly [string, Stats])[] {
  const paths = [root];
  const files: (readonly [string, Stats])[] = [];
  const visited = new Set<string>();
  for (const path of paths) {
    try {
      const stats = statSync(path);
      if (!stats.isDirectory()) files.push([path, stats]);
      else if (!visited.has(`${stats.dev}:${stats.ino}`)) {
        visited.add(`${stats.dev}:${stats.ino}`);
        const names = readdirSync(path).filter((name) => !/^\.|~$|^(?:runs|node_modules)$/u.test(name));
        for (const name of names.slice(0, entriesMax - paths.length)) paths.push(join(path, name));
      }
    } catch {
      // A missing or unreadable path has no files.
    }
  }
  return files;
}

const stampOf = (files: ReturnType<typeof filesAt>): string =>
  files.map(([path, { ino, size, mtimeMs, ctimeMs }]) => `${path} ${ino} ${size} ${mtimeMs} ${ctimeMs}`).join('\n');

export class WatchedFiles {
  readonly #stamps = new Map<string, string>();

  /**
   * Starts to watch a path. If it was written after the date `readAtMs`, the run may have read an old version, so it
   * counts as changed.
   */
  add(path: string, readAtMs: number = Infinity): void {
    if (this.#stamps.has(path)) return;
    const files = filesAt(path);
    this.#stamps.set(path, files.some(([, { ctimeMs }]) => ctimeMs > readAtMs) ? 'stale' : stampOf(files));
  }

  retain(isKept: (path: string) => boolean): void {
    for (const path of this.#stamps.keys()) if (!isKept(path)) this.#stamps.delete(path);
  }

  /** The watched paths that exist. */
  existing(): string[] {
    return [...this.#stamps].filter(([, stamp]) => stamp !== '').map(([path]) => path);
  }

  /** The paths that changed since the last call. */
  poll(): string[] {
    return [...this.#stamps].flatMap(([path, before]) => {
      const stamp = stampOf(filesAt(path));
      this.#stamps.set(path, stamp);
      return stamp === before ? [] : [path];
    });
  }
}
