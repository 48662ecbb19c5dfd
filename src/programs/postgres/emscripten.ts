/**
 * Starts the WebAssembly programs of PGlite, `postgres` and `initdb`, inside one step.
 *
 * PGlite's own class starts asynchronously, and reads the real clock. So its Emscripten loader is evaluated here without
 * `async` and `await`, and with other globals. This relies on the exact version of PGlite that package.json names.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { compileFunction } from 'node:vm';
import { assert } from '../../kernel/assert.ts';
import type { MemoryFiles } from './memory-files.ts';
import { refuseSymbol } from './unsupported.ts';

/** All that a program learns of the world, and its standard error. */
export interface Surroundings {
  wallUs(): number;
  randomBytes(count: number): Uint8Array;
  print(line: string): void;
}

/** A function of C. Pointers are numbers. */
export type CFunction = (...args: number[]) => number;

/** A started program, as Emscripten presents it. The name of a C function begins with an underscore. */
export interface Instance extends MemoryFiles {
  readonly [name: `_${string}`]: CFunction;
  readonly HEAPU8: Uint8Array;
  readonly ENV: Record<string, string>;
  readonly PROXYFS: object;
  readonly exports: WebAssembly.Exports;
  callMain(args: string[]): number;
  addFunction(call: (...args: number[]) => number | void, signature: string): number;
  stackSave(): number;
  stackRestore(pointer: number): void;
  getValue(pointer: number, type: 'i32' | 'double'): number;
  setValue(pointer: number, value: number | bigint, type: 'i32' | 'i64'): void;
  UTF8ToString(pointer: number, bytesMax?: number): string;
  stringToNewUTF8(text: string): number;
}

type ProgramName = 'pglite' | 'initdb';
type Loader = (globals: object, date: object, crypto: object) => (options: object) => Instance;

/** The folder with PGlite's programs and extensions. */
export const pgliteFolder = dirname(createRequire(import.meta.url).resolve('@electric-sql/pglite'));
export const pgliteVersion: string = JSON.parse(readFileSync(join(pgliteFolder, '../package.json'), 'utf8')).version;
/** PostgreSQL's data directory among the files of an instance. */
export const dataFolder = '/pglite/data';

/** The message for a PGlite whose code is not as expected. */
export const otherVersion = 'the installed PGlite is not the version that Orrery depends on';
const firstMemoryBytes = 32 * 1024 * 1024;

const environment = {
  HOME: '/pglite',
  USER: 'postgres',
  PGDATA: dataFolder,
  LANG: 'C.UTF-8',
  TZ: 'UTC',
  ICU_DATA: '/pglite/icu',
};

/** Gives files their times, which PostgreSQL does not use. */
class FileDate extends Date {
  constructor(timeMs = 0) {
    super(timeMs);
  }

  static override now = (): number => 0;
}

const compiled = new Map<ProgramName, { load: Loader; module: WebAssembly.Module }>();
let sharedFiles: ArrayBuffer | undefined;

/**
 * `postgres` asks for 128 MiB at its start, and uses a fifth. V8 answers each such memory with a full collection, so the
 * minimum of its import is lowered from 2,048 pages to 512. The memory still grows on demand.
 */
function readBinary(name: ProgramName): Uint8Array<ArrayBuffer> {
  const bytes = readFileSync(join(pgliteFolder, `${name}.wasm`));
  if (name === 'initdb') return bytes;
  const offset = bytes.indexOf('memory\x02\x01\x80\x10', 0, 'latin1');
  assert(offset > 0, otherVersion);
  bytes.write('memory\x02\x01\x80\x04', offset, 'latin1');
  return bytes;
}

/** Compiles a program, once in each thread. */
export function compileProgram(name: ProgramName): { load: Loader; module: WebAssembly.Module } {
  const known = compiled.get(name);
  if (known !== undefined) return known;

  const source = readFileSync(join(pgliteFolder, `${name}.js`), 'utf8');
  const promised = /new Promise\(resolve=>\{instantiateWasm\(info,.*?\)\}\)/u;
  assert(promised.test(source), otherVersion);
  const body = source
    .replace(promised, 'instantiateWasm(info,receiveInstance)')
    .replaceAll(';await async function', ';void function')
    .replaceAll(/\b(?:async|await)\b/gu, ' ')
    .replaceAll('import.meta.url', '""')
    // A step may not call Math.pow.
    .replace('Math.pow(2,', '(1<<')
    .replace('resolved||=resolveSymbol(prop)', '$&??globalThis.refuseSymbol(prop)')
    .replace('export default', 'return');

  const load = compileFunction(body, ['globalThis', 'Date', 'crypto']) as Loader;
  const module = new WebAssembly.Module(readBinary(name));
  sharedFiles ??= new Uint8Array(readFileSync(join(pgliteFolder, 'pglite.data'))).buffer;
  compiled.set(name, { load, module });
  return { load, module };
}

/** The system calls that would read the real clock or time zone, or set a real timer. */
function clockCalls(instance: Instance, original: WebAssembly.ModuleImports, world: Surroundings): object {
  let spinMs = 0;
  return {
    emscripten_date_now: () => world.wallUs() / 1_000,
    // Only `usleep` reads this clock, in a busy wait.
    emscripten_get_now: () => ++spinMs,
    clock_time_get(_clock: number, _precision: bigint, result: number) {
      new DataView(instance.HEAPU8.buffer).setBigInt64(result, BigInt(Math.floor(world.wallUs())) * 1_000n, true);
      return 0;
    },
    _localtime_js: original['_gmtime_js'] ?? original['_localtime_js'],
    _tzset_js: () => 0,
    _setitimer_js: () => 0,
  };
}

/** A new instance, whose `main` has not run. `calls` replace system calls. */
export function instantiate(name: ProgramName, world: Surroundings, calls: Record<string, CFunction> = {}): Instance {
  const { load, module } = compileProgram(name);
  const options = {
    thisProgram: `/pglite/bin/${name === 'pglite' ? 'postgres' : name}`,
    ...(name === 'pglite' && { INITIAL_MEMORY: firstMemoryBytes }),
    noExitRuntime: true,
    stdin: () => null,
    print: () => {},
    printErr: (line: string) => world.print(line),
    getPreloadedPackage: () => sharedFiles,
    preRun: [({ ENV }: Instance) => Object.assign(ENV, environment)],
    instantiateWasm(imports: WebAssembly.Imports, receive: (...parts: object[]) => object): object {
      // Emscripten turns the options into the instance.
      Object.assign(imports['env']!, clockCalls(options as unknown as Instance, imports['env']!, world), calls);
      const made = new WebAssembly.Instance(module, imports);
      Object.assign(options, { exports: made.exports });
      return receive(made, module);
    },
  };

  const crypto = { getRandomValues: (view: Uint8Array) => view.set(world.randomBytes(view.length)) };
  return load({ TextDecoder, refuseSymbol }, FileDate, crypto)(options);
}
