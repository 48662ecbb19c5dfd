/**
 * The compute backend for neural networks: the WebAssembly kernels of tools/assembly/, which are embedded in the
 * source.
 *
 * Kernels are single-threaded and use SIMD but not relaxed SIMD, so results are bit-identical on every machine. There
 * is no fallback: without WebAssembly SIMD, starting the backend fails with an explanation.
 */
import { BackendUnavailable } from '../kernel/node/tasks.ts';
import { kernelsRunHere, useDenseModule } from './training/kernel-memory.ts';

/**
 * A tag that identifies the floating-point implementation; results under different tags are never compared bit for bit.
 * Version 1 of each part is bit-identical to tfjs 4.22.0. A test pins the bits that the tag stands for.
 */
export const numerics = 'dense 1, convolution 2, wasm simd, one thread';

/** The tag of training through WebGPU. Its bits depend on the device, so its results are never cached or compared. */
export const webGpuNumerics = 'webgpu-f32-1';

/** A WebGPU device could not do what it was given. The message says why, as the end of a sentence. */
export class DeviceFailure extends Error {
  static override readonly name = 'DeviceFailure';
  override readonly name = 'DeviceFailure';
}

/** Rejects with `BackendUnavailable` where the kernels cannot run. `denseModule` is `denseKernels`, compiled. */
export async function startBackend(denseModule?: WebAssembly.Module): Promise<void> {
  if (denseModule !== undefined) useDenseModule(denseModule);
  if (kernelsRunHere()) return;
  throw new BackendUnavailable(
    'this machine or JavaScript engine has no WebAssembly SIMD, which training needs (x86-64 with SSE4.1, or ' +
      'arm64, and Node 26 or later): use another machine, or set training.model to bowl, which needs none',
  );
}
