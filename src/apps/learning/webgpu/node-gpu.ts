/** WebGPU in Node, from the optional package webgpu (Dawn). Only the process of a device loads it. */
import { createRequire } from 'node:module';
import { DeviceFailure } from '../../../ml/backend.ts';

/** This reference is kept because Node crashes if the object is garbage-collected while one of its devices lives. */
let gpu: GPU | undefined;

/** Loads WebGPU for Node.js once. Throws `DeviceFailure` if the package is absent, or has no build for this machine. */
export function gpuOfNode(): GPU {
  try {
    return (gpu ??= (createRequire(import.meta.url)('webgpu') as { create(options: string[]): GPU }).create([]));
  } catch (error) {
    const [reason] = (error as Error).message.split('\n');
    throw new DeviceFailure(
      `the optional package webgpu cannot be loaded (${reason}): install it with "npm install webgpu"`,
    );
  }
}
