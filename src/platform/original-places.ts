/** Finds where the original of a run's code may lie, also after the run has moved to another machine. */
import { resolve } from 'node:path';

/**
 * The absolute paths to try, in order. `recorded` leads from `folder` to the place that the original had. That place
 * comes first, and then each end of `recorded` in the working folder: `../../app/roles` gives `app/roles` and `roles`.
 * The caller must compare what it finds with the run's copy.
 */
export function listOriginalPlaces(folder: string, recorded: string): string[] {
  const names = recorded.split('/').filter((name) => name !== '..');
  const ends = Array.from({ length: names.length + 1 }, (_, start) => resolve(...names.slice(start)));
  return [...new Set([resolve(folder, recorded), ...ends])];
}
