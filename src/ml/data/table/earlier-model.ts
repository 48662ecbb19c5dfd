/**
 * Reads typed columns in the way that an existing model expects. Earlier releases read Parquet as text, so their models
 * may treat codes as amounts, know "007" as "7", lack the category "NA", or count a duration in the units of their
 * file.
 */
import { placedColumns, type Encoding } from '../encoding.ts';
import { alikeAmong } from './category-names.ts';
import { categoryText, isMissing, quoted } from './values.ts';

/** What a model knows of one column. */
export interface ModelColumn {
  /** The column's categories or classes; empty for a numeric column. */
  readonly texts: readonly string[];
  /** The typical size of the column's numbers, which is the larger of mean and deviation; 0 if it is unknown. */
  readonly magnitude: number;
  readonly fill?: number | string | undefined;
  /** For a duration: how many of the model's units make a second. It is undefined if the model does not record this. */
  readonly ticksPerSecond?: number | undefined;
}

/** A column's durations are assumed to be between a millisecond and a century. */
const plausibleSecondsMin = 1e-3;
const plausibleSecondsMax = 3.2e9;

/** The features and the learned columns of a model, by name. A file that `hasVersion` counts durations in seconds. */
export function modelColumnsOf(encoding: Encoding | undefined, hasVersion: boolean): ReadonlyMap<string, ModelColumn> {
  if (encoding === undefined || encoding.columns === null) return new Map();
  const { columns, features, label, predicts, outputs, targets } = encoding;
  const recordedUnits = new Map(encoding.durations?.map(({ column, ticksPerSecond }) => [column, ticksPerSecond]));
  const sizeOf = (name: string, scaling: Encoding['features'], at: number): Omit<ModelColumn, 'texts'> => {
    const magnitude = Math.max(Math.abs(scaling?.means[at] ?? 0), scaling?.deviations[at] ?? 0);
    const countsSeconds = hasVersion && magnitude < plausibleSecondsMax;
    return { magnitude, ticksPerSecond: recordedUnits.get(name) ?? (countsSeconds ? 1 : undefined) };
  };

  const modelColumns = new Map<string, ModelColumn>();
  for (const [name, { texts, slot, fill }] of placedColumns(columns)) {
    modelColumns.set(name, { texts, fill, ...sizeOf(name, features, slot) });
  }
  if (predicts === 'classes') return modelColumns.set(label ?? '', { texts: outputs, magnitude: 0 });
  for (const [at, name] of outputs.entries()) modelColumns.set(name, { texts: [], ...sizeOf(name, targets, at) });
  return modelColumns;
}

/** Whether the model has categories that the usual reading of a CSV file would lose. */
export const hasVerbatimCategories = ({ texts }: ModelColumn): boolean =>
  texts.some(isMissing) || alikeAmong(texts).length > 0;

/**
 * Returns a function that maps a text to the spelling that the model knows, or to null if the model treated it as a
 * gap.
 */
export function makeSpellingMatcher({ texts }: ModelColumn): (text: string) => string | null {
  const knownTexts = new Set(texts);
  return (text) => {
    if (knownTexts.has(text)) return text;
    if (isMissing(text) || text === '-') return null;
    const plain = categoryText(text, 'point');
    return knownTexts.has(plain) ? plain : text;
  };
}

/** The unit in which a model gets a duration. */
export interface DurationUnit {
  readonly ticksPerSecond: number;
  /** Set if the unit cannot be derived from the model. The file's unit is then used, as in earlier releases. */
  readonly isDoubtful: boolean;
}

/** Chooses the unit from what the model records, or else from the model's scaling. The rows are never consulted. */
export function durationUnitFor(model: ModelColumn | undefined, fileTicksPerSecond: number): DurationUnit {
  if (model === undefined) return { ticksPerSecond: 1, isDoubtful: false };
  const { magnitude, ticksPerSecond } = model;
  if (ticksPerSecond !== undefined) return { ticksPerSecond, isDoubtful: false };
  if (fileTicksPerSecond === 1) return { ticksPerSecond: 1, isDoubtful: magnitude >= plausibleSecondsMax };

  const isPlausible = (ticks: number): boolean =>
    magnitude >= ticks * plausibleSecondsMin && magnitude < ticks * plausibleSecondsMax;
  const plausibleUnits = [1, fileTicksPerSecond].filter(isPlausible);
  const isDoubtful = plausibleUnits.length !== 1;
  return { ticksPerSecond: isDoubtful ? fileTicksPerSecond : plausibleUnits[0]!, isDoubtful };
}

/** A note for the user if a duration's unit is doubtful, or is not the second. */
export function notesOnUnit(column: string, { ticksPerSecond, isDoubtful }: DurationUnit): string[] {
  if (ticksPerSecond === 1 && !isDoubtful) return [];
  const note = `The model gets the duration ${quoted(column)} in units of ${1 / ticksPerSecond} s`;
  const doubt = 'as the file has it, and does not record its own: store the column as numbers if it learned another';
  return [isDoubtful ? `${note}, ${doubt}.` : `${note}.`];
}
