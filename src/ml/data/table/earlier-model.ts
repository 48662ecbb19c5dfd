/**
 * Reads typed columns as a model expects them. Earlier versions read Parquet as text, so their models may take codes
 * as amounts, know "007" as "7", lack the category "NA", or count a duration in the units of their file.
 */
import { placedColumns, type Encoding } from '../encoding.ts';
import { categoryText, isMissing } from './values.ts';

/** What a model knows of one column. */
export interface ModelColumn {
  /** Its categories or classes; empty for numbers. */
  readonly texts: readonly string[];
  /** The size of its numbers, which is the larger of mean and deviation; 0 where that is unknown. */
  readonly magnitude: number;
  readonly fill?: number | string | undefined;
}

/** The features and the learned columns of a model, by name. */
export function modelColumnsOf(encoding: Encoding | undefined): ReadonlyMap<string, ModelColumn> {
  if (encoding === undefined || encoding.columns === null) return new Map();
  const { columns, features, label, predicts, outputs, targets } = encoding;
  const magnitudeAt = (scaling: Encoding['features'], at: number): number =>
    Math.max(Math.abs(scaling?.means[at] ?? 0), scaling?.deviations[at] ?? 0);

  const found = new Map<string, ModelColumn>();
  for (const [name, { texts, slot, fill }] of placedColumns(columns)) {
    found.set(name, { texts, fill, magnitude: magnitudeAt(features, slot) });
  }
  if (predicts === 'classes') return found.set(label ?? '', { texts: outputs, magnitude: 0 });
  for (const [at, name] of outputs.entries()) found.set(name, { texts: [], magnitude: magnitudeAt(targets, at) });
  return found;
}

/** Gives a text the spelling that the model knows, or null if it was a gap for the model. */
export function spellingFor({ texts }: ModelColumn): (text: string) => string | null {
  const known = new Set(texts);
  return (text) => {
    if (known.has(text)) return text;
    if (isMissing(text) || text === '-') return null;
    const plain = categoryText(text, 'point');
    return known.has(plain) ? plain : text;
  };
}

/**
 * Whether a model counts a duration in the ticks of the file. That is so if even the longest duration, in seconds, is
 * smaller than the model's numbers by a tenth of the ticks in a second, or by a million.
 */
export function countsTicks({ magnitude }: ModelColumn, longestSeconds: number, ticksPerSecond: number): boolean {
  const factor = Math.min(ticksPerSecond / 10, 1e6);
  return ticksPerSecond > 1 && longestSeconds > 0 && longestSeconds * factor < magnitude;
}
