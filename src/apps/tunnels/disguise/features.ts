/**
 * What an observer on the path notes of a session, and the numbers that a classifier reads from it.
 *
 * The features are those of website fingerprinting: counts, first packets, inter-arrival times and packets per interval
 * (Hayes, Danezis: "k-fingerprinting", USENIX Security 2016), the cumulative sum of sizes (Panchenko et al.: "Website
 * Fingerprinting at Internet Scale", NDSS 2016), and bursts and size histograms (Dyer et al.: "Peek-a-Boo, I Still See
 * You", IEEE S&P 2012).
 */
import { quantileSorted } from 'd3-array';

/**
 * A packet with payload. `bytes` is positive from the client and negative from the server; `gapUs` is the time since
 * the one before.
 */
export type SeenPacket = readonly [bytes: number, gapUs: number];

/** All that one client and one server exchanged, over any number of connections. */
export type SeenSession = readonly SeenPacket[];

/** The observer judges a session by its beginning. */
export const observed = { durationUs: 5_000_000, packetsMax: 100 } as const;

/** The part of a session that the observer judges. */
export function beginningOf(session: SeenSession): SeenSession {
  let atUs = 0;
  return session.slice(0, observed.packetsMax).filter(([, gapUs]) => (atUs += gapUs) <= observed.durationUs);
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const first = (values: readonly number[], count: number): number[] =>
  Array.from({ length: count }, (_, index) => values[index] ?? 0);

/** Count, sum, mean, standard deviation and seven quantiles. */
function summary(values: readonly number[]): number[] {
  const sorted = values.toSorted((a, b) => a - b);
  const count = Math.max(1, values.length);
  const mean = sum(values) / count;
  const deviation = Math.sqrt(sum(values.map((value) => (value - mean) ** 2)) / count);
  const quantiles = [0, 0.1, 0.25, 0.5, 0.75, 0.9, 1].map((share) => quantileSorted(sorted, share) ?? 0);
  return [values.length, sum(values), mean, deviation, ...quantiles];
}

/** How many values fall into each of `count` bins; the outer bins take all beyond them. */
function histogram(values: readonly number[], count: number, binOf: (value: number) => number): number[] {
  const bins = first([], count);
  for (const value of values) bins[Math.max(0, Math.min(count - 1, Math.floor(binOf(value))))]! += 1;
  return bins;
}

/** The features of one direction: 1 for the client's packets, −1 for the server's. */
function measureDirection(session: SeenSession, direction: number): number[] {
  const sizes: number[] = [];
  const bursts: number[] = [];
  const answerGapsUs: number[] = [];
  const ownGapsUs: number[] = [];
  session.forEach(([bytes, gapUs], index) => {
    if (Math.sign(bytes) !== direction) return;
    const continues = Math.sign(session[index - 1]?.[0] ?? 0) === direction;
    sizes.push(Math.abs(bytes));
    bursts.push((continues ? bursts.pop()! : 0) + Math.abs(bytes));
    (continues ? ownGapsUs : answerGapsUs).push(gapUs);
  });
  return [
    ...[sizes, bursts, answerGapsUs, ownGapsUs].flatMap(summary),
    ...first(sizes, 5),
    ...first(bursts, 5),
    ...histogram(sizes, 12, (size) => Math.log2(size) - 4),
    (100 * new Set(sizes).size) / Math.max(1, sizes.length),
  ];
}

/** Whole numbers, equally many for every session. */
export function featuresOf(whole: SeenSession): number[] {
  const session = beginningOf(whole);
  const sizes = session.map(([bytes]) => bytes);
  const gapsUs = session.slice(1).map(([, gapUs]) => gapUs);
  let total = 0;
  let atUs = 0;
  const cumulative = sizes.map((bytes) => (total += bytes));
  const timesUs = session.map(([, gapUs]) => (atUs += gapUs));
  return [
    ...measureDirection(session, 1),
    ...measureDirection(session, -1),
    ...first(sizes, 16),
    ...first(gapsUs, 12),
    ...summary(gapsUs),
    ...histogram(gapsUs, 8, (gapUs) => Math.log2(gapUs + 1) / 2 - 3),
    ...histogram(timesUs, 5, (timeUs) => (5 * timeUs) / observed.durationUs),
    ...Array.from({ length: 10 }, (_, index) => cumulative[Math.ceil(((index + 1) * cumulative.length) / 10) - 1] ?? 0),
    (100 * sizes.filter((bytes) => bytes > 0).length) / Math.max(1, sizes.length),
  ].map((value) => Math.round(value));
}
