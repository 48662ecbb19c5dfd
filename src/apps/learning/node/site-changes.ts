/**
 * Notices when the rows that a site has read may no longer be those that it may use: a file has changed, or a consent
 * may have lapsed. erasing-site.ts then reads the site again.
 */
import { readdirSync, readFileSync, statSync, type Stats } from 'node:fs';
import { join, resolve } from 'node:path';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
import { fileEndings } from '../../../ml/data/own-options.ts';
import { sha256Node } from '../../../platform/sha256.ts';

interface FileStamp {
  /** A text that changes whenever the file is written. */
  readonly status: string;
  /** What the file held, if its contents are compared. */
  readonly contents?: { readonly sizeBytes: number; readonly sha256: string };
}

/** The stamps by the paths of their files. */
export type FileStamps = ReadonlyMap<string, FileStamp>;

/** The most bytes of one site whose contents are compared. The node does nothing else while it hashes them. */
const comparedBytesMax = 256 * 2 ** 20;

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

const statusOf = (stats: Stats | undefined): string => (stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : '');

/** Undefined if the file cannot be read. */
function hashFile(path: string): string | undefined {
  try {
    return toHex(sha256Node(readFileSync(path)));
  } catch {
    return undefined;
  }
}

/**
 * Stamps the data files of a site. The node's own folder may lie inside it, and is left out. Orrery cannot compare the
 * rows that a trainer reads, so the stamps of such a site have the files' contents, as far as the limit allows.
 */
export function stampFiles(site: string, nodeFolder: string, isReadByTrainer: boolean): FileStamps {
  let bytesLeft = comparedBytesMax;
  const stampOf = (path: string, stats: Stats | undefined): FileStamp => {
    const status = statusOf(stats);
    if (!isReadByTrainer || stats?.isFile() !== true || stats.size > bytesLeft) return { status };
    bytesLeft -= stats.size;
    const sha256 = hashFile(path);
    return sha256 === undefined ? { status } : { status, contents: { sizeBytes: stats.size, sha256 } };
  };

  const stamps = new Map<string, FileStamp>();
  const paths = [resolve(site)];
  for (const path of paths) {
    const stats = examine(path);
    if (stats?.isDirectory() !== true) {
      if (path === paths[0] || isDataName(path)) stamps.set(path, stampOf(path, stats));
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
  readonly location: { readonly isReadByTrainer: boolean };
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
  /** The latest status of each file that was written again with the same contents, so that it is hashed only once. */
  readonly #rewritten = new WeakMap<FileStamp, string>();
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

  #hasChanged(path: string, stamp: FileStamp): boolean {
    const stats = examine(path);
    const status = statusOf(stats);
    if (status === (this.#rewritten.get(stamp) ?? stamp.status)) return false;
    const { contents } = stamp;
    if (contents === undefined || stats?.isFile() !== true) return true;
    if (stats.size !== contents.sizeBytes || hashFile(path) !== contents.sha256) return true;
    this.#rewritten.set(stamp, status);
    return false;
  }

  #check(): void {
    const site = this.#current();
    const beganMs = performance.now();
    if (site === undefined || site === this.#reported || beganMs < this.#nextCheckMs) return;
    const [changed] = [...site.stamps].find(([path, stamp]) => this.#hasChanged(path, stamp)) ?? [];
    this.#nextCheckMs = beganMs + pauseFactor * (performance.now() - beganMs);
    // Orrery judges no consents in the data that a trainer reads.
    const mayHaveLapsed = !site.location.isReadByTrainer && dayOf(Date.now()) !== dayOf(site.readAtMs);
    if (changed === undefined && !mayHaveLapsed) return;

    this.#reported = site;
    this.#report(changed);
  }
}
