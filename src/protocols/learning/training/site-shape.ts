/** The key `training.sites`: the shape of data that stay at their sites, and the encoding that follows from it. */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { between } from '../../../authoring/protocols/message-definitions.ts';
import { Share } from '../../../authoring/protocols/schemas/quantities.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { classesMax, sampleSideMax, vocabularyMax, type Dataset } from '../../../ml/data/dataset.ts';
import { inputsOf, slotsOf, type Encoding, type Scaling } from '../../../ml/data/encoding.ts';
import { labelsOf } from '../../../ml/data/labels.ts';
import { isTableFormat, ownFormats, type OwnFormat } from '../../../ml/data/own-options.ts';
import { categoryFinder, exactKey } from '../../../ml/data/table/category-names.ts';
import { textsMax } from '../../../ml/data/table/cells.ts';
import { columnNamed } from '../../../ml/data/table/layout.ts';
import type { FeatureReading } from '../../../ml/data/table/reading.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { makeUpTexts } from '../../../ml/data/texts.ts';
import { trainerDatasetName } from '../../../ml/data/trainer-dataset.ts';
import { streamOf } from '../../../ml/streams.ts';
import { datasetWord, FilePath, imageSideMax, type ReadingOptions } from '../../data-sets/words.ts';

const optional = <Word extends Schema.Top>(word: Word, description: string) =>
  Schema.optionalKey(word).annotateKey({ description });

const Scale = Schema.Struct({
  mean: Schema.Finite.annotateKey({ description: 'What is subtracted from a value.' }),
  deviation: Schema.Finite.check(Schema.isGreaterThan(0)).annotateKey({ description: 'What it is then divided by.' }),
});
const Quantity = Schema.Union([Schema.Literal('number'), Scale]);
const Name = Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]);
const names = (most: number) => Schema.Array(Name).check(Schema.isMinLength(2), Schema.isMaxLength(most));

const Categories = names(textsMax);
const numberFill = 'What a gap becomes under missing: fill; by default the mean.';
const categoryFill = 'What a gap becomes under missing: fill; by default the first category.';
const Column = Schema.Union([
  Schema.Literals(['number', 'text']),
  Schema.Struct({ ...Scale.fields, fill: optional(Schema.Finite, numberFill) }),
  Categories,
  Schema.Struct({
    categories: Categories.annotateKey({ description: 'The categories in their order.' }),
    fill: optional(Name, categoryFill),
  }),
]);
type Column = typeof Column.Type;

export const SiteDataShape = Schema.Struct({
  format: optional(
    Schema.Literals(ownFormats),
    "The format of the sites' files; csv beside columns, and jsonl, which includes CSV and Parquet, beside text. Without one, the trainer reads the data.",
  ),
  columns: optional(
    Schema.Record(Schema.String, Column),
    'Of tables, the features in their order: number, { mean, deviation }, a list of categories, or { categories, fill }; or only text, for a trainer.',
  ),
  shape: optional(
    Schema.Array(between(1, sampleSideMax)).check(Schema.isMinLength(1), Schema.isMaxLength(3)),
    'Of arrays and images: [features], [height, width] or [channels, height, width].',
  ),
  scaling: optional(
    Schema.Union([Scale, Schema.Array(Scale)]),
    'Of arrays and images: one { mean, deviation }, or one for each channel or feature. Pixels count from 0 to 255.',
  ),
  vocabulary: optional(between(1, vocabularyMax), 'The features are token ids below this number.'),
  classes: optional(
    Schema.Union([between(2, classesMax), names(classesMax)]),
    'The names of the classes in their order, or their count if they are the numbers from 0.',
  ),
  targets: optional(
    Schema.Record(Schema.String, Quantity),
    'In place of classes, the numbers to predict: number or { mean, deviation }.',
  ),
  asFeature: optional(
    Schema.Union([Schema.Boolean, names(textsMax)]),
    "Of tables: adds a column that names each row's site. A list names the sites in the order of their nodes.",
  ),
  heldOut: optional(
    Share,
    "0% asks sites to train on all rows. Any other share is each site's own choice, in its policy.",
  ),
  samplesMax: optional(
    between(1, 1_000_000_000_000),
    'The largest count that one site may report; 10,000,000 where it is left out.',
  ),
  folder: optional(
    FilePath,
    'For `orrery run`: the folder that has one folder or file a site; beside a format, sites by default.',
  ),
});
export type SiteDataShape = typeof SiteDataShape.Type;

