/** The columns of a site's table, in the categories and the order that the scenario declares. */
import { fillOf, inputsOf, placedColumns, type Encoding } from '../encoding.ts';
import { labelsOf } from '../labels.ts';
import type { OwnSamples } from '../own-samples.ts';
import type { DeclaredFeature } from '../persons/person-column.ts';
import { alikeAmong, categoryFinder } from '../table/category-names.ts';
import type { ColumnScale } from '../table/scale-check.ts';
import { isMissing, quoted, visibleText } from '../table/values.ts';
import { listNeededTexts } from '../texts.ts';
import type { SiteColumn, SiteTable, WantedColumn } from './site-table.ts';

export interface DeclaredColumn {
  readonly name: string;
  /** Whether it holds the classes, or a number to predict. */
  readonly isLearned: boolean;
  /** Empty for a column of numbers or of free text. */
  readonly categories: readonly string[];
  /** Set for a column of free text: the site's own texts, of which `values` are the places. */
  readonly prose?: readonly string[];
  /** 0 and 1 for categories, and for numbers that stay as they are. */
  readonly scale: ColumnScale;
  /** What a gap becomes; undefined where the scenario fills none. */
  readonly fill: number | undefined;
  /** For each row its number, or its place in `categories`. NaN is a gap, and Infinity a value that does not fit. */
  readonly values: Float64Array;
}

type Declaration = Omit<DeclaredColumn, 'values' | 'prose'> & { readonly isProse?: boolean };

function scaleAt(scaling: Encoding['features'], slot: number): Declaration['scale'] {
  return { mean: scaling?.means[slot] ?? 0, deviation: scaling?.deviations[slot] ?? 1 };
}

/** What is learned, and then the features. */
function declarationsOf(encoding: Encoding): Declaration[] {
  const { predicts, outputs, label, targets } = encoding;
  const learned =
    predicts !== 'classes'
      ? outputs.map((name, slot) => ({ name, categories: [], scale: scaleAt(targets, slot) }))
      : [{ name: label!, categories: outputs, scale: scaleAt(null, 0) }];
  const features = [...placedColumns(encoding.columns!).values()].map(({ column, kind, texts, slot }) => ({
    name: column,
    isLearned: false,
    isProse: kind === 'text',
    categories: texts,
    scale: scaleAt(kind === 'number' ? encoding.features : null, slot),
    fill: fillOf(encoding, column),
  }));
  return [...learned.map((column) => ({ ...column, isLearned: true, fill: undefined })), ...features];
}

/** The categories that are taken as they are written. An integer may be the ordinal of a period. */
function literalCategories(categories: readonly string[]): ReadonlySet<string> {
  const isLiteral = (name: string): boolean => (name !== '' && isMissing(name)) || /^-?\d+$/u.test(name);
  return new Set([...categories.filter(isLiteral), ...alikeAmong(categories)]);
}

/** `scaledColumns` are those for which the scenario declares a mean and a deviation. */
export const wantedColumns = (encoding: Encoding, scaledColumns: readonly string[] = []): WantedColumn[] =>
  declarationsOf(encoding).map(({ name, categories, isProse, scale }) => ({
    name,
    as: isProse === true ? 'text' : categories.length > 0 ? 'category' : 'number',
    known: literalCategories(categories),
    categories,
    ...(scaledColumns.includes(name) && { scale }),
  }));

/** The columns that the scenario reads, for the search for persons. */
export const askedColumns = (encoding: Encoding): DeclaredFeature[] =>
  declarationsOf(encoding).map(({ name, categories }) => ({ name, ...(categories.length > 0 && { categories }) }));

/** `table` begins with the `wantedColumns`. */
export function declaredColumns(table: SiteTable, encoding: Encoding): DeclaredColumn[] {
  const columns = declarationsOf(encoding).map(({ isProse, ...declaration }, at) => ({
    ...declaration,
    ...(isProse === true && { prose: table.columns[at]!.categories }),
    values: valuesAsDeclared(table.columns[at]!, declaration),
  }));
  const texts = columns.filter(({ prose }) => prose !== undefined);
  const needed = listNeededTexts(texts, encoding.predicts);
  const hasGap = (row: number): boolean => needed.every((column) => isBlankAt(column, row));
  return columns.map((column) =>
    needed.includes(column)
      ? { ...column, values: column.values.map((value, row) => (hasGap(row) ? Number.NaN : value)) }
      : column,
  );
}

const isBlankAt = ({ prose, values }: DeclaredColumn, row: number): boolean =>
  Number.isFinite(values[row]) && visibleText(prose![values[row]!]!) === '';

function valuesAsDeclared(own: SiteColumn, { categories }: Declaration): Float64Array {
  if (categories.length === 0) return own.values;
  const placeOf = categoryFinder(categories);
  const declared = own.categories.map((category) => placeOf(category) ?? Infinity);
  return own.values.map((value) => (Number.isNaN(value) ? value : declared[value]!));
}

/** All rows of the table as samples. A row whose class is a gap or does not fit gets the first one. */
export function samplesOfColumns(
  name: string,
  { rows, firstTested }: SiteTable,
  columns: readonly DeclaredColumn[],
  encoding: Encoding,
): OwnSamples {
  const { outputs, predicts } = encoding;
  const learned = columns.filter(({ isLearned }) => isLearned);
  const placed = [...placedColumns(encoding.columns!).values()];
  const features = placed.map(({ kind, slot }, at) => ({ kind, slot, values: columns[learned.length + at]!.values }));
  const classOf = (value: number): number => (predicts === 'classes' && Number.isFinite(value) ? value : 0);
  const readTexts = (row: number): string[] =>
    columns.flatMap(({ prose, values }) => (prose === undefined ? [] : (prose[values[row]!] ?? '')));
  return {
    name,
    kind: 'columns',
    ...(encoding.kind === 'text' && { kind: 'text', readTexts }),
    shape: { channels: 1, height: 1, width: inputsOf(encoding) },
    classes: Math.max(1, outputs.length),
    outputs,
    labels: labelsOf(outputs.length, learned[0]?.values.subarray(0, rows) ?? new Float64Array(rows), classOf),
    readRow(row, into) {
      into.fill(0);
      for (const { kind, slot, values } of features) {
        if (kind !== 'texts') into[slot] = values[row]!;
        else if (Number.isFinite(values[row])) into[slot + values[row]!] = 1;
      }
    },
    readTargets:
      predicts === 'numbers' ? (row, into) => into.set(learned.map(({ values }) => values[row]!)) : undefined,
    featureName: (feature) => `column ${quoted(placed.findLast(({ slot }) => slot <= feature)!.column)}`,
    firstTested,
    clients: undefined,
    notes: [],
  };
}
