/**
 * Quantisers with fewer than eight bits a coordinate: sign, ternary and QSGD. Each block is a float32 scale, and then
 * its digits.
 *
 * The error of QSGD can exceed the vector, and a residual would then grow without bound. With `errorFeedback: true`,
 * `qsgd` therefore sends the scale of least squared error in place of the norm.
 */
import { CompressionRefused, refuseUnfit, roundingNoise, scaleAt, viewOf, type Codec } from './vectors.ts';

/** A coordinate is decoded as the scale of its block times the level of its digit. */
interface Quantiser {
  readonly blockLength: number;
  /** Each from −1 to 1. */
  readonly levels: readonly number[];
  /** Writes a digit for each value, and returns the scale. */
  quantise(values: Float32Array, counter: number, digits: Uint8Array): number;
}

/** Packs as many digits into a byte as fit, the first one lowest: eight signs, or five trits (3^5 = 243). */
function codecOf({ blockLength, levels, quantise }: Quantiser): Codec {
  const base = levels.length;
  let perByte = 1;
  let byteLimit = base;
  for (; byteLimit * base <= 256; byteLimit *= base) perByte += 1;
  const blockBytes = (count: number): number => (count === 0 ? 0 : 4 + Math.ceil(count / perByte));
  return {
    bytesOf: (length) => Math.floor(length / blockLength) * blockBytes(blockLength) + blockBytes(length % blockLength),

    encode(vector, counter, into) {
      refuseUnfit(vector);
      const view = viewOf(into);
      const digits = new Uint8Array(blockLength + perByte);
      for (let first = 0, offset = 0; first < vector.length; first += blockLength) {
        const values = vector.subarray(first, first + blockLength);
        view.setFloat32(offset, quantise(values, (counter + first) | 0, digits.fill(0, values.length)), true);
        offset += 4;
        for (let at = 0; at < values.length; at += perByte, offset += 1) {
          let byte = 0;
          for (let place = perByte - 1; place >= 0; place -= 1) byte = byte * base + digits[at + place]!;
          into[offset] = byte;
        }
      }
    },

    addDecoded(bytes, factor, into) {
      const view = viewOf(bytes);
      for (let first = 0, offset = 0; first < into.length; first += blockLength) {
        const scale = factor * scaleAt(view, offset, 1);
        const end = Math.min(into.length, first + blockLength);
        offset += 4;
        for (let at = first; at < end; offset += 1) {
          let rest = bytes[offset]!;
          for (const last = Math.min(end, at + perByte); at < last; at += 1, rest = (rest / base) | 0) {
            into[at]! += Math.fround(scale * levels[rest % base]!);
          }
          if (rest !== 0) {
            throw new CompressionRefused(
              `byte ${offset} is ${bytes[offset]}, which stands for no digits in base ${base}`,
            );
          }
        }
      }
    },
  };
}

function meanMagnitude(values: Float32Array): number {
  let sum = 0;
  for (let index = 0; index < values.length; index += 1) sum += Math.abs(values[index]!);
  return sum / values.length;
}

/** The sign, scaled by the mean magnitude (Karimireddy et al. 2019, "Error Feedback Fixes SignSGD", algorithm 1). */
export const sign: Codec = codecOf({
  blockLength: 1_024,
  levels: [1, -1],
  quantise(values, _counter, digits) {
    for (let index = 0; index < values.length; index += 1) digits[index] = Number(values[index]! < 0);
    return meanMagnitude(values);
  },
});

/**
 * The nearest of −γ, 0 and γ, where γ is the mean magnitude (Ma et al. 2024, "The Era of 1-bit LLMs", equations 1 to
 * 3).
 */
export const ternary: Codec = codecOf({
  blockLength: 1_280,
  levels: [0, 1, -1],
  quantise(values, _counter, digits) {
    const scale = meanMagnitude(values);
    const half = scale / 2;
    for (let index = 0; index < values.length; index += 1) {
      digits[index] = Number(values[index]! > half) + 2 * Number(values[index]! < -half);
    }
    return scale;
  },
});

/**
 * QSGD in buckets of 512 (Alistarh et al. 2017, §3.1): a magnitude is rounded to a multiple of norm / `steps`, without
 * bias.
 *
 * Its error can exceed the vector, and error feedback would then diverge. With `isContractive` the scale is the one of
 * least squared error instead, which is biased and never does.
 */
export function qsgd(steps: number, isContractive: boolean): Codec {
  return codecOf({
    blockLength: 512,
    levels: Array.from({ length: 2 * steps + 1 }, (_, digit) => (digit - steps) / steps),
    quantise(values, counter, digits) {
      let squares = 0;
      for (let index = 0; index < values.length; index += 1) squares += values[index]! * values[index]!;
      const norm = Math.sqrt(squares);
      const factor = norm === 0 ? 0 : steps / norm;
      let alongValues = 0;
      let levelSquares = 0;
      for (let index = 0; index < values.length; index += 1) {
        const level = Math.max(
          -steps,
          Math.min(steps, Math.floor(values[index]! * factor + roundingNoise((counter + index) | 0))),
        );
        digits[index] = level + steps;
        alongValues += level * values[index]!;
        levelSquares += level * level;
      }
      if (!isContractive) return norm;
      return levelSquares === 0 ? 0 : Math.min(norm, (steps * alongValues) / levelSquares);
    },
  });
}
