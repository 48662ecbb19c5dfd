/** Makes the document statistics.json from the sums of all sites, and describes it for the terminal and the report. */
import * as Schema from 'effect/Schema';
import { CountSchema as Count } from '../../../authoring/protocols/message-definitions.ts';
import type { StatisticsDefinition, StatisticsSection } from '../../../authoring/protocols/results/statistics.ts';
import { alignedLines } from '../../../kernel/text/aligned-lines.ts';
import { counted, printable, printableJson } from '../../../kernel/text/plain-words.ts';
import type { TableCell, Table } from '../../../kernel/text/table.ts';
import { floatsOfBytes } from '../../../ml/floats.ts';
import type { Model, StatisticsColumn, StatisticsModel } from '../../../ml/models/models.ts';
import { aucOf, errorOfTies, noiseOnAuc, rocCurveOf, rowsIn } from '../../../ml/statistics/auc.ts';
import { deviationsMax, gridOf } from '../../../ml/statistics/columns.ts';
import { clamped } from '../../../ml/statistics/groups.ts';
import { deviationOf, meanOf } from '../../../ml/statistics/moments.ts';
import { personUnit, scoredClasses, sumsIn, type Sums, type Tally } from '../../../ml/statistics/tallies.ts';
import { accountForPaid } from '../private-training/artifact.ts';
import type { PrivacyOptions } from '../private-training/options.ts';
import { trainingFinished } from './invariants.ts';
import { whySimulatedIsNotPrivate } from './provenance.ts';

const Figure = Schema.NullOr(Schema.Finite);

/** Bin i has the values from edge i up to, but without, edge i + 1. */
const Histogram = Schema.Struct({
  edges: Schema.Array(Schema.Finite),
  counts: Schema.Array(Count),
  below: Count,
  above: Count,
});

const columnFields = {
  name: Schema.String,
  under: Schema.Literals(['columns', 'classes', 'targets']),
  sites: Count,
  count: Count,
  gaps: Count,
  /** What the scenario declares for gaps in a training. */
  fill: Schema.optionalKey(Schema.Union([Schema.String, Schema.Finite, Schema.Boolean])),
};
const Numbers = Schema.Struct({
  ...columnFields,
  mean: Figure,
  deviation: Figure,
  histogram: Schema.NullOr(Histogram),
});
const Categories = Schema.Struct({
  ...columnFields,
  categories: Schema.Array(Schema.Struct({ name: Schema.String, count: Count })),
  other: Count,
});

const ScoredClass = Schema.Struct({
  name: Schema.String,
  positives: Count,
  negatives: Count,
  auc: Figure,
  /** With noise: the deviation that it gives the AUC. */
  deviation: Schema.optionalKey(Schema.Finite),
  /** Pairs of the false and the true positive rate. */
  roc: Schema.Array(Schema.Tuple([Schema.Finite, Schema.Finite])),
});

const Statistics = Schema.Struct({
  format: Schema.Literal(1),
  sites: Count,
  /** `deviation` is that of the noise on each count. */
  noise: Schema.NullOr(Schema.Struct({ epsilon: Schema.Finite, delta: Schema.Finite, deviation: Schema.Finite })),
  columns: Schema.optionalKey(Schema.Array(Schema.Union([Numbers, Categories]))),
  /** The mean over the classes that have one. */
  auc: Schema.optionalKey(Figure),
  classes: Schema.optionalKey(Schema.Array(ScoredClass)),
  notes: Schema.Array(Schema.String),
});

export type Statistics = typeof Statistics.Type;
type Histogram = typeof Histogram.Type;
type Numbers = typeof Numbers.Type;
type Categories = typeof Categories.Type;
type ScoredClass = typeof ScoredClass.Type;

// From sums to the document.

const countIn = ({ isNoised }: StatisticsModel, sum: bigint | number): number =>
  Math.max(0, Math.round(Number(sum) / (isNoised ? personUnit : 1)));

const noiseOnCounts = ({ variance }: Sums): number => Math.sqrt(Math.max(0, Number(variance)) / personUnit);

const finite = (value: number): number => clamped(value, -Number.MAX_VALUE, Number.MAX_VALUE);

/** Leaves out the empty bins at both ends. `edgeAt` gives the lower edge of a cell. */
function histogramOf(cells: readonly number[], edgeAt: (cell: number) => number): Histogram | null {
  const inner = cells.slice(1, -1);
  const first = inner.findIndex((count) => count > 0);
  if (first < 0) return null;

  const counts = inner.slice(first, inner.findLastIndex((count) => count > 0) + 1);
  const edges = Array.from({ length: counts.length + 1 }, (_, at) => finite(edgeAt(1 + first + at)));
  return { edges, counts, below: cells[0]!, above: cells.at(-1)! };
}

