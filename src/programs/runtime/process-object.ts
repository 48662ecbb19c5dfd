/** The `process` of a program. */
import { fileMethods } from '../bindings/files/process.ts';
import { commandOf, fillVariables } from '../placeholders.ts';
import { isImage, programFolder, type Start } from '../program.ts';
import { ignore, owned, refuser } from './binding.ts';
import { defineLazy } from './globals.ts';
import { refusals } from './refusals.ts';
import type { Runtime } from './runtime.ts';
import { inputStream, outputStream } from './standard-streams.ts';

type Method = (...given: never[]) => unknown;

const features = {
  inspector: false,
  debug: false,
  uv: true,
  ipv6: true,
  tls: true,
  tls_alpn: true,
  tls_sni: true,
  tls_ocsp: true,
  openssl_is_boringssl: false,
  require_module: true,
  typescript: 'strip',
};

function findStart({ step, program: { bundle } }: Runtime): Partial<Start> {
  return step ?? (isImage(bundle) ? bundle.start : {});
}

/** The role's variables override those of the start script. */
function listVariables(runtime: Runtime): Record<string, string> {
  const { identity } = runtime.machine;
  const { env } = commandOf(runtime.program.options, identity);
  const { folder = programFolder, env: written = {} } = findStart(runtime);
  const usual = { HOME: '/root', HOSTNAME: identity.self, PATH: '/usr/bin:/bin', PWD: folder };
  const scriptVariables = Object.entries(written).map(
    ([name, text]) => [name, fillVariables(text, { ...usual, ...env })] as const,
  );
  return { ...usual, ...Object.fromEntries(scriptVariables), ...env };
}

function factsOf(runtime: Runtime): object {
  const { program, machine, step } = runtime;
  const args = step === undefined ? commandOf(program.options, machine.identity).args : [];
  const scriptArguments = (findStart(runtime).args ?? []).flatMap((text) => {
    const filled = fillVariables(text, listVariables(runtime));
    return filled === '' && text !== '' ? [] : [filled];
  });
  return {
    title: 'node',
    argv0: 'node',
    execPath: '/usr/bin/node',
    execArgv: [],
    argv: ['/usr/bin/node', (step ?? program.bundle).main, ...scriptArguments, ...args],
    pid: 1,
    ppid: 0,
    debugPort: 9_229,
    platform: 'linux',
    arch: 'x64',
    version: process.version,
    versions: { ...process.versions },
    release: { name: 'node' },
    features: { ...features },
    config: { target_defaults: {}, variables: {} },
    moduleLoadList: [],
    sourceMapsEnabled: false,
    domain: null,
    _exiting: false,
  };
}

/** Creates a program's `process.env`. As in Node, every value that is assigned to it becomes text. */
function environmentOf(runtime: Runtime): object {
  const { realm } = runtime;
  const variables = realm.adopt(listVariables(runtime));
  const set = (_: object, name: string, value: unknown): boolean => Reflect.set(variables, name, `${value as string}`);
  const shown = realm.lend(() => Object.fromEntries(Object.entries(variables)));
  Object.defineProperty(variables, Symbol.for('nodejs.util.inspect.custom'), { value: shown });
  return new Proxy(variables, { set, defineProperty: (_, name: string, { value }) => set(_, name, value) });
}

/** Old packages read limits and constants from these. ioredis-mock loads a package that asks for `tty_wrap`. */
const openBindings = new Set(['buffer', 'config', 'constants', 'uv', 'tty_wrap']);

/** Tells the listeners of `exit`, unless they have been told. */
export function announceExit(process: NodeJS.Process): void {
  if (Reflect.get(process, '_exiting') === true) return;
  Reflect.set(process, '_exiting', true);
  process.emit('exit', exitCodeOf(process));
}

export const exitCodeOf = (process: NodeJS.Process): number => Number(process.exitCode ?? 0);

