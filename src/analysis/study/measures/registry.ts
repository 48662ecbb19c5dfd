/**
 * All measures that a study may name, for the roles of its scenario.
 *
 * The numbers that protocols and roles bring (accuracy, loss…) are here under their own names, as
 * the last value that was told; built-in measures are beside them.
 */
import type { Registry } from '../../../scenario/registry.ts';
import { countMeasures } from './counts.ts';
import type { StudyMeasure } from './define.ts';
import { recoveryMeasures } from './recovery.ts';
import { noParameters, roundMeasures } from './rounds.ts';
import { thresholdMeasures } from './thresholds.ts';

/** The measure that every table has. */
export const passedMeasure = 'passed';

/** All of them count or time something, or say whether it is so. */
const builtInMeasures = [...countMeasures, ...roundMeasures, ...thresholdMeasures, ...recoveryMeasures];

/** Measures by name. A built-in name goes before one of a role. */
export function studyMeasures(registry: Registry): ReadonlyMap<string, StudyMeasure> {
  const ofRoles = [...registry.measures.values()].map(
    ({ name, about, unit, bounds }): StudyMeasure => ({
      name,
      about: `${about} The last value of the run.`,
      unit: unit ?? '',
      isShare: false,
      ...(bounds === undefined ? {} : { bounds }),
      parameters: noParameters,
      start: () => ({ end: ({ outcome }) => outcome.measures[name] ?? null }),
    }),
  );
  const builtIn = builtInMeasures.map((measure): StudyMeasure => ({ bounds: { min: 0 }, ...measure }));
  return new Map([...ofRoles, ...builtIn].map((measure) => [measure.name, measure]));
}
