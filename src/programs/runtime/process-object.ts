/** The `process` of a program. */
import type Stream from 'node:stream';
import { fileMethods } from '../bindings/files/process.ts';
import type { Printer } from '../machine/printer.ts';
import { commandOf } from '../placeholders.ts';
import { programFolder } from '../program.ts';
import { defineLazy } from './globals.ts';
import type { Runtime } from './runtime.ts';

function factsOf({ program, machine }: Runtime): object {
  const { args, env } = commandOf(program.options, machine.identity);
  return {
    title: 'node',
    argv0: 'node',
    execPath: '/usr/bin/node',
    execArgv: [],
    argv: ['/usr/bin/node', program.bundle.main, ...args],
    env: { HOME: '/root', HOSTNAME: machine.identity.self, PWD: programFolder, ...env },
    pid: 1,
    ppid: 0,
    platform: 'linux',
    arch: 'x64',
    version: process.version,
    versions: { ...process.versions },
    release: { name: 'node' },
    features: { inspector: false, ipv6: true, tls: true, uv: true },
    config: { variables: {} },
    domain: null,
    exitCode: undefined,
    _exiting: false,
  };
}

function methodsOf(runtime: Runtime): Record<string, (...given: never[]) => unknown> {
  const { library, machine, process } = runtime;
  return {
    ...fileMethods(runtime),
    uptime: () => machine.clock.readMonoUs() / 1e6,
    getBuiltinModule: (name: string) => library.builtIn(name),
    reallyExit: (code: number | string) => runtime.exit(Number(code)),
    emitWarning: (...given: never[]) =>
      Reflect.apply(library.require<NodeJS.Process>('internal/process/warning').emitWarning, process, given) as void,
    exit(code?: number) {
      if (code !== undefined) process.exitCode = code;
      if (Reflect.get(process, '_exiting') !== true) {
        Reflect.set(process, '_exiting', true);
        process.emit('exit', Number(process.exitCode ?? 0));
      }
      runtime.exit(Number(process.exitCode ?? 0));
    },
  };
}

function outputStream(runtime: Runtime, printer: Printer, fd: number): object {
  const { Writable } = runtime.library.require<typeof Stream>('stream');
  const write = (chunk: string | Uint8Array, encoding: BufferEncoding, done: () => void): void => {
    const isEncoded = typeof chunk === 'string' && encoding !== 'utf8';
    if (!runtime.hasEnded) printer.write(isEncoded ? Buffer.from(chunk, encoding) : chunk);
    done();
  };
  return Object.assign(new Writable({ decodeStrings: false, write }), { fd, _isStdio: true });
}

export function fillProcess(runtime: Runtime): void {
  const { realm, library, machine, process } = runtime;
  Object.assign(process, realm.adopt(factsOf(runtime)));
  for (const [name, call] of Object.entries(methodsOf(runtime))) Reflect.set(process, name, realm.lend(call, name));
  Object.defineProperty(process, Symbol.toStringTag, { value: 'process', writable: true });
  const EventEmitter = library.require<new () => object>('events');
  Object.setPrototypeOf(process, EventEmitter.prototype as object);
  Reflect.apply(EventEmitter, process, []);
  const lazy = (name: string, make: () => unknown): void => defineLazy(process, name, make, true);
  lazy('stdout', () => outputStream(runtime, machine.stdout, 1));
  lazy('stderr', () => outputStream(runtime, machine.stderr, 2));
  lazy('stdin', () => library.require<typeof Stream>('stream').Readable.from(realm.adopt([])));
  lazy('hrtime', () => {
    const { hrtime, hrtimeBigInt } = library.require<Record<string, object>>('internal/process/per_thread');
    return Object.assign(hrtime!, { bigint: hrtimeBigInt });
  });
}
