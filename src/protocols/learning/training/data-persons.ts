/** Stops a training on a data set that cannot treat the persons of its table as it must. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import type { Encoding } from '../../../ml/data/encoding.ts';
import { groupRowsByPerson } from '../../../ml/data/splits.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import type { WrittenData } from '../../data-sets/words.ts';

/** Why a stored model cannot be trained further; undefined if none of its features is among `identifying`. */
export function describePersonFeature(
  model: Encoding | undefined,
  identifying: readonly string[] = [],
): string | undefined {
  const feature = model?.columns?.find(({ column }) => identifying.includes(column));
  if (feature === undefined) return undefined;
  return (
    `has the column ${quoted(feature.column)} as a feature, and that column identifies persons. If it means ` +
    'something else, write person: off beside dataset'
  );
}

type RawOptions = Pick<WrittenData, 'partition'> & { readonly privacy?: unknown; readonly clientTest?: number };

/**
 * The ε of a person, and the score on a worker's own test rows, hold only if all rows of a person are at one worker.
 * Throws `SectionRefused` if the partition cannot give that.
 */
export function refuseDividedPersons(raw: RawOptions, { persons, owners }: Dataset, workers: number): void {
  const key = (['privacy', 'clientTest'] as const).find((name) => Boolean(raw[name]));
  if (persons === undefined || key === undefined || raw.partition === 'vertical') return;

  const groups = groupRowsByPerson(persons);
  const need = `${key} needs all rows of a person at one worker`;
  const wayOut = 'or write person: off beside dataset if no column identifies persons';
  if (owners === undefined) {
    if (groups.length >= workers) return;
    const problem = `the training rows belong to ${counted(groups.length, 'person')}, who cannot fill ${workers} workers`;
    throw new SectionRefused(`${need}, and ${problem}: take fewer workers, ${wayOut}`, [key]);
  }

  const workerOf = (row: number): number => owners[row]! % workers;
  const divided = groups.filter((rows) => rows.some((row) => workerOf(row) !== workerOf(rows[0]!)));
  if (divided.length === 0) return;
  const problem = `this partition divides the rows of ${counted(divided.length, 'person')}`;
  const remedy = 'take another partition, give different persons different ids';
  throw new SectionRefused(`${need}, and ${problem}: ${remedy}, ${wayOut}`, ['partition']);
}
