/** One process of Node on a simulated machine, from its start to its exit or crash. */
import { constants } from 'node:os';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import type { AddonImports } from '../bindings/addons/uncalled.ts';
import { compileScript } from '../bundle/compiled.ts';
import { makeModuleWatcher, type ModuleWatcher } from '../bundle/script-modules.ts';
import { programLimits } from '../limits.ts';
import type { Machine } from '../machine/machine.ts';
import { isImage, type Image, type Program, type StartStep } from '../program.ts';
import { crashKind, exitKind, linesIn } from '../protocol.ts';
import { readRestartPolicy } from '../restarts/policy.ts';
import { closeDatabases } from '../sqlite/engine.ts';
import { hideAmbient } from './ambient.ts';
import { ignore, owned } from './binding.ts';
import { collectDeadRealms } from './dead-realms.ts';
import { defineGlobals } from './globals.ts';
import { describeModule, importFromImage, startImage } from './image.ts';
import { borrowPromiseHooks, lendIsolate, takeIsolateBack, type Borrower, type RejectionHandler } from './isolate.ts';
import { Library } from './library.ts';
import { Loop, type LoopCallbacks } from './loop.ts';
import { announceExit, exitCodeOf, fillProcess } from './process-object.ts';
import { Realm } from './realm.ts';
import { adviseOnLimit } from './refusals.ts';
import { imported, required } from './required.ts';
import type { Runtime } from './runtime.ts';
import { callerIn, findCaller, mapStacks, wordsOfUncaught } from './stacks.ts';

type Main = (require: (name: string) => unknown, watcher: ModuleWatcher) => Promise<void>;
type Timers = {
  getTimerCallbacks(runNextTicks: () => void): Pick<LoopCallbacks, 'processTimers' | 'processImmediate'>;
};
type Tasks = { setupTaskQueue(): { nextTick: NodeJS.Process['nextTick']; runNextTicks: () => void } };

/** Node's exit code for a top-level `await` that nothing can settle any more. */
const unsettledAwait = 13;
/** The code by which a shell reports SIGTERM. Programs that handle the signal often exit with it. */
const terminated = 143;
/** Linux keeps the lowest byte of an exit code. */
const exitCodes = 256;
const harmlessSignals = new Set(['SIGCHLD', 'SIGCONT', 'SIGPIPE', 'SIGURG', 'SIGUSR1', 'SIGWINCH', 'SIGXFSZ']);

const restartAdvice = 'If a supervisor restarts this program in production, give its role `restart: on-failure`.';
/** A shell reports a fatal signal as this number plus the signal's. */
const signalCodeBase = 128;
/** An exit within this time after an uncaught error is taken for its result. */
const shutdownUsMax = 30_000_000;

/** Why a process has ended, if not with the exit code 0. */
interface Crash {
  readonly error: string;
  readonly code: number;
  /** Whether a limit of the simulation is the cause. No policy restarts the process then. */
  readonly isRefusal?: boolean;
}

/** The error of an addon's import, and those that the loaders of packages throw in its place. */
const addonErrorPattern = /native addons, and|native binding|could not load|cannot (?:find|load) addon/iu;

export class NodeProcess implements Runtime {
  readonly program: Program;
  readonly step: StartStep | undefined;
  readonly machine: Machine;
  readonly realm: Realm;
  readonly addons: AddonImports;
  readonly library: Library;
  readonly loop: Loop;
  readonly process: NodeJS.Process;
  readonly natives = new Set<{ close(): void }>();
  promiseHooks: readonly unknown[] | undefined;
  /** Whether it was a step of the start script, and has ended so that the script goes on. */
  hasSuccessor = false;
  /** Whether the import of an addon has crashed this process, so that the same process is started again. */
  isRepeated = false;
  /** Whether it has loaded its first file, and then waited for time or input. */
  #hasWaited = false;
  /** What `setUncaughtExceptionCaptureCallback` was given. */
  #capture: ((error: unknown) => void) | null = null;
  #state: 'new' | 'loading' | 'loaded' | 'ended' = 'new';
  #isLeaving = false;
  #crash: Crash | undefined;
  /** The latest uncaught error, which a listener may answer with a graceful exit. */
  #uncaught: { readonly error: unknown; readonly atUs: Micros } | undefined;
  /** Why the run ends with this step. */
  #fatal: string | undefined;

  constructor(program: Program, machine: Machine, addons: AddonImports, step?: StartStep) {
    this.addons = addons;
    this.step = step;
    this.program = program;
    this.machine = machine;
    collectDeadRealms();
    this.realm = new Realm(() => this.library.require<{ Buffer: { prototype: object } }>('buffer').Buffer.prototype);
    this.loop = new Loop(machine, this.realm);
    this.process = this.realm.adopt({}) as NodeJS.Process;
    hideAmbient(this);
    this.library = new Library(this);
    machine.findCaller = () => findCaller(this);
    machine.drive.onBundleRead = (path) => this.#noteRead(path);
    machine.names.onMissing = program.onMissing;
  }

