/**
 * Shrinks numbers towards *plain* ones: 1, 2 and 5 times a power of ten, or else numbers with few digits.
 *
 * A duration or factor is lowered by bisection over the plain numbers below it, and a point in time is rounded. A
 * callback says which numbers still fail. A number that cannot be simplified stays, so a second attempt changes
 * nothing.
 */

/** Whether the run with this number substituted still fails in the same way. */
export type NumberFails = (value: number) => Promise<boolean>;

/** 1, 2, 5, 10, 20, 50… up to 5 · 10^12; as microseconds, from 1 µs to two months. */
const plainNumbers: readonly number[] = Array.from({ length: 13 }, (_, power) => Number(`1e${power}`)).flatMap(
  (unit) => [unit, 2 * unit, 5 * unit],
);

/** The plain numbers from `least` that are below `value`, in order. */
export const plainNumbersBetween = (least: number, value: number): number[] =>
  plainNumbers.filter((plain) => plain >= least && plain < value);

/** The smallest plain number found below `value` that fails; else a rounder one near it; else itself. */
export async function smallerNumber(value: number, fails: NumberFails, least = 1): Promise<number> {
  const below = plainNumbersBetween(least, value);
  let best = value;
  let low = 0;
  let high = below.length - 1;
  while (low <= high) {
    const middle = Math.floor((low + high) / 2);
    if (await fails(below[middle]!)) {
      best = below[middle]!;
      high = middle - 1;
    } else {
      low = middle + 1;
    }
  }
  return best < value ? best : rounderNumber(value, fails, 'down');
}

/** The smallest whole number from 1 found by bisection that fails; `value` itself when none below does. */
export async function smallestWhole(value: number, fails: NumberFails): Promise<number> {
  let best = value;
  let low = 1;
  while (low < best) {
    const middle = Math.floor((low + best) / 2);
    if (await fails(middle)) best = middle;
    else low = middle + 1;
  }
  return best;
}

/**
 * The failing number with the fewest significant digits found near `value`; `first` is the rounding direction tried
 * first.
 */
export async function rounderNumber(value: number, fails: NumberFails, first: 'up' | 'down'): Promise<number> {
  const digits = significantDigits(value);
  for (let fewer = 1; fewer < digits; fewer += 1) {
    const { below, above } = neighbours(value, fewer);
    for (const candidate of first === 'up' ? [above, below] : [below, above]) {
      if (candidate > 0 && significantDigits(candidate) < digits && (await fails(candidate))) return candidate;
    }
  }
  return value;
}

/** The next numbers below and above with `digits` significant digits; `value` is a positive whole number. */
function neighbours(value: number, digits: number): { readonly below: number; readonly above: number } {
  const unit = Number(`1e${String(value).length - digits}`);
  return { below: Math.floor(value / unit) * unit, above: Math.ceil(value / unit) * unit };
}

/** The number of digits of an integer, without trailing zeros. */
function significantDigits(value: number): number {
  return String(value).replace(/0+$/u, '').length;
}

/** The smallest number with at most `digits` significant digits that is not below `value`: 3,410,000 → 3,500,000. */
export function roundedUp(value: number, digits = 2): number {
  if (String(value).length <= digits) return value;
  return neighbours(value, digits).above;
}
