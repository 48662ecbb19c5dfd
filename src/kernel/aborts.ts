/**
 * Why a run was aborted: for trouble of the real machine, or to protect a file of the user's.
 *
 * Such a run says nothing about its scenario, so it is no failure, and its result is never reused.
 */

const remedies = {
  disk: "This machine's disk is full: free some space, or set TMPDIR to a larger disk",
  memory: 'This machine lacks memory: use fewer --jobs, fewer nodes or less data',
  openFiles: 'This machine allows too few open files: close them in your code, or raise `ulimit -n`',
  killed: 'The system does that when it lacks memory: use fewer --jobs, fewer nodes or less data',
  heap: 'Use fewer --jobs or a smaller scenario, and look for state that grows without end',
  slowRun: 'If the run needs that long, raise --run-seconds',
  slowTask: 'Use a smaller model or less data; `orrery run` has no such limit',
  slowTrainer: 'If the work needs that long, raise trainerTimeout',
  slowApp: 'If that is no endless loop, raise flower.timeout; in a hunt, raise --run-seconds',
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

/** Adds the remedy to what happened. */
export function createAbort(code: AbortCode, what: string): Abort {
  return { code, message: `${what.replace(/\.$/u, '')}. ${remedies[code]}` };
}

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
  /Array buffer allocation failed|WebAssembly\.\w+\(\): (?:could not allocate|Out of) memory|ERR_WORKER_OUT_OF_MEMORY|Failed to allocate memory|not enough memory on this machine/u;

/** Whether a message quotes a failed allocation of the JavaScript engine. */
export const quotesFailedAllocation = (message: string): boolean => allocationFailure.test(message);

/** The trouble that the last words of a real process name. Never for a simulated program, whose disk may be full. */
export function findTroubleInOutput(output: string): AbortCode | undefined {
  if (/no space left on device|disk quota exceeded/iu.test(output)) return 'disk';
  if (/too many open files/iu.test(output)) return 'openFiles';
  const memory = /MemoryError|out of memory|cannot allocate memory|bad_alloc|memory allocation .{0,40}failed/iu;
  return memory.test(output) || quotesFailedAllocation(output) ? 'memory' : undefined;
}

const bySystemCode: ReadonlyMap<unknown, AbortCode> = new Map([
  ['ENOSPC', 'disk'],
  ['EDQUOT', 'disk'],
  ['ENOMEM', 'memory'],
  ['EMFILE', 'openFiles'],
  ['ENFILE', 'openFiles'],
]);
const causesMax = 8;

/** The abort that an error or one of its causes calls for. The errors of simulated programs are of another realm. */
export function findAbort(error: unknown): Abort | undefined {
  if (!(error instanceof Error)) return undefined;

  let cause: unknown = error;
  for (let depth = 0; depth < causesMax && cause instanceof Error; depth += 1) {
    if (cause instanceof RunAborted) return cause.abort;
    if (quotesFailedAllocation(cause.message)) return createAbort('memory', error.message);
    const code = 'syscall' in cause && 'code' in cause ? bySystemCode.get(cause.code) : undefined;
    if (code !== undefined) return createAbort(code, error.message);
    cause = cause.cause;
  }
  return undefined;
}
