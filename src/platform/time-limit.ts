/**
 * Stops synchronous code that has reached a time limit. Only another thread can do that.
 *
 * The time-out of node:vm starts and joins a thread for each call. That of the inspector's `Runtime.evaluate` is a timer
 * on the one thread on which Node keeps V8's delayed tasks, so it serves the many short slices of a run. It needs no
 * port, because its session lies within the process.
 */
import type { Session } from 'node:inspector';
import { Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

/** The longest time-out of node:vm, about 50 days. */
const timeoutMsMax = 2 ** 32 - 1;

/**
 * The inspector's timer stays in memory until it is due, even if its call has long ended. So only limits of up to
 * `sharedMsMax` get one, and only `timersMax` of them in any such period.
 */
const sharedMsMax = 30_000;
const timersMax = 50_000;

const slot = Symbol.for('orrery.watched');
const expression = `globalThis[Symbol.for('orrery.watched')]()`;
const script = new Script(expression);
const readClockMs = performance.now.bind(performance);
const inspector = process.features.inspector ? process.getBuiltinModule('node:inspector') : undefined;

/** Null where the inspector cannot serve. */
let session: Session | null | undefined;
let isWithinLimit = false;
const period = { endMs: 0, timers: 0 };

function openSession(): Session | null {
  // The end of an evaluation cancels every termination, and so also that of a worker thread by its parent.
  if (inspector === undefined || !isMainThread) return null;
  try {
    const opened = new inspector.Session();
    opened.connect();
    return opened;
  } catch {
    return null; // Node's permission model forbids the inspector.
  }
}

/** The session, if this call may have one of its timers. Within another limit, it would cancel that one's termination. */
function takeTimer(timeoutMs: number): Session | null {
  if (isWithinLimit || timeoutMs > sharedMsMax) return null;
  const nowMs = readClockMs();
  if (nowMs >= period.endMs) Object.assign(period, { endMs: nowMs + sharedMsMax, timers: 0 });
  period.timers += 1;
  if (period.timers > timersMax) return null;
  if (session === undefined) session = openSession();
  return session;
}

type Outcome<Result> = { readonly result: Result } | { readonly error: unknown };

/** How `run` has ended; undefined if it was stopped. Stopped code runs no `catch` and no `finally`. */
export function runWithin<Result>(timeoutMs: number, run: () => Result): Outcome<Result> | undefined {
  let outcome: Outcome<Result> | undefined;
  let hasBegun = false;
  Reflect.set(globalThis, slot, (): void => {
    hasBegun = true;
    try {
      outcome = { result: run() };
    } catch (error) {
      outcome = { error };
    }
  });
  const timeout = Math.min(timeoutMsMax, Math.ceil(timeoutMs));
  const wasWithinLimit = isWithinLimit;
  const shared = takeTimer(timeout);
  isWithinLimit = true;
  try {
    shared?.post('Runtime.evaluate', { expression, timeout }, () => {});
    if (!hasBegun) script.runInThisContext({ timeout });
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
  } finally {
    isWithinLimit = wasWithinLimit;
    Reflect.deleteProperty(globalThis, slot);
  }
  return outcome;
}
