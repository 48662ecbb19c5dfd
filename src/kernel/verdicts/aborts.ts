/**
 * Why a run, a command or a live node was aborted: for trouble of the real machine, for work that took too long, for a
 * faulty attack file, or to protect a file of the user's.
 *
 * Such a run says nothing about its scenario, so it is no failure, and its result is never reused.
 */

const remedies = {
  disk: 'To make room, free some space on that disk, or raise its quota',
  fileSize: 'To make room, raise `ulimit -f`, or use a disk that takes larger files',
  memory: 'This machine lacks memory: use fewer --jobs, fewer nodes or less data, and raise `ulimit -v` if it is set',
  processes: 'This machine allows too few processes and threads: use fewer --jobs or --threads, or raise `ulimit -u`',
  openFiles: 'This machine allows too few open files: close them in your code, or raise `ulimit -n`',
  killed: 'The system does that when it lacks memory: use fewer --jobs, fewer nodes or less data',
  heap: 'Use fewer --jobs or a smaller scenario, and look for state that grows without end',
  overloaded: 'This machine is overloaded: use fewer --jobs, or try again when it is less busy',
  slowRun: 'If the run needs that long, raise --run-seconds',
  slowTask: 'If that is no endless loop, raise limits.taskTimeout',
  slowTrainer: 'If the work needs that long, raise trainerTimeout',
  slowApp: 'If that is no endless loop, raise flower.timeout; in a hunt, raise --run-seconds',
  attackFile: 'Correct the attack; this run says nothing about the rule',
  userFile: 'Write to a relative path inside the project instead, or allow this with ORRERY_ALLOW_WRITES=1',
} as const;

/** The code of an abort. The Python package sends some of these (sdk/python/orrery_trainer/aborts.py). */
export type AbortCode = keyof typeof remedies;

/** All codes. */
export const abortCodes = Object.keys(remedies) as readonly AbortCode[];

/** The reason why a run was aborted. */
export interface Abort {
  readonly code: AbortCode;
  /** What happened, and the remedy. */
  readonly message: string;
}

/** Adds the remedy to what happened, unless the error that it quotes has the remedy already. */
export function createAbort(code: AbortCode, what: string): Abort {
  const remedy = remedies[code];
  return { code, message: what.includes(remedy) ? what : `${what.replace(/\.$/u, '')}. ${remedy}` };
}

/** Whether a task or a trainer took too long. Unlike a lack of disk or memory, that is likely to happen again. */
export const isOfSlowWork = ({ code }: Abort): boolean => code === 'slowTask' || code === 'slowTrainer';

/** Ends the work that needs an aborted run's result. */
export class RunAborted extends Error {
  static override readonly name = 'RunAborted';
  override readonly name = 'RunAborted';
  readonly abort: Abort;

  constructor(abort: Abort) {
    super(abort.message);
    this.abort = abort;
  }
}

/** V8 gives these errors no code, and no simulated fault causes them. */
const allocationFailure =
  /Array buffer allocation failed|WebAssembly\.\w+\(\): (?:could not allocate|Out of) memory|WebAssembly\.Memory\.grow\(\): Unable to grow|ERR_WORKER_OUT_OF_MEMORY|Failed to allocate memory|not enough memory on this machine/u;

/** A machine that grants a buffer of this size does not lack memory. Its pages are never touched. */
const probeBytes = 4 * 1024 * 1024 * 1024;

function hasSpareMemory(): boolean {
  try {
    return new ArrayBuffer(probeBytes).byteLength > 0;
  } catch {
    return false;
  }
}

/** Whether a message quotes an allocation that failed for lack of memory, and not for an absurd length. */
export function showsLackOfMemory(message: string): boolean {
  const failure = allocationFailure.exec(message)?.[0];
  return failure === 'Array buffer allocation failed' ? !hasSpareMemory() : failure !== undefined;
}

