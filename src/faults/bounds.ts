/** Bounds of single values of faults and of the environment, so that no virtual time leaves the safe integers. */
import * as Schema from 'effect/Schema';
import { dimensions, writeQuantity } from '../kernel/text/units.ts';

/** Longest span of time within a network, and longest delay of a link fault: 1 h. */
export const networkSpanUsMax = 3_600_000_000;
/** Largest rate error of one clock, and of one fault of a clock: 10 %. */
export const driftPpmMax = 100_000;

type Keys = readonly (string | number)[];
type Report = (keys: Keys, message: string) => void;

/** Checks a duration against its maximum. */
export function checkSpan(us: number | undefined, usMax: number, keys: Keys, report: Report): void {
  if (us === undefined || us <= usMax) return;
  report(keys, `is longer than ${writeQuantity(usMax, dimensions.duration)}, the longest allowed here`);
}

/** Checks a rate error of a clock or of a fault. */
export function checkDrift(ppm: number | undefined, keys: Keys, report: Report): void {
  if (ppm !== undefined && Math.abs(ppm) > driftPpmMax) {
    report(keys, `a drift must be between -${driftPpmMax}ppm and ${driftPpmMax}ppm`);
  }
}

const factorForm = 'a factor above 0 and up to 1000000';

/** How many times longer something takes. */
export const Factor = Schema.Finite.check(
  Schema.isGreaterThan(0, { expected: factorForm }),
  Schema.isLessThanOrEqualTo(1_000_000, { expected: factorForm }),
);
