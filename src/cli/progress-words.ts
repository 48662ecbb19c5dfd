/** Formats numbers for progress lines, independently of the locale. */
import type { RunProgress } from '../run/result.ts';

/**
 * `round 5 of 20`, `accuracy 0.873`, as far as the run has them. Measures of other rounds come last, behind their
 * round: `round 4: accuracy 0.861`.
 */
export function learningParts({
  round,
  rounds,
  measures,
  measuredRounds = {},
}: Pick<RunProgress, 'round' | 'rounds' | 'measures' | 'measuredRounds'>): string[] {
  const describe = (name: string): string => `${name} ${measureText(measures[name]!)}`;
  const names = Object.keys(measures).sort();
  if (round === null) return names.map(describe);

  const namesByRound = Map.groupBy(names, (name) => measuredRounds[name] ?? round);
  const ofOtherRounds = [...namesByRound].filter(([other]) => other !== round).sort(([a], [b]) => b - a);
  return [
    rounds === null ? `round ${round}` : `round ${round} of ${rounds}`,
    ...(namesByRound.get(round) ?? []).map(describe),
    ...ofOtherRounds.map(([other, measured]) => `round ${other}: ${measured.map(describe).join(', ')}`),
  ];
}

/** Whole numbers as they are, fractions with three digits. */
function measureText(value: number): string {
  return Number.isInteger(value) ? String(value) : value.toFixed(3);
}
