/**
 * Unfinished runs that the explorer shows, by the folders in which they are being written; any process may
 * have started them.
 *
 * A simulated run states at intervals how far its files can be read. The nodes of a live run write journals,
 * which are read here as they grow. Each request is answered from the current state of the run.
 */
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { microsPerSecond } from '../kernel/time.ts';
import { livingOwner } from '../live/node/storage/lock.ts';
import { FolderRefused } from '../platform/refused.ts';
import { runFiles } from '../run/folder/place.ts';
import { FollowedRun } from '../run/live/followed-run.ts';
import type { StoredScenario } from '../run/stored-scenario.ts';
import { openScenario } from '../scenario/resolve.ts';
import { plainValue } from '../scenario/text/source.ts';
import type { RunEntry } from './api.ts';
import { GrowingFiles, unended, type GrowingRun } from './growing-files.ts';
import { castIn, type OpenedRun, type RunDependencies } from './opened-run.ts';
import { ShownRun, type RunStatus } from './shown-run.ts';

interface Followed {
  readonly run: Promise<GrowingRun>;
  /** Number of requests in progress. */
  asked: number;
  /** Stops reading the run when there have been no requests for a while. */
  idle?: NodeJS.Timeout;
}

export class GrowingRuns {
  readonly #dependencies: RunDependencies;
  readonly #followed = new Map<string, Followed>();
  /** The inode of the folder that was last read at a path. */
  readonly #latest = new Map<string, number>();

  constructor(dependencies: RunDependencies) {
    this.#dependencies = dependencies;
  }

