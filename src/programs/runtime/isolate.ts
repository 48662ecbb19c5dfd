/**
 * Routes the hooks that V8 has only once for all realms, such as those for rejected promises and `import()`, to the
 * simulated process whose step is running.
 */
import { types } from 'node:util';
import { markStep } from './heap-guard.ts';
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

/** `why` listens here (causes/taps.ts). */
export const promiseEvents = {
  hooksOf: (hooks: readonly unknown[]): readonly unknown[] => hooks,
  deliver: (handler: RejectionHandler, ...given: Parameters<RejectionHandler>): void => handler(...given),
};

/** Marks the ES modules of all programs. With one symbol, V8 compiles a text once for all processes. */
export const programModuleId = Symbol('module of a program');

/** What Node's loader has noted on the record of an ES module. */
export interface ModuleFacts {
  readonly url: string;
  readonly isMain?: boolean;
}

/** The process whose step it is. */
export interface Borrower {
  readonly rejected: RejectionHandler;
  readonly imported: (name: string, details: readonly unknown[]) => Promise<unknown>;
  /** Gives the members of `import.meta`. */
  readonly describe: (module: ModuleFacts) => object;
}

let borrower: Borrower | undefined;
let isRouted = false;

/** Node would take a program's rejected promises and its `import()` for Orrery's own. */
export function routeCallbacks(): void {
  if (isRouted) return;
  routeRejections();
  routeImports();
  routeImportMeta();
  isRouted = true;
}

function routeImports(): void {
  type Import = (referrer: unknown, name: string, ...rest: unknown[]) => Promise<unknown>;
  const { initializeESM } = realModule('internal/modules/esm/utils');
  const orreryCallback = capturedBy<Import>(initializeESM, 'importModuleDynamicallyCallback');
  const loader = realBinding<{ setImportModuleDynamicallyCallback(callback: Import): void }>('module_wrap');
  loader.setImportModuleDynamicallyCallback(
    (referrer, name, ...rest) => borrower?.imported(name, rest) ?? orreryCallback(referrer, name, ...rest),
  );
}

/** Lets the running process fill the `import.meta` of its modules. */
function routeImportMeta(): void {
  type Fill = (id: symbol, meta: object, module: ModuleFacts) => unknown;
  const { initializeESM } = realModule('internal/modules/esm/utils');
  const orreryCallback = capturedBy<Fill>(initializeESM, 'initializeImportMetaObject');
  const loader = realBinding<{ setInitializeImportMetaObjectCallback(callback: Fill): void }>('module_wrap');
  loader.setInitializeImportMetaObjectCallback((id, meta, module) =>
    id === programModuleId ? Object.assign(meta, borrower?.describe(module)) : orreryCallback(id, meta, module),
  );
}

function routeRejections(): void {
  const { listenForRejections } = realModule('internal/process/promises');
  const orreryCallback = capturedBy<RejectionHandler>(listenForRejections, 'promiseRejectHandler');
  const queue = realBinding<{ setPromiseRejectCallback(handler: RejectionHandler): void }>('task_queue');
  queue.setPromiseRejectCallback((type, promise, reason) => {
    const handler = promise instanceof Promise ? orreryCallback : (borrower?.rejected ?? orreryCallback);
    promiseEvents.deliver(handler, type, promise, reason);
  });
}

type PrepareStack = (error: object, sites: NodeJS.CallSite[]) => unknown;

/** By the `Object.prototype` of a realm. */
let stackMakers: WeakMap<object, PrepareStack> | undefined;

/** An error of Orrery's realm may have been moved into a program's. */
function stackMakerOf(global: typeof globalThis, error: object): PrepareStack | undefined {
  let root = error;
  while (!types.isProxy(root) && Object.getPrototypeOf(root) !== null) root = Object.getPrototypeOf(root) as object;
  return stackMakers!.get(root) ?? stackMakers!.get(global);
}

/** Lets `prepare` make the stacks of a realm's errors. A program cannot replace it, as it could `prepareStackTrace`. */
export function routeStacks(global: typeof globalThis, prepare: PrepareStack): void {
  if (stackMakers === undefined) {
    type Callback = (global: typeof globalThis, error: object, sites: NodeJS.CallSite[]) => unknown;
    const orreryCallback = realModule('internal/errors')['prepareStackTraceCallback'] as Callback;
    realBinding<{ setPrepareStackTraceCallback(callback: Callback): void }>('errors').setPrepareStackTraceCallback(
      (from, error, sites) => (stackMakerOf(from, error) ?? orreryCallback.bind(undefined, from))(error, sites),
    );
  }
  (stackMakers ??= new WeakMap()).set(global, prepare).set(global.Object.prototype, prepare);
}

interface HookBinding {
  getPromiseHooks(): readonly unknown[];
  setPromiseHooks(...hooks: readonly unknown[]): void;
}

/** The promise hooks of Orrery's own process, kept here while a program's hooks are in their place. */
let displacedHooks: readonly unknown[] | undefined;

/** Sets V8's hooks of promises until the end of the step. */
export function borrowPromiseHooks(hooks: readonly unknown[]): void {
  const binding = realBinding<HookBinding>('async_wrap');
  displacedHooks ??= binding.getPromiseHooks();
  binding.setPromiseHooks(...promiseEvents.hooksOf(hooks));
}

let frameOfOrrery: unknown;
let stackFramesOfOrrery = 0;

/** Native code makes a program's errors in Orrery's realm. Some of their frames are Orrery's, and are left out. */
const stackFramesOfStep = 14;

/** Lends the isolate to the step of a process. */
export function lendIsolate(to: Borrower): void {
  routeCallbacks();
  frameOfOrrery = asyncFrames.current();
  stackFramesOfOrrery = Error.stackTraceLimit;
  Error.stackTraceLimit = stackFramesOfStep;
  borrower = to;
  markStep(true);
  asyncFrames.set(undefined);
}

/** Ends a step, also one that the watchdog has stopped. */
export function takeIsolateBack(): void {
  if (borrower === undefined) return;
  markStep(false);
  asyncFrames.set(frameOfOrrery);
  Error.stackTraceLimit = stackFramesOfOrrery;
  if (displacedHooks !== undefined) realBinding<HookBinding>('async_wrap').setPromiseHooks(...displacedHooks);
  borrower = frameOfOrrery = displacedHooks = undefined;
}
