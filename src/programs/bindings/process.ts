/** What a process knows of itself: options, clocks and errors. */
import { constants } from 'node:os';
import { errorNumber, ignore, lent, owned } from '../runtime/binding.ts';
import { realBinding, type Members } from '../runtime/internals.ts';
import { defaultLocale } from '../runtime/locale.ts';
import { refusals } from '../runtime/refusals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { hardware } from './os.ts';

interface RealOptions {
  getCLIOptionsValues(): Members;
  getCLIOptionsInfo(): { options: Map<string, { defaultIsTrue?: boolean }> };
}

/** Node does not say what the default of a number is. These are the ones that its library reads. */
const defaultNumbers = {
  '--max-http-header-size': 16_384,
  '--network-family-autoselection-attempt-timeout': 500,
  '--stack-trace-limit': 10,
  '--secure-heap': 0,
  '--heapsnapshot-near-heap-limit': 0,
};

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
  const defaults = Object.fromEntries(values.map(([name, value]) => [name, defaultOf(name, value)]));
  const { defaultCoreCipherList } = realBinding<{ crypto: Members }>('constants').crypto;
  return { ...defaults, ...defaultNumbers, '--tls-cipher-list': defaultCoreCipherList };
}

function processMethods(runtime: Runtime): object {
  const { realm, machine, process } = runtime;
  const hrtimeBuffer = new realm.global.Uint32Array(3);
  const nanoseconds = new BigUint64Array(hrtimeBuffer.buffer, 0, 1);
  const { residentBytes, heapBytes, usedHeapBytes, freeBytes } = hardware;
  const rare = owned(runtime, {
    memoryUsage: (into: Float64Array) => into.set([residentBytes, heapBytes, usedHeapBytes, 0, 0]),
    rss: () => residentBytes,
    availableMemory: () => freeBytes,
    constrainedMemory: () => 0,
    cpuUsage: (into: Float64Array) => readProcessorTime(runtime, into),
    threadCpuUsage: (into: Float64Array) => readProcessorTime(runtime, into),
    resourceUsage: (into: Float64Array) => into.set([0, 0, residentBytes / 1_024]),
    _rawDebug: (text: string) => void process.stderr.write(`${text}\n`),
    execve: () => runtime.refuse(...refusals.children),
    _kill(pid: number | string, number: number): number {
      if (Math.abs(Number(pid)) > process.pid) return errorNumber('ESRCH');
      const [name] = Object.entries(constants.signals).find(([, one]) => one === number) ?? [];
      if (name !== undefined) runtime.signal(name);
      return name === undefined && number !== 0 ? errorNumber('EINVAL') : 0;
    },
  });
  return {
    ...rare,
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

/** Processor time is a clock too, on which a program may wait. */
function readProcessorTime({ machine: { clock } }: Runtime, into: Float64Array): void {
  clock.spend(1);
  into.set([clock.busyUs, 0]);
}

const renamedImport = /\(0, import_(?:node_)?(\w+?)\d*\.(\w+)\)|\bimport_(?:node_)?(\w+?)\d*\.(\w+)/gu;

/** The line of a failed `assert.ok`, with the names of imports as they probably were before bundling. */
function assertedSource(error: object): object {
  type Errors = { getErrorSourcePositions(error: object): { sourceLine: string; startColumn: number } };
  const positions = realBinding<Errors>('errors').getErrorSourcePositions(error);
  const plain = (code: string): string =>
    code.replaceAll(renamedImport, (_, ...[a, b, module = a, name = b]: string[]) =>
      name === 'default' ? module! : name!,
    );
  const { sourceLine, startColumn } = positions;
  const around = [...sourceLine.matchAll(renamedImport)].find(
    ({ index, 0: { length } }) => index <= startColumn && startColumn <= index + length,
  );
  const before = sourceLine.slice(0, around?.index ?? startColumn);
  return { ...positions, sourceLine: plain(sourceLine), startColumn: plain(before).length };
}

/** Loaders of addons, such as that of better-sqlite3, ask a report for the C library. It has nothing else. */
const libraryReport = {
  getReport: () => JSON.stringify({ header: { glibcVersionRuntime: '2.36' }, sharedObjects: [] }),
  setExcludeNetwork: ignore,
};

/** The settings of `process.report` can be read, so that `process` can be printed. */
function reportSettings(): object {
  const getters = Object.keys(realBinding('report')).filter((name) => /^(?:get(?!Report)|should)/u.test(name));
  return Object.fromEntries(getters.map((name) => [name, () => false]));
}

export const processBindings: Makers = {
  config: () => ({ hasInspector: false, hasTracing: false, getDefaultLocale: () => defaultLocale }),
  diagnostics_channel: () => ({
    linkNativeChannel: ignore,
    notifyChannelActive: ignore,
    notifyChannelInactive: ignore,
  }),
  errors: (runtime) => ({
    ...lent(runtime, 'errors', ['noSideEffectsToString']),
    getErrorSourcePositions: assertedSource,
    triggerUncaughtException: (error: unknown, isRejection: boolean) => runtime.uncaught(error, isRejection),
  }),
  options: () => ({
    getCLIOptionsValues: () => (defaultOptions ??= optionsWithoutFlags()),
    getEmbedderOptions: () => ({}),
  }),
  process_methods: processMethods,
  report: () => ({ ...reportSettings(), ...libraryReport }),
  trace_events: () => ({ getCategoryEnabledBuffer: () => [0], trace: ignore, available: false }),
};

function globalConsole({ library, process, realm }: Runtime): object {
  const console = library.original<Record<symbol, (process: object) => void>>('internal/console/global');
  const { kBindStreamsLazy } = library.require<Record<string, symbol>>('internal/console/constructor');
  console[kBindStreamsLazy!]!(process);
  // V8 has these for debuggers.
  for (const name of ['profile', 'profileEnd', 'timeStamp']) Reflect.set(console, name, realm.own(ignore, name));
  return console;
}

function debugLog({ library, process }: Runtime): object {
  const module = library.original<{ initializeDebugEnv(sections?: string): void }>('internal/util/debuglog');
  module.initializeDebugEnv(process.env['NODE_DEBUG']);
  return module;
}

export const processModules: Makers = {
  'internal/console/global': globalConsole,
  'internal/util/debuglog': debugLog,
  process: ({ process }) => process,
};