type Distribution = Pick<Numbers, 'mean' | 'deviation' | 'histogram'>;

function exactDistribution(tally: Tally, cells: readonly number[]): Distribution {
  const { first, width } = gridOf(tally);
  const histogram = histogramOf(cells, (cell) => (first + cell) * width);
  return { mean: meanOf(tally), deviation: deviationOf(tally), histogram };
}

function noisedDistribution({ scale }: StatisticsColumn, tally: Tally, cells: readonly number[]): Distribution {
  if (tally.count <= 0n) return { mean: null, deviation: null, histogram: null };
  const valueAt = (bounded: number): number => finite(scale!.mean + bounded * deviationsMax * scale!.deviation);

  const mean = clamped(Number(tally.sum) / Number(tally.count), -1, 1);
  const variance = Math.min(1, Number(tally.squares) / Number(tally.count) - mean * mean);
  return {
    mean: valueAt(mean),
    deviation: variance > 0 ? finite(Math.sqrt(variance) * deviationsMax * scale!.deviation) : null,
    histogram: histogramOf(cells, (cell) => valueAt((2 * cell) / cells.length - 1)),
  };
}

function columnOf(model: StatisticsModel, column: StatisticsColumn, tally: Tally): Numbers | Categories {
  const { name, under, categories, fill } = column;
  const count = countIn(model, tally.count);
  const gaps = countIn(model, tally.gaps);
  const common = { name, under, sites: Number(tally.sites), count, gaps, ...(fill !== undefined && { fill }) };

  const cells = tally.cells.map((cell) => countIn(model, cell));
  if (categories !== undefined) {
    const counts = categories.map((category, at) => ({ name: category, count: cells[at]! }));
    return { ...common, categories: counts, other: cells.at(-1)! };
  }
  return {
    ...common,
    ...(model.isNoised ? noisedDistribution(column, tally, cells) : exactDistribution(tally, cells)),
  };
}

const smallGroups = 'fewer persons than its groupMin';

/** Bins are a fraction of the deviation wide. If one has most values, a few very different ones have set that. */
function noteOnSpread(column: Numbers | Categories): string[] {
  const counts = 'histogram' in column ? (column.histogram?.counts ?? []) : [];
  const isCrowded = counts.filter((count) => count > 0).length > 2 && Math.max(...counts) > 0.6 * column.count;
  const advice = 'Before you take its scale, ask whether a site has another unit, or codes such as 999 for gaps.';
  return isCrowded ? [`Most values of ${column.name} lie in one bin. ${advice}`] : [];
}

function summarizeColumns(
  model: StatisticsModel & { of: 'columns' },
  sums: Sums,
): Pick<Statistics, 'columns' | 'notes'> {
  const [sites, sitesOfBins] = sums.sites.map(Number);
  const columns = model.columns.map((column, at) => columnOf(model, column, sums.tallies[at]!));

  const notes = columns
    .filter((column) => column.sites < sites!)
    .map(({ name, sites: giving }) => {
      return `${name} leaves out ${counted(sites! - giving, 'site')}, where too few persons have a value.`;
    });
  if (model.isNoised) {
    notes.push(`Numbers count as at most ${deviationsMax} declared deviations from their declared mean.`);
    return { columns, notes };
  }

  notes.push(...columns.flatMap(noteOnSpread));
  if (sitesOfBins === 0) notes.push('There are no histograms, because the second round has no result.');
  else if (sitesOfBins !== sites || sums.tallies.some((tally) => rowsIn(tally) !== Number(tally.count))) {
    notes.push(`The histograms are of the ${counted(sitesOfBins!, 'site')} of the second round.`);
  }
  notes.push(`Where a bin, a category or all rare values have ${smallGroups}, a site counts them with others.`);
  return { columns, notes };
}

