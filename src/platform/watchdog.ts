/**
 * A watchdog for steps and tasks that never end: `while (true)` in a role would block the event loop forever.
 *
 * The loop runs synchronously, so only another thread can stop it (time-limit.ts). A slice of the loop lasts
 * about 20 ms, so a slice that reaches this limit is stuck in one step.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  allowanceSecondsOf,
  describeTask,
  taskSecondsMax,
  type TaskAnswer,
  type TaskJob,
  type TaskRequest,
} from '../host/task-runner.ts';
import { disarmAfterTermination } from '../host/tripwires.ts';
import { InvariantViolation } from '../kernel/assert.ts';
import { limits } from '../kernel/limits.ts';
import { microsPerSecond } from '../kernel/time.ts';
import { timed } from '../kernel/user-code/user-calls.ts';
import { createAbort, RunAborted } from '../kernel/verdicts/aborts.ts';
import { runWithin } from './time-limit.ts';

/** The time after which a slice of the loop counts as stuck. */
export const stuckSecondsMax = 30;

interface StuckStep {
  /** A step that has more to clear up or to say when it is stopped sets this for its time. It gives words to append. */
  explain: (() => string) | undefined;
  /** The limit of the slice that is under way; 0 outside of one. */
  secondsMax: number;
  /** Counts the steps that Orrery has paused so far because they filled the heap. The heap guard sets this function. */
  countPauses: () => number;
}

export const stuckStep: StuckStep = { explain: undefined, secondsMax: 0, countPauses: () => 0 };

/** The watchdog runs no `finally`, so this still names the task that it has stopped. */
let taskUnderWay: TaskRequest | string | undefined;

/** The error for a task, or for other work by its description, that has reached its time limit. */
export function slowTaskError(task: TaskRequest | string, secondsMax: number): RunAborted {
  const what = typeof task === 'string' ? task : describeTask(task);
  return new RunAborted(createAbort('slowTask', `${what} did not end within ${secondsMax} s`));
}

function computeAs<Result>(task: TaskRequest | string, compute: () => Result): Result {
  const outer = taskUnderWay;
  taskUnderWay = task;
  try {
    return compute();
  } finally {
    taskUnderWay = outer;
  }
}

timed.call = (what, { timeoutUs, inputBytes }, work) => {
  const defaultSeconds = limits.taskSecondsOfAnySize + Math.floor(inputBytes / limits.taskBytesPerSecondMin);
  return watched(() => computeAs(what, work), timeoutUs === undefined ? defaultSeconds : timeoutUs / microsPerSecond);
};

const readClockMs = performance.now.bind(performance);
/** A task or a slice that has taken longer than this is not quick. */
const quickMsMax = 1_000;
/** The longest time that each task has taken so far, by its function. */
const longestMsOf = new WeakMap<object, number>();
let sliceStartMs = 0;

/** Whether a task can be expected to end long before the limit of the slice that is under way. */
function fitsInSlice(request: TaskRequest, isSmall: boolean): boolean {
  if (request.asker?.timeoutUs !== undefined) return false;
  if (readClockMs() - sliceStartMs > quickMsMax) return false;
  // A user's code may take far longer than its stated work suggests, so it must have been quick before.
  if ((longestMsOf.get(request.task.run) ?? Infinity) > quickMsMax) return false;
  return isSmall || allowanceSecondsOf(request) <= stuckSecondsMax;
}

/**
 * Adds the time limit to a job that computes on this thread when its answer is asked for.
 *
 * A quick task runs within the slice that asks, and shares its limit, because a watchdog of its own would cost a thread.
 * Any other task leaves the slice without an answer, and is computed while the run waits for it.
 */
export function withTimeLimit(job: TaskJob, request: TaskRequest, isSmall: boolean): TaskJob {
  if (isSmall && request.asker?.hasOwnCode !== true) return job;

  const compute = (): TaskAnswer | undefined => {
    const startMs = readClockMs();
    const answer = computeAs(request, () => job.answer());
    const { run } = request.task;
    if (answer !== undefined) longestMsOf.set(run, Math.max(longestMsOf.get(run) ?? 0, readClockMs() - startMs));
    return answer;
  };
  const computeAlone = (): TaskAnswer | undefined => {
    const secondsMax = taskSecondsMax(request);
    return secondsMax === Infinity ? compute() : watched(compute, secondsMax);
  };
  let stage: 'begun' | 'deferred' | 'computed' = 'begun';
  return {
    answer() {
      if (stage === 'computed') return job.answer();
      if (stuckStep.secondsMax === 0) return computeAlone();
      stage = fitsInSlice(request, isSmall) ? 'computed' : 'deferred';
      return stage === 'deferred' ? undefined : compute();
    },
    async ready() {
      if (stage === 'deferred') {
        // The caller may still be in its slice. The turn also lets the process notice an interrupt.
        await nextTurn();
        computeAlone();
        stage = 'computed';
      }
      await job.ready();
    },
  };
}

const stuckWords = 'a step did not end within';

/** Whether the watchdog has ended a run. Real time decides that, so another attempt may end otherwise. */
export function wasStuck({ findings }: { readonly findings: readonly { readonly message: string }[] }): boolean {
  return findings[0]?.message.startsWith(stuckWords) === true;
}

const threadCpuUsage = process.threadCpuUsage.bind(process);

/**
 * Throws `RunAborted` if a stopped slice mostly waited for a processor. A slice that used almost no processor time was
 * blocked.
 */
export function requireProcessorShare(usedSeconds: number, secondsMax: number): void {
  if (secondsMax < stuckSecondsMax || usedSeconds < secondsMax / 60 || usedSeconds > secondsMax / 5) return;
  const what = `a step got only ${usedSeconds.toFixed(1)} s of a processor in ${secondsMax} s`;
  throw new RunAborted(createAbort('overloaded', what));
}

/** Runs `run` to its end, or throws an `InvariantViolation` that names the step in which it was stuck. */
export function watched<T>(run: () => T, secondsMax = stuckSecondsMax): T {
  const outerSecondsMax = stuckStep.secondsMax;
  stuckStep.secondsMax = secondsMax;
  sliceStartMs = readClockMs();
  const usageBefore = threadCpuUsage();
  const pausesBefore = stuckStep.countPauses();
  try {
    const outcome = runWithin(secondsMax * 1_000, run);
    if (outcome !== undefined && 'result' in outcome) return outcome.result;
    if (outcome !== undefined) throw outcome.error;

    const task = taskUnderWay;
    taskUnderWay = undefined;
    if (task !== undefined) throw slowTaskError(task, secondsMax);
    const { node, role, event } = disarmAfterTermination() ?? { node: '', role: '', event: '' };
    const who = node === '' ? 'the loop itself' : `${node} (role ${role}) on the event ${event}`;
    const wasPaused = stuckStep.countPauses() > pausesBefore;
    const { explain } = stuckStep;
    stuckStep.explain = undefined;
    const words = `${stuckWords} ${secondsMax} s: ${who}${explain?.() ?? ''}`;
    const { user, system } = threadCpuUsage(usageBefore);
    // A paused step uses no processor, so its small share says nothing about the machine's load.
    if (!wasPaused) requireProcessorShare((user + system) / 1e6, secondsMax);
    throw new InvariantViolation(words, { node, role, event, limit: 'time' });
  } finally {
    stuckStep.secondsMax = outerSecondsMax;
  }
}