/** The messages of systems and runtimes. Other errors may mention the same words in a name or within a clause. */
const troubleMessages: readonly (readonly [AbortCode, RegExp])[] = [
  ['disk', /(?:^|[:\]] |\(|message: ")(?:no space left on device|disk quota exceeded)/imu],
  ['fileSize', /(?:^|[:\]] |\(|message: ")file too large/imu],
  ['openFiles', /(?:^|[:\]] |\(|message: ")too many open files/imu],
  ['memory', /(?:^|" )[\w.]*MemoryError(?::|$)|std::bad_alloc|: failed to map segment/mu],
  ['memory', /(?:^|[:\]] )(?:cannot allocate memory|memory allocation .{0,40}failed|CUDA out of memory)/imu],
  ['memory', /(?:^|(?:\berror|fatal|runtime): |(?:heap|process) )out of memory/imu],
  ['memory', allocationFailure],
];
/** Python's errors for mistakes in the code, as in aborts.py. */
const pythonMistake = /^(?:Assertion|Attribute|Index|Key|Name|Syntax|Type)Error: /u;

/** The trouble that the last words of a real process name. Never for a simulated program, whose disk may be full. */
export function findTroubleInOutput(output: string): AbortCode | undefined {
  if (pythonMistake.test(output)) return undefined;
  return troubleMessages.find(([, pattern]) => pattern.test(output))?.[0];
}

/** The trouble that has ended a process of Node, by its signal and its last output. */
export function findTroubleBehindDeath(signal: string | null, output: string): AbortCode | undefined {
  if (signal === 'SIGKILL') return 'killed';
  return output.includes('heap out of memory') ? 'heap' : findTroubleInOutput(output);
}

const bySystemCode: ReadonlyMap<unknown, AbortCode> = new Map([
  ['ENOSPC', 'disk'],
  ['EDQUOT', 'disk'],
  ['EFBIG', 'fileSize'],
  ['ENOMEM', 'memory'],
  ['EMFILE', 'openFiles'],
  ['ENFILE', 'openFiles'],
]);
const causesMax = 8;

/**
 * SQLITE_FULL, SQLITE_IOERR_WRITE and SQLITE_IOERR_SHMSIZE (https://sqlite.org/rescode.html). SQLite gives the last two
 * for a quota and for `ulimit -f`.
 */
const sqliteCodesOfFullDisk: ReadonlySet<unknown> = new Set([13, 778, 4_874]);

function findTroubleInCodes({ code, syscall, errcode }: SystemError): AbortCode | undefined {
  if (code === 'ERR_SQLITE_ERROR' && sqliteCodesOfFullDisk.has(errcode)) return 'disk';
  if (code === 'ERR_WORKER_INIT_FAILED') return 'processes';
  if (code === 'EAGAIN' && syscall?.startsWith('spawn') === true) return 'processes';
  return syscall === undefined ? undefined : bySystemCode.get(code);
}

type SystemError = Error & { readonly code?: unknown; readonly syscall?: string; readonly errcode?: number };

/** The message of an error, with the remedy if the machine has caused it. */
export const explainError = (error: unknown): string => findAbort(error)?.message ?? (error as Error).message;

/** Whether a write has failed because there was no room for it. */
export function showsLackOfRoom(error: unknown): boolean {
  const code = findAbort(error)?.code;
  return code === 'disk' || code === 'fileSize';
}

/** The abort that an error or one of its causes calls for. The errors of simulated programs are of another realm. */
export function findAbort(error: unknown): Abort | undefined {
  if (!(error instanceof Error)) return undefined;

  let cause: unknown = error;
  for (let depth = 0; depth < causesMax && cause instanceof Error; depth += 1) {
    if (cause instanceof RunAborted) return cause.abort;
    if (showsLackOfMemory(cause.message)) return createAbort('memory', error.message.split('\n')[0]!);
    const code = findTroubleInCodes(cause);
    if (code !== undefined) return createAbort(code, error.message);
    cause = cause.cause;
  }
  return undefined;
}
