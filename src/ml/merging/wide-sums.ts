/**
 * Sums of numbers whose magnitude nobody knows beforehand, such as the running variance of an unscaled column.
 *
 * merge.ts gives each coordinate one integer, which suits the small steps of weights. A *wide* number is instead split
 * into digits that cover all magnitudes from 2^−64 to 2^64. The digits follow the update as further coordinates, and 0
 * takes the number's own place. They are whole numbers, so a merge adds them without rounding, also under masks. Every
 * sender uses the same places, so there is no scale to agree on, and none that could betray a sender.
 */
import { isBounded } from '../compression/workspace.ts';
import { clearRanges, type Range } from '../models/tensor-kinds.ts';
import {
  coordinateMax,
  meanOf,
  requireMergeable,
  scale,
  sumUpdates,
  wideMax,
  type PartialSum,
  type WeightedUpdate,
} from './merge.ts';

/** How the updates of one merge enter its sum. */
export interface SumLayout {
  /** The coordinates of an update. */
  readonly length: number;
  /** The coordinates that hold wide numbers, in ascending order. */
  readonly wide: readonly Range[];
  readonly samplesUnit?: number | undefined;
}

/** A float32 holds every whole number up to this one. */
const digitBaseMax = 16_777_216; // 2^24

/** The coordinate that a merge counts as the integer 1. */
const oneOf = ({ samplesUnit = 1 }: SumLayout): number => samplesUnit / scale;

/** What 1 is worth at each place, from the highest. More samples leave less room for a digit, and so need more places. */
function placesOf(layout: SumLayout): number[] {
  const base = Math.min(digitBaseMax, coordinateMax / oneOf(layout));
  const places: number[] = [];
  for (let place = 1 / wideMax; place < wideMax; place *= base) places.unshift(place);
  return places;
}

const countWide = ({ wide }: SumLayout): number => wide.reduce((count, { length }) => count + length, 0);

/** The coordinates of a sum: those of an update, and then the digits. */
export const sumLengthOf = (layout: SumLayout): number => layout.length + placesOf(layout).length * countWide(layout);

/** The digits of an update's wide numbers, place after place. Throws `UpdateRefused`. */
function splitDigits(update: WeightedUpdate, layout: SumLayout): Float32Array {
  const places = placesOf(layout);
  const one = oneOf(layout);
  const numbers = new Float32Array(countWide(layout));
  let end = 0;
  for (const { offset, length } of layout.wide) {
    numbers.set(update.delta.subarray(offset, offset + length), end);
    end += length;
  }
  if (!isBounded(numbers, wideMax)) requireMergeable(update, layout.wide);

  // Most numbers have no digit at the highest places, which stay 0.
  const digits = new Float32Array(places.length * numbers.length);
  for (const [rank, place] of places.entries()) {
    if (!isBounded(numbers, place)) takeDigits(numbers, place, one, digits.subarray(rank * numbers.length));
  }
  return digits;
}

/** Moves the digit at one place from each number into `digits`. A place is a power of two, so each rest is a float32. */
function takeDigits(numbers: Float32Array, place: number, one: number, digits: Float32Array): void {
  const perPlace = 1 / place;
  for (let index = 0; index < numbers.length; index += 1) {
    const digit = Math.trunc(numbers[index]! * perPlace);
    numbers[index] = numbers[index]! - digit * place;
    digits[index] = digit * one;
  }
}

/** The wide numbers, range by range, that the means of their digits stand for. */
export function joinDigits(digits: Float64Array, layout: SumLayout): Float64Array[] {
  const numbers = new Float64Array(countWide(layout));
  for (const [rank, place] of placesOf(layout).entries()) {
    const worth = place / oneOf(layout);
    for (let index = 0; index < numbers.length; index += 1) {
      numbers[index]! += digits[rank * numbers.length + index]! * worth;
    }
  }
  let end = 0;
  return layout.wide.map(({ length }) => numbers.subarray(end, (end += length)));
}

/** Some coordinates of an update as it enters a sum. They are a copy only if wide numbers are among them, or the first digits. */
function cutChunk(delta: Float32Array, digits: Float32Array, { wide }: SumLayout, chunk: Range): Float32Array {
  const end = chunk.offset + chunk.length;
  if (chunk.offset >= delta.length) return digits.subarray(chunk.offset - delta.length, end - delta.length);
  const plain = delta.subarray(chunk.offset, end);
  const overlaps = wide
    .filter(({ offset, length }) => offset < end && offset + length > chunk.offset)
    .map(({ offset, length }) => ({
      offset: Math.max(0, offset - chunk.offset),
      length: Math.min(length, offset + length - chunk.offset),
    }));
  if (overlaps.length === 0 && end <= delta.length) return plain;

  const copy = new Float32Array(chunk.length);
  copy.set(plain);
  copy.set(digits.subarray(Math.max(0, chunk.offset - delta.length), Math.max(0, end - delta.length)), plain.length);
  return clearRanges(copy, overlaps);
}

/** The sum of some updates, in chunks of which each overwrites the one before. Throws `UpdateRefused`. */
export function* sumInChunks(
  updates: readonly WeightedUpdate[],
  layout: SumLayout,
  chunkLength: number,
): Generator<PartialSum, undefined> {
  const sumLength = sumLengthOf(layout);
  const digits = updates.map((update) => splitDigits(update, layout));
  const room = new Float64Array(chunkLength);
  try {
    for (let offset = 0; offset < sumLength; offset += chunkLength) {
      const length = Math.min(chunkLength, sumLength - offset);
      const cut = updates.map((update, index) => ({
        ...update,
        delta: cutChunk(update.delta, digits[index]!, layout, { offset, length }),
      }));
      yield sumUpdates(cut, length, layout.samplesUnit, room.subarray(0, length));
    }
  } catch (error) {
    for (const update of updates) requireMergeable(update, layout.wide); // Names a coordinate of the whole update.
    throw error;
  }
}

/** The whole sum of some updates. Throws `UpdateRefused`. */
export function sumWhole(updates: readonly WeightedUpdate[], layout: SumLayout): PartialSum {
  if (layout.wide.length === 0) return sumUpdates(updates, layout.length, layout.samplesUnit);
  return sumInChunks(updates, layout, sumLengthOf(layout)).next().value!;
}

/** The mean update of a sum of at least one update. A sum without digits has all numbers in their own places. */
export function meanUpdateOf(sum: PartialSum, layout: SumLayout): Float64Array {
  const mean = meanOf(sum);
  if (mean.length === layout.length) return mean;
  const joined = joinDigits(mean.subarray(layout.length), layout);
  for (const [index, { offset }] of layout.wide.entries()) mean.set(joined[index]!, offset);
  return mean.subarray(0, layout.length);
}
