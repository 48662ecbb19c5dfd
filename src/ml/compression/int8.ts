/**
 * int8: each block of 1,024 coordinates is its greatest magnitude / 127 as float32, and a signed byte for each
 * coordinate. Rounding is stochastic, and so unbiased (Gupta et al. 2015, "Deep Learning with Limited Numerical
 * Precision").
 */
import { magnitudeBitsMax, refuseUnfit, scaleAt, viewOf, type Codec } from './vectors.ts';
import { blockLength, workspace } from './workspace.ts';

/** A block whose values all lie below 2^−100 is sent as zeros, because the inverse of its scale could overflow. */
const magnitudeBitsMin = 0x0d80_0000;

const oneWord = new DataView(new ArrayBuffer(4));

export const int8: Codec = {
  bytesOf: (length) => length + 4 * Math.ceil(length / blockLength),

  encode(vector, counter, into) {
    const { kernels, values, levels } = workspace();
    const view = viewOf(into);
    for (let first = 0, offset = 0; first < vector.length; first += blockLength, offset += 4 + blockLength) {
      const count = Math.min(blockLength, vector.length - first);
      values.set(vector.subarray(first, first + count));
      values.fill(0, count);
      const bits = kernels.greatestMagnitudeBits(0, blockLength);
      if (bits >= magnitudeBitsMax) refuseUnfit(vector);
      if (bits < magnitudeBitsMin) continue;
      oneWord.setInt32(0, bits);
      const greatest = oneWord.getFloat32(0);
      view.setFloat32(offset, greatest / 127, true);
      kernels.quantise(0, blockLength, 127 / greatest, (counter + first) | 0, levels.byteOffset);
      into.set(levels.subarray(0, count), offset + 4);
    }
  },

  addDecoded(bytes, factor, into) {
    const { kernels, values, others, levels } = workspace();
    const view = viewOf(bytes);
    for (let first = 0, offset = 0; first < into.length; first += blockLength, offset += 4 + blockLength) {
      const count = Math.min(blockLength, into.length - first);
      levels.set(bytes.subarray(offset + 4, offset + 4 + count));
      kernels.dequantise(levels.byteOffset, blockLength, factor * scaleAt(view, offset, 128), others.byteOffset);
      values.set(into.subarray(first, first + count));
      kernels.add(0, others.byteOffset, blockLength);
      into.set(values.subarray(0, count), first);
    }
  },
};
