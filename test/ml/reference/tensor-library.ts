/** tfjs on its WebAssembly backend, with SIMD and one thread: the reference that the kernels are compared with. */
export { startTfjs as startTensorLibrary } from '../../../src/apps/learning/tfjs/backend.ts';
