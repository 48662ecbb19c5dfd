/** Syncs a folder's entries to disk. Without this, even a synced file can disappear after a power loss. */
import { closeSync, fsyncSync, openSync } from 'node:fs';

export function syncFolder(path: string): void {
  if (process.platform === 'win32') return; // Windows cannot open a folder as a file, and its names need no sync.
  const folder = openSync(path, 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}
