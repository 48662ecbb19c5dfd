/** The bindings of timers, ticks, microtasks and asynchronous context. */
import { ignore, lent } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import { borrowPromiseHooks, type RejectionHandler } from '../runtime/isolate.ts';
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

interface AsyncWrap {
  readonly constants: Readonly<Record<string, number>>;
  readonly async_hook_fields: Uint32Array;
  readonly async_id_fields: Float64Array;
}

const nestedContextsMax = 1_024;

/** Timers, ticks, promises and `AsyncResource` reach the hooks. Simulated handles and requests do not. */
function asyncWrap(runtime: Runtime): object {
  const { realm, library, loop } = runtime;
  const { constants: at, ...real } = realBinding<AsyncWrap>('async_wrap');
  const counts = new realm.global.Uint32Array(real.async_hook_fields.length);
  const ids = new realm.global.Float64Array(real.async_id_fields.length);
  const resources = realm.adopt([]);
  ids[at['kAsyncIdCounter']!] = 1;
  ids[at['kDefaultTriggerAsyncId']!] = -1;
  const hooks = (): { nativeHooks: { destroy(id: number): void } } => library.require('internal/async_hooks');
  const clearAsyncIdStack = (): void => {
    ids[at['kExecutionAsyncId']!] = ids[at['kTriggerAsyncId']!] = 0;
    counts[at['kStackLength']!] = resources.length = 0;
  };
  return {
    async_hook_fields: counts,
    async_id_fields: ids,
    async_ids_stack: new realm.global.Float64Array(2 * nestedContextsMax),
    execution_async_resources: resources,
    pushAsyncContext: () => runtime.refuse(`more than ${nestedContextsMax} nested asynchronous contexts`),
    popAsyncContext: clearAsyncIdStack,
    clearAsyncIdStack,
    executionAsyncResource: ignore,
    setCallbackTrampoline: ignore,
    registerDestroyHook: ignore,
    queueDestroyAsyncId: (id: number) => loop.post(() => hooks().nativeHooks.destroy(id)),
    setPromiseHooks(...given: unknown[]): void {
      runtime.promiseHooks = given.some((hook) => hook !== undefined) ? given : undefined;
      borrowPromiseHooks(given);
    },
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
