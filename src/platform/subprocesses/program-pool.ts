/**
 * A pool of the processes of users' programs. A call takes an idle process or starts a new one. A process that failed
 * is not used again.
 *
 * Every request contains all that its answer depends on, so any process of a command can serve any node and any run.
 * Idle processes are therefore shared by the runs of a hunt or study, which saves each run a start of several seconds.
 * There are three exceptions:
 *
 * - A program that reads sites itself has separate processes for each site, because it may keep what it has read.
 * - A caller with `OwnProcesses` shares no variables with another caller.
 * - A packed program has its own processes.
 *
 * The runs of a study differ in their seeds, data and options, which a trainer may keep in its variables or files. So
 * they share only processes that can clear their variables, and that have written no file (`separateNextRun`).
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve as resolvePath } from 'node:path';
import { present } from '../../kernel/assert.ts';
import type { PackedProgram, ProgramAnswer, ProgramRequest } from '../../kernel/user-code/programs.ts';
import { temporaryPlace, type TemporaryPlace } from '../guard.ts';
import { isFolder } from '../site-folders.ts';
import { whyNotStarted } from './approved-commands.ts';
import { CopyRefused, copyFolders, importsPythonPackage } from './folder-copy.ts';
import { choosePython } from './program-environment.ts';
import { allowsWrites, ProgramProcess, type CallOptions } from './program-process.ts';

/** The absolute paths of the files or folders that a program reads. */
export interface ProgramSites {
  /** The field in which a request names its node. */
  readonly nodeField: string;
  readonly byNode: ReadonlyMap<string, string>;
  /** The site for the request `initialize`, since a program may open its data as it starts. */
  readonly first: string | undefined;
}

/** By site or by the id of a packed program, the processes that serve one caller alone. */
export type OwnProcesses = Map<string | undefined, ProgramProcess>;

/** How many idle processes are kept in addition to `processes`. Further sites start a process for each call. */
const idleSitesMax = 16;

export interface PoolOptions {
  /** Whether the pool serves live nodes. Their requests are marked as live, since their draws need not repeat. */
  readonly isLive?: boolean;
  /** See `OpenOptions` of scenario/subprocesses/programs.ts. */
  readonly isHunt?: boolean;
  readonly sites?: ProgramSites | undefined;
  readonly command: string;
  readonly folder: string;
  /** See `ProgramDefinition`. */
  readonly pythonProject?: string;
  /** See `ProgramDefinition`. */
  readonly isPacked?: boolean;
  /** Maximum number of concurrent calls. */
  readonly processes: number;
}

interface Idle {
  readonly pool: ProgramPool;
  readonly processes: ProgramProcess[];
  /** Whether they have served a run of which the next must notice nothing. */
  isOfEarlierRun?: boolean;
}

/**
 * The idle processes. Only one pool at a time has idle processes, so that a study of many commands does not keep a
 * process for each.
 */
let idle: Idle | undefined;
/** Whether the processes that start now must be able to clear their variables. */
let areRunsSeparate = false;
const stopping = new Set<Promise<void>>();

function retire(child: ProgramProcess): void {
  const stopped = child.stop().then(() => void stopping.delete(stopped));
  stopping.add(stopped);
}

function retireIdle(): void {
  for (const child of idle?.processes ?? []) retire(child);
  idle = undefined;
}

/** Ends the idle processes, and waits until they and their files are gone. A later call starts a new process. */
export async function stopIdlePrograms(): Promise<void> {
  retireIdle();
  areRunsSeparate = false;
  await Promise.all(stopping);
}

/**
 * Announces a run whose trainer must behave as if it had just started. The run takes over the idle processes of the
 * previous one, if they have its command and can be cleared.
 */
export function separateNextRun(): void {
  // The code of a process that an earlier command has started may have changed since.
  if (!areRunsSeparate) retireIdle();
  areRunsSeparate = true;
  if (idle !== undefined) idle.isOfEarlierRun = true;
}

/** The processes that a caller has had to itself. Another caller may have them after a restart. */
const released = new WeakSet<ProgramProcess>();

/** What a process serves: a packed program, a site, or else every request for the pool's command. */
type Purpose = { readonly packed: PackedProgram | undefined; readonly site: string | undefined };

const keyOf = ({ packed, site }: Purpose): string | undefined => packed?.id ?? site;

/** The id of the packed program that a process runs. */
const packedIds = new WeakMap<ProgramProcess, string>();

/** The files of a packed program could not be written, or those of an approved one have changed. */
class NotStarted extends Error {}

/**
 * Starts a packed program in a fresh copy of its files, so that it runs nothing that an earlier process has written or
 * changed.
 */