  #noteRead(file: string): void {
    const { bundle, onRead } = this.program;
    if (this.hasEnded) return;
    if (bundle.withheld?.files.includes(file) !== true) return onRead?.(file);

    const reason = 'git ignores it, and the stored run did not read it';
    const error = `the run folder lacks ${file}, because ${reason}: run the project's own scenario`;
    this.#end({ error, code: 1, isRefusal: true });
  }

  readonly #moduleWatcher = makeModuleWatcher((name) => this.#noteRead(name));

  /** Runs what is due, and says when the next step is needed. A crash is thrown. */
  run(): Micros {
    const beginUs = this.machine.clock.monoUs;
    lendIsolate(this.#borrower);
    try {
      if (this.promiseHooks !== undefined) borrowPromiseHooks(this.promiseHooks);
      if (this.#state === 'new') this.#start();
      const dueUs = this.loop.turnUntilIdle(() => this.#idle());
      if (this.machine.isBlocked) this.loop.recordBlock(beginUs);
      if (this.#fatal !== undefined) throw new InvariantViolation(this.#fatal, { node: this.machine.identity.self });
      this.#hasWaited ||= this.#state !== 'loading';
      return dueUs;
    } finally {
      takeIsolateBack();
    }
  }

  dispose(): void {
    for (const native of this.natives) native.close();
    this.natives.clear();
  }

  refuse(what: string, advice = 'leave it out of the program under test'): never {
    const error = new this.realm.global.Error(`Orrery does not simulate ${what}`);
    this.#end({ error: `${error.message}, which ${callerIn(this)} uses: ${advice}`, code: 1, isRefusal: true });
    throw error;
  }

  exit(code: number): never {
    this.#exitWith(code);
    throw new this.library.primordials.Error('the process has ended');
  }

  signal(name: string): void {
    if (!this.#takes(name)) this.exit(0);
  }

  /** Gives a signal to its listeners, or does what Linux does without one. Returns false if the process has ended. */
  #takes(name: string): boolean {
    const process: NodeJS.EventEmitter = this.process;
    if (process.listenerCount(name) > 0 && name !== 'SIGKILL' && name !== 'SIGABRT') {
      this.loop.post(() => process.emit(name, name, constants.signals[name as 'SIGTERM']), undefined);
    } else if (this.#isLeaving && name === 'SIGTERM') this.#exitWith(0);
    else if (!harmlessSignals.has(name)) {
      const code = signalCodeBase + constants.signals[name as 'SIGTERM'];
      this.#end({ error: `the program was ended by ${name}, which ${callerIn(this)} sent`, code });
    }
    return !this.hasEnded;
  }

  /** The node leaves, and the process gets SIGTERM in its next run. */
  leave(): void {
    this.#isLeaving = true;
    if (this.#state !== 'new') this.loop.post(() => this.#takes('SIGTERM'), undefined);
  }

  readonly #borrower: Borrower = {
    rejected: (type, promise, reason) => {
      if (this.#state === 'ended') return;
      this.library.binding<{ rejected: RejectionHandler }>('task_queue').rejected(type, promise, reason);
    },
    imported: (name, details) =>
      isImage(this.program.bundle) ? importFromImage(this, name, details) : imported(this, name),
    describe: (module) => describeModule(this, module),
  };

  #start(): void {
    const { library, loop, realm, process } = this;
    this.#state = 'loading';
    const { bundle } = this.program;
    const main = isImage(bundle) ? bundle : (realm.evaluate(compileScript(bundle)) as Main);
    fillProcess(this);
    mapStacks(this);
    defineGlobals(this);
    const { nextTick, runNextTicks } = library.require<Tasks>('internal/process/task_queues').setupTaskQueue();
    const setCapture = (capture: ((error: unknown) => void) | null): void => void (this.#capture = capture);
    const captures = owned(this, {
      setUncaughtExceptionCaptureCallback: setCapture,
      hasUncaughtExceptionCaptureCallback: () => this.#capture !== null,
    });
    Object.assign(process, captures, { nextTick });
    const timers = library.require<Timers>('internal/timers').getTimerCallbacks(runNextTicks);
    loop.start({ ...timers, runNextTicks, uncaught: (error) => this.uncaught(error, false) });
    this.#runMain(main);
    // Without a turn, an immediate that keeps nothing alive never runs.
    if (!this.hasEnded && !loop.isAlive) this.#idle();
  }

  #runMain(main: Main | Image): void {
    const { loop, realm } = this;
    const loaded = realm.own(() => {
      if (this.#state === 'loading') this.#state = 'loaded';
    });
    if (typeof main !== 'function') return loop.run(() => startImage(this, main, loaded));

    // For Node, the error of an ES module with a top-level `await` is that of a promise.
    const failed = realm.own((error: unknown) => {
      loaded();
      this.uncaught(error, true);
    });
    const load = realm.own((name: string) => required(this, name));
    if (Reflect.get(main, Symbol.toStringTag) !== 'AsyncFunction') {
      loaded();
      return loop.run(() => void main(load, this.#moduleWatcher));
    }
    // An ES module with a top-level `await` runs as a microtask, so its promises settle before its ticks run.
    const begin = realm.own(() => void main(load, this.#moduleWatcher).then(loaded, failed));
    loop.run(() => void realm.global.Promise.resolve().then(begin));
  }

  uncaught(error: unknown, isRejection: boolean): void {
    if (this.#state === 'ended') return;
    this.#uncaught = { error, atUs: this.machine.clock.monoUs };
    const origin = isRejection ? 'unhandledRejection' : 'uncaughtException';
    const process: NodeJS.EventEmitter = this.process;
    try {
      process.emit('uncaughtExceptionMonitor', error, origin);
      if (this.#capture !== null) this.#capture(error);
      else if (!process.emit('uncaughtException', error, origin)) throw error;
      this.library.require<{ clearAsyncIdStack(): void }>('internal/async_hooks').clearAsyncIdStack();
      // Node gives the loop another turn.
      this.library.require<{ setImmediate(call: () => void): void }>('timers').setImmediate(this.realm.own(ignore));
    } catch (fatal) {
      this.#die(this.#crashOf(fatal));
    }
  }

  #crashOf(thrown: unknown): Crash {
    const error = wordsOfUncaught(this, thrown);
    return { error, code: 1, isRefusal: /\bOrrery /u.test(error) };
  }

  /** Loggers write their last lines at `exit`. What its listeners do cannot undo the crash. */
  #die(crash: Crash): void {
    if (this.#state === 'ended') return;
    this.#recordCrash(crash);
    try {
      this.process.exitCode = 1;
      announceExit(this.process);
    } catch {
      // Node ignores this error too.
    }
    this.#end(crash);
  }

  /** Nothing keeps the process alive. */
  #idle(): void {
    const { loop, process } = this;
    loop.run(() => process.emit('beforeExit', exitCodeOf(process)));
    if (loop.isAlive) return;
    if (this.#state === 'loading') process.exitCode ??= unsettledAwait;
    // The program may have replaced `process.exit`.
    loop.run(() => announceExit(process));
    closeDatabases(this);
    this.#exitWith(exitCodeOf(process));
  }

  #exitWith(code: number): void {
    if (this.#state === 'ended') return;
    const isStuck = code === unsettledAwait && this.#state === 'loading';
    const reason = isStuck ? ': its top-level `await` waits for something that cannot happen any more' : '';
    const isClean = code % exitCodes === 0 || (code === terminated && this.#isLeaving);
    if (isClean) return this.#end(undefined);

    const { error, atUs = -Infinity } = this.#uncaught ?? {};
    if (this.#isRestarted && this.machine.clock.monoUs - atUs <= shutdownUsMax) {
      const cause = this.#crashOf(error);
      return this.#end({ ...cause, error: `${cause.error}\nthe program then exited with code ${code}`, code });
    }

    const caller = findCaller(this);
    const place = caller === undefined ? '' : ` at ${caller}`;
    this.#end({ error: `the program exited with code ${code}${reason}${place}`, code });
  }

  #end(crash: Crash | undefined): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#recordCrash(crash);
    this.loop.stop();
    this.machine.processEnded();
    this.#reportEnd();
  }

  get #isRestarted(): boolean {
    return readRestartPolicy(this.program.options) !== undefined;
  }

  /** Observes the end of the process, unless it ends the run. */
  #reportEnd(): void {
    const isOfAddon = this.#crash !== undefined && !this.#hasWaited && addonErrorPattern.test(this.#crash.error);
    this.isRepeated = isOfAddon && this.addons.admitLatestFailure();
    if (this.isRepeated) return void (this.hasSuccessor = true);

    const isExcused = this.#crash === undefined || (this.step?.mayFail === true && this.#crash.isRefusal !== true);
    this.hasSuccessor = this.step !== undefined && isExcused && !this.#isLeaving;
    if (this.hasSuccessor) {
      return this.#crash && this.machine.note(`the start script goes on after: ${this.#crash.error}`);
    }
    if (this.#crash === undefined) return this.machine.issue({ type: 'record', kind: exitKind, data: {} });

    // A program may catch the error of an addon, print it, and exit.
    const { error: cause, code, isRefusal } = this.#crash;
    const limitAdvice = adviseOnLimit([cause, ...linesIn(this.machine.issued)].join('\n'));
    const error = [cause, ...(limitAdvice === undefined ? this.machine.advice : [limitAdvice])].join('\n');
    if (isRefusal === true || limitAdvice !== undefined) this.#fatal = error;
    else if (this.#isRestarted) {
      const data = { error: error.slice(0, programLimits.logLineLengthMax).toWellFormed(), code };
      this.machine.issue({ type: 'record', kind: crashKind, data });
    } else this.#fatal = this.program.options.restart === undefined ? `${error}\n${restartAdvice}` : error;
  }

  /** Code that runs after a kill has fallen would never have run, so it cannot crash. */
  #recordCrash(crash: Crash | undefined): void {
    if (this.machine.isInterrupted) return;
    if (this.#crash === undefined || (crash?.isRefusal === true && this.#isRestarted)) this.#crash = crash;
  }

  get hasEnded(): boolean {
    return this.#state === 'ended';
  }
}
