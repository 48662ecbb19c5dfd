/** The seeds of a hunt: `7`, `1..10000` or `1,4,9`, and which of them are run twice. Pure. */
import { childKey, drawUniform, numberedKey, purposes, seedKey } from '../../kernel/draws.ts';
import { limits } from '../../kernel/limits.ts';

/** The seeds in their order, or what is wrong with them, as the end of a sentence. */
export function huntSeeds(text: string): readonly number[] | string {
  const range = /^(\d{1,16})\.\.(\d{1,16})$/u.exec(text);
  if (range !== null) return inRange(Number(range[1]), Number(range[2]));
  if (!/^\d{1,16}(?:,\d{1,16})*$/u.test(text)) {
    return 'expected a range such as 1..10000, a seed, or comma-separated seeds';
  }
  const seeds = text.split(',').map(Number);
  const unsafe = seeds.find((seed) => !Number.isSafeInteger(seed));
  if (unsafe !== undefined) return `the seed ${unsafe} is larger than 2^53 − 1`;
  const twice = seeds.find((seed, index) => seeds.indexOf(seed) < index);
  return twice === undefined ? seeds : `the seed ${twice} is listed twice`;
}

function inRange(first: number, last: number): readonly number[] | string {
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(last)) return 'a seed is at most 2^53 − 1';
  if (last < first) return `the range ${first}..${last} is empty: it ends before it begins`;
  const count = last - first + 1;
  if (count > limits.huntRunsMax) {
    return `the range ${first}..${last} has ${count} seeds; a hunt has at most ${limits.huntRunsMax} runs`;
  }
  return Array.from({ length: count }, (_, index) => first + index);
}

/** Seeds in compact form: `1..5`, or a list. */
export function huntSeedsText(seeds: readonly number[]): string {
  const [first] = seeds;
  const inRow = seeds.length > 1 && seeds.every((seed, index) => seed === first! + index);
  return inRow ? `${first}..${seeds.at(-1)}` : seeds.join(',');
}

/** Fraction of the runs that are repeated. */
const repeatedShare = 0.01;

const repeatKey = childKey(seedKey(0, 0), 'made twice by a hunt');

/** The seeds to repeat: one in a hundred, chosen by a separate draw, and at least one unless there are no seeds. */
export function repeatedSeeds(seeds: readonly number[]): readonly number[] {
  const chosen = seeds.filter(isDrawnForRepeat);
  if (chosen.length > 0 || seeds.length === 0) return chosen;
  const drawn = seeds.map((seed) => ({ seed, draw: drawOf(seed) }));
  return [drawn.reduce((least, one) => (one.draw < least.draw ? one : least)).seed];
}

/** Whether a seed is among the 1 % drawn for a repeat. */
export function isDrawnForRepeat(seed: number): boolean {
  return drawOf(seed) < repeatedShare;
}

function drawOf(seed: number): number {
  return drawUniform(
    numberedKey(repeatKey, seed % 0x1_0000_0000, Math.floor(seed / 0x1_0000_0000)),
    purposes.selection,
  );
}
