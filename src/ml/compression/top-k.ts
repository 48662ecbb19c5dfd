/**
 * Top-k: the k coordinates of greatest magnitude (Stich et al. 2018, "Sparsified SGD with Memory"). Among equal ones,
 * the first.
 *
 * The bytes are k float32 values in the order of their indices, and then the indices in the code of Elias (1974) and
 * Fano (1971): the low ⌊log₂(length / k)⌋ bits of each, and a bit set with a 1 at (high bits + rank) of each. Bits fill
 * a byte from its lowest.
 */
import {
  CompressionRefused,
  magnitudeBitsMax,
  magnitudeMax,
  refuseUnfit,
  unfit,
  viewOf,
  type Codec,
} from './vectors.ts';
import { blockLength, workspace } from './workspace.ts';

interface Layout {
  readonly k: number;
  readonly lowBits: number;
  /** The bytes at which the two parts of the indices begin. */
  readonly lows: number;
  readonly highs: number;
  readonly bytes: number;
}

function layoutOf(share: number, length: number): Layout {
  if (length === 0) return { k: 0, lowBits: 0, lows: 0, highs: 0, bytes: 0 };
  const k = Math.min(length, Math.max(1, Math.round(share * length)));
  const lowBits = 31 - Math.clz32(length / k);
  const highs = 4 * k + Math.ceil((k * lowBits) / 8);
  return { k, lowBits, lows: 4 * k, highs, bytes: highs + Math.ceil((k + ((length - 1) >>> lowBits)) / 8) };
}

const withoutSign = 0x7fff_ffff;
/** The magnitude of a float32 orders like its 31 bits, which a radix select reads in three digits. */
const firstShift = 20;
const counts = new Int32Array(1 << (31 - firstShift));

/** The digit of the `rank`-th greatest of what `counts` has counted, and how many have a greater one. */
function digitOfRank(rank: number): { digit: number; above: number } {
  let digit = counts.length - 1;
  let above = 0;
  for (; above + counts[digit]! < rank; digit -= 1) above += counts[digit]!;
  return { digit, above };
}

const sampledFrom = 16_384;
/** A prime, so that the sample does not stay in one column of a matrix. */
const sampleStride = 61;

/** Coordinates in ascending order, with the bits of their values. */
interface Coordinates {
  readonly indices: Int32Array;
  readonly words: Int32Array;
}

/** Bits that a few more than k magnitudes probably reach, by a sample, and about how many do. */
function estimate(vector: Float32Array, k: number): { least: number; count: number } {
  const words = new Int32Array(vector.buffer, vector.byteOffset, vector.length);
  const expected = k / sampleStride;
  const rank = Math.ceil(expected + 4 * Math.sqrt(expected) + 4);
  if (words.length < sampledFrom || rank > words.length / sampleStride) return { least: 0, count: words.length };
  counts.fill(0);
  for (let index = 0; index < words.length; index += sampleStride) {
    counts[(words[index]! & withoutSign) >> firstShift]! += 1;
  }
  const { digit, above } = digitOfRank(rank);
  return { least: digit << firstShift, count: Math.min(words.length, 2 * sampleStride * (above + counts[digit]!)) };
}

/** The coordinates whose magnitudes have at least the bits `least`; undefined if they are more than `room`. */
function coordinatesFrom(vector: Float32Array, least: number, room: number): Coordinates | undefined {
  const space = workspace();
  const indices = new Int32Array(room);
  const words = new Int32Array(room);
  let found = 0;
  for (let first = 0; first < vector.length; first += blockLength) {
    const block = vector.subarray(first, first + blockLength);
    space.values.set(block);
    const count = space.kernels.listFrom(
      0,
      block.length,
      least,
      first,
      space.indices.byteOffset,
      space.words.byteOffset,
    );
    if (found + count > room) return undefined;
    indices.set(space.indices.subarray(0, count), found);
    words.set(space.words.subarray(0, count), found);
    found += count;
  }
  return { indices: indices.subarray(0, found), words: words.subarray(0, found) };
}

/** At least k coordinates, among them the greatest. A misleading sample costs a second pass, and changes no result. */
function candidatesOf(vector: Float32Array, k: number): Coordinates {
  const { least, count } = estimate(vector, k);
  const likely = coordinatesFrom(vector, least, count);
  return likely !== undefined && likely.words.length >= k ? likely : coordinatesFrom(vector, 0, vector.length)!;
}

