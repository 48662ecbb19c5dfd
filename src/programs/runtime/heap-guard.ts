/**
 * An endless step that allocates would exhaust the heap before the watchdog stops it, and take Orrery's process along.
 * A thread pauses such a step through the inspector until the watchdog is due, so that it is reported like any other.
 */
import { isMainThread, Worker } from 'node:worker_threads';
import { heapRoomBytes } from '../../platform/memory.ts';
import { threadLimits } from '../../platform/own-processes.ts';
import { stuckStep } from '../../platform/watchdog.ts';

/**
 * What the two threads share: the number of the step under way, the watchdog's limit for that step in milliseconds (0
 * without a step or a watchdog), and how many steps have been paused.
 */
const shared = new Int32Array(new SharedArrayBuffer(12));

export function markStep(isUnderWay: boolean): void {
  shared[0]! += 1;
  shared[1] = isUnderWay ? stuckStep.secondsMax * 1_000 : 0;
}

/** The thread runs the text of this function, so it uses nothing else of this file. */
function guard(step: Int32Array, roomBytes: number): void {
  const { Session } = process.getBuiltinModule('node:inspector');
  /** A step is paused once it has itself filled a quarter of the heap, and only a quarter is left. */
  const quarterBytes = roomBytes / 4;
  const lookMs = 50;
  /** On a busy machine, the watchdog may be late. */
  const pauseMsMin = 500;
  let seen = { number: 0, endMs: 0, leastBytes: Infinity };
  let isAsking = false;

  const isUnderWay = (): boolean => Atomics.load(step, 0) === seen.number && Atomics.load(step, 1) > 0;
  const ask = (): void => {
    const session = new Session();
    const finish = (): void => {
      session.disconnect();
      isAsking = false;
    };
    isAsking = true;
    session.connectToMainThread();
    session.once('Debugger.paused', () => {
      setTimeout(finish, isUnderWay() ? Math.max(0, seen.endMs - performance.now()) + pauseMsMin : 0);
    });
    session.post('Runtime.getHeapUsage', (_: Error | null, usage?: object) => {
      const { usedSize = 0 } = (usage ?? {}) as { usedSize?: number };
      seen.leastBytes = Math.min(seen.leastBytes, usedSize);
      const isFilling = usedSize > 3 * quarterBytes && usedSize - seen.leastBytes > quarterBytes;
      if (!isFilling || !isUnderWay()) return finish();
      Atomics.add(step, 2, 1);
      session.post('Debugger.enable');
      session.post('Debugger.pause');
    });
  };
  setInterval(() => {
    if (isAsking) return;
    if (!isUnderWay()) {
      seen = { number: Atomics.load(step, 0), endMs: performance.now() + Atomics.load(step, 1), leastBytes: Infinity };
    } else if (process.memoryUsage.rss() > quarterBytes) ask();
  }, lookMs);
}

let thread: Worker | undefined;

/** The inspector of a thread reaches only the main one. A worker thread that exhausts its heap ends alone. */
export function guardHeap(): void {
  if (thread !== undefined || !isMainThread) return;
  const code = `(${String(guard)})(require('node:worker_threads').workerData, ${heapRoomBytes()})`;
  stuckStep.countPauses = () => Atomics.load(shared, 2);
  thread = new Worker(code, { eval: true, workerData: shared, execArgv: [], env: {}, resourceLimits: threadLimits });
  thread.on('error', ({ message }: Error) => process.emitWarning(`programs may exhaust the heap: ${message}`)).unref();
}
