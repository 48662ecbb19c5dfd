/**
 * What the inputs and outputs of a model mean: columns, categories, classes and scaling.
 * Model files carry it as JSON.
 */
import * as Schema from 'effect/Schema';
import { parseJson } from '../../kernel/values/plain-values.ts';
import type { DatasetSplit, Scale } from './dataset.ts';
import type { OwnOptions } from './own-options.ts';
import { fewOf, type OwnSamples } from './own-samples.ts';
import type { FeatureReading } from './table/reading.ts';
import { hasOtherUnit, type ColumnScale } from './table/scale-check.ts';
import { quoted } from './table/values.ts';

const Names = Schema.Array(Schema.String);
/** One pair for each value, for each channel, or for all values. Null where the values are raw. */
const Scaling = Schema.NullOr(
  Schema.Struct({
    means: Schema.Array(Schema.Finite),
    deviations: Schema.Array(Schema.Finite),
  }),
);
const Column = Schema.Struct({
  column: Schema.String,
  kind: Schema.Literals(['number', 'two texts', 'texts', 'text']),
  texts: Names,
  fill: Schema.optionalKey(Schema.Union([Schema.Finite, Schema.String])),
});
const Duration = Schema.Struct({
  column: Schema.String,
  ticksPerSecond: Schema.Int.check(Schema.isGreaterThan(0)),
});

const Encoding = Schema.Struct({
  kind: Schema.Literals(['columns', 'planes', 'pixels', 'tokens', 'text']),
  shape: Schema.Tuple([Schema.Int, Schema.Int, Schema.Int]),
  /** Null where the data are no table. */
  columns: Schema.NullOr(Schema.Array(Column)),
  label: Schema.NullOr(Schema.String),
  predicts: Schema.Literals(['classes', 'numbers', 'text']),
  outputs: Names,
  features: Scaling,
  targets: Scaling,
  /** The features and targets that were read from durations, and how many of the model's units make a second. */
  durations: Schema.optionalKey(Schema.Array(Duration)),
  /** The one of `columns` that names the site of a row. Sites fill it in themselves, so their files lack it. */
  siteColumn: Schema.optionalKey(Schema.String),
});

export type Encoding = typeof Encoding.Type;
export type Scaling = typeof Scaling.Type;

/** How many inputs a column takes. */
export const slotsOf = ({ kind, texts }: FeatureReading): number => (kind === 'texts' ? texts.length : 1);
/** The number of input values of one sample. */
export const inputsOf = ({ shape: [channels, height, width] }: Encoding): number => channels * height * width;
export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
const namesOf = (columns: readonly FeatureReading[]): string[] => columns.map(({ column }) => column);

/** The columns by name, each with the place of its first input. */
export function placedColumns(columns: readonly FeatureReading[]): Map<string, FeatureReading & { slot: number }> {
  let next = 0;
  return new Map(
    columns.map((column) => {
      const slot = next;
      next += slotsOf(column);
      return [column.column, { ...column, slot }];
    }),
  );
}

/** What a gap in a feature column becomes: a raw number, or a place in its `texts`. Undefined if none is filled. */
export function fillOf({ columns }: Encoding, column: string): number | undefined {
  const { fill, texts = [] } = columns?.find((one) => one.column === column) ?? {};
  return typeof fill === 'string' ? texts.indexOf(fill) : fill;
}

function hasFittingFill({ kind, texts, fill }: FeatureReading): boolean {
  if (fill === undefined) return true;
  return typeof fill === 'string' ? texts.includes(fill) : kind === 'number';
}

function scalingOf(scale: Scale | undefined, stride: number = 1): Scaling {
  const takeEveryStride = (values: Float64Array): number[] => [...values].filter((_, at) => at % stride === 0);
  return scale === undefined
    ? null
    : { means: takeEveryStride(scale.means), deviations: takeEveryStride(scale.deviations) };
}

/** Records how the samples were turned into a model's inputs and outputs: their shape, columns and scaling. */
export function encodingOf(samples: OwnSamples, { scales, fills }: DatasetSplit, options: OwnOptions): Encoding {
  const {
    kind,
    shape: { channels, height, width },
    reading,
    outputs,
    readTargets,
    durations = [],
  } = samples;
  return {
    kind,
    shape: [channels, height, width],
    columns: reading?.features.map((column, at) => (fills ? { ...column, fill: fills[at]! } : column)) ?? null,
    label: options.predict === 'text' ? null : (reading?.label ?? null),
    predicts: options.predict === 'text' ? 'text' : readTargets === undefined ? 'classes' : 'numbers',
    outputs,
    features: options.features === 'raw' ? null : scalingOf(scales?.features, kind === 'planes' ? height * width : 1),
    targets: scalingOf(scales?.targets),
    ...(durations.length > 0 && { durations }),
  };
}

