/**
 * One instance of SQLite's own WebAssembly build, with its memory. The JavaScript of that package is not used: it
 * starts asynchronously, and reads the real clock.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { runOutsideStep } from '../../host/tripwires.ts';
import { programLimits } from '../limits.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { TimeZone } from '../runtime/time-zone.ts';

/** An address in the memory; 0 is C's NULL. */
export type Pointer = number;

/** The parameters and the result of a C function: `i` has 32 bits and `j` 64. For example, `ij:i`, or `i:` for void. */
export type Signature = `${string}:${'i' | ''}`;

type Callback = (...given: never[]) => unknown;

export const pointerBytes = 4;
const pageBytes = 65_536;
/** The build asks for 8 MiB. The system provides only the pages that are touched. */
const initialPages = 128;
const pagesMax = programLimits.sqliteMemoryBytesMax / pageBytes;

let sqliteModule: WebAssembly.Module | undefined;
const adapters = new Map<Signature, WebAssembly.Module>();

function compileSqlite(): WebAssembly.Module {
  const path = createRequire(import.meta.url).resolve('@sqlite.org/sqlite-wasm/sqlite3.wasm');
  return new WebAssembly.Module(readFileSync(path));
}

/** A table takes only WebAssembly functions, so this module imports a function as `f.f` and exports it as `f`. */
function compileAdapter(signature: Signature): WebAssembly.Module {
  const prefixWithLength = (bytes: number[]): number[] => [bytes.length, ...bytes];
  const types = signature
    .split(':')
    .flatMap((part) => prefixWithLength(Array.from(part, (type) => (type === 'j' ? 0x7e : 0x7f))));
  const name = prefixWithLength(['f'.charCodeAt(0)]);

  const header = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  const typeSection = [1, ...prefixWithLength([1, 0x60, ...types])];
  const importSection = [2, ...prefixWithLength([1, ...name, ...name, 0, 0])];
  const exportSection = [7, ...prefixWithLength([1, ...name, 0, 0])];
  return new WebAssembly.Module(Uint8Array.of(...header, ...typeSection, ...importSection, ...exportSection));
}

