/**
 * Compares a site's data with what the scenario declares, and decides whether they fit well enough for the site to take
 * part. A *misfit* is a value that does not fit its declaration. The sentences are for the site's owner alone.
 *
 * The coordinator chooses the declarations, and hears whether the site stops. It could move the misfits to a known
 * limit, where one person decides. So each limit is drawn in secret, and anew for each declaration.
 */
import { childKey, drawUniform, type DrawKey } from '../../../kernel/draws.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../own-samples.ts';
import {
  compareWithScale,
  describeScale,
  findOtherUnit,
  finiteValuesOf,
  type ColumnScale,
} from '../table/scale-check.ts';
import { quoted } from '../table/values.ts';
import { textBytesMax } from '../texts.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import type { Persons } from './site-split.ts';
import type { SiteTable } from './site-table.ts';

/** A site goes on with the misfits of this many persons, or of this share of them. The drawn limit may be higher. */
interface Tolerance {
  readonly persons: number;
  readonly share: number;
}

const tolerances = {
  feature: { persons: 2, share: 0.1 },
  label: { persons: 2, share: 0.05 },
  /** For undeclared classes that outnumber a declared one, of which they may be another name. */
  renamedClass: { persons: 4, share: 0.01 },
  farValue: { persons: 5, share: 0.02 },
} as const satisfies Record<string, Tolerance>;

/** A drawn limit is up to this many times its tolerance. */
const limitFactorMax = 2.5;
/** If a scale is true, at most one value in 400 lies further from its mean (Chebyshev's inequality). */
const outlierInDeviations = 20;
/** The values of fewer persons are not compared with a scale as a whole. */
const comparedPersonsMin = 5;

/** Tests one declaration. It gives a sentence on why the site must stop, or undefined if the data fit. */
export type FitTest = (secret: DrawKey) => string | undefined;

/** Counts the persons of some rows. A person's rows weigh 1 together, so that one with many rows cannot decide. */
export type Weigher = (isCounted: (row: number) => boolean) => number;

export function makeWeigher(rows: number, persons: Persons): Weigher {
  const rowsOfPerson = new Uint32Array(persons.ids?.length ?? rows);
  for (let row = 0; row < rows; row += 1) rowsOfPerson[persons.of(row)]! += 1;
  return (isCounted) => {
    let weight = 0;
    for (let row = 0; row < rows; row += 1) if (isCounted(row)) weight += 1 / rowsOfPerson[persons.of(row)]!;
    return weight;
  };
}

interface Misfits {
  /** The persons with a misfit, and those with any value. */
  readonly count: number;
  readonly among: number;
  readonly tolerance: Tolerance;
  /** What the scenario declares, such as a column's name and categories. */
  readonly declared: unknown;
  readonly remedy: string;
}

const drawFor = (secret: DrawKey, declared: unknown, draw: number = 0): number =>
  drawUniform(childKey(secret, JSON.stringify(declared)), draw);

function testCount({ count, among, tolerance, declared, remedy }: Misfits): FitTest {
  return (secret) => {
    const factor = 1 + (limitFactorMax - 1) * drawFor(secret, declared);
    return count > factor * Math.max(tolerance.persons, tolerance.share * among) ? remedy : undefined;
  };
}

/** `classes` has each row's place among the `declared` ones, Infinity for another class, and NaN for a gap. */
export function testClasses(classes: Float64Array, declared: readonly string[], weigh: Weigher): FitTest {
  const count = weigh((row) => classes[row] === Infinity);
  const among = weigh((row) => !Number.isNaN(classes[row]));
  const rowsOfClass = new Map<number, number>();
  for (const place of classes) rowsOfClass.set(place, (rowsOfClass.get(place) ?? 0) + 1);
  const countRows = (place: number): number => rowsOfClass.get(place) ?? 0;
  const mayBeRenamed = [...declared.keys()].some((place) => countRows(place) < countRows(Infinity));
  const remedy =
    'Too many classes are undeclared: rename or remove them, or ask the coordinator to add them to sites.classes.';
  const testBy = (tolerance: Tolerance): FitTest => testCount({ count, among, tolerance, declared, remedy });
  return (secret) =>
    testBy(tolerances.label)(secret) ?? (mayBeRenamed ? testBy(tolerances.renamedClass)(secret) : undefined);
}

export function testTokenIds(beyond: number, samples: number, vocabulary: number | undefined): FitTest {
  const remedy = "Use the scenario's tokenizer, or ask the coordinator to raise sites.vocabulary.";
  return testCount({ count: beyond, among: samples, tolerance: tolerances.feature, declared: [vocabulary], remedy });
}