function summarizeScores(
  model: StatisticsModel & { of: 'auc' },
  sums: Sums,
): Pick<Statistics, 'auc' | 'classes' | 'notes'> {
  const sides = scoredClasses(model.scored.classes).map((chosen, at) => {
    const inside = sums.tallies[2 * at]!;
    const outside = sums.tallies[2 * at + 1]!;
    return { name: model.classNames[chosen]!, inside, outside, ...aucOf(inside, outside) };
  });
  const classes = sides.map(({ name, inside, outside, auc }): ScoredClass => {
    const positives = countIn(model, rowsIn(inside));
    const negatives = countIn(model, rowsIn(outside));
    if (auc === null) return { name, positives, negatives, auc, roc: [] };
    const noise = model.isNoised && { deviation: noiseOnAuc(inside, outside, auc, noiseOnCounts(sums) * personUnit) };
    return { name, positives, negatives, auc, ...noise, roc: rocCurveOf(inside, outside) };
  });

  const areas = classes.flatMap(({ auc }) => auc ?? []);
  const auc = areas.length === 0 ? null : areas.reduce((sum, area) => sum + area, 0) / areas.length;
  if (model.isNoised) {
    const errors = sides.flatMap((side) => (side.auc === null ? [] : [errorOfTies(side.inside, side.outside)]));
    const note = `Scores within 1 in log-odds may count as equal, which can move an AUC by up to ${roundFigure(Math.max(0, ...errors), 2)}.`;
    return { auc, classes, notes: [note] };
  }

  const noteLacking = (what: string, { sites }: Tally): string[] => {
    const lacking = counted(Number(sums.sites[0] - sites), 'site');
    return sites < sums.sites[0] ? [`${what} from ${lacking}: a site leaves out a class with ${smallGroups}.`] : [];
  };
  const notes = sides.flatMap(({ name, inside, outside }) => [
    ...noteLacking(`${name} has no rows`, inside),
    ...noteLacking(`${name} is compared with no other rows`, outside),
  ]);
  if (sides.some((side) => side.auc !== null && !side.isCorrected)) {
    notes.push('A site was missing in one of the two rounds, so the AUC is only that of the curve.');
  }
  notes.push(`The curve is coarser than the AUC: a site merges the scores of ${smallGroups}.`);
  return { auc, classes, notes };
}

/** Undefined if no sum was unmasked. */
export function computeStatistics(
  model: StatisticsModel,
  sums: Sums,
  privacy?: PrivacyOptions,
): Statistics | undefined {
  const sites = Number(sums.sites[0]);
  if (sites === 0) return undefined;

  const deviation = noiseOnCounts(sums);
  const noise = privacy && deviation > 0 ? { epsilon: privacy.epsilon, delta: privacy.delta, deviation } : null;
  const figures = model.of === 'columns' ? summarizeColumns(model, sums) : summarizeScores(model, sums);
  const personNotes = model.isNoised ? ['Counts are of persons: the rows of one person count as one together.'] : [];
  return { format: 1, sites, noise, ...figures, notes: [...figures.notes, ...personNotes] };
}

// From the document to words.

const roundFigure = (figure: number | null, digits: number = 6): number | null =>
  figure === null ? null : Number(figure.toPrecision(digits));

const blocks = '▁▂▃▄▅▆▇█';

function sparkline({ edges, counts, below, above }: Histogram): string {
  const most = counts.reduce((largest, count) => Math.max(largest, count), 1);
  const bars = counts.map((count) => (count === 0 ? ' ' : blocks[Math.ceil((blocks.length * count) / most) - 1]));
  const tails = [below > 0 ? `, ${below} below` : '', above > 0 ? `, ${above} above` : ''];
  return `${roundFigure(edges[0] ?? null, 12)} ${bars.join('')} ${roundFigure(edges.at(-1) ?? null, 12)}${tails.join('')}`;
}

function categoryCounts({ categories, other }: Categories): [string, number][] {
  const declared = categories.map(({ name, count }): [string, number] => [name, count]);
  return other === 0 ? declared : [...declared, ['(other or rare)', other]];
}

function rowOf(column: Numbers | Categories): TableCell[] {
  const { name, count, gaps } = column;
  if ('categories' in column) {
    const counts = categoryCounts(column).map((pair) => pair.join(' '));
    return [name, count, gaps, null, null, counts.join(', ')];
  }
  const { mean, deviation, histogram } = column;
  return [name, count, gaps, roundFigure(mean), roundFigure(deviation), histogram && sparkline(histogram)];
}

/** YAML would read some plain words as other values. */
const yamlText = (text: string): string =>
  /^(?!(?:true|false|null)$)[a-z][\w-]*$/iu.test(text) ? text : printableJson(text);

/** Both figures have three digits of the deviation. A column that does not vary is only moved by its mean. */
function scaleOf(mean: number, deviation: number | null): string {
  if (!deviation) return `mean: ${mean}, deviation: 1`;

  const exponentOf = (figure: number): number => Number(figure.toExponential().split('e')[1]);
  const digits = 3 + exponentOf(mean) - exponentOf(deviation);
  return `mean: ${digits < 1 ? 0 : roundFigure(mean, Math.min(17, digits))}, deviation: ${roundFigure(deviation, 3)}`;
}

function declarationOf(column: Numbers | Categories): string {
  const { fill } = column;
  const fillText = fill === undefined ? '' : `, fill: ${typeof fill === 'string' ? yamlText(fill) : fill}`;
  if (!('categories' in column)) {
    return column.mean === null ? 'number' : `{ ${scaleOf(column.mean, column.deviation)}${fillText} }`;
  }

  const list = `[${column.categories.map(({ name }) => yamlText(name)).join(', ')}]`;
  return fill === undefined ? list : `{ categories: ${list}${fillText} }`;
}

