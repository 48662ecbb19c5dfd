/**
 * Partial sums as bytes, without loss: what aggregators of a committee send one another.
 *
 * Layout, little-endian: a header of four words (format, coordinates, samples, divisor), one byte for the width of each
 * block of 64 coordinates, zeros up to a whole word, then the blocks in 32-bit words. Every coordinate is divided by
 * the divisor, the GCD of all coordinates and the sample count, and is in two's complement of its block's width, the
 * least that holds the block. (Binary packing: D. Lemire, L. Boytsov, "Decoding billions of integers per second through
 * vectorization", 2015.) Each sum has one canonical encoding, and no other is accepted.
 */
import { assert, assertInteger } from '../../kernel/assert.ts';
import { assertLittleEndian } from '../floats.ts';
import { mergedSamplesMax, type PartialSum } from './merge.ts';
import { blockCoordinates, packingWorkspace, stripCoordinates } from './packing-workspace.ts';

/** The bytes `SUM` and the number of this layout. */
const format = 0x014d_5553;
const headerWords = 4;
/** Bits of ±(2^53 − 1) with its sign. */
const widthMax = 54;
/** A field of this width times any divisor is a safe integer. */
const safeWidthMax = 36;

/** Bytes that are not a packed sum, or not the one that was expected, and why. */
export class PackedSumRefused extends Error {
  static override readonly name = 'PackedSumRefused';
  override readonly name = 'PackedSumRefused';
}

function requireThat(condition: boolean, words: () => string): void {
  if (!condition) throw new PackedSumRefused(words());
}

/** The bytes of a sum. Its coordinates are safe integers, and −0 is written as 0. */
export function packSum({ sums, samples }: PartialSum): Uint8Array {
  assertInteger(samples, 'samples', 1, mergedSamplesMax - 1);
  return packChunks(() => [sums], sums.length, samples, new Uint8Array(packedSumBytesMax(sums.length))).slice();
}

/**
 * `packSum` for a sum that comes in chunks of whole blocks, which may be asked for several times. The result is the
 * beginning of `room`: `packedSumBytesMax` zeros.
 */
export function packChunks(
  chunks: () => Iterable<Float64Array>,
  dimensions: number,
  samples: number,
  room: Uint8Array,
): Uint8Array {
  assertLittleEndian();
  // The first few coordinates nearly always settle the divisor. Each further attempt at least halves it.
  let divisor = samples;
  const attempt = (): number | undefined => writeBlocks(chunks(), dimensions, divisor, room);
  for (let unfit = attempt(); unfit !== undefined; unfit = attempt()) {
    assert(Number.isSafeInteger(unfit), `a sum of updates is an integer below 2^53, got ${unfit}`);
    divisor = greatestCommonDivisor(Math.abs(unfit), divisor);
  }
  new Uint32Array(room.buffer, room.byteOffset, headerWords).set([format, dimensions, samples, divisor]);
  const bodyWords = wordsOfBits(bitsOf(widthsIn(room, dimensions), dimensions));
  return room.subarray(0, 4 * (bodyStartOf(dimensions) + bodyWords));
}

/** Writes widths and blocks. Stops at the first coordinate that is no safe multiple of the divisor, and returns it. */
function writeBlocks(
  chunks: Iterable<Float64Array>,
  dimensions: number,
  divisor: number,
  into: Uint8Array,
): number | undefined {
  const workspace = packingWorkspace();
  let widthsOffset = 4 * headerWords;
  let offset = 4 * bodyStartOf(dimensions);
  for (const sums of chunks) {
    for (let first = 0; first < sums.length; first += stripCoordinates) {
      const strip = sums.subarray(first, first + stripCoordinates);
      workspace.values.set(strip);
      const unfitIndex = workspace.pack(strip.length, divisor);
      if (unfitIndex >= 0) return strip[unfitIndex];
      const widths = workspace.widths.subarray(0, blocksOf(strip.length));
      const fields = workspace.fields.subarray(0, 4 * wordsOfBits(bitsOf(widths, strip.length)));
      into.set(widths, widthsOffset);
      into.set(fields, offset);
      widthsOffset += widths.length;
      offset += fields.length;
    }
  }
  return undefined;
}

/**
 * Decodes a sum from untrusted bytes; `dimensions` is the required number of coordinates. Throws `PackedSumRefused`.
 * Every coordinate of the result is a safe integer. The coordinates are written into `room`, of that length, if it is
 * given.
 */
export function unpackSum(bytes: Uint8Array, dimensions: number, room?: Float64Array): PartialSum {
  return unpackChunks(bytes, dimensions, room ?? new Float64Array(dimensions)).next().value!;
}

/** `unpackSum` in chunks, each in `room`, which holds whole blocks. The last chunk comes after all checks. */
export function* unpackChunks(
  bytes: Uint8Array,
  dimensions: number,
  room: Float64Array,
): Generator<PartialSum, undefined> {
  const { words, samples, divisor, widths: allWidths } = readHeader(bytes, dimensions);
  let offset = 4 * bodyStartOf(dimensions);
  let greatest = samples;
  for (let first = 0, isLast = false; !isLast; first += room.length) {
    isLast = first + room.length >= dimensions;
    const sums = room.subarray(0, dimensions - first);
    const widths = allWidths.subarray(blocksOf(first), blocksOf(first + sums.length));
    readBlocks(bytes.subarray(offset), widths, divisor, sums, blocksOf(first));
    const bits = bitsOf(widths, sums.length);
    offset += 4 * wordsOfBits(bits);
    const lastBits = bits % 32;
    requireThat(
      lastBits === 0 || words.at(-1)! >>> lastBits === 0,
      () => 'a packed sum ends in bits that are not zero',
    );
    if (widths.some((width) => width > safeWidthMax)) {
      const unsafe = sums.findIndex((sum) => !Number.isSafeInteger(sum));
      requireThat(unsafe < 0, () => `coordinate ${first + unsafe} of a packed sum is not below 2^53`);
    }
    greatest = greatestDivisorOf(greatest, sums, divisor);
    requireThat(!isLast || greatest === divisor, () => 'the divisor of a packed sum is not the greatest');
    yield { sums, samples };
  }
}