const keyOf = ({ name, isLearned }: DeclaredColumn): string => `sites.${isLearned ? 'targets' : 'columns'}.${name}`;

/** Tests whether the values of a column are numbers, or among its categories. */
export function testValues(column: DeclaredColumn, weigh: Weigher): FitTest {
  const { name, categories, values, isLearned, prose } = column;
  if (isLearned && categories.length > 0) return testClasses(values, categories, weigh);
  const otherWay = prose === undefined ? `, or ask the coordinator to change ${keyOf(column)}` : '';
  return testCount({
    count: weigh((row) => values[row] === Infinity),
    among: weigh((row) => !Number.isNaN(values[row])),
    tolerance: isLearned ? tolerances.label : tolerances.feature,
    declared: [name, categories],
    remedy: `Too many values of its column ${quoted(name)} do not fit: correct the export${otherWay}.`,
  });
}

/** The first number of each person. */
function oneValueOfEach(values: Float64Array, persons: Persons): Float64Array {
  const firstValues = new Float64Array(persons.ids?.length ?? values.length).fill(Number.NaN);
  for (let row = values.length - 1; row >= 0; row -= 1) {
    if (Number.isFinite(values[row])) firstValues[persons.of(row)] = values[row]!;
  }
  return finiteValuesOf(firstValues);
}

/** A scale near the declared one, so that the coordinator does not know where the limits lie. */
const blurScale = ({ name, scale }: DeclaredColumn, secret: DrawKey): ColumnScale => ({
  mean: scale.mean + 0.2 * scale.deviation * (drawFor(secret, [name, scale], 1) - 0.5),
  deviation: scale.deviation * (0.95 + 0.1 * drawFor(secret, [name, scale], 2)),
});

/** Tests whether a column has another unit than its declared scale, in all of its rows or in a part of them. */
export function testScale(column: DeclaredColumn, persons: Persons, weigh: Weigher): FitTest {
  const { name, scale, values } = column;
  const remedy =
    `Its column ${quoted(name)} lies far from the declared mean ${scale.mean} and deviation ${scale.deviation}. ` +
    'If it has another unit, or codes such as 999 for gaps, correct the export. ' +
    `If its values are right, ask the coordinator for a wider deviation in ${keyOf(column)}.`;
  const hasNumber = (row: number): boolean => Number.isFinite(values[row]);
  const isFar = (row: number): boolean => Math.abs(values[row]! - scale.mean) > outlierInDeviations * scale.deviation;
  const testFarValues = testCount({
    count: weigh((row) => hasNumber(row) && isFar(row)),
    among: weigh(hasNumber),
    tolerance: tolerances.farValue,
    declared: [name, scale],
    remedy,
  });
  const compared = oneValueOfEach(values, persons);
  return (secret) => {
    const isComparable = compared.length >= comparedPersonsMin;
    const hasOtherUnit = isComparable && findOtherUnit(compared, blurScale(column, secret)) !== undefined;
    return hasOtherUnit ? remedy : testFarValues(secret);
  };
}

/** A warning if the column's numbers differ much from its declared scale. That alone does not stop a site. */
export function describeOwnScale({ name, scale, values }: DeclaredColumn): string[] {
  const mismatch = compareWithScale(values, scale);
  if (mismatch === undefined) return [];
  const found = `Its column ${quoted(name)} has ${describeScale(mismatch.own)}`;
  return [`${found}, but the scenario declares ${scale.mean} and ${scale.deviation}. Check that the unit is the same.`];
}

/** A warning if the column has values that are no numbers, or not among its declared categories. */
export function describeMisfits(column: DeclaredColumn, { rows, placeOf }: SiteTable): string[] {
  const { name, categories, values, isLearned, prose } = column;
  const misfits = values.reduce((count, value) => count + Number(value === Infinity), 0);
  if (misfits === 0) return [];
  const expectedValue = categories.length === 0 ? 'a number' : `one of ${fewOf(categories)}`;
  const wanted = prose === undefined ? expectedValue : `a text of up to ${textBytesMax} bytes`;
  const effect =
    isLearned || prose !== undefined ? 'Nothing is learned from these rows.' : 'These values are not used.';
  const first = placeOf(values.indexOf(Infinity));
  return [
    `In ${misfits} of ${counted(rows, 'row')} its column ${quoted(name)} is not ${wanted}, first at ${first}. ${effect}`,
  ];
}
