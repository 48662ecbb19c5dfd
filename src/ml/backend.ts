/**
 * What computes networks: the WebAssembly kernels of the folder assembly, whose code is part of the source.
 *
 * One thread a kernel, SIMD required, no relaxed SIMD, so that the same bits come out on every machine.
 * There is no fall-back: a machine without WebAssembly SIMD is told so.
 */
import { kernelsRunHere } from './training/kernel-memory.ts';

/**
 * Names what computes the floating-point numbers; results under different tags are never compared bit for bit.
 * Version 1 of each part has the bits of tfjs 4.22.0. The tag keys cached results, and is in no trace or message.
 */
export const numerics = 'dense 1, convolution 2, wasm simd, one thread';

/** This machine or installation cannot compute; the message says what to do. */
export class BackendUnavailable extends Error {
  static override readonly name = 'BackendUnavailable';
  override readonly name = 'BackendUnavailable';
}

/** Rejects with `BackendUnavailable` where the kernels cannot run. */
export async function startBackend(): Promise<void> {
  if (kernelsRunHere()) return;
  throw new BackendUnavailable(
    'this machine or JavaScript engine has no WebAssembly SIMD, which training needs (x86-64 with SSE4.1, or ' +
      'arm64, and Node 20 or later): use another machine, or set training.model to quadratic, which needs none',
  );
}
