/**
 * Reads a simulated site as Orrery 0.1 did, bit for bit: the scenario chooses the split, and no group is too small.
 *
 * That would let a coordinator set one person apart (site-data.ts), so no deployed site is read in this way.
 */
import { childKey, drawUniform, numberedKey, seedKey, type DrawKey } from '../../../kernel/draws.ts';
import { permutation, streamOf } from '../../streams.ts';
import { fewOf, type OwnSamples } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import type { Split } from '../splits.ts';
import { quoted } from '../table/values.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import { scaledPart } from './scaled-part.ts';
import { refusingUnreadable, type SiteParts } from './site-data.ts';
import { openSite, type OpenedSite, type SiteReading } from './site-opening.ts';
import { openPolicy } from './site-policy.ts';
import { SiteRefused } from './site-refused.ts';

/** The scenario's choice of the held-out rows. */
export interface ScenarioSplit {
  /** A share from 0 to 1. */
  readonly heldOut: number;
  readonly seed: number;
}

/** As `openSite`, with the scenario's split of the complete rows. One value that does not fit refuses the site. */
export function openUnprotected(site: FolderEntry, reading: SiteReading, chosen: ScenarioSplit): OpenedSite {
  const opened = openSite(site, { ...reading, policy: { ...openPolicy, heldOut: 0 } });
  const rows = selectCompleteRows(opened, reading);
  const split = splitRows(opened.samples, rows, chosen, reading.splitsByContent === true);
  if (split.train.length === 0) {
    throw new SiteRefused('it has no complete sample to train on', opened.warnings.join(' '));
  }

  const all = opened.samples.labels.length;
  const gapNote = `${all - rows.length} of ${all} rows are left out, because values are missing.`;
  return { ...opened, split, notes: rows.length < all ? [...opened.notes, gapNote] : opened.notes };
}

/** Reads and scales the training and test rows of an unprotected site. Throws `SiteRefused`. */
export function readUnprotected(site: FolderEntry, reading: SiteReading, chosen: ScenarioSplit): SiteParts {
  return refusingUnreadable(site, reading, () => {
    const { samples, split, notes, warnings } = openUnprotected(site, reading, chosen);
    const train = scaledPart(samples, split.train, reading.encoding, reading.vocabulary);
    const test = scaledPart(samples, split.test, reading.encoding, reading.vocabulary);
    const scored = reading.wantsScoredRows === true && split.test.length > 0 && { scored: test };
    return { train, test, ...scored, isTestReleasable: true, areClassesReleasable: true, notes, warnings };
  });
}

function selectCompleteRows(opened: OpenedSite, { encoding, vocabulary, options }: SiteReading): number[] {
  const { samples, columns, isLearnable, misfits, warnings } = opened;
  const refuse = (reason: string): never => {
    throw new SiteRefused(reason, warnings.join(' '));
  };
  const hasValue = ({ name, categories, values }: DeclaredColumn, row: number): boolean => {
    if (values[row] !== Infinity) return !Number.isNaN(values[row]);
    const wanted = categories.length === 0 ? 'a number' : `one of ${fewOf(categories)}`;
    return refuse(`its column ${quoted(name)} has a value that is not ${wanted}`);
  };

  const all = samples.labels.length;
  const rows = [...samples.labels.keys()].filter((row) => columns.every((column) => hasValue(column, row)));
  const toleratesGaps = options.missing === undefined ? 2 * rows.length >= all : options.missing === 'skip';
  if (rows.length < all && !toleratesGaps) {
    refuse('values are missing in its rows; training.missing: skip leaves such rows out');
  }
  if (!rows.every(isLearnable)) refuse(`it has a class that is not one of ${fewOf(encoding.outputs)}`);
  if (columns.length === 0 && misfits.some(({ count }) => count > 0)) {
    refuse(`it has a token id that is not a whole number below ${vocabulary}`);
  }
  return rows;
}

/** The site's own test data, or else a share of each class, or by content of all rows, but never the last one. */
function splitRows(samples: OwnSamples, rows: readonly number[], chosen: ScenarioSplit, isByContent: boolean): Split {
  const { labels, firstTested } = samples;
  const splitBy = (isTested: (row: number) => boolean): Split => ({
    train: rows.filter((row) => !isTested(row)),
    test: rows.filter(isTested),
  });
  if (firstTested !== undefined && firstTested < labels.length) return splitBy((row) => row >= firstTested);

  const key = childKey(seedKey(chosen.seed, 0), 'held out at a site');
  const countTested = ({ length }: readonly number[]): number =>
    Math.min(length - 1, Math.round(chosen.heldOut * length));
  if (isByContent && chosen.heldOut > 0) {
    const ranked = orderByContent(samples, rows, key);
    return { train: ranked.slice(countTested(rows)), test: ranked.slice(0, countTested(rows)) };
  }

  const tested = new Set<number>();
  for (const [label, members] of Map.groupBy(rows, (row) => labels[row]!)) {
    const order = permutation(members.length, streamOf(numberedKey(key, label)));
    for (const place of order.subarray(0, countTested(members))) tested.add(members[place]!);
  }
  return splitBy((row) => tested.has(row));
}

/** For DP-SGD, a row's rank depends on that row alone. */
function orderByContent(samples: OwnSamples, rows: readonly number[], key: DrawKey): number[] {
  const { shape, classes, labels, readRow, readTargets } = samples;
  const inputs = shape.channels * shape.height * shape.width;
  const values = new Float64Array(inputs + (readTargets === undefined ? 0 : classes));
  const words = new Uint32Array(values.buffer);
  const ranks = new Float64Array(labels.length);
  // Equal rows get different ranks, or they would all be held out together.
  const copies = new Map<number, number>();
  for (const row of rows) {
    readRow(row, values.subarray(0, inputs));
    readTargets?.(row, values.subarray(inputs));
    let rowKey = numberedKey(key, labels[row]!);
    for (let at = 0; at < words.length; at += 2) rowKey = numberedKey(rowKey, words[at]!, words[at + 1]);
    const content = drawUniform(rowKey, 0);
    const copy = (copies.get(content) ?? 0) + 1;
    copies.set(content, copy);
    ranks[row] = drawUniform(rowKey, 0, copy);
  }
  return rows.toSorted((a, b) => ranks[a]! - ranks[b]!);
}
