/**
 * Notices when the rows that a site has read may no longer be those that it may use: a file has changed, or a consent
 * may have lapsed. erasing-site.ts then reads the site again.
 */
import { readdirSync, statSync, type Stats } from 'node:fs';
import { join, resolve } from 'node:path';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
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

/** What a site has read, and when, in milliseconds since 1970. */
export interface WatchedSite {
  readonly stamps: FileStamps;
  readonly readAtMs: number;
}

/** The observations of a training on the site's rows. */
const trainingKinds: ReadonlySet<string> = new Set(['update-sent', 'update-released', 'site-released']);

export const showsTraining = (entry: JournalEntry): boolean =>
  entry.entry === 'observed' && trainingKinds.has(entry.kind);

/** Consents are judged by whole days in UTC. */
const dayOf = (timeMs: number): number => Math.floor(timeMs / 86_400_000);

/** The pause after a check is this many times as long as the check took, so that checking a large site costs little. */
const pauseFactor = 50;

/** Checks the site after each training on its rows, and reports at most once for each reading. */
export class SiteChangeWatch {
  readonly #current: () => WatchedSite | undefined;
  readonly #report: (changedFile: string | undefined) => void;
  #reported: WatchedSite | undefined;
  #nextCheckMs = 0;

  /** `current` gives the latest reading. `report` gets no file if only time has passed. */
  constructor(current: () => WatchedSite | undefined, report: (changedFile: string | undefined) => void) {
    this.#current = current;
    this.#report = report;
  }

  readonly settled = (): void => {};

  readonly wrote = (entry: JournalEntry): void => {
    if (showsTraining(entry)) this.#check();
  };

  #check(): void {
    const site = this.#current();
    const beganMs = performance.now();
    if (site === undefined || site === this.#reported || beganMs < this.#nextCheckMs) return;
    const [changed] = [...site.stamps].find(([path, stamp]) => stampOf(examine(path)) !== stamp) ?? [];
    this.#nextCheckMs = beganMs + pauseFactor * (performance.now() - beganMs);
    if (changed === undefined && dayOf(Date.now()) === dayOf(site.readAtMs)) return;

    this.#reported = site;
    this.#report(changed);
  }
}