/** Reads the fields of a chunk's blocks, times the divisor. Refuses a block that is wider than it must be. */
function readBlocks(
  body: Uint8Array,
  allWidths: Uint8Array,
  divisor: number,
  sums: Float64Array,
  firstBlock: number,
): void {
  const workspace = packingWorkspace();
  let offset = 0;
  for (let first = 0; first < sums.length; first += stripCoordinates) {
    const count = Math.min(stripCoordinates, sums.length - first);
    const widths = allWidths.subarray(blocksOf(first), blocksOf(first + count));
    const fields = body.subarray(offset, offset + 4 * wordsOfBits(bitsOf(widths, count)));
    workspace.widths.set(widths);
    workspace.fields.set(fields);
    workspace.unpack(count, divisor);
    const wide = widths.findIndex((width, block) => width !== workspace.widths[block]);
    if (wide >= 0) {
      const block = `block ${firstBlock + blocksOf(first) + wide} of a packed sum`;
      throw new PackedSumRefused(`${block} is ${widths[wide]} bits wide, and ${workspace.widths[wide]} are enough`);
    }
    sums.set(workspace.values.subarray(0, count), first);
    offset += fields.length;
  }
}

interface Header {
  readonly words: Uint32Array;
  readonly samples: number;
  readonly divisor: number;
  readonly widths: Uint8Array;
}

/** Reads and validates everything before the blocks, and checks that the total length matches the widths. */
function readHeader(bytes: Uint8Array, dimensions: number): Header {
  const length = bytes.length;
  requireThat(length % 4 === 0 && length >= 4 * headerWords, () => `${length} bytes are no packed sum`);
  const words = wordsOfBytes(bytes);
  const samples = words[2]!;
  const divisor = words[3]!;
  requireThat(words[0] === format, () => 'a packed sum of an unknown format');
  requireThat(words[1] === dimensions, () => `a packed sum of ${words[1]} coordinates, not ${dimensions}`);
  requireThat(samples >= 1 && samples < mergedSamplesMax, () => `a packed sum of ${samples} samples`);
  requireThat(divisor >= 1 && samples % divisor === 0, () => `${divisor} does not divide ${samples} samples`);
  const bodyStart = bodyStartOf(dimensions);
  requireThat(words.length >= bodyStart, () => `a packed sum of ${length} bytes ends within its widths`);
  const widths = widthsIn(bytes, dimensions);
  requireThat(
    widths.every((width) => width <= widthMax),
    () => `a block of a packed sum is wider than ${widthMax} bits`,
  );
  const padding = bytes.subarray(4 * headerWords + widths.length, 4 * bodyStart);
  requireThat(
    padding.every((byte) => byte === 0),
    () => 'the widths of a packed sum end in bytes that are not zero',
  );
  const expectedWords = bodyStart + wordsOfBits(bitsOf(widths, dimensions));
  requireThat(words.length === expectedWords, () => `a packed sum of ${length} bytes, not ${4 * expectedWords}`);
  return { words, samples, divisor, widths };
}

/** Views bytes, whose length is a multiple of four, as words; copies them only if they are not 4-byte aligned. */
function wordsOfBytes(bytes: Uint8Array): Uint32Array {
  assertLittleEndian();
  const aligned = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.length / 4);
}

function widthsIn(bytes: Uint8Array, dimensions: number): Uint8Array {
  return bytes.subarray(4 * headerWords, 4 * headerWords + blocksOf(dimensions));
}

/** The maximum size in bytes of a packed sum with this many coordinates. */
export function packedSumBytesMax(dimensions: number): number {
  return 4 * (bodyStartOf(dimensions) + wordsOfBits(widthMax * dimensions));
}

function blocksOf(dimensions: number): number {
  return Math.ceil(dimensions / blockCoordinates);
}

/** The word at which the blocks begin. */
function bodyStartOf(dimensions: number): number {
  return headerWords + Math.ceil(blocksOf(dimensions) / 4);
}

function wordsOfBits(bits: number): number {
  return Math.ceil(bits / 32);
}

/** Bits of all blocks together. */
function bitsOf(widths: Uint8Array, dimensions: number): number {
  let bits = 0;
  for (let block = 0; block < widths.length; block += 1) {
    bits += widths[block]! * (endOfBlock(block, dimensions) - block * blockCoordinates);
  }
  return bits;
}

/** The coordinate after the last one of a block. */
function endOfBlock(block: number, dimensions: number): number {
  return Math.min((block + 1) * blockCoordinates, dimensions);
}

/**
 * The GCD of `samples` and all values, of which `divisor` is a common one. Dividing saves space: if all updates have
 * the same weight, a sum is that weight times a smaller number.
 */
function greatestDivisorOf(samples: number, values: Float64Array, divisor: number): number {
  let greatest = samples;
  for (let index = 0; index < values.length && greatest > divisor; index += 1) {
    greatest = greatestCommonDivisor(greatest, Math.abs(values[index]!));
  }
  return greatest;
}

/** Euclid's algorithm (Elements VII.2); `%` of safe integers is exact. */
function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
