/**
 * Tells a site's owner when its files change during a training.
 *
 * A site reads its files once for each training, so it goes on with rows that the owner has removed since. It does not
 * read them again by itself: an export may be half written, and two updates that differ by one person reveal that
 * person.
 */
import { readdirSync, statSync, type Stats } from 'node:fs';
import { join, resolve } from 'node:path';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
import type { NodeLog } from '../../../live/service/monitoring/node-log.ts';
import { fileEndings } from '../../../ml/data/own-options.ts';

/** By path, a text that changes when the file does. */
export type FileStamps = ReadonlyMap<string, string>;

/** The most files and folders that are watched. In a larger site, those nearest to the site's root are watched. */
const entriesMax = 20_000;

const isDataName = (name: string): boolean => Object.values(fileEndings).some((ending) => ending.test(name));

/** Returns the status of a path, or undefined if it cannot be examined. The site's reader reports that error. */
function examine(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

function listEntries(folder: string): string[] {
  try {
    return readdirSync(folder).filter((name) => !name.startsWith('.'));
  } catch {
    return [];
  }
}

const stampOf = (stats: Stats | undefined): string => (stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : '');

/** Stamps the data files of a site. The node's own folder may lie inside it, and is left out. */
export function stampFiles(site: string, nodeFolder: string): FileStamps {
  const stamps = new Map<string, string>();
  const paths = [resolve(site)];
  for (const path of paths) {
    const stats = examine(path);
    if (stats?.isDirectory() !== true) {
      if (path === paths[0] || isDataName(path)) stamps.set(path, stampOf(stats));
    } else if (path !== resolve(nodeFolder)) {
      const names = listEntries(path).slice(0, entriesMax - paths.length);
      paths.push(...names.map((name) => join(path, name)));
    }
  }
  return stamps;
}

/** What a site has read. */
export interface WatchedSite {
  readonly stamps: FileStamps;
  readonly location: { readonly isReadByTrainer: boolean };
}

/** The observations of a training on the site's rows. */
const trainingKinds: ReadonlySet<string> = new Set(['update-sent', 'update-released']);

/** The pause after a check is this many times as long as the check took, so that checking a large site costs little. */
const pauseFactor = 50;

/** Checks the files after each training on them, and at the end. It warns once for each reading of the site. */
export class SiteChangeWatch {
  readonly #current: () => WatchedSite | undefined;
  readonly #log: Pick<NodeLog, 'say'>;
  #warnedOf: WatchedSite | undefined;
  #nextCheckMs = 0;

  /** `current` gives the latest reading, which an erasure renews. */
  constructor(current: () => WatchedSite | undefined, log: Pick<NodeLog, 'say'>) {
    this.#current = current;
    this.#log = log;
  }

  readonly settled = (): void => {};

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry !== 'observed') return;
    const isDue = trainingKinds.has(entry.kind) && performance.now() >= this.#nextCheckMs;
    if (isDue || entry.kind === 'model-received') this.#check();
  };

  #check(): void {
    const site = this.#current();
    if (site === undefined || site === this.#warnedOf) return;
    const beganMs = performance.now();
    const [changed] = [...site.stamps].find(([path, stamp]) => stampOf(examine(path)) !== stamp) ?? [];
    this.#nextCheckMs = beganMs + pauseFactor * (performance.now() - beganMs);
    if (changed === undefined) return;

    this.#warnedOf = site;
    const uses = site.location.isReadByTrainer ? 'Its trainer may still use' : 'This training still uses';
    const sentences = [
      `${printable(changed)} has changed or is gone since this site read it.`,
      `${uses} the earlier rows, also those of a person who has been removed.`,
      'Restart the node to have it read its files again. What the model has learned from those rows stays in it.',
    ];
    this.#log.say('warn', sentences.join(' '));
  }
}