/** The keys of each way of training that can keep data at sites. */
export const siteOptionFields = {
  dataset: datasetWord('sites', trainerDatasetName),
  sites: optional(SiteDataShape, 'With dataset: sites, each worker reads only its own data, which have this shape.'),
} as const;

export type RawSiteOptions = ReadingOptions & { readonly sites?: SiteDataShape; readonly model: unknown };

/** The quadratic model replaces the data of sites, as it does any data. */
export const hasSites = ({ dataset, model }: Pick<RawSiteOptions, 'dataset' | 'model'>): boolean =>
  dataset === 'sites' && model !== 'bowl';

/** At sites, the declared shape says what is predicted. */
export const withPrediction = <Raw extends RawSiteOptions>(raw: Raw): Raw =>
  hasSites(raw) ? { ...raw, predict: predictionOf(raw.sites) } : raw;

/** Whether the sites' tables have free text. */
export const declaresText = ({ columns = {} }: SiteDataShape = {}): boolean => Object.values(columns).includes('text');

function predictionOf(sites: SiteDataShape = {}): Encoding['predicts'] {
  if (sites.targets !== undefined) return 'numbers';
  return sites.classes === undefined && declaresText(sites) ? 'text' : 'classes';
}

/** The format in which Orrery reads the sites' data; null where the trainer reads the data itself. */
export function formatOf(sites: SiteDataShape = {}): OwnFormat | null {
  if (sites.format !== undefined || sites.columns === undefined) return sites.format ?? null;
  return declaresText(sites) ? 'jsonl' : 'csv';
}

/** The categories of the column that `asFeature` adds; none without it. Defaults have replaced `true` by a list. */
export const siteNamesOf = ({ asFeature }: SiteDataShape = {}): string[] =>
  typeof asFeature === 'object' ? asFeature.map(String) : [];

/** The last three dimensions of a shape, with 1 for each that is missing. */
export const sidesOf = (shape: readonly number[]): Encoding['shape'] => [
  shape.at(-3) ?? 1,
  shape.at(-2) ?? 1,
  shape.at(-1) ?? 1,
];

function refuse(message: string, ...path: readonly string[]): never {
  throw new SectionRefused(message, ['sites', ...path]);
}

function refuseKeys(shape: SiteDataShape, keys: readonly (keyof SiteDataShape)[], why: string): void {
  const written = keys.find((key) => shape[key] !== undefined);
  if (written !== undefined) refuse(why, written);
}

/** Undefined where the trainer reads the data. Throws `SectionRefused`. */
export function declaredEncoding(raw: RawSiteOptions): Encoding | undefined {
  const { sites = {} } = raw;
  const format = formatOf(sites);
  if (format === null) {
    const why = 'it applies to data that Orrery reads: add columns or format, or leave it to the trainer';
    refuseKeys(sites, ['shape', 'scaling', 'vocabulary', 'classes', 'targets', 'asFeature', 'heldOut'], why);
    return undefined;
  }
  const { predicts, outputs, targets } = outputsOf(raw);
  const isTable = isTableFormat(format);
  if ((!isTable || sites.vocabulary !== undefined || declaresText(sites)) && raw.missing === 'fill') {
    throw new SectionRefused('only the numbers and categories of a table can be filled: write skip or refuse', [
      'missing',
    ]);
  }
  const inputs = isTable ? tableInputs(raw) : arrayInputs(sites, format === 'images');
  const { shape, columns, label, features, siteColumn } = inputs;
  const hasTokens = sites.vocabulary !== undefined;
  if (hasTokens && features !== null) refuse('token ids are not scaled: remove the scaling', 'vocabulary');
  if (hasTokens && siteColumn !== undefined) refuse('the site is no token: remove this key', 'asFeature');
  const kind = hasTokens ? 'tokens' : inputs.kind;
  return { kind, shape, columns, label, predicts, outputs, features, targets, ...(siteColumn && { siteColumn }) };
}

function scalingOf(quantities: readonly (typeof Quantity.Type)[]): Scaling {
  if (quantities.every((quantity) => quantity === 'number')) return null;
  const scales = quantities.map((quantity) => (quantity === 'number' ? { mean: 0, deviation: 1 } : quantity));
  return { means: scales.map(({ mean }) => mean), deviations: scales.map(({ deviation }) => deviation) };
}

