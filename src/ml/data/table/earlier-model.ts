/**
 * Reads typed columns as a model expects them. Earlier versions read Parquet as text, so their models may take codes
 * as amounts, know "007" as "7", lack the category "NA", or count a duration in the units of their file.
 */
import { placedColumns, type Encoding } from '../encoding.ts';
import { alikeAmong } from './category-names.ts';
import { categoryText, isMissing, quoted } from './values.ts';

/** What a model knows of one column. */
export interface ModelColumn {
  /** Its categories or classes; empty for numbers. */
  readonly texts: readonly string[];
  /** The size of its numbers, which is the larger of mean and deviation; 0 where that is unknown. */
  readonly magnitude: number;
  readonly fill?: number | string | undefined;
  /** How many of its units make a second, if it is given a duration; undefined where the model does not tell. */
  readonly ticksPerSecond?: number | undefined;
}

/** The durations of a column are taken to lie between a millisecond and a century. */
const usualSecondsMin = 1e-3;
const usualSecondsMax = 3.2e9;

/** The features and the learned columns of a model, by name. A file that `hasVersion` counts durations in seconds. */
export function modelColumnsOf(encoding: Encoding | undefined, hasVersion: boolean): ReadonlyMap<string, ModelColumn> {
  if (encoding === undefined || encoding.columns === null) return new Map();
  const { columns, features, label, predicts, outputs, targets } = encoding;
  const recorded = new Map(encoding.durations?.map(({ column, ticksPerSecond }) => [column, ticksPerSecond]));
  const sizeOf = (name: string, scaling: Encoding['features'], at: number): Omit<ModelColumn, 'texts'> => {
    const magnitude = Math.max(Math.abs(scaling?.means[at] ?? 0), scaling?.deviations[at] ?? 0);
    const countsSeconds = hasVersion && magnitude < usualSecondsMax;
    return { magnitude, ticksPerSecond: recorded.get(name) ?? (countsSeconds ? 1 : undefined) };
  };

  const found = new Map<string, ModelColumn>();
  for (const [name, { texts, slot, fill }] of placedColumns(columns)) {
    found.set(name, { texts, fill, ...sizeOf(name, features, slot) });
  }
  if (predicts === 'classes') return found.set(label ?? '', { texts: outputs, magnitude: 0 });
  for (const [at, name] of outputs.entries()) found.set(name, { texts: [], ...sizeOf(name, targets, at) });
  return found;
}

/** Whether the model has categories that the usual reading of a CSV file would lose. */
export const hasVerbatimCategories = ({ texts }: ModelColumn): boolean =>
  texts.some(isMissing) || alikeAmong(texts).length > 0;

/** Gives a text the spelling that the model knows, or null if it was a gap for the model. */
export function makeSpellingMatcher({ texts }: ModelColumn): (text: string) => string | null {
  const known = new Set(texts);
  return (text) => {
    if (known.has(text)) return text;
    if (isMissing(text) || text === '-') return null;
    const plain = categoryText(text, 'point');
    return known.has(plain) ? plain : text;
  };
}

/** The unit in which a model gets a duration. */
export interface DurationUnit {
  readonly ticksPerSecond: number;
  /** Set where the model does not tell. The unit is then that of the file, as in earlier versions. */
  readonly isDoubtful: boolean;
}

/** Decides by what the model records, or else by its scaling, and never by the rows. */
export function durationUnitFor(model: ModelColumn | undefined, fileTicksPerSecond: number): DurationUnit {
  if (model === undefined) return { ticksPerSecond: 1, isDoubtful: false };
  const { magnitude, ticksPerSecond } = model;
  if (ticksPerSecond !== undefined) return { ticksPerSecond, isDoubtful: false };
  if (fileTicksPerSecond === 1) return { ticksPerSecond: 1, isDoubtful: magnitude >= usualSecondsMax };

  const isUsual = (ticks: number): boolean =>
    magnitude >= ticks * usualSecondsMin && magnitude < ticks * usualSecondsMax;
  const usual = [1, fileTicksPerSecond].filter(isUsual);
  const isDoubtful = usual.length !== 1;
  return { ticksPerSecond: isDoubtful ? fileTicksPerSecond : usual[0]!, isDoubtful };
}

/** Tells of a unit that is doubtful, or is not the second. */
export function notesOnUnit(column: string, { ticksPerSecond, isDoubtful }: DurationUnit): string[] {
  if (ticksPerSecond === 1 && !isDoubtful) return [];
  const note = `The model gets the duration ${quoted(column)} in units of ${1 / ticksPerSecond} s`;
  const doubt = 'as the file has it, and does not record its own: store the column as numbers if it learned another';
  return [isDoubtful ? `${note}, ${doubt}.` : `${note}.`];
}
