/** tfjs on its WebAssembly backend, with SIMD and one thread: the reference that the kernels are compared with. */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { setWasmPaths } from '@tensorflow/tfjs-backend-wasm';
import * as tf from '@tensorflow/tfjs-core';

let started: Promise<void> | undefined;

/** To be awaited before the first tensor is made. */
export function startTensorLibrary(): Promise<void> {
  return (started ??= start());
}

async function start(): Promise<void> {
  tf.env().set('WASM_HAS_MULTITHREAD_SUPPORT', false);
  setWasmPaths(`${dirname(createRequire(import.meta.url).resolve('@tensorflow/tfjs-backend-wasm'))}/`);
  if (!(await tf.setBackend('wasm'))) {
    throw new Error('the WebAssembly backend of tfjs did not start: run "npm ci" again');
  }
}