function startPacked({ id, files, command }: PackedProgram): ProgramProcess {
  let folder: TemporaryPlace | undefined;
  try {
    folder = temporaryPlace('packed');
    for (const { path, bytes } of files) {
      mkdirSync(dirname(join(folder.path, path)), { recursive: true });
      writeFileSync(join(folder.path, path), bytes, { flag: 'wx' });
    }
  } catch (error) {
    folder?.remove();
    throw new NotStarted(`could not be unpacked into a temporary folder (${(error as NodeJS.ErrnoException).code})`);
  }
  const child = new ProgramProcess(present(command, 'the command of a packed program'), folder.path);
  packedIds.set(child, id);
  // The guard of the folder removes it later if the program has left something that is hard to remove.
  child.ended.then(folder.remove).catch(() => {});
  return child;
}

export class ProgramPool {
  /** Where the command runs. */
  readonly folder: string;
  /** The Python that was chosen for `pythonProject`. */
  readonly python: string | undefined;
  readonly #options: PoolOptions;
  readonly #queue: (() => void)[] = [];
  readonly #calling = new Set<ProgramProcess>();
  /** Processes that end after their call. */
  readonly #dismissed = new WeakSet<ProgramProcess>();
  #busyCount = 0;
  /**
   * The folder in which the processes of a hunted trainer share their copy of the user's files, so that a restart finds
   * them.
   */
  #copies: string | undefined;
  /** The copy in which a hunted trainer runs that does not make one itself. */
  #top: string | undefined;
  /** How many processes have been started in `#copies`. */
  #startedCount = 0;
  #takingOver: Promise<void> | undefined;

  constructor(options: PoolOptions) {
    const { folder, pythonProject } = options;
    this.#options = options;
    this.folder = folder;
    this.python = pythonProject && choosePython(resolvePath(folder, pythonProject), process.env);
  }

  get isLive(): boolean {
    return this.#options.isLive === true;
  }

