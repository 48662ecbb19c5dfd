/**
 * What all methods of compression share: their interface, the limit on values, and the noise of stochastic rounding.
 */

/** A vector cannot be compressed, or bytes are no compressed vector. */
export class CompressionRefused extends Error {
  static override readonly name = 'CompressionRefused';
  override readonly name = 'CompressionRefused';
}

export interface Codec {
  /** The size of every encoded vector of this length. */
  bytesOf(length: number): number;
  /** `into` has that size, and is zero. `counter` is that of the first coordinate, for `roundingNoise`. */
  encode(vector: Float32Array, counter: number, into: Uint8Array): void;
  /** Adds `factor` times the vector that `bytes` of that size stand for. */
  addDecoded(bytes: Uint8Array, factor: 1 | -1, into: Float32Array): void;
}

/** 2^64, which no value may reach, before compression or after it. Below it, no norm overflows. */
export const magnitudeMax = 18_446_744_073_709_551_616;
/** `magnitudeMax` as the bits of a float32. */
export const magnitudeBitsMax = 0x5f80_0000;

/** The error for a coordinate that is not finite, or too large to compress. */
export const unfit = (index: number, value: number): CompressionRefused =>
  new CompressionRefused(`coordinate ${index} is ${value}; expected a finite number of a magnitude below 2^64`);

/** Throws for the first value that is NaN or too large. */
export function refuseUnfit(vector: Float32Array): void {
  for (let index = 0; index < vector.length; index += 1) {
    if (!(Math.abs(vector[index]!) < magnitudeMax)) throw unfit(index, vector[index]!);
  }
}

export const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** The scale at the start of a block whose digits stand for at most `levelMax` times the scale. */
export function scaleAt(view: DataView, offset: number, levelMax: number): number {
  const scale = view.getFloat32(offset, true);
  if (scale >= 0 && scale * levelMax < magnitudeMax) return scale;
  throw new CompressionRefused(
    `the scale at byte ${offset} is ${scale}; expected 0 or more, and values of a magnitude below 2^64`,
  );
}

/** Two rounds of Wellons's integer hash lowbias32. */
function scramble(word: number): number {
  const half = Math.imul(word ^ (word >>> 16), 0x7feb_352d);
  return Math.imul(half ^ (half >>> 15), 0x846c_a68b);
}

/** The counter of the first coordinate. Neighbouring seeds get distant counters. */
export const counterOf = (seed: number): number => scramble(scramble(Math.floor(seed / 0x1_0000_0000) + 1) ^ seed);

/** A uniform number in [0, 1) with 16 bits, for the coordinate with this counter. */
export const roundingNoise = (counter: number): number => (scramble(counter) >>> 16) / 65_536;
