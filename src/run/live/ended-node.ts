/**
 * How the last incarnation of a node ended, read from its folder: a node that has finished has no control server to say
 * so.
 */
import type { LifeEnded } from '../../live/node/host/journal-entry.ts';
import { countLives, journalBytes } from '../../live/node/storage/journals.ts';
import { livingOwner } from '../../live/node/storage/lock.ts';
import { entriesOf } from '../../live/node/storage/merged-journals.ts';
import { JournalRefused } from '../../live/node/storage/refused.ts';

/** A longer journal takes too long to read for one line of status. */
const journalBytesMax = 64 * 1_048_576;

/** Undefined while the node runs, where it was cut short, and where its folder cannot be read from here. */
export function endOfNode(folder: string, node: string): LifeEnded | undefined {
  try {
    const life = countLives(folder) - 1;
    if (life < 0 || livingOwner(folder) !== undefined || journalBytes(folder, life)! > journalBytesMax) {
      return undefined;
    }
    let last: LifeEnded | undefined;
    for (const { entry } of entriesOf(folder, node, life)) if (entry.entry === 'end') last = entry;
    return last;
  } catch (error) {
    if (error instanceof JournalRefused) return undefined;
    throw error;
  }
}
