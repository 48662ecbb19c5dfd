/**
 * The processes of users' programs. A call takes an idle process or starts one; a process that failed is not used
 * again.
 *
 * Every request says all that its answer depends on, so any process of a command serves any node and any run. Idle
 * processes are therefore shared by the runs of a hunt or study, which spares each run a start of seconds. Only a program
 * that reads sites itself has processes for each site, because it may keep what it has read. A caller with
 * `OwnProcesses` shares no variables with any other.
 */
import { resolve as resolvePath } from 'node:path';
import type { ProgramAnswer, ProgramRequest } from '../../kernel/user-code/programs.ts';
import { temporaryPlace } from '../guard.ts';
import { choosePython } from './program-environment.ts';
import { ProgramProcess, type CallOptions } from './program-process.ts';

/** The absolute paths of the files or folders that a program reads. */
export interface ProgramSites {
  /** The field in which a request names its node. */
  readonly nodeField: string;
  readonly byNode: ReadonlyMap<string, string>;
  /** For the request `initialize`, since a program may open its data as it starts. */
  readonly first: string | undefined;
}

/** By site, the processes that serve one caller alone. */
export type OwnProcesses = Map<string | undefined, ProgramProcess>;

/** Idle processes beyond those of `processes`. Further sites start one for each call. */
const idleSitesMax = 16;

export interface PoolOptions {
  /** Whether it serves live nodes. Their requests say so, since their draws need not repeat. */
  readonly isLive?: boolean;
  /** See `OpenOptions` of scenario/subprocesses/programs.ts. */
  readonly isHunt?: boolean;
  readonly sites?: ProgramSites | undefined;
  readonly command: string;
  readonly folder: string;
  /** See `ProgramDefinition`. */
  readonly pythonProject?: string;
  /** Maximum number of concurrent calls. */
  readonly processes: number;
}

/** Those of one pool only: a study of many commands must not keep a process for each. */
let idle: { readonly pool: ProgramPool; readonly processes: ProgramProcess[] } | undefined;
const stopping = new Set<Promise<void>>();

function retire(child: ProgramProcess): void {
  const stopped = child.stop().then(() => void stopping.delete(stopped));
  stopping.add(stopped);
}

/** Ends the processes without a call, and waits until they and their files are gone. A later call starts another. */
export async function stopIdlePrograms(): Promise<void> {
  for (const child of idle?.processes ?? []) retire(child);
  idle = undefined;
  await Promise.all(stopping);
}

export class ProgramPool {
  /** Where the command runs. */
  readonly folder: string;
  /** The Python that was chosen for `pythonProject`. */
  readonly python: string | undefined;
  readonly #options: PoolOptions;
  readonly #queue: (() => void)[] = [];
  readonly #calling = new Set<ProgramProcess>();
  #busy = 0;
  /** Where the processes of a hunted trainer share their copy of the user's files, so that a restart finds them. */
  #copies: string | undefined;

  constructor(options: PoolOptions) {
    const { folder, pythonProject } = options;
    this.#options = options;
    this.folder = folder;
    this.python = pythonProject && choosePython(resolvePath(folder, pythonProject), process.env);
  }

  get isLive(): boolean {
    return this.#options.isLive === true;
  }

  /** The time limit counts from when a process is free for the call. */
  async call(request: () => ProgramRequest, options: CallOptions, own?: OwnProcesses): Promise<ProgramAnswer> {
    if (this.#busy < this.#options.processes) this.#busy += 1;
    else await new Promise<void>((resolve) => this.#queue.push(resolve));
    try {
      if (options.signal?.aborted === true) return { fault: 'was interrupted' };
      const made = request();
      const site = this.#siteOf(made);
      const child =
        own === undefined
          ? (this.#take(site, false) ?? this.#start(site, false))
          : await this.#takeOwn(own, site, options);
      const head = { ...made.head, ...(site !== undefined && { site }), ...(this.#options.isLive && { live: true }) };
      this.#calling.add(child);
      const answer = await child.call({ ...made, head }, options).finally(() => this.#calling.delete(child));
      if (own === undefined || !child.isUsable) this.#keep(child);
      return answer;
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#busy -= 1;
      else next();
    }
  }

  /** Takes back a caller's processes. Those that can clear their variables serve another caller. */
  release(own: OwnProcesses): void {
    for (const child of own.values()) {
      if (!child.canRestart) child.kill();
      this.#keep(child);
    }
    own.clear();
  }

  /** Ends all of its processes, and lets them run no further code. */
  killAll(): void {
    for (const child of this.#calling) child.kill();
    for (const child of idle?.pool === this ? idle.processes.splice(0) : []) {
      child.kill();
      retire(child);
    }
  }

  #keep(child: ProgramProcess): void {
    if (child.isUsable && this.#idle().length < this.#options.processes + idleSitesMax) this.#idle().push(child);
    else retire(child);
  }

  #idle(): ProgramProcess[] {
    if (idle?.pool !== this) void stopIdlePrograms();
    idle ??= { pool: this, processes: [] };
    return idle.processes;
  }

  #siteOf({ head }: ProgramRequest): string | undefined {
    const { sites } = this.#options;
    return head['call'] === 'initialize' ? sites?.first : sites?.byNode.get(String(head[sites.nodeField]));
  }

  async #takeOwn(own: OwnProcesses, site: string | undefined, options: CallOptions): Promise<ProgramProcess> {
    if (own.get(site)?.isUsable === true) return own.get(site)!;
    const used = this.#take(site, true);
    const isCleared =
      used !== undefined && 'head' in (await used.call({ head: { call: 'restart' }, body: [] }, options));
    if (used !== undefined && !isCleared) retire(used);
    return own.set(site, isCleared ? used : this.#start(site, true)).get(site)!;
  }

  #take(site: string | undefined, isOwn: boolean): ProgramProcess | undefined {
    const processes = this.#idle();
    for (const child of processes.filter((one) => one.site === site && one.canRestart === isOwn).toReversed()) {
      processes.splice(processes.indexOf(child), 1);
      if (child.isUsable) return child;
      retire(child);
    }
    return undefined;
  }

  #start(site: string | undefined, isOwn: boolean): ProgramProcess {
    const { command, isHunt = false } = this.#options;
    if (!isHunt || this.python !== undefined) {
      return new ProgramProcess(command, this.folder, site, this.python, isHunt);
    }
    this.#copies ??= temporaryPlace('trainer-copies').path;
    const variables = { ORRERY_TRAINER_COPIES: this.#copies, ...(isOwn && { ORRERY_TRAINER_RESTARTS: '1' }) };
    return new ProgramProcess(command, this.folder, site, undefined, isHunt, variables);
  }
}
