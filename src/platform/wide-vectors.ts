/**
 * Compiles one WebAssembly module with V8's pass that joins pairs of 128-bit operations into AVX2 instructions.
 *
 * Each lane computes what it did before, so results keep their bits. V8 calls the pass experimental. It is therefore
 * used only in the version whose results test/platform/wide-vectors.test.ts has compared.
 *
 * `node --no-experimental-wasm-revectorize bin/orrery.mjs …` turns the pass off.
 */
import { setFlagsFromString } from 'node:v8';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { setWideCompiler } from '../kernel/compiling/web-assembly.ts';
import { wasmFlags } from './own-processes.ts';

const testedV8 = '14.6.';

/**
 * All functions are optimised at once, so that the flags can be reset: V8 rejects cached code under other flags.
 *
 * The mask names a module's first 32 functions, and later ones would stay unoptimised for a while and get no wide vectors.
 * `--no-liftoff` has no such limit, but V8 aborts under it, also in a thread that is optimising another module just then.
 */
const wideFlags = '--experimental-wasm-revectorize --wasm-tier-mask-for-testing=-1 --no-wasm-lazy-compilation';
const defaultFlags = '--no-experimental-wasm-revectorize --wasm-tier-mask-for-testing=0 --wasm-lazy-compilation';

/** V8 reuses the code of a module with the same bytes, however that was compiled. */
const emptyCustomSection = Uint8Array.of(0, 1, 0);

/** Flags hold for the whole process, so threads take turns. Each inherits this lock from the one that started it. */
const lockName = 'orrery: flags of V8';
const lock = (getEnvironmentData(lockName) as Int32Array | undefined) ?? new Int32Array(new SharedArrayBuffer(4));
setEnvironmentData(lockName, lock);

/** A thread that is terminated while it compiles never frees the lock, so another takes it over after this time. */
const lockWaitMsMax = 10_000;

function takeLock(): void {
  while (Atomics.exchange(lock, 0, 1) === 1) {
    if (Atomics.wait(lock, 0, 1, lockWaitMsMax) === 'timed-out') return;
  }
}

function freeLock(): void {
  Atomics.store(lock, 0, 0);
  Atomics.notify(lock, 0);
}

/** The compiled module; undefined on other engines, and where the user has chosen how WebAssembly is compiled. */
export function compileWide(base64: string): WebAssembly.Module | undefined {
  if (process.arch !== 'x64' || !process.versions.v8.startsWith(testedV8)) return undefined;
  if (wasmFlags.length > 0) return undefined;
  const bytes = Buffer.concat([Buffer.from(base64, 'base64'), emptyCustomSection]);
  if (typeof WebAssembly !== 'object' || !WebAssembly.validate(bytes)) return undefined;
  takeLock();
  setFlagsFromString(wideFlags);
  try {
    return new WebAssembly.Module(bytes);
  } finally {
    setFlagsFromString(defaultFlags);
    freeLock();
  }
}

/** Gives wide vectors to the kernels that this thread has not used yet. Each module is compiled at its first use. */
export function enableWideVectors(): void {
  setWideCompiler(compileWide);
}
