/** What V8 has once for all realms, and a process therefore borrows for the time of a step. */
import { capturedBy, realBinding, realModule } from './internals.ts';

export type RejectionHandler = (type: number, promise: Promise<unknown>, reason: unknown) => void;

interface FrameBinding {
  getContinuationPreservedEmbedderData(): unknown;
  setContinuationPreservedEmbedderData(frame: unknown): void;
}

let frames: FrameBinding | undefined;
const frameBinding = (): FrameBinding => (frames ??= realBinding<FrameBinding>('async_context_frame'));

/** The stores of `AsyncLocalStorage`, which V8 carries through promises. */
export const asyncFrames = {
  current: (): unknown => frameBinding().getContinuationPreservedEmbedderData(),
  set: (frame: unknown): void => frameBinding().setContinuationPreservedEmbedderData(frame),
};

let handlerOfStep: RejectionHandler | undefined;
let isRouted = false;

/** Node would take a program's rejected promise for one of Orrery's own. */
function routeRejections(): void {
  const { listenForRejections } = realModule('internal/process/promises');
  const ofOrrery = capturedBy<RejectionHandler>(listenForRejections, 'promiseRejectHandler');
  const queue = realBinding<{ setPromiseRejectCallback(handler: RejectionHandler): void }>('task_queue');
  queue.setPromiseRejectCallback((type, promise, reason) => {
    // A step that the watchdog has ended leaves its handler behind.
    const handler = promise instanceof Promise ? ofOrrery : (handlerOfStep ?? ofOrrery);
    handler(type, promise, reason);
  });
  isRouted = true;
}

/** Runs the step of a process, whose rejected promises go to `rejected`. */
export function withIsolate<Result>(rejected: RejectionHandler, step: () => Result): Result {
  if (!isRouted) routeRejections();
  const frame = asyncFrames.current();
  handlerOfStep = rejected;
  asyncFrames.set(undefined);
  try {
    return step();
  } finally {
    handlerOfStep = undefined;
    asyncFrames.set(frame);
  }
}