/** Counts the digit at `shift` of the magnitudes whose higher digits are `prefix`. */
function countDigits(words: Int32Array, shift: number, width: number, prefix: number): void {
  counts.fill(0);
  for (let at = 0; at < words.length; at += 1) {
    const bits = (words[at]! & withoutSign) >> shift;
    if (bits >> width === prefix) counts[bits & ((1 << width) - 1)]! += 1;
  }
}

/** Moves the k greatest to the front: all above `threshold`, and the first `ties` that equal it. */
function keepGreatest({ indices, words }: Coordinates, k: number, threshold: number, ties: number): void {
  for (let at = 0, found = 0; found < k; at += 1) {
    const bits = words[at]! & withoutSign;
    if (bits < threshold || (bits === threshold && ties-- <= 0)) continue;
    indices[found] = indices[at]!;
    words[found++] = words[at]!;
  }
}

/** The first k of the result are the coordinates of greatest magnitude. */
function greatest(vector: Float32Array, k: number): Coordinates {
  const candidates = candidatesOf(vector, k);
  let threshold = 0;
  let ties = k;
  for (const [shift, width] of [
    [firstShift, 11],
    [10, 10],
    [0, 10],
  ] as const) {
    countDigits(candidates.words, shift, width, threshold);
    if (shift === firstShift && digitOfRank(1).digit << shift >= magnitudeBitsMax) refuseUnfit(vector);
    const { digit, above } = digitOfRank(ties);
    threshold = (threshold << width) | digit;
    ties -= above;
  }
  keepGreatest(candidates, k, threshold, ties);
  return candidates;
}

function write({ indices, words }: Coordinates, { k, lowBits, lows, highs }: Layout, into: Uint8Array): void {
  new Int32Array(into.buffer, into.byteOffset, k).set(words.subarray(0, k));
  for (let rank = 0; rank < k; rank += 1) {
    const index = indices[rank]!;
    const bit = rank * lowBits;
    let low = index & ((1 << lowBits) - 1);
    into[lows + (bit >>> 3)]! |= low << (bit & 7);
    low >>>= 8 - (bit & 7);
    for (let at = lows + (bit >>> 3) + 1; low !== 0; at += 1, low >>>= 8) into[at] = low;
    const high = (index >>> lowBits) + rank;
    into[highs + (high >>> 3)]! |= 1 << (high & 7);
  }
}

function lowAt(bytes: Uint8Array, { lows, lowBits }: Layout, rank: number): number {
  const bit = rank * lowBits;
  let at = lows + (bit >>> 3);
  let low = bytes[at]! >>> (bit & 7);
  for (let filled = 8 - (bit & 7); filled < lowBits; filled += 8) low |= bytes[++at]! << filled;
  return low & ((1 << lowBits) - 1);
}

function read(bytes: Uint8Array, layout: Layout, factor: 1 | -1, into: Float32Array): void {
  const { k, lowBits, highs } = layout;
  const view = viewOf(bytes);
  let rank = 0;
  let previous = -1;
  for (let at = highs; at < bytes.length; at += 1) {
    for (let rest = bytes[at]!; rest !== 0; rest &= rest - 1, rank += 1) {
      if (rank === k) throw new CompressionRefused(`there are more indices than the ${k} values`);
      const high = 8 * (at - highs) + 31 - Math.clz32(rest & -rest) - rank;
      const index = high * (1 << lowBits) + lowAt(bytes, layout, rank);
      const value = view.getFloat32(4 * rank, true);
      if (index <= previous || index >= into.length) {
        throw new CompressionRefused(
          `index ${index} follows ${previous}; expected ascending indices below ${into.length}`,
        );
      }
      if (!(Math.abs(value) < magnitudeMax)) throw unfit(index, value);
      into[index]! += factor * value;
      previous = index;
    }
  }
  if (rank < k) throw new CompressionRefused(`there are ${rank} indices for ${k} values`);
}

/** Keeps this share of the coordinates, and at least one. */
export function topK(share: number): Codec {
  return {
    bytesOf: (length) => layoutOf(share, length).bytes,
    encode(vector, _counter, into) {
      const layout = layoutOf(share, vector.length);
      if (layout.k > 0) write(greatest(vector, layout.k), layout, into);
    },
    addDecoded: (bytes, factor, into) => read(bytes, layoutOf(share, into.length), factor, into),
  };
}