function blockOf(columns: readonly (Numbers | Categories)[]): string[] {
  return (['columns', 'targets'] as const).flatMap((key) => {
    const lines = columns
      .filter(({ under }) => under === key)
      .map((one) => `  ${yamlText(one.name)}: ${declarationOf(one)}`);
    return lines.length === 0 ? [] : [`${key}:`, ...lines];
  });
}

type Chart = StatisticsSection['charts'][number];

function chartOf(column: Numbers | Categories): Chart {
  const { name: title, count, gaps } = column;
  const caption = `${counted(count, 'value')} and ${counted(gaps, 'gap')}.`;
  if ('categories' in column) {
    const table = { columns: ['category', 'count'], rows: categoryCounts(column) };
    return { file: 'pooled-categories', title, caption, table };
  }

  const { edges = [], counts = [], below = 0, above = 0 } = column.histogram ?? {};
  const rows = counts.map((inBin, at) => [edges[at] ?? null, edges[at + 1] ?? null, inBin]);
  const tails = below + above === 0 ? '' : ` Not drawn: ${below} below the first bin, and ${above} above the last.`;
  return {
    file: 'pooled-histogram',
    title,
    caption: caption + tails,
    table: { columns: ['from', 'to', 'count'], rows },
  };
}

const areaOf = ({ auc, deviation }: ScoredClass): TableCell =>
  deviation === undefined ? roundFigure(auc, 4) : `${roundFigure(auc, 3)} ± ${roundFigure(deviation, 2)}`;

function curveOf(scored: ScoredClass): Chart {
  const { name, roc } = scored;
  const rows = roc.map((point, step) => [step, ...point]);
  return {
    file: 'roc-curve',
    title: `${name} against the rest`,
    caption: `The ROC curve of the held-out rows of all sites. The AUC is ${areaOf(scored)}.`,
    table: { columns: ['step', 'false_positive_rate', 'true_positive_rate'], rows },
  };
}

function noiseNotes({ noise }: Statistics): string[] {
  if (noise === null) return [];
  const spread = `each count has a deviation of ${roundFigure(noise.deviation, 3)}`;
  return [
    `These figures are noisy, for ε ≤ ${noise.epsilon} at δ = ${noise.delta} for one person: ${spread}.`,
    'At a site whose policy names no person, that holds only for one row.',
  ];
}

function describeStatistics(statistics: Statistics): StatisticsSection {
  const { columns, classes = [], auc = null } = statistics;
  const sites = counted(statistics.sites, 'site');
  const notes = [...noiseNotes(statistics), ...statistics.notes];
  if (columns !== undefined) {
    const table = { columns: ['column', 'count', 'gaps', 'mean', 'deviation', 'values'], rows: columns.map(rowOf) };
    return { title: `Statistics of ${sites}`, table, notes, block: blockOf(columns), charts: columns.map(chartOf) };
  }

  const rows = classes.map((one) => [one.name, one.positives, one.negatives, areaOf(one)]);
  const mean = classes.length > 1 ? [['(mean)', null, null, roundFigure(auc, 4)]] : [];
  const table: Table = { columns: ['class', 'positives', 'negatives', 'AUC'], rows: [...rows, ...mean] };
  return { title: `AUC on the held-out rows of ${sites}`, table, notes, block: [], charts: classes.map(curveOf) };
}

function linesOf({ title, table, notes, block }: StatisticsSection): string[] {
  const forScenario = block.length === 0 ? [] : ['For training.sites:', ...block.map((line) => `    ${line}`)];
  return [`${title}:`, ...alignedLines(table).map((line) => `  ${line}`), ...notes, ...forScenario].map(printable);
}

type Section = { readonly model?: Model; readonly privacy?: PrivacyOptions; readonly isSimulated?: boolean };

export const pooledStatistics: StatisticsDefinition = {
  isWanted: (section) => section['statistics'] !== undefined,
  absentMeasures: ['accuracy', 'loss', 'metrics'],
  finished: trainingFinished.name,
  make({ model, privacy, isSimulated = false }: Section, blob, stepsCharged) {
    if (model?.name !== 'statistics') return undefined;
    const spent = privacy && {
      ...privacy,
      epsilon: accountForPaid({ privacy, isAtSites: true }, 0, stepsCharged).budget,
    };
    const computed = computeStatistics(model, sumsIn(model, floatsOfBytes(blob)), spent);
    if (computed === undefined) return undefined;
    const seedNotes = isSimulated && computed.noise !== null ? [`Not private: ${whySimulatedIsNotPrivate}.`] : [];
    const document = { ...computed, notes: [...computed.notes, ...seedNotes] };
    return { document, lines: linesOf(describeStatistics(document)) };
  },
  describe: (document) => (Schema.is(Statistics)(document) ? describeStatistics(document) : undefined),
};
