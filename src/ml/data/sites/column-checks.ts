/** Compares a site's columns with what the scenario declares. The sentences are for the site's owner alone. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../own-samples.ts';
import { compareWithScale, describeScale } from '../table/scale-check.ts';
import { quoted } from '../table/values.ts';
import { textBytesMax } from '../texts.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import type { SiteTable } from './site-table.ts';

/** A warning if the column's numbers lie far from its declared scale. */
export function checkScale({ name, scale, values }: DeclaredColumn): string[] {
  const mismatch = compareWithScale(values, scale);
  if (mismatch === undefined) return [];
  const found = `Its column ${quoted(name)} has ${describeScale(mismatch.own)}`;
  const declared = `the scenario declares ${scale.mean} and ${scale.deviation}`;
  const advice = mismatch.isOnlyNarrower
    ? "Its rows may simply differ from other sites', as children do in age. Otherwise it has another unit, or the scale is too wide, as after statistics with another site's wrong unit."
    : 'If it has another unit, or codes such as 999 for gaps, correct the export. If not, tell the coordinator.';
  return [`${found}, but ${declared}. ${advice}`];
}

const countMisfits = ({ values }: DeclaredColumn): number =>
  values.reduce((count, value) => count + Number(value === Infinity), 0);

/** A warning if the column has values that are no numbers, or not among its declared categories. */
export function checkValues(column: DeclaredColumn, { rows, placeOf }: SiteTable): string[] {
  const { name, categories, values, isLearned, prose } = column;
  const misfits = countMisfits(column);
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
