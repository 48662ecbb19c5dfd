/** Guards the memory of WebAssembly, which the jobs of all nodes in one process use in turns. */
import type { BackendWasm } from '@tensorflow/tfjs-backend-wasm';
import * as tf from '@tensorflow/tfjs-core';

/** The addresses of WebAssembly have 32 bits. */
const heapBytesMax = 2 ** 32;

function refuseSize(shape: readonly number[]): never {
  throw new RangeError(
    `TensorFlow.js has no room for a tensor of the shape [${shape.join(', ')}] in its at most 4 GiB: use smaller batches`,
  );
}

/**
 * Makes every new tensor begin as zeros, and refuses one that has no place. What a kernel leaves unwritten would
 * otherwise hold the numbers of a freed tensor, such as the rows of another device.
 */
export function guardHeap(backend: BackendWasm): void {
  const move = backend.move.bind(backend);
  backend.move = (dataId, values, shape, dtype, refCount) => {
    if (!shape.every((side) => Number.isInteger(side) && side >= 0)) {
      throw new RangeError(`the result would have the shape [${shape.join(', ')}]: check the sizes that you gave`);
    }
    if (dtype === 'string') return move(dataId, values, shape, dtype, refCount);
    if (tf.util.sizeFromShape(shape) * tf.util.bytesPerElement(dtype) >= heapBytesMax) refuseSize(shape);
    move(dataId, null, shape, dtype, refCount);
    // The library would write a tensor that does not fit to the address 0, and so over the other tensors.
    if (backend.getMemoryOffset(dataId) === 0) {
      backend.disposeData(dataId, true);
      refuseSize(shape);
    }
    const place = backend.typedArrayFromHeap({ dataId, shape, dtype });
    const given = (values ?? []) as ArrayLike<number>;
    place.set(given);
    place.fill(0, given.length);
  };
}

/** The numbers of a tensor, without a copy. The next tensor that is made may invalidate the view. */
export const viewOf = (tensor: tf.TensorInfo): tf.TypedArray =>
  (tf.backend() as BackendWasm).typedArrayFromHeap(tensor);

/** Whether a tensor of float32 holds neither NaN nor an infinity. */
export function isFiniteThroughout(tensor: tf.TensorInfo): boolean {
  const values = viewOf(tensor);
  for (let place = 0; place < values.length; place += 1) if (!Number.isFinite(values[place])) return false;
  return true;
}

export const hasNaN = (tensor: tf.TensorInfo): boolean =>
  tensor.dtype === 'float32' && !isFiniteThroughout(tensor) && viewOf(tensor).includes(NaN);