function methodsOf(runtime: Runtime): Record<string, Method> {
  const { library, machine, process } = runtime;
  return {
    ...fileMethods(runtime),
    uptime: () => machine.clock.readMonoUs() / 1e6,
    getBuiltinModule: (name: string) => library.builtIn(name),
    binding(name: string): unknown {
      if (openBindings.has(name)) return library.binding(name);
      throw new Error(`No such module: ${name}`);
    },
    openStdin: () => process.stdin.resume(),
    abort: () => runtime.signal('SIGABRT'),
    reallyExit: (code: number | string) => runtime.exit(Number(code)),
    exit(...code: [number?]) {
      if (code.length > 0) process.exitCode = code[0];
      announceExit(process);
      runtime.exit(exitCodeOf(process));
    },
  };
}

/** These need nothing but a fixed answer. */
const answers: Readonly<Record<string, () => unknown>> = {
  'getuid geteuid getgid getegid': () => 0,
  getgroups: () => [0],
  'setuid seteuid setgid setegid setgroups initgroups setSourceMapsEnabled': ignore,
  'getActiveResourcesInfo _getActiveHandles _getActiveRequests': () => [],
};

const wrappedByNode = '_rawDebug cpuUsage threadCpuUsage resourceUsage memoryUsage kill execve';

function defineLazyMembers(runtime: Runtime): void {
  const { realm, library, machine, process } = runtime;
  const lazy = (names: string, make: (name: string) => unknown): void => {
    for (const name of names.split(' ')) defineLazy(process, name, () => make(name), true);
  };
  const perThread = (): Record<string, (binding?: object) => Record<string, unknown>> =>
    library.require('internal/process/per_thread');
  lazy('stdout', () => outputStream(runtime, machine.stdout, 1));
  lazy('stderr', () => outputStream(runtime, machine.stderr, 2));
  lazy('stdin', () => inputStream(runtime));
  lazy('hrtime', () => Object.assign(perThread()['hrtime']!, { bigint: perThread()['hrtimeBigInt'] }));
  lazy('ref unref', (name) => perThread()[name]);
  lazy(wrappedByNode, (name) => perThread()['wrapProcessMethods']!(library.binding('process_methods'))[name]);
  lazy('_kill availableMemory constrainedMemory', (name) => library.binding('process_methods')[name]);
  lazy('emitWarning', (name) => library.require('internal/process/warning')[name]);
  lazy('report', (name) => library.require('internal/process/report')[name]);
  lazy('finalization', () =>
    library.require<Record<string, Method>>('internal/process/finalization')['createFinalization']!(),
  );
  lazy('allowedNodeEnvironmentFlags', () => realm.adopt(new Set()));
  lazy('dlopen', (name) => refuser(runtime, name, refusals.addons));
  for (const [names, answer] of Object.entries(answers)) lazy(names, (name) => realm.lend(answer, name));
}

function defineExitCode({ library, realm, process }: Runtime): void {
  let exitCode: unknown;
  const set = (code: unknown): void => {
    const isNumeral = typeof code === 'string' && code !== '' && !Number.isNaN(Number(code));
    const value = isNumeral ? Number(code) : (code ?? undefined);
    type Validators = { validateInteger(value: unknown, name: string): void };
    if (value !== undefined) library.require<Validators>('internal/validators').validateInteger(value, 'code');
    exitCode = value;
  };
  Object.defineProperty(process, 'exitCode', { get: realm.own(() => exitCode), set: realm.own(set), enumerable: true });
}

export function fillProcess(runtime: Runtime): void {
  const { realm, library, process } = runtime;
  Object.assign(process, realm.adopt(factsOf(runtime)), { env: environmentOf(runtime) });
  Object.assign(process, owned(runtime, methodsOf(runtime)));
  defineExitCode(runtime);
  defineLazyMembers(runtime);
  Object.defineProperty(process, Symbol.toStringTag, { value: 'process', writable: true });
  const EventEmitter = library.require<new () => object>('events');
  Object.setPrototypeOf(process, Object.create(EventEmitter.prototype as object) as object);
  Reflect.apply(EventEmitter, process, []);
  const warnings = (): { onWarning(warning: Error): void } => library.require('internal/process/warning');
  process.on(
    'warning',
    realm.own((warning: Error) => warnings().onWarning(warning), 'onWarning'),
  );
}
