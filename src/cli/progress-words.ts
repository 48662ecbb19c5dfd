/** Formats numbers for progress lines, independently of the locale. */
import type { RunProgress } from '../run/result.ts';

/** `round 5 of 20`, `accuracy 0.873`, as far as the run has them. */
export function learningParts({
  round,
  rounds,
  measures,
}: Pick<RunProgress, 'round' | 'rounds' | 'measures'>): string[] {
  const parts = Object.keys(measures)
    .sort()
    .map((name) => `${name} ${measureText(measures[name]!)}`);
  if (round !== null) parts.unshift(rounds === null ? `round ${round}` : `round ${round} of ${rounds}`);
  return parts;
}

/** Whole numbers as they are, fractions with three digits. */
function measureText(value: number): string {
  return Number.isInteger(value) ? String(value) : value.toFixed(3);
}
