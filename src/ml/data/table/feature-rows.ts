/** Writes the rows of a table as features, and finds the values that fill their gaps. */
import type { OwnSamples } from '../own-samples.ts';
import type { LabelledTable } from '../standardised-features.ts';
import type { TableCells } from './cells.ts';
import type { Columns, Feature } from './columns.ts';
import type { TableOptions, TableReading } from './reading.ts';

/** Writes the features of one of `rows`. `fills` has for each column the number or the category's place for a gap. */
export function rowReader(
  cells: TableCells,
  { features }: Columns,
  rows: Uint32Array,
  fills: readonly number[] = [],
): LabelledTable['readRow'] {
  const filled = features.map((feature, at) => ({ ...feature, gap: fills[at] ?? Number.NaN }));
  const numbers = filled.filter(({ kind }) => kind === 'number');
  const named = filled.filter(({ kind }) => kind !== 'number');
  const from = Uint32Array.from(numbers, ({ at }) => at);
  const to = Uint32Array.from(numbers, ({ slot }) => slot);
  const values = new Float64Array(cells.columns.length);
  return (index, into) => {
    const row = rows[index]!;
    cells.readRow(row, values);
    for (let feature = 0; feature < from.length; feature += 1) {
      const value = values[from[feature]!]!;
      into[to[feature]!] = Number.isNaN(value) ? numbers[feature]!.gap : value;
    }
    for (const { at, kind, slot, width, places, gap } of named) {
      for (let other = slot; other < slot + width; other += 1) into[other] = 0;
      const place = places.get(cells.texts[at]!.at(row)) ?? gap;
      if (kind === 'two texts' || Number.isNaN(place)) into[slot] = place;
      else into[slot + place] = 1;
    }
  };
}

/** The mean, or 0 where there is no value. */
function meanOf(cells: TableCells, { at }: Feature, rows: readonly number[]): number {
  const values = rows.map((row) => cells.numberAt(row, at)).filter((value) => !Number.isNaN(value));

  // Sum offsets from the first value, so that a constant column stays exactly constant.
  const [first = 0] = values;
  return first + values.reduce((sum, value) => sum + (value - first), 0) / Math.max(1, values.length);
}

/** The most frequent category; of several, the first. */
function modeOf(cells: TableCells, { at, texts, places }: Feature, rows: readonly number[]): string {
  const counts = texts.map(() => 0);
  for (const row of rows) {
    const place = places.get(cells.texts[at]!.at(row));
    if (place !== undefined) counts[place]! += 1;
  }
  return texts[counts.indexOf(Math.max(...counts))]!;
}

/** Fills by the rule of the earlier model, or else from the `trained` ones of the `kept` rows. */
export function fillGaps(
  cells: TableCells,
  columns: Columns,
  kept: Uint32Array,
  trained: readonly number[],
  { modelColumns }: TableOptions,
): ReturnType<NonNullable<OwnSamples['fillGaps']>> {
  const rows = trained.map((index) => kept[index]!);
  const earlier = new Map(modelColumns);
  const fills = columns.features.map((feature) => {
    const fill = earlier.get(feature.column)?.fill;
    if (feature.kind === 'number') return typeof fill === 'number' ? fill : meanOf(cells, feature, rows);
    return typeof fill === 'string' && feature.texts.includes(fill) ? fill : modeOf(cells, feature, rows);
  });

  const values = fills.map((fill, at) => (typeof fill === 'string' ? columns.features[at]!.texts.indexOf(fill) : fill));
  return { readRow: rowReader(cells, columns, kept, values), fills };
}

/** How many of the rows have gaps in features, and how many gaps each column has. */
export function countGaps(cells: TableCells, { features }: Columns, rows: Uint32Array): TableReading['rowsFilled'] {
  const hasGap = new Uint8Array(rows.length);
  const counts = new Map<string, number>();
  for (const { column, at, gaps } of features) {
    const texts = cells.texts[at];
    if (texts === undefined) continue;
    for (const [index, row] of rows.entries()) {
      if (!gaps.has(texts.at(row))) continue;
      hasGap[index] = 1;
      counts.set(column, (counts.get(column) ?? 0) + 1);
    }
  }
  return { rows: hasGap.reduce((sum, one) => sum + one, 0), of: rows.length, columns: Object.fromEntries(counts) };
}
