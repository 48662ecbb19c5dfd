/**
 * Locks a folder (of a run, a queue or a node): a file in it names the process that writes there, and its
 * start time.
 *
 * Two runs with one path must not share DIR.tmp, and a killed run must not block it forever. So a lock holds
 * as long as its process lives. Where the system reports the start time of a process (Linux), a new process
 * with a reused PID is recognized. Processes of other machines and containers cannot be seen and count as
 * ended; `isOfOtherMachine` reports where that is a guess.
 */
import { readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';

/** The lock's name inside the folder. */
export const lockFileName = 'run.lock';

export interface LockOwner {
  readonly pid: number;
  /** The start time of the process, in the system's own unit; null where the system does not report it. */
  readonly started: string | null;
  /** The machine or container in which the PID is valid; earlier versions do not write it. */
  readonly machine?: string;
}

/** The machine or container of this process. */
function thisMachine(): string {
  try {
    return `${hostname()} ${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return hostname(); // Only Linux has such files.
  }
}

/** Writes this process's lock into a folder without one. Throws the system's error, `EEXIST` where there is a lock. */
export function writeLock(folder: string): void {
  const owner: LockOwner = {
    pid: process.pid,
    started: processAt(process.pid)?.started ?? null,
    machine: thisMachine(),
  };
  writeFileSync(join(folder, lockFileName), `${JSON.stringify(owner)}\n`, { flag: 'wx' });
}

/** The living process that writes to a folder; undefined when there is none. */
export function livingOwner(folder: string): LockOwner | undefined {
  const owner = readLock(folder);
  if (owner === undefined || !isSignallable(owner.pid)) return undefined;
  const known = processAt(owner.pid);
  if (known === undefined) return owner;
  // A killed process keeps its PID until its parent reads its exit status, which may be never.
  if (known.state === 'Z' || known.state === 'X') return undefined;
  return owner.started === null || owner.started === known.started ? owner : undefined;
}

/** Whether the lock names another machine or container, so that the state of its process is unknown. */
export function isOfOtherMachine(folder: string): boolean {
  const machine = readLock(folder)?.machine;
  return machine !== undefined && machine !== thisMachine();
}

function readLock(folder: string): LockOwner | undefined {
  try {
    const { pid, started, machine } = JSON.parse(
      readFileSync(join(folder, lockFileName), 'utf8'),
    ) as Partial<LockOwner>;
    // kill(2) treats PIDs below 1 as process groups.
    if (!Number.isSafeInteger(pid) || pid! < 1) return undefined;
    return {
      pid: pid!,
      started: typeof started === 'string' ? started : null,
      ...(typeof machine === 'string' ? { machine } : {}),
    };
  } catch {
    return undefined; // Without a readable lock there is no process to check.
  }
}

/** Signal 0 only checks whether a process could be signalled; EPERM means that it lives and belongs to another user. */
function isSignallable(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** The state of a process as Linux reports it. */
interface KnownProcess {
  /**
   * One letter: `Z` for a dead process whose parent has not read its exit status, `X` for one that is being
   * removed.
   */
  readonly state: string;
  /** Clock ticks between the start of the system and that of the process. */
  readonly started: string;
}

/**
 * Fields 3 and 22 of /proc/PID/stat (proc(5)); the name before them may hold spaces. Undefined where there is no such
 * file.
 */
function processAt(pid: number): KnownProcess | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const state = fields[0];
    const started = fields[19];
    return state === undefined || started === undefined ? undefined : { state, started };
  } catch {
    return undefined;
  }
}
