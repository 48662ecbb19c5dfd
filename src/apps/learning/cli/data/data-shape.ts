/** `orrery data show FILE --sites`: the shape of one site's data, as a first draft of the scenario that all share. */
import { Document, isCollection, isPair, visit } from 'yaml';
import { printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import type { DatasetSplit } from '../../../../ml/data/dataset.ts';
import { placedColumns, type Encoding, type Scaling } from '../../../../ml/data/encoding.ts';
import { ownName } from '../../../../ml/data/own-options.ts';
import { exactKey } from '../../../../ml/data/table/category-names.ts';
import type { FeatureReading, TableReading } from '../../../../ml/data/table/reading.ts';
import { isMissing } from '../../../../ml/data/table/values.ts';
import type { ReadingOptions } from '../../../../protocols/data-sets/words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';

interface Read {
  readonly split: DatasetSplit;
  readonly encoding: Encoding | undefined;
  readonly reading: TableReading | undefined;
  readonly notes: readonly string[];
}

/** The largest rounding error that is expected in a standardised float32 value. */
const roundingErrorMax = 1e-4;

/** Two digits of the deviation are enough for a scaling, and tell other sites little. */
function roundedScale(
  scaling: Scaling,
  at: number,
  widening: number = 1,
): 'number' | { mean: number; deviation: number } {
  if (scaling === null) return 'number';
  const deviation = (widening * scaling.deviations[at]! || 1).toExponential(1);
  const step = Number(`1e${Number(deviation.split('e')[1]) - 1}`);
  const mean = Number((Math.round(scaling.means[at]! / step) * step).toPrecision(15));
  return { mean, deviation: Number(deviation) };
}

/**
 * Gives columns of whole numbers a deviation of at least 1. A count that is nearly always 0 at this site would
 * otherwise become huge at another, and outweigh all other columns.
 */
function widenCounts(scaling: Scaling, { train }: DatasetSplit): Scaling {
  if (scaling === null || !('values' in train)) return scaling;
  const { means, deviations } = scaling;
  const isWhole = (row: number, at: number): boolean => {
    const scaled = train.values[row * means.length + at]!;
    const value = means[at]! + scaled * deviations[at]!;
    // A filled gap is the mean.
    return Math.min(Math.abs(scaled), Math.abs(value - Math.round(value)) / deviations[at]!) < roundingErrorMax;
  };
  const isCount = (at: number): boolean => [...train.labels.keys()].every((row) => isWhole(row, at));
  return { means, deviations: deviations.map((deviation, at) => (deviation < 1 && isCount(at) ? 1 : deviation)) };
}

/** Sites read images of 16 bits in levels from 0 to 255 too. */
function inByteLevels(scaling: Scaling): Scaling {
  const toEightBits = (level: number): number => (level * 0xff) / 0xffff;
  return scaling && { means: scaling.means.map(toEightBits), deviations: scaling.deviations.map(toEightBits) };
}

/** The categories as sites tell them apart, for which true and True are one. */
function distinct(texts: readonly string[]): string[] {
  return [...Map.groupBy(texts, exactKey).values()].map(([first]) => first!);
}

function columnWords(
  { kind, texts, slot, fill }: FeatureReading & { slot: number },
  features: Scaling,
  filledShare: number,
): unknown {
  if (kind === 'text') return 'text';
  if (texts.length > 0) return filledShare > 0 ? { categories: distinct(texts), fill } : distinct(texts);
  // Gaps that were filled with the mean have narrowed the deviation.
  const scale = roundedScale(features, slot, 1 / Math.sqrt(1 - filledShare));
  const isUnscaledFill = scale === 'number' && typeof fill === 'number';
  return isUnscaledFill ? { mean: 0, deviation: 1, fill: Number(fill.toPrecision(2)) } : scale;
}

function inputWords(
  { columns, features, shape, kind, outputs }: Encoding,
  words: ReadingOptions,
  { reading, split }: Read,
): object {
  const { dataset } = words;
  if (columns !== null) {
    const { columns: gaps = {}, of: rows = 1 } = reading?.rowsFilled ?? {};
    const widened = widenCounts(features, split);
    const entries = [...placedColumns(columns).values()].map((one) => [
      one.column,
      columnWords(one, widened, Object.hasOwn(gaps, one.column) ? gaps[one.column]! / rows : 0),
    ]);
    const needsParquet =
      ownName(dataset)?.format === 'parquet' && [...outputs, ...columns.flatMap(({ texts }) => texts)].some(isMissing);
    const needsJson = ownName(dataset)?.format === 'jsonl' && kind !== 'text';
    const format = needsJson ? 'jsonl' : needsParquet && kind !== 'text' ? 'parquet' : undefined;
    return { format, columns: Object.fromEntries(entries) };
  }
  const format = ownName(dataset)?.format;
  const scaling = format === 'images' && kind === 'planes' ? inByteLevels(features) : features;
  const scales = scaling?.means.map((_, at) => roundedScale(scaling, at));
  const unscaled = kind === 'pixels' ? { mean: 0, deviation: 255 } : undefined;
  return {
    format,
    shape: kind === 'columns' ? [shape[2]] : shape,
    scaling: scales?.length === 1 ? scales[0] : (scales ?? unscaled),
  };
}

function outputWords({ predicts, outputs, targets }: Encoding): object {
  if (predicts === 'text') return {};
  if (predicts === 'numbers') {
    return { targets: Object.fromEntries(outputs.map((name, at) => [name, roundedScale(targets, at)])) };
  }
  return { classes: outputs.every((name, at) => name === String(at)) ? outputs.length : outputs };
}

/** Each innermost list and each scale takes one line. */
function yamlLines(words: object): string[] {
  const document = new Document(words);
  visit(document, {
    Collection(_, node) {
      node.flow = node.items.every((item) => !isCollection(isPair(item) ? item.value : item));
    },
  });
  return document.toString({ lineWidth: 120 }).trimEnd().split('\n');
}

/** Prints a draft of the section `training` for sites whose data look like these. Throws `CommandRefused`. */
export function showShape(words: ReadingOptions, read: Read, asJson: boolean, terminal: Terminal): number {
  const { encoding, split, notes } = read;
  if (encoding === undefined) throw new CommandRefused('--sites describes data of your own: name a file or folder');
  const { decimal, missing, inputs, channels, ignore, label } = words;
  const tableOptions = { label: encoding.predicts === 'classes' ? encoding.label : undefined, decimal };
  const vocabulary = 'values' in split.train ? split.train.vocabulary : undefined;
  const training = {
    dataset: 'sites',
    ...(encoding.columns === null ? { label, inputs, channels, ignore } : tableOptions),
    missing,
    sites: { ...outputWords(encoding), ...inputWords(encoding, words, read), vocabulary },
  };
  for (const note of notes) terminal.words(printable(note));
  terminal.words('All sites will see these names and scales. Add the categories and classes that only others have.');
  if (asJson) terminal.result(printableJson({ training }));
  else for (const line of yamlLines({ training })) terminal.result(printable(line));
  return exitCodes.pass;
}
