/**
 * Keyed draws: randomness without a stream.
 *
 * Every draw is a pure function of a key (seed, salt, purpose, identity), so an event that is added
 * or taken away re-rolls nothing else. The generator is Philox4x32-10 (Salmon, Moraes, Dror, Shaw:
 * "Parallel random numbers: as easy as 1, 2, 3", SC 2011, §3.3), a counter-based bijection; the
 * published known-answer vectors are in test/kernel/draws.test.ts.
 *
 * A sampler spends exactly one uniform and inverts the distribution function, and an event of
 * probability p happens when u < p. A weaker fault therefore hits a subset of what a stronger one
 * hits.
 *
 * No counter spans different identities. A frame's identity is its sender, incarnation, receiver, kind and declared
 * key, and the occurrence of this combination. A save's or task's is its node, incarnation and names, and their
 * occurrence. A fault's is its id. A timer's is its node, incarnation and id, and how often the node has armed it in
 * all incarnations. So one extra arming shifts the draws of later armings of that timer, and no others.
 */
import { exp, log, inverseNormal } from './arithmetic.ts';
import { assert } from './assert.ts';
import { loadWasm } from './compiling/web-assembly.ts';
import { philoxCode } from './numbers/philox-code.ts';

/** Four 32-bit words: the counter or the result of one Philox call. */
export type PhiloxBlock = [number, number, number, number];

/** A 64-bit key as two signed 32-bit words, which engines store efficiently. */
export interface DrawKey {
  readonly low: number;
  readonly high: number;
}

/** The opaque randomness of one input: 53 bits that only the functions below and kernel/node/buggify may read. */
export type Dice = number & { readonly dice?: never };

/** Supplies the outcomes of draws. The model checker uses it to try every outcome (checker/actors). */
export interface DrawSource {
  /** An integer in [0, n). */
  choose(purpose: string, n: number): number;
  /** A number in [0, 1). */
  uniform(purpose: string): number;
  /** Called where an actor asks for a whole stream of words. */
  expand(purpose: string): (index: number) => number;
}

/** Dice whose draws come from `source`. They have no number, and no place in a trace. */
export function diceFrom(source: DrawSource): Dice {
  return source as unknown as Dice;
}

/** The source of dice made by `diceFrom`; undefined for random dice. */
function sourceOf(dice: Dice): DrawSource | undefined {
  return typeof dice === 'number' || Array.isArray(dice) ? undefined : (dice as unknown as DrawSource);
}

/** What a run with buggify points says beside each roll: see kernel/node/buggify.ts. */
export interface BuggifyRun {
  /** A number that all dice of the run share: from 0 to 2^32 − 1. */
  readonly run: number;
  /** The share of points that are enabled in the run, from 0 to 1. */
  readonly share: number;
}

/**
 * Dice of a run with buggify points, as traces and journals hold them: [roll, run, share]. The roll is the number
 * that the dice of a run without them would be, and only it decides the draws below.
 */
export function withBuggify(dice: Dice, { run, share }: BuggifyRun): Dice {
  return [dice, run, share] as unknown as Dice;
}

/** What `withBuggify` added; undefined for all other dice. */
export function buggifyRunOf(dice: Dice): BuggifyRun | undefined {
  if (!Array.isArray(dice)) return undefined;
  const [, run, share] = dice as unknown as readonly [number, number, number];
  return { run, share };
}

/** Philox of tools/assembly/philox.ts, which leaves its result in the first four words of `memory`. */
interface Philox {
  /** Takes each number modulo 2^32. */
  mix(word0: number, word1: number, word2: number, word3: number, keyLow: number, keyHigh: number): void;
}

const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
const { mix } = loadWasm<Philox>(philoxCode, memory);
/** The result of the latest call of `mix`. */
const mixed = new Uint32Array(memory.buffer, 0, 4);
const mixedWithSign = new Int32Array(memory.buffer, 0, 2);

/** Philox4x32 with ten rounds; writes the result over `block`. */
export function philox(block: PhiloxBlock, keyLow: number, keyHigh: number): PhiloxBlock {
  mix(block[0], block[1], block[2], block[3], keyLow, keyHigh);
  block[0] = mixed[0]!;
  block[1] = mixed[1]!;
  block[2] = mixed[2]!;
  block[3] = mixed[3]!;
  return block;
}

/** The 64-bit key that the latest call of `mix` left. */
function mixedKey(): DrawKey {
  return { low: mixedWithSign[0]!, high: mixedWithSign[1]! };
}

/** A uniform in [0, 1) of 53 bits from the latest call of `mix`. */
function mixedUniform(): number {
  return mixedDice() / 9_007_199_254_740_992;
}

function mixedDice(): number {
  return mixed[0]! * 2_097_152 + (mixed[1]! >>> 11);
}

/** The key of a whole run. */
export function seedKey(seed: number, salt: number): DrawKey {
  assert(Number.isSafeInteger(seed) && seed >= 0, `a seed is an integer from 0 to 2^53 − 1, got ${seed}`);
  assert(Number.isSafeInteger(salt) && salt >= 0, `a salt is an integer from 0 to 2^53 − 1, got ${salt}`);
  mix(seed, Math.floor(seed / 0x1_0000_0000), salt, Math.floor(salt / 0x1_0000_0000), 0x6f727265, 0x7279);
  return mixedKey();
}

