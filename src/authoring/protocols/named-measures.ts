/** Measures whose names are known only once a run reports them, such as a trainer's `metrics.auc`. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Measure } from './define.ts';

/** A run's tables and charts show at most this many named measures, and leave out the later ones. */
export const namedMeasuresMax = 64;

type Source = Pick<Measure, 'kind' | 'roundField' | 'namedBeside'>;

/** The measure of one entry in the map `namedBeside`. */
function namedMeasure({ kind, roundField, namedBeside }: Source, entry: string): Measure {
  const name = `${namedBeside}.${entry}`;
  const about = `As reported under the name ${entry}.`;
  return { name, about, kind, field: namedBeside!, entry, ...(roundField !== undefined && { roundField }) };
}

/** The named measures that an observation has beside this one, with their values, in the order of their names. */
export function namedValuesIn(source: Source, data: ValueMap): (readonly [Measure, number])[] {
  const values = source.namedBeside === undefined ? undefined : data[source.namedBeside];
  if (typeof values !== 'object' || values === null) return [];
  return Object.keys(values)
    .sort()
    .flatMap((entry) => {
      const value = (values as ValueMap)[entry];
      return typeof value === 'number' && Number.isFinite(value) ? [[namedMeasure(source, entry), value] as const] : [];
    });
}

/** The value that the data of an observation have for a declared or a named measure. */
export function readMeasuredValue(
  { field, entry }: Pick<Measure, 'field' | 'entry'>,
  data: ValueMap,
): Value | undefined {
  return entry === undefined ? data[field] : (data[field] as ValueMap | null | undefined)?.[entry];
}

/** A declared measure, or a named one beside a declared one. */
export function findMeasure(measures: ReadonlyMap<string, Measure>, name: string): Measure | undefined {
  if (measures.has(name)) return measures.get(name);
  const source = [...measures.values()].find(({ namedBeside }) => namedBeside && name.startsWith(`${namedBeside}.`));
  return source && namedMeasure(source, name.slice(source.namedBeside!.length + 1));
}
