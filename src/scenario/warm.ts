/**
 * The key `warm`: seeds that share the start of their runs.
 *
 * A warm run begins with the draws of its start's seed and goes on with its own. Which start a seed has follows from
 * scenario and seed alone, so every command makes the same run of it, whether it simulates the start or restores it
 * (run/warm-starts).
 */
import * as Schema from 'effect/Schema';
import { DurationUs, Share } from '../authoring/protocols/schemas/quantities.ts';
import { childKey, drawUniform, purposes, seedKey } from '../kernel/draws.ts';
import type { Micros } from '../kernel/time.ts';
import type { ReportProblem } from './problems.ts';
import type { WarmStart } from './resolved.ts';

/** Most starts of one scenario: each process of a hunt keeps all of them in memory. */
export const startsMax = 64;
const startsDefault = 8;
const coldDefault = 0.1;

const optional = Schema.optionalKey;

export const warmWords = Schema.Struct({
  until: DurationUs.annotateKey({
    description: 'The end of the shared start. Chaos draws the faults of a warm seed after it.',
  }),
  starts: optional(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: startsMax }))).annotateKey({
    description: `How many different starts there are; ${startsDefault} when left out.`,
  }),
  cold: optional(Share).annotateKey({
    description: 'The share of seeds that run as they would without "warm"; 10% when left out.',
  }),
  seed: optional(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))).annotateKey({
    description: 'The seed of the one start, in place of "starts" and "cold", as the file of a single run says it.',
  }),
}).annotate({ description: 'Seeds share the start of their runs, which a hunt simulates once.', shortForm: {} });

export type DecodedWarm = typeof warmWords.Type;

/** Reports what is wrong with the words for any seed, by paths below the key. */
export function checkWarm(
  { until, starts, cold, seed }: DecodedWarm,
  virtualTimeMaxUs: Micros,
  report: ReportProblem,
): void {
  if (until === 0) {
    report(['until'], 'the shared start must last longer than 0us; "cold: 100%" runs every seed from the beginning');
  }
  if (seed !== undefined && (starts !== undefined || cold !== undefined)) {
    report(['seed'], 'gives every run the same start: leave out "starts" and "cold", or "seed"');
  }
  // A single run may end within its start: shrinking ends it soon after its failure.
  if (seed === undefined && until >= virtualTimeMaxUs) {
    report(['until'], 'leaves the seeds no time of their own: expected a moment before limits.virtualTime');
  }
}

/**
 * The start of a seed; undefined for a cold one. Seeds take the starts 1, 2, … in turn, so that a short hunt meets all
 * of them.
 */
export function warmStartOf(words: DecodedWarm, seed: number): WarmStart | undefined {
  const { until: untilUs, starts = startsDefault, cold = coldDefault } = words;
  if (words.seed !== undefined) return { untilUs, seed: words.seed };
  if (drawUniform(childKey(seedKey(seed, 0), 'cold'), purposes.selection) < cold) return undefined;
  return { untilUs, seed: seed % starts || starts };
}
