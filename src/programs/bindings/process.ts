/** What a process knows of itself: options, clocks and errors. */
import { ignore, lent } from '../runtime/binding.ts';
import { realBinding, realModule, type Members } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

interface RealOptions {
  getCLIOptionsValues(): Members;
  getCLIOptionsInfo(): { options: Map<string, { defaultIsTrue?: boolean }> };
}

let defaultOptions: Members | undefined;

/** Node's options without the flags that Orrery's own process was started with. */
function optionsWithoutFlags(): Members {
  const real = realBinding<RealOptions>('options');
  const { options } = real.getCLIOptionsInfo();
  const defaultOf = (name: string, value: unknown): unknown => {
    if (typeof value === 'string') return '';
    if (Array.isArray(value)) return Object.freeze([]);
    if (typeof value !== 'boolean') return value;
    if (name.startsWith('--no-')) return options.get(`--${name.slice('--no-'.length)}`)?.defaultIsTrue !== true;
    return options.get(name)?.defaultIsTrue === true;
  };
  const values = Object.entries(real.getCLIOptionsValues());
  return Object.fromEntries(values.map(([name, value]) => [name, defaultOf(name, value)]));
}

function processMethods({ realm, machine }: Runtime): object {
  const hrtimeBuffer = new realm.global.Uint32Array(3);
  const nanoseconds = new BigUint64Array(hrtimeBuffer.buffer, 0, 1);
  return {
    hrtimeBuffer,
    hrtime(): void {
      const nowUs = machine.clock.readMonoUs();
      hrtimeBuffer.set([0, Math.floor(nowUs / 1e6), (nowUs % 1e6) * 1_000]);
    },
    hrtimeBigInt(): void {
      nanoseconds[0] = BigInt(machine.clock.readMonoUs()) * 1_000n;
    },
  };
}

function performance({ realm, machine: { clock } }: Runtime): object {
  const { constants, milestones: real } = realBinding<{ constants: Members; milestones: Float64Array }>('performance');
  const milestones = new realm.global.Float64Array(real.length);
  milestones[constants['NODE_PERFORMANCE_MILESTONE_TIME_ORIGIN_TIMESTAMP'] as number] =
    clock.readWallUs() - clock.monoUs;
  return { milestones, now: () => clock.readMonoUs() / 1_000, setupObservers: ignore };
}

export const processBindings: Makers = {
  config: () => ({ hasInspector: false, hasTracing: false, getDefaultLocale: () => 'en-US' }),
  diagnostics_channel: () => ({
    linkNativeChannel: ignore,
    notifyChannelActive: ignore,
    notifyChannelInactive: ignore,
  }),
  errors: (runtime) => ({
    ...lent(runtime, 'errors', ['noSideEffectsToString']),
    triggerUncaughtException: (error: unknown, isRejection: boolean) => runtime.uncaught(error, isRejection),
  }),
  options: () => ({
    getCLIOptionsValues: () => (defaultOptions ??= optionsWithoutFlags()),
    getEmbedderOptions: () => ({}),
  }),
  performance,
  process_methods: processMethods,
  trace_events: () => ({ getCategoryEnabledBuffer: () => [0], trace: ignore, available: false }),
};

function globalConsole({ library, process }: Runtime): object {
  const console = library.require<Record<symbol, (process: object) => void>>('internal/console/global');
  const { kBindStreamsLazy } = library.require<Record<string, symbol>>('internal/console/constructor');
  console[kBindStreamsLazy!]!(process);
  return console;
}

function debugLog({ library, process }: Runtime): object {
  const module = library.original<{ initializeDebugEnv(sections?: string): void }>('internal/util/debuglog');
  module.initializeDebugEnv(process.env['NODE_DEBUG']);
  return module;
}

export const processModules: Makers = {
  // `listen` asks this module whether it runs in a worker. Node's own would load all of child_process.
  cluster: (runtime) => {
    const EventEmitter = runtime.library.require<new () => object>('events');
    const fork = runtime.realm.own(() => runtime.refuse('child processes (cluster.fork)'), 'fork');
    return Object.assign(new EventEmitter(), { isPrimary: true, isMaster: true, isWorker: false, fork });
  },
  console: globalConsole,
  'internal/bootstrap/realm': () => ({ BuiltinModule: realModule('internal/bootstrap/realm')['BuiltinModule'] }),
  'internal/util/debuglog': debugLog,
  process: ({ process }) => process,
};