/** The key of a named part of `parent`: a chain of Philox calls over the name's code units. */
export function childKey(parent: DrawKey, name: string): DrawKey {
  let low = parent.low;
  let high = parent.high;
  for (let index = 0; index < name.length; index += 6) {
    // The fourth word marks a name, so that no number can stand for one.
    mix(twoUnits(name, index), twoUnits(name, index + 2), twoUnits(name, index + 4), 0x6e616d65, low, high);
    low = mixedWithSign[0]!;
    high = mixedWithSign[1]!;
  }
  mix(name.length, 0, 0, 0x656e6421, low, high);
  return mixedKey();
}

/** Two code units as one word, padded with zeros: reading past the end takes the engine's slow path. */
function twoUnits(name: string, index: number): number {
  if (index + 1 < name.length) return name.charCodeAt(index) | (name.charCodeAt(index + 1) << 16);
  return index < name.length ? name.charCodeAt(index) : 0;
}

/** The key of a numbered part of `parent`; numbers are integers of at most 53 bits. */
export function numberedKey(parent: DrawKey, a: number, b = 0): DrawKey {
  mix(a, upperWord(a) ^ 0x6e756d00, b, upperWord(b), parent.low, parent.high);
  return mixedKey();
}

/** The bits of an integer above the lower 32; usually 0. */
function upperWord(number: number): number {
  return number >>> 0 === number ? 0 : Math.floor(number / 0x1_0000_0000);
}

/** Purposes are small numbers, so that a hot draw costs one Philox call and no string. */
export const purposes = {
  dice: 1,
  tie: 2,
  latency: 3,
  loss: 4,
  duplicate: 5,
  corrupt: 6,
  reorder: 7,
  breakPrefix: 8,
  keepAlive: 9,
  device: 10,
  service: 11,
  diskPrefix: 12,
  diskDamage: 13,
  selection: 14,
  rule: 15,
  clock: 16,
  shuffle: 17,
  rank: 18,
  deviceFailure: 19,
} as const;

/** One 32-bit word for a purpose. */
export function drawWord(key: DrawKey, purpose: number): number {
  mix(purpose, 0, 0, 0x64726177, key.low, key.high);
  return mixed[0]!;
}

/** A uniform in [0, 1) with 53 bits. */
export function drawUniform(key: DrawKey, purpose: number, index = 0): number {
  mix(purpose, index, 0, 0x756e6966, key.low, key.high);
  return mixedUniform();
}

/** The dice that a host stamps on an input. */
export function drawDice(key: DrawKey): Dice {
  mix(purposes.dice, 0, 0, 0x64696365, key.low, key.high);
  return mixedDice();
}

/** The key of one purpose of an input's dice. */
function diceKey(dice: Dice, purpose: string): DrawKey {
  const roll = typeof dice === 'number' ? dice : (dice as unknown as readonly [number])[0];
  const high = Math.floor(roll / 0x1_0000_0000);
  return childKey({ low: roll | 0, high: high | 0 }, purpose);
}

function mixDice(key: DrawKey, index: number): void {
  mix(index, 0, 0, 0x726f6c6c, key.low, key.high);
}

/**
 * An integer in [0, n) from an input's dice, for a named purpose.
 *
 * @example
 * ```ts
 * import { choose, type RoleEvent } from 'orrery';
 *
 * export const pickPeer = ({ dice }: RoleEvent, peers: string[]) => peers[choose(dice, 'peer', peers.length)];
 * ```
 */
export function choose(dice: Dice, purpose: string, n: number): number {
  assert(Number.isSafeInteger(n) && n >= 1 && n <= 0x7fff_ffff, () => `choose needs 1 ≤ n ≤ 2^31 − 1, got ${n}`);
  return sourceOf(dice)?.choose(purpose, n) ?? Math.floor(uniform(dice, purpose) * n);
}

/**
 * A uniform in [0, 1) from an input's dice, for a named purpose.
 *
 * @example
 * ```ts
 * import { uniform, type RoleEvent } from 'orrery';
 *
 * export const pauseMs = ({ dice }: RoleEvent): number => 300 + 600 * uniform(dice, 'pause');
 * ```
 */
export function uniform(dice: Dice, purpose: string): number {
  const source = sourceOf(dice);
  if (source !== undefined) return source.uniform(purpose);
  mixDice(diceKey(dice, purpose), 0);
  return mixedUniform();
}

/** A whole stream of 32-bit words from an input's dice: word `index` for a named purpose. */
export function expand(dice: Dice, purpose: string): (index: number) => number {
  const source = sourceOf(dice);
  if (source !== undefined) return source.expand(purpose);
  const key = diceKey(dice, purpose);
  return (index) => {
    mixDice(key, index);
    return mixed[0]!;
  };
}

/** Inverse of the exponential distribution with the given mean. */
export function exponential(u: number, mean: number): number {
  return -log(1 - u) * mean;
}

/** Inverse of the log-normal distribution given by its median and sigma. */
export function logNormal(u: number, median: number, sigma: number): number {
  return median * exp(sigma * inverseNormal(u));
}

/** How often in a row an event of probability p < 1 happens: the largest k with u < p^k. */
export function runLength(u: number, p: number, max: number): number {
  let k = 0;
  let threshold = p;
  while (k < max && u < threshold) {
    k += 1;
    threshold *= p;
  }
  return k;
}