/**
 * Returns the written names as exact keys. Throws `SectionRefused` for a name that is listed twice or is not allowed.
 */
function distinctNames(
  written: readonly (typeof Name.Type)[],
  { format }: SiteDataShape,
  ...path: readonly string[]
): string[] {
  const seen = new Set<string>();
  for (const one of written) {
    const name = exactKey(String(one));
    if (name === '' && format !== 'parquet') refuse('"" marks a missing value: give it a name in the data', ...path);
    const advice = typeof one === 'number' ? ': put codes such as "250.10" in quotes' : '';
    if (seen.has(name)) refuse(`${quoted(name)} is listed twice${advice}`, ...path);
    seen.add(name);
  }
  return written.map(String);
}

function outputsOf({ sites = {}, label }: RawSiteOptions): Pick<Encoding, 'predicts' | 'outputs' | 'targets'> {
  const { classes, targets = {} } = sites;
  if (predictionOf(sites) === 'text' && label === undefined) return { predicts: 'text', outputs: [], targets: null };
  if (classes === undefined) {
    const outputs = Object.keys(targets);
    if (outputs.length === 0) refuse('say what is learned, as in classes: [well, ill] or targets: { days: number }');
    if (outputs.length > classesMax) refuse(`at most ${classesMax} numbers can be predicted`, 'targets');
    return { predicts: 'numbers', outputs, targets: scalingOf(Object.values(targets)) };
  }
  refuseKeys(sites, ['targets'], 'a model learns either classes or targets: remove one of them');
  const written = typeof classes === 'number' ? [...Array(classes).keys()] : classes;
  return { predicts: 'classes', outputs: distinctNames(written, sites, 'classes'), targets: null };
}

type Inputs = Pick<Encoding, 'kind' | 'shape' | 'columns' | 'label' | 'features' | 'siteColumn'>;

const hasScale = (values: Column): values is Extract<Column, { readonly mean: number }> =>
  typeof values === 'object' && 'mean' in values;

const hasCategories = (values: Column): values is Extract<Column, { readonly categories: unknown }> =>
  typeof values === 'object' && 'categories' in values;

/** Says how a declared column is read as a feature. Throws `SectionRefused` if the declaration is inconsistent. */
function featureOf(column: string, values: Column, sites: SiteDataShape, fills: boolean): FeatureReading {
  const written = hasScale(values) || hasCategories(values) ? values.fill : undefined;
  if (written !== undefined && !fills) refuse('gaps are filled only with missing: fill', 'columns', column, 'fill');
  if (values === 'text') return { column, kind: 'text', texts: [] };
  if (values === 'number') {
    if (fills) refuse('missing: fill needs a value for its gaps: write { mean, deviation }', 'columns', column);
    return { column, kind: 'number', texts: [] };
  }
  if (hasScale(values)) {
    return { column, kind: 'number', texts: [], ...(fills && { fill: values.fill ?? values.mean }) };
  }

  const texts = distinctNames(hasCategories(values) ? values.categories : values, sites, 'columns', column);
  const fill = texts[categoryFinder(texts)(String(written ?? texts[0])) ?? -1];
  if (fill === undefined) refuse(`${quoted(String(written))} is not one of the categories`, 'columns', column, 'fill');
  return { column, kind: texts.length === 2 ? 'two texts' : 'texts', texts, ...(fills && { fill }) };
}

/** The column of `asFeature`, if any. Its name gives way to one of the `declared` columns. Throws `SectionRefused`. */
function siteFeatureOf(sites: SiteDataShape, declared: readonly string[]): FeatureReading | undefined {
  const texts = distinctNames(siteNamesOf(sites), sites, 'asFeature');
  if (texts.length === 0) return undefined;
  const column = ['site', 'training_site'].find((name) => declared.every((one) => columnNamed('', [one], name) < 0));
  return { column: column ?? refuse('rename the column training_site', 'asFeature'), kind: 'texts', texts };
}

function refuseBesideText(sites: SiteDataShape): void {
  refuseKeys(sites, ['vocabulary', 'asFeature'], 'a trainer gets the text alone: remove this key');
  const [other] = Object.entries(sites.columns!).find(([, values]) => values !== 'text') ?? [];
  if (other !== undefined) refuse('a trainer gets the text alone: remove this column, or write text', 'columns', other);
}