  /** Opens a folder that is being written, as soon as it has something to show. Rejects with `FolderRefused`. */
  async open(folder: string): Promise<OpenedRun> {
    // Another run may have begun at the same path.
    const inode = inodeOf(folder);
    const name = `${folder} ${inode}`;
    if (inode !== undefined) this.#latest.set(folder, inode);
    let followed = this.#followed.get(name);
    if (followed === undefined) {
      if (this.#followed.size >= followedMax) this.#leave(this.#followed.keys().next().value!);
      followed = { run: this.#begin(folder), asked: 0 };
      this.#followed.set(name, followed);
      followed.run.catch(() => this.#leave(name));
    }
    clearTimeout(followed.idle);
    followed.asked += 1;
    try {
      return await (await followed.run).now();
    } finally {
      followed.asked -= 1;
      if (followed.asked === 0) followed.idle = setTimeout(() => this.#leave(name), idleMs).unref();
    }
  }

  /**
   * Handles the end of a run. Returns its final folder, which is beside the intended one where an earlier run
   * was kept.
   */
  end(folder: string): string | undefined {
    for (const name of this.#followed.keys()) if (name.startsWith(`${folder} `)) this.#leave(name);
    const place = folder.replace(/\.tmp$/u, '');
    const latest = this.#latest.get(folder);
    if (latest === undefined || latest === inodeOf(place)) return place;
    const beside = existsSync(dirname(place))
      ? readdirSync(dirname(place)).map((name) => join(dirname(place), name))
      : [];
    return beside.find((path) => inodeOf(path) === latest);
  }

  #leave(name: string): void {
    const followed = this.#followed.get(name);
    this.#followed.delete(name);
    clearTimeout(followed?.idle);
    followed?.run.then(
      (run) => run.close(),
      () => {},
    );
  }

  async #begin(folder: string): Promise<GrowingRun> {
    const isLive = await begun(folder);
    const cast = castIn(folder, this.#dependencies);
    return isLive ? new GrowingJournals(folder, await cast.scenario()) : new GrowingFiles(folder, cast);
  }

  close(): void {
    for (const name of this.#followed.keys()) this.#leave(name);
  }
}

const idleMs = 60_000;

/** Maximum number of runs that are followed at one time; one more ends the first. */
const followedMax = 4;

/** The fields that Orrery writes into every resolved scenario. */
interface WrittenScenario {
  readonly name: string;
  readonly seed: number;
  readonly world?: RunEntry['world'];
}

/** The data that are available at once for a run that is being written; undefined where no process writes any more. */
export function growingEntry(run: string, folder: string): RunEntry | undefined {
  const path = join(folder, runFiles.scenario);
  if (livingOwner(folder) === undefined) return undefined;
  const text = textAt(path);
  if (text === undefined) return undefined;
  const opened = openScenario(text, path);
  if (opened.kind === 'refused') return undefined;
  const { name: scenario, seed, world = 'sim' } = plainValue(opened.root) as unknown as WrittenScenario;
  return { run, scenario, seed, world, verdict: null, isPartial: false, events: 0, endUs: 0, branchOf: null };
}

/** The text of a file; undefined where there is none, or none any more. */
function textAt(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

const inodeOf = (folder: string): number | undefined => statSync(folder, { throwIfNoEntry: false })?.ino;

const waitedMs = 100;
const waitsMax = 300;

/** Waits until a run has begun, and returns whether it is a live one. */
async function begun(folder: string): Promise<boolean> {
  for (let waits = 0; waits < waitsMax && existsSync(folder); waits += 1) {
    if (existsSync(join(folder, runFiles.progress))) return false;
    if (existsSync(join(folder, runFiles.roster))) return true;
    await new Promise((done) => setTimeout(done, waitedMs));
  }
  throw new FolderRefused(`${folder} has no events to show yet`, folder);
}

// A live run in progress: its nodes write journals, which are read as they grow.

const lateNote = 'Events that a node journals late appear late here; the order is corrected when the run ends.';
const fullNote = 'It has become too long to be followed any further; all of it can be seen when it has ended.';

/** Minimum time between two readings: a person could not see more frequent changes. */
const msBetweenLooks = 250;

export class GrowingJournals implements GrowingRun {
  readonly #folder: string;
  readonly #stored: StoredScenario;
  #followed: Promise<FollowedRun> | undefined;
  #looking: Promise<OpenedRun> | undefined;
  #lookedMs = 0;

  constructor(folder: string, stored: StoredScenario) {
    this.#folder = folder;
    this.#stored = stored;
  }

  now(): Promise<OpenedRun> {
    if (this.#looking === undefined || performance.now() - this.#lookedMs > msBetweenLooks) {
      this.#lookedMs = Infinity; // Prevents a second reading until this one is over.
      this.#looking = this.#look().finally(() => {
        this.#lookedMs = performance.now();
      });
    }
    return this.#looking;
  }

  async #look(): Promise<OpenedRun> {
    const isFirst = this.#followed === undefined;
    this.#followed ??= FollowedRun.begin(this.#folder, this.#stored).catch((error: unknown) => {
      this.#followed = undefined; // A file that was half written is complete at the next reading.
      throw error;
    });
    const followed = await this.#followed;
    await followed.look();
    // The result of one reading is shown with the next request.
    if (isFirst) await followed.look();
    const {
      scenario: { name, seed, world },
    } = this.#stored;
    const { memory, counters, now, cast } = followed;
    const standing: RunStatus = {
      ...unended,
      world,
      scenario: name,
      seed,
      events: counters.inputs,
      messages: counters.messages,
      virtualSeconds: now / microsPerSecond,
      findings: followed.findings(),
      notes: followed.isFull ? [lateNote, fullNote] : [lateNote],
    };
    const contents = {
      standing,
      scenarioText: readFileSync(join(this.#folder, runFiles.scenario), 'utf8'),
      trace: memory.chain('trace'),
      observations: memory.chain('observations'),
      events: memory.events(),
    };
    return new ShownRun(contents, {
      systems: this.#stored.registry.systems,
      scenario: async () => this.#stored,
      cast: async () => cast,
    });
  }

  close(): void {
    void this.#followed?.then(
      (followed) => followed.close(),
      () => {},
    );
  }
}