  /** Sends a request to a process. The time limit counts from when a process is free for the call. */
  async call(request: () => ProgramRequest, options: CallOptions, ownProcesses?: OwnProcesses): Promise<ProgramAnswer> {
    if (this.#busyCount < this.#options.processes) this.#busyCount += 1;
    else await new Promise<void>((resolve) => this.#queue.push(resolve));
    try {
      if (options.signal?.aborted === true) return { fault: 'was interrupted' };
      if (idle?.isOfEarlierRun === true) this.#takingOver = this.#takeOver(idle, options);
      if (this.#takingOver !== undefined) await this.#takingOver;
      const programRequest = request();
      const { packed } = programRequest;
      if (packed === undefined && this.#options.isPacked === true) return { fault: 'is not installed' };
      const site = this.#siteOf(programRequest);
      const purpose = { packed, site };
      const child =
        ownProcesses === undefined
          ? (this.#takeIdle(purpose, { isOwn: false }) ?? this.#start(purpose, { isOwn: false }))
          : await this.#takeOwn(ownProcesses, purpose, options);
      const head = {
        ...programRequest.head,
        ...(site !== undefined && { site: child.sitePath ?? site }),
        ...(this.#options.isLive && { live: true }),
      };
      this.#calling.add(child);
      const answer = await child.call({ ...programRequest, head }, options).finally(() => this.#calling.delete(child));
      if (ownProcesses === undefined || !child.isUsable) this.#keepOrRetire(child);
      return answer;
    } catch (error) {
      if (error instanceof NotStarted || error instanceof CopyRefused) return { fault: error.message };
      throw error;
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#busyCount -= 1;
      else next();
    }
  }

  /** Takes back a caller's own processes. A process that can clear its variables is kept for another caller. */
  release(ownProcesses: OwnProcesses): void {
    for (const child of ownProcesses.values()) {
      if (child.canRestart) released.add(child);
      else child.kill();
      this.#keepOrRetire(child);
    }
    ownProcesses.clear();
  }

  /** Ends the pool's processes that have no call and no owner. */
  stopIdle(): void {
    if (idle?.pool === this) retireIdle();
  }

  /**
   * Ends the shared processes of a node's site, each after any call under way, because a node that has stopped gets
   * processes of its own. A hunt keeps them for its next run.
   */
  stopSiteOf(node: string): void {
    const site = this.#options.sites?.byNode.get(node);
    if (site === undefined || this.#options.isHunt === true) return;
    for (const child of this.#calling) if (child.site === site) this.#dismissed.add(child);
    const processes = idle?.pool === this ? idle.processes : [];
    for (const child of processes.filter((candidate) => candidate.site === site)) {
      processes.splice(processes.indexOf(child), 1);
      retire(child);
    }
  }

  /** Kills the pool's busy and idle processes, so that they run no further code. */
  killAll(): void {
    for (const child of this.#calling) child.kill();
    if (idle?.pool !== this) return;
    for (const child of idle.processes.splice(0)) {
      child.kill();
      retire(child);
    }
  }

  /** Clears the processes of an earlier run for this pool, or else ends them. */
  async #takeOver(earlier: Idle, options: CallOptions): Promise<void> {
    const { pool, processes } = earlier;
    earlier.isOfEarlierRun = false;
    // Other idle processes end, unless they are this pool's own, which its runs share as those of a hunt do.
    if (this.#describeStart() !== pool.#describeStart() || !processes.every((child) => child.canRestart)) return;

    idle = undefined;
    const areCleared = await Promise.all(processes.map((child) => child.restart(options)));
    // A process that has ended, now or earlier, may have left files in the copy that all of them share.
    const isClean = processes.length === pool.#startedCount && !areCleared.includes(false);
    const copies = pool.#copies;
    [pool.#copies, pool.#startedCount] = [undefined, 0];
    if (!isClean) return processes.forEach(retire);
    [this.#copies, this.#startedCount] = [copies, processes.length];
    this.#idleProcesses().push(...processes);
  }

  /** Pools with the same description start the same processes. */
  #describeStart(): string {
    const { command, isHunt, sites } = this.#options;
    return JSON.stringify([command, this.folder, this.python, isHunt, [...(sites?.byNode.values() ?? [])]]);
  }

  #keepOrRetire(child: ProgramProcess): void {
    const isWanted = child.isUsable && !this.#dismissed.has(child);
    if (isWanted && this.#idleProcesses().length < this.#options.processes + idleSitesMax) {
      this.#idleProcesses().push(child);
    } else retire(child);
  }

  #idleProcesses(): ProgramProcess[] {
    if (idle?.pool !== this) retireIdle();
    idle ??= { pool: this, processes: [] };
    return idle.processes;
  }

  #siteOf({ head }: ProgramRequest): string | undefined {
    const { sites } = this.#options;
    return head['call'] === 'initialize' ? sites?.first : sites?.byNode.get(String(head[sites.nodeField]));
  }

  async #takeOwn(ownProcesses: OwnProcesses, purpose: Purpose, options: CallOptions): Promise<ProgramProcess> {
    const key = keyOf(purpose);
    if (ownProcesses.get(key)?.isUsable === true) return ownProcesses.get(key)!;
    const reused = this.#takeIdle(purpose, { isOwn: true });
    const isCleared = reused !== undefined && (await reused.restart(options));
    if (reused !== undefined && !isCleared) retire(reused);
    return ownProcesses.set(key, isCleared ? reused : this.#start(purpose, { isOwn: true })).get(key)!;
  }

  #takeIdle(purpose: Purpose, { isOwn }: { readonly isOwn: boolean }): ProgramProcess | undefined {
    const processes = this.#idleProcesses();
    const serves = (child: ProgramProcess): boolean => (packedIds.get(child) ?? child.site) === keyOf(purpose);
    for (const child of processes
      .filter((candidate) => serves(candidate) && released.has(candidate) === isOwn)
      .toReversed()) {
      processes.splice(processes.indexOf(child), 1);
      if (child.isUsable) return child;
      retire(child);
    }
    return undefined;
  }

  #start({ packed, site }: Purpose, { isOwn }: { readonly isOwn: boolean }): ProgramProcess {
    if (packed !== undefined) return startPacked(packed);
    const { command, isHunt = false } = this.#options;
    const refusal = whyNotStarted(command, this.folder);
    if (refusal !== undefined) throw new NotStarted(`is not started, because ${refusal}`);
    if (!isHunt || this.python !== undefined) {
      return new ProgramProcess(command, this.folder, { site, python: this.python, isHunt });
    }
    this.#copies ??= temporaryPlace('trainer-copies').path;
    const restarts = (isOwn || areRunsSeparate) && { ORRERY_TRAINER_RESTARTS: '1' };
    const variables = { ORRERY_TRAINER_COPIES: this.#copies, ...restarts };
    this.#top ??= allowsWrites() || importsPythonPackage(command, this.folder) ? '' : copyFolders(this.#listFolders());
    this.#startedCount += 1;
    return new ProgramProcess(command, this.folder, { site, isHunt, variables, top: this.#top });
  }

  /** The folders in which the processes run. */
  #listFolders(): string[] {
    const sites = [...(this.#options.sites?.byNode.values() ?? [])];
    return [this.folder, ...sites.map((site) => (isFolder(site) ? site : dirname(site)))];
  }
}