/** Calls C functions, and moves data in and out of their memory. */
export class Wasm {
  /** All the memory. It is replaced when the memory grows, so no view of it may be kept over a call. */
  heap: Buffer;
  readonly #memory = new WebAssembly.Memory({ initial: initialPages, maximum: pagesMax });
  readonly #exports: WebAssembly.Exports;
  readonly #runtime: Runtime;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.heap = Buffer.from(this.#memory.buffer);
    // Reading a real file may read the real clock: graceful-fs, which test runners load, does so in `closeSync`.
    sqliteModule ??= runOutsideStep(compileSqlite);
    this.#exports = new WebAssembly.Instance(sqliteModule, this.#imports(sqliteModule)).exports;
    this.call('__wasm_call_ctors');
  }

  /** Only SQLite's own file systems make system calls. */
  #imports(module: WebAssembly.Module): WebAssembly.Imports {
    const zone = new TimeZone(this.#runtime);
    const refuse = (): never => this.#runtime.refuse('this VFS of SQLite', 'leave `vfs` out of the URI');
    const env = {
      ...Object.fromEntries(WebAssembly.Module.imports(module).map(({ name }) => [name, refuse])),
      memory: this.#memory,
      emscripten_get_heap_max: () => programLimits.sqliteMemoryBytesMax,
      emscripten_resize_heap: (sizeBytes: number) => this.#grow(sizeBytes >>> 0),
      environ_sizes_get: (count: Pointer, size: Pointer) => {
        this.writeInts(count, 0);
        this.writeInts(size, 0);
      },
      environ_get: () => 0,
      _tzset_js: () => 0,
      _localtime_js: (seconds: bigint, fields: Pointer) => {
        const timeMs = Number(seconds) * 1_000;
        const local = new Date(timeMs + zone.offsetMsAt(timeMs));
        const time = [local.getUTCSeconds(), local.getUTCMinutes(), local.getUTCHours()];
        this.writeInts(fields, ...time, local.getUTCDate(), local.getUTCMonth(), local.getUTCFullYear() - 1900);
      },
    };
    return { env, wasi_snapshot_preview1: env };
  }

  #grow(sizeBytes: number): boolean {
    const neededPages = Math.ceil(sizeBytes / pageBytes);
    if (neededPages > pagesMax) {
      const what = `more than ${programLimits.sqliteMemoryBytesMax / 2 ** 20} MiB of memory in SQLite`;
      this.#runtime.refuse(what, 'close unused connections, or test with less data');
    }

    const pages = this.heap.length / pageBytes;
    this.#memory.grow(Math.min(pagesMax, Math.max(neededPages, 2 * pages)) - pages);
    this.heap = Buffer.from(this.#memory.buffer);
    return true;
  }

  /** Calls a C function. Texts and bytes are copied into the memory for the time of the call. */
  call<Result = number>(name: string, ...given: (number | bigint | boolean | string | Uint8Array)[]): Result {
    const copies: Pointer[] = [];
    const values = given.map((value) => {
      if (typeof value !== 'string' && typeof value !== 'object') return value;
      copies.push(this.copyIn(value));
      return copies.at(-1);
    });
    const result = (this.#exports[name] as (...values: unknown[]) => Result)(...values);
    for (const copy of copies) this.free(copy);
    return result;
  }

  /** Calls a C function that returns a text which SQLite keeps. */
  callForText(name: string, ...given: (number | string)[]): string | null {
    return this.readText(this.call(name, ...given));
  }

  /** Gives `call` two addresses for outputs, and returns its result with what it left there. */
  withOutputs(call: (first: Pointer, second: Pointer) => number): [result: number, first: number, second: number] {
    const first = this.allocate(2 * pointerBytes);
    try {
      return [call(first, first + pointerBytes), this.readInt(first), this.readInt(first, 1)];
    } finally {
      this.free(first);
    }
  }

  /** Allocates bytes that are all zero. */
  allocate(sizeBytes: number): Pointer {
    const pointer = this.call('sqlite3_malloc', sizeBytes);
    if (pointer === 0) this.#runtime.refuse('a lack of memory in SQLite', 'set no `hard_heap_limit`');
    this.heap.fill(0, pointer, pointer + sizeBytes);
    return pointer;
  }

  free(pointer: Pointer): void {
    this.call('sqlite3_free', pointer);
  }

  /** Allocates a copy that is followed by a zero. */
  copyIn(value: string | Uint8Array): Pointer {
    const pointer = this.allocate(Buffer.byteLength(value) + 1);
    if (typeof value === 'string') this.heap.write(value, pointer);
    else this.heap.set(value, pointer);
    return pointer;
  }

  copyOut(pointer: Pointer, sizeBytes: number): Uint8Array {
    return new Uint8Array(this.heap.subarray(pointer, pointer + sizeBytes));
  }

  readText(pointer: Pointer): string | null {
    return pointer === 0 ? null : this.heap.toString('utf8', pointer, this.heap.indexOf(0, pointer));
  }

  /** Reads an item of an array of integers or pointers. */
  readInt(array: Pointer, index = 0): number {
    return this.heap.readInt32LE(array + index * pointerBytes);
  }

  writeInts(array: Pointer, ...values: number[]): void {
    for (const [index, value] of values.entries()) this.heap.writeInt32LE(value, array + index * pointerBytes);
  }

  /** Allocates a struct of integers and pointers, in the order of the keys. */
  allocateStruct(fields: Readonly<Record<string, number>>): Pointer {
    const values = Object.values(fields);
    const pointer = this.allocate(values.length * pointerBytes);
    this.writeInts(pointer, ...values);
    return pointer;
  }

  /** Makes a function pointer. A result of undefined becomes 0, which is SQLITE_OK. */
  addFunction(signature: Signature, callback: Callback): Pointer {
    if (!adapters.has(signature)) adapters.set(signature, compileAdapter(signature));
    const { exports } = new WebAssembly.Instance(adapters.get(signature)!, { f: { f: callback } });
    return (this.#exports['__indirect_function_table'] as WebAssembly.Table).grow(1, exports['f']);
  }
}
