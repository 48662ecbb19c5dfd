/** The bindings of timers, ticks, microtasks and asynchronous context. */
import { ignore, lent } from '../runtime/binding.ts';
import type { RejectionHandler } from '../runtime/isolate.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

function taskQueue({ realm, loop }: Runtime): object {
  const settled = realm.global.Promise.resolve();
  const { then } = settled;
  const binding = {
    rejected: ignore as RejectionHandler,
    setPromiseRejectCallback: (handler: RejectionHandler) => void (binding.rejected = handler),
    setTickCallback: ignore,
    runMicrotasks: () => realm.runMicrotasks(),
    enqueueMicrotask(task: () => void): void {
      const reaction = realm.own(() => void loop.guarded(task));
      void then.call(settled, reaction);
    },
  };
  return binding;
}

function asyncWrap({ realm }: Runtime): object {
  return {
    async_ids_stack: new realm.global.Float64Array(2_048),
    execution_async_resources: realm.adopt([]),
    setCallbackTrampoline: ignore,
    registerDestroyHook: ignore,
    clearAsyncIdStack: ignore,
  };
}

export const loopBindings: Makers = {
  async_context_frame: (runtime) => lent(runtime, 'async_context_frame', 'all'),
  async_wrap: asyncWrap,
  task_queue: taskQueue,
  timers: ({ loop }) => ({
    immediateInfo: loop.immediateInfo,
    timeoutInfo: loop.timeoutInfo,
    getLibuvNow: () => loop.nowMs,
    scheduleTimer: (delayMs: number) => loop.scheduleTimers(delayMs),
    toggleTimerRef: ignore,
    toggleImmediateRef: ignore,
  }),
};