/** Parses an encoding from JSON. Returns undefined if the text is missing, is damaged or contradicts itself. */
export function parseEncoding(text: string | undefined): Encoding | undefined {
  const value = parseJson(text);
  if (!Schema.is(Encoding)(value)) return undefined;
  const {
    kind,
    shape: [channels],
    columns,
    outputs,
    features,
    targets,
  } = value;
  if (columns?.every(hasFittingFill) === false) return undefined;
  const isSiteColumn = (one: FeatureReading): boolean => one.column === value.siteColumn && one.kind !== 'number';
  if (value.siteColumn !== undefined && columns?.some(isSiteColumn) !== true) return undefined;
  const inputs = inputsOf(value);
  const hasPairs = (scaling: Scaling, count: number): boolean =>
    scaling === null || (scaling.means.length === count && scaling.deviations.length === count);
  const pairs = { columns: inputs, tokens: inputs, text: 0, planes: channels, pixels: 1 }[kind];
  const slots = columns?.reduce((sum, column) => sum + slotsOf(column), 0) ?? inputs;
  return slots === inputs && hasPairs(features, pairs) && hasPairs(targets, outputs.length) ? value : undefined;
}

function listMissing(names: readonly string[], among: readonly string[]): string[] {
  const known = new Set(among);
  return names.filter((name) => !known.has(name));
}

/** Why data cannot be matched by name to a model's encoding; undefined if they can. */
export function whyUnmatched(data: Encoding, model: Encoding): string | undefined {
  if (data.predicts !== model.predicts) {
    return `the model predicts ${model.predicts}, and the data have ${data.predicts}`;
  }
  const unknown = listMissing(data.outputs, model.outputs);
  if (unknown.length > 0 || (data.predicts === 'numbers' && data.outputs.length < model.outputs.length)) {
    const found = fewOf([...new Set([...unknown, ...data.outputs])]);
    return `the model's ${model.predicts} are ${fewOf(model.outputs)}, and those of the data ${found}`;
  }
  if (data.columns !== null && model.columns !== null && data.kind === model.kind) {
    return whyColumnsUnmatched(data.columns, model.columns);
  }
  const [wanted, found] = [model, data].map(
    ({ shape, kind, columns }) =>
      `${shape.join(' × ')} ${columns === null ? '' : 'named '}${kind === 'planes' ? 'numbers' : kind}`,
  );
  return wanted === found ? undefined : `the model's features are ${wanted}, and those of the data ${found}`;
}

function whyColumnsUnmatched(data: readonly FeatureReading[], model: readonly FeatureReading[]): string | undefined {
  const missing = listMissing(namesOf(model), namesOf(data));
  if (missing.length > 0) return `the data lack, or leave out, the model's columns ${fewOf(missing)}`;
  const found = placedColumns(data);
  const repeatsNames = found.size < data.length;
  if (repeatsNames && !isSame(data, model)) return 'several columns have the same name';
  const comparedColumns = repeatsNames ? [] : model;
  for (const { column, kind, texts } of comparedColumns) {
    const own = found.get(column)!;
    const hasNumbers = own.kind === 'number';
    const takesNumbers = kind === 'number';
    if (hasNumbers !== takesNumbers) {
      return `the model takes ${takesNumbers ? 'numbers' : 'categories'} in column ${quoted(column)}`;
    }
    const unknown = listMissing(own.texts, texts);
    if (unknown.length > 0) return `the model has no categories ${fewOf(unknown)} in column ${quoted(column)}`;
  }
  return undefined;
}

/** The model's names and the data's new ones, which first take the places of those that are gone. */
function withNewNames(data: readonly string[], model: readonly string[]): string[] {
  const added = listMissing(data, model);
  const successors = new Map(listMissing(model, data).map((name, at) => [name, added[at] ?? name]));
  return [...model.map((name) => successors.get(name) ?? name), ...added.slice(successors.size)];
}

/** The same without the model's names that are gone. */
function inModelOrder(data: readonly string[], model: readonly string[]): string[] {
  const present = new Set(data);
  return withNewNames(data, model).filter((name) => present.has(name));
}