function tableInputs({ sites = {}, label = [], missing }: RawSiteOptions): Inputs {
  refuseKeys(sites, ['shape', 'scaling'], 'a table has its shape and scaling under columns: remove this key');
  const written = Object.entries(sites.columns ?? {});
  if (written.length === 0) refuse('a table needs its columns: `orrery data show FILE --sites` writes them');
  const learned = sites.targets === undefined ? [label].flat().map(String) : Object.keys(sites.targets);
  if (declaresText(sites)) refuseBesideText(sites);
  if (predictionOf(sites) === 'classes' && learned.length !== 1) {
    throw new SectionRefused('name the one column that holds the classes', ['label']);
  }
  const columns = written.map(([column, values]): FeatureReading => {
    if (learned.includes(column)) refuse('this column is learned, so it cannot be a feature', 'columns', column);
    return featureOf(column, values, sites, missing === 'fill');
  });
  const slots = written.flatMap(([, values], at) =>
    Array.from({ length: slotsOf(columns[at]!) }, () => (hasScale(values) ? values : ('number' as const))),
  );
  const siteFeature = siteFeatureOf(sites, [...learned, ...written.map(([column]) => column)]);
  if (siteFeature !== undefined) {
    columns.push(siteFeature);
    slots.push(...siteFeature.texts.map(() => 'number' as const));
  }
  if (slots.length > sampleSideMax) refuse(`${slots.length} features are more than ${sampleSideMax}`, 'columns');
  return {
    kind: declaresText(sites) ? 'text' : 'columns',
    shape: [1, 1, slots.length],
    columns,
    label: learned.length === 0 ? null : learned.join(', '),
    features: scalingOf(slots),
    ...(siteFeature && { siteColumn: siteFeature.column }),
  };
}

/** A colour image of 1,024 × 1,024 fits. */
const valuesMax = 4 * 1024 * 1024;

function arrayInputs(sites: SiteDataShape, areImages: boolean): Inputs {
  refuseKeys(sites, ['columns', 'asFeature'], 'only tables have columns: write shape');
  if (sites.shape === undefined) refuse('give the shape of one sample, as in shape: [3, 32, 32]');
  const shape = sidesOf(sites.shape);
  const [channels, height, width] = shape;
  if (channels * height * width > valuesMax) refuse(`a sample has at most ${valuesMax} values`, 'shape');
  if (areImages) refuseKeys(sites, ['targets', 'vocabulary'], 'images in folders have only pixels and classes');
  if (areImages && (sites.shape.length < 2 || ![1, 3].includes(channels) || Math.max(height, width) > imageSideMax)) {
    refuse(`expected [1 or 3, height, width], with sides up to ${imageSideMax}`, 'shape');
  }
  const unnamed = { shape, columns: null, label: null };
  const scales = [sites.scaling ?? ('number' as const)].flat();
  if (areImages && scales.length === 1) return { ...unnamed, kind: 'pixels', features: scalingOf(scales) };
  const isFlat = sites.shape.length === 1;
  const length = isFlat ? width : channels;
  if (scales.length !== 1 && scales.length !== length) {
    refuse(`expected one scale, or one for each of ${length} ${isFlat ? 'features' : 'channels'}`, 'scaling');
  }
  const features = scalingOf(Array.from({ length }, (_, at) => scales[at % scales.length]!));
  return { ...unnamed, kind: isFlat ? 'columns' : 'planes', features };
}

/** A few random samples of the declared shape, on which a model is fitted and checked. Nothing trains on them. */
export function probeOf(encoding: Encoding, vocabulary: number | undefined): Dataset {
  const [channels, height, width] = encoding.shape;
  const classes = Math.max(1, encoding.outputs.length);
  const rows = [...Array(8).keys()];
  const random = streamOf(childKey(seedKey(0, 0), 'probe of a shape'));
  const drawn = (each: number, draw = (): number => 2 * random() - 1): Float32Array =>
    new Float32Array(rows.length * each).map(draw);
  const hasTargets = encoding.predicts === 'numbers';
  return {
    channels,
    height,
    width,
    classes,
    labels: labelsOf(classes, rows, (row) => (hasTargets ? 0 : row % classes)),
    ...(hasTargets && { targets: drawn(classes, () => Math.round(random())) }),
    ...(vocabulary === undefined
      ? { values: drawn(inputsOf(encoding)) }
      : { values: drawn(inputsOf(encoding), () => Math.floor(random() * vocabulary)), vocabulary }),
    ...(encoding.kind === 'text' && makeUpTexts(rows.length * width)),
  };
}
