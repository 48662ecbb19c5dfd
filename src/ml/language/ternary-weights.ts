/**
 * The forms in which checkpoints of BitNet b1.58 (Ma et al. 2024, "The Era of 1-bit LLMs") store a ternary matrix. The
 * arithmetic is that of integrations/bitnet.py in `transformers`. All functions throw `LanguageModelRefused`.
 */

import { quotedName } from '../models/safetensors-reader.ts';
import type { TernaryMatrix } from '../transformer/packing.ts';
import { refuse } from './refused.ts';

/** A byte of a packed matrix holds one column of this many rows. */
export const rowsPerByte = 4;

/**
 * The digits of a packed matrix, whose bytes must number a multiple of 4. The lowest two bits of all bytes hold the
 * first quarter of the rows, the next two bits the second quarter, and so on.
 */
export function unpackDigits(name: string, packed: Uint8Array): Uint8Array {
  // The copy is aligned, so that each operation can handle four bytes.
  const words = new Int32Array(new Uint8Array(packed).buffer);
  const count = words.length;
  const digits = new Int32Array(rowsPerByte * count);
  let bothBitsSet = 0;
  for (let at = 0; at < count; at += 1) {
    const word = words[at]!;
    bothBitsSet |= word & (word >> 1);
    digits[at] = word & 0x0303_0303;
    digits[at + count] = (word >> 2) & 0x0303_0303;
    digits[at + 2 * count] = (word >> 4) & 0x0303_0303;
    digits[at + 3 * count] = (word >> 6) & 0x0303_0303;
  }
  // The digit 3 would stand for the weight 2.
  if ((bothBitsSet & 0x5555_5555) !== 0) refuseWeight(name, 2);
  return new Uint8Array(digits.buffer);
}

/** The digits of a matrix that is stored unpacked, as the floats −1, 0 and 1. */
export function digitsOfFloats(name: string, weights: Float32Array): Uint8Array {
  const digits = new Uint8Array(weights.length);
  for (let at = 0; at < weights.length; at += 1) {
    const weight = weights[at]!;
    if (Math.abs(weight) !== 1 && weight !== 0) refuseWeight(name, weight);
    digits[at] = weight + 1;
  }
  return digits;
}

function refuseWeight(name: string, value: number): never {
  return refuse(
    `the tensor ${quotedName(name)} holds the weight ${value}, and its quantization_config allows only -1, 0 and 1`,
  );
}

const meanMagnitudeMin = 1e-5;

/**
 * Rounds master weights as training did: each is divided by the mean magnitude of the matrix, and rounded to the
 * nearest of −1, 0 and 1 (Ma et al. 2024, equations 1 to 3). A tie goes to 0.
 */
export function roundMasterWeights(name: string, weights: Float32Array): TernaryMatrix {
  let total = 0;
  for (let at = 0; at < weights.length; at += 1) total += Math.abs(weights[at]!);
  if (!Number.isFinite(total)) refuse(`the tensor ${quotedName(name)} holds ${total}`);
  const factor = Math.fround(1 / Math.fround(Math.max(total / weights.length, meanMagnitudeMin)));
  const digits = new Uint8Array(weights.length);
  for (let at = 0; at < weights.length; at += 1) {
    const scaled = Math.fround(weights[at]! * factor);
    digits[at] = 1 + Number(scaled > 0.5) - Number(scaled < -0.5);
  }
  return { digits, scale: 1 / factor };
}