function noteNewNames(what: string, names: readonly string[]): string[] {
  return names.length === 0 ? [] : [`The ${what} ${fewOf(names)} are new to it, and start with weights of 0.`];
}

/** The columns of a model that continues on the data, and notes on what differs. */
function fittedColumns(
  data: readonly FeatureReading[],
  model: readonly FeatureReading[],
  { takesNewNames }: FitOptions,
): { readonly columns: FeatureReading[]; readonly notes: string[] } {
  // A column of free text has no weights of its own, so it may be renamed.
  const hasProse = model.some(({ kind }) => kind === 'text');
  const [found, known] = [placedColumns(data), placedColumns(model)];
  let names = namesOf(model);
  if (takesNewNames) names = inModelOrder(namesOf(data), names);
  else if (hasProse) names = withNewNames(namesOf(data), names).slice(0, model.length);

  const notes = takesNewNames ? noteNewNames('columns', listMissing(names, namesOf(model))) : [];
  const surplus = listMissing(namesOf(data), names);
  if (surplus.length > 0) notes.push(`Columns that it has no weights for are left out: ${fewOf(surplus)}.`);
  const gone = takesNewNames ? listMissing(namesOf(model), names) : [];
  if (gone.length > 0) notes.push(`The data lack its columns ${fewOf(gone)}, so their weights are dropped.`);

  const columns = names.map((column): FeatureReading => {
    const own = found.get(column);
    const earlier = known.get(column) ?? own!;
    const takesCategories = takesNewNames && earlier.kind !== 'number';
    const texts = takesCategories ? withNewNames(own!.texts, earlier.texts) : earlier.texts;
    notes.push(...noteNewNames(`categories of column ${quoted(column)} named`, listMissing(texts, earlier.texts)));
    const kind = texts.length > 2 ? 'texts' : earlier.kind;
    return { column, kind, texts, ...(own?.fill !== undefined && { fill: own.fill }) };
  });
  return { columns, notes };
}

/** A name for each pair of a scaling: the column and the category of each input, or each output. */
export function scaledNames(encoding: Encoding, part: 'features' | 'targets'): readonly string[] {
  if (part === 'targets') return encoding.outputs;
  if (encoding.columns === null) return encoding.features?.means.map((_, at) => String(at)) ?? [];
  return encoding.columns.flatMap(({ column, kind, texts }) =>
    (kind === 'texts' ? texts : [texts[1]]).map((text) => JSON.stringify([column, text])),
  );
}

function scalesByName(encoding: Encoding, part: 'features' | 'targets'): Map<string, ColumnScale> {
  const { means, deviations } = encoding[part] ?? {};
  if (means === undefined || deviations === undefined) return new Map();
  return new Map(
    scaledNames(encoding, part).map((name, at) => [name, { mean: means[at]!, deviation: deviations[at]! }]),
  );
}

export type RowComparison = 'same' | 'other' | 'unknown';

/**
 * Whether two encodings were fitted to the same rows, as far as the means of their features show that. Only columns with
 * the same categories count, because merged spellings change a category's mean too. The answer is `unknown` for raw
 * features and texts, which have no means, and for constant features, which have the same mean in any rows.
 */
export function compareFittedRows(data: Encoding, model: Encoding): RowComparison {
  const earlierColumns = placedColumns(model.columns ?? []);
  const columns = data.columns?.filter(({ column, texts }) => isSame(texts, earlierColumns.get(column)?.texts)) ?? null;
  const [own, earlier] = [scalesByName(data, 'features'), scalesByName(model, 'features')];
  const names = scaledNames({ ...data, columns }, 'features').filter((name) => own.has(name) && earlier.has(name));
  if (names.some((name) => own.get(name)!.mean !== earlier.get(name)!.mean)) return 'other';
  return names.some((name) => earlier.get(name)!.deviation !== 0) ? 'same' : 'unknown';
}

/** The numbers of a table that evidently have another unit than the model's: by scaled name, each with its column. */
function findOtherUnits(data: Encoding, model: Encoding, part: 'features' | 'targets'): Map<string, string> {
  const numbers = data.columns?.filter(({ kind }) => kind === 'number') ?? [];
  const columns = part === 'targets' ? data.outputs : namesOf(numbers);
  const names = scaledNames({ ...data, columns: numbers }, part);
  const [own, earlier] = [scalesByName(data, part), scalesByName(model, part)];
  const differs = (name: string): boolean =>
    own.has(name) && earlier.has(name) && hasOtherUnit(own.get(name)!, earlier.get(name)!);
  return new Map(names.flatMap((name, at) => (differs(name) ? [[name, columns[at]!] as const] : [])));
}

