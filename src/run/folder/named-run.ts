/** Resolves the run that a command's argument names. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { isOfOtherMachine } from '../../live/node/storage/lock.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { followLink } from './links.ts';
import { latestPath, recoverKilled } from './place.ts';

/**
 * The path of what the user names: a run folder, a file, or `latest`. A killed run at that path is recovered, so that
 * it can be read.
 */
export function namedRun(run: string): string {
  const path = followLink(run === 'latest' ? latestPath('.') : run);
  const written = `${resolve(path)}.tmp`;
  // Readers leave alone a run that may still be in progress on another machine.
  if (statSync(written, { throwIfNoEntry: false })?.isDirectory() !== true || isOfOtherMachine(written)) return path;
  try {
    recoverKilled(path);
  } catch (error) {
    // A complete run is still readable in a read-only location.
    if (!(error instanceof FolderRefused)) throw error;
  }
  return path;
}