/** The model's scaling, but the data's own for values that are new to it, were constant, or have another unit now. */
function fittedScaling(data: Encoding, model: Encoding, fitted: Encoding, part: 'features' | 'targets'): Scaling {
  if (data[part] === null) return null;
  const [own, earlier] = [scalesByName(data, part), scalesByName(model, part)];
  const otherUnits = findOtherUnits(data, model, part);
  const scales = scaledNames(fitted, part).map((name): ColumnScale => {
    const kept = earlier.get(name);
    const isKept = kept !== undefined && kept.deviation !== 0 && !otherUnits.has(name);
    return isKept ? kept : (own.get(name) ?? kept ?? { mean: 0, deviation: 1 });
  });
  return { means: scales.map(({ mean }) => mean), deviations: scales.map(({ deviation }) => deviation) };
}

const scaledParts = ['features', 'targets'] as const;

/** Why the model's weights do not fit the numbers that the data would give it; undefined if they do. */
function whyScaledOtherwise(data: Encoding, model: Encoding): string | undefined {
  const part = scaledParts.find((one) => (data[one] === null) !== (model[one] === null));
  if (part === undefined) return undefined;
  const [before, now] = model[part] === null ? ['raw', 'standardised'] : ['standardised', 'raw'];
  return `the model's ${part} were ${before}, and those of the data are ${now}`;
}

export interface Fit {
  readonly encoding: Encoding;
  /** What differs, in sentences that call the model "it". */
  readonly notes: readonly string[];
}

export interface FitOptions {
  /**
   * Whether the model may gain and lose columns, categories and outputs, and take a column in another unit. The caller
   * must then carry its weights over by name (models/carried-weights.ts).
   */
  readonly takesNewNames: boolean;
}

/** The encoding in which data continue the training of a model, or why there is none. */
export function fitTo(data: Encoding, model: Encoding, options: FitOptions = { takesNewNames: false }): Fit | string {
  if (isSame(data, model)) return { encoding: data, notes: [] };
  const takesNewNames = options.takesNewNames && data.predicts === model.predicts;
  const ownNames = namesOf(data.columns ?? []);
  const sharesColumns = listMissing(ownNames, namesOf(model.columns ?? [])).length < ownNames.length;
  const table =
    model.columns &&
    fittedColumns(data.columns ?? [], model.columns, { takesNewNames: takesNewNames && sharesColumns });
  const columns = table?.columns ?? null;
  const withNewOutputs = data.predicts === 'numbers' ? inModelOrder : withNewNames;
  const outputs = takesNewNames ? withNewOutputs(data.outputs, model.outputs) : model.outputs;
  const notes = [...(table?.notes ?? []), ...noteNewNames(model.predicts, listMissing(outputs, model.outputs))];

  const { durations: _, siteColumn: __, ...kept } = model;
  const slots = columns?.reduce((sum, column) => sum + slotsOf(column), 0) ?? inputsOf(model);
  const shape: Encoding['shape'] = slots === inputsOf(model) ? model.shape : [1, 1, slots];
  const units = data.durations && { durations: data.durations };
  const { siteColumn, label, features } = data;
  const siteFields = siteColumn !== undefined && namesOf(columns ?? []).includes(siteColumn) && { siteColumn };
  const named = { ...kept, shape, columns, label, outputs, features, ...units, ...siteFields };
  const why = whyUnmatched(data, named) ?? whyScaledOtherwise(data, model);
  if (why !== undefined) return why;

  const otherUnits = scaledParts.flatMap((part) => [...findOtherUnits(data, model, part).values()]);
  if (otherUnits.length > 0) {
    if (!takesNewNames) return `the numbers of ${fewOf(otherUnits)} have another unit or scale than the model's`;
    notes.push(`The numbers of ${fewOf(otherUnits)} have another unit or scale now, and get a scaling of their own.`);
  }
  if (data.predicts === 'classes' && model.label !== null && label !== model.label) {
    notes.push(`It learned the column ${quoted(model.label)}, and now learns ${quoted(label ?? '')}.`);
  }
  const fitScalingOf = (part: 'features' | 'targets'): Scaling => fittedScaling(data, model, named, part);
  const encoding = { ...named, features: fitScalingOf('features'), targets: fitScalingOf('targets') };
  if (!isSame(encoding, data)) {
    notes.unshift('The data are matched by name to its features and classes, and take its scaling.');
  }
  return { encoding, notes };
}
