/**
 * Finds out whether a deployed node restarts on another split than its stored model has learned from. Actors score every
 * model on the section's test set, so such a start is refused.
 */
import type { NodeAtStart } from '../../../authoring/protocols/results/provenance.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isBlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset } from '../../../ml/data/dataset.ts';
import { compareFittedRows, parseEncoding, type RowComparison } from '../../../ml/data/encoding.ts';
import { isHeldByTrainer } from '../../../ml/data/trainer-dataset.ts';
import { asTrainedSection, provenanceMetadataKeys } from './provenance.ts';
import { vouchForSameRows } from './start-split.ts';
import type { LearnedSplit, StoredProvenance } from './stored-provenance.ts';

const harm = 'so its model may have learned rows that are held out now, and would get too high a score';
const otherRows = `its training began with other rows or another split of them, ${harm}`;
const unknownRows =
  'its records do not show which rows its model has learned, so the model might get too high a score. Orrery 0.5.0 and earlier recorded nothing to compare for raw features, texts or a model under start';
const unprovenRows =
  'Orrery 0.5.0 or earlier began its training with these rows, but did not record whether they changed in between, so its model might get too high a score';
const splitByRows = `Orrery 0.5.0 or earlier began its training, and did not keep a person's rows together, ${harm}`;

const learnedFiles = '(0.5.0 trained on every file that lies directly in the folder of a data set)';

export const undoEdit = 'undo any accidental edit of the scenario or its data';

/** Why a node must not go on with its training, and the ways in which it can. */
export interface Obstacle {
  readonly cause: string;
  readonly remedies: readonly string[];
}

function adviseTestData(section: ValueMap): string {
  const { dataset = '' } = asTrainedSection(section);
  const change = isHeldByTrainer({ dataset })
    ? 'the trainer of every node a test_dataset'
    : 'the scenario of every node testData';
  return `give ${change}, with rows that the model has never seen`;
}

/** Undefined for a built-in data set, which has one split, and for sites and enrolled rows, which are no part of one. */
export function findLearnedSplit(section: ValueMap): LearnedSplit | undefined {
  const { consent, modelProvenance: { encoding, splitMark } = {} } = asTrainedSection(section);
  if ('sites' in section || consent?.rows === 'enrolled') return undefined;
  return splitMark ?? (encoding === undefined ? undefined : null);
}

/** Why a node must not go on with the split of `continued`, which is its section in the stored model's encoding. */
export function whyOtherSplit(continued: ValueMap, earlierSplit: LearnedSplit | undefined): Obstacle | undefined {
  const { splitMark } = asTrainedSection(continued).modelProvenance ?? {};
  const isOther = splitMark !== undefined && earlierSplit !== undefined && splitMark !== earlierSplit;
  return isOther ? { cause: otherRows, remedies: [undoEdit, adviseTestData(continued)] } : undefined;
}

/**
 * The same for the records of 0.5.0 and earlier, which name no split. Their training goes on only if their scaling shows
 * that it began with these rows, and the user states with `heldOutIsNew` that it has had no others. `stored` is undefined
 * for the oldest records, which hold only the model.
 */
export function whyOtherUnnamedSplit(node: NodeAtStart, stored: StoredProvenance | undefined): Obstacle | undefined {
  const { section, shared } = node;
  if (typeof findLearnedSplit(section) !== 'number') return undefined;
  const dataset = stored?.marks[provenanceMetadataKeys.dataset];
  const hasLearnedBuiltInData = dataset !== undefined && !isHeldByTrainer({ dataset });
  if (hasLearnedBuiltInData) return undefined;

  const { train = null } = section;
  const { isTestFound = false } = asTrainedSection(section).modelProvenance ?? {};
  const bytes = !isTestFound && isBlobRef(train) ? shared.find(train) : undefined;
  if (bytes !== undefined && decodeDataset(bytes, 'training set').persons !== undefined) {
    return { cause: splitByRows, remedies: [adviseTestData(section)] };
  }

  const rows = compareTrainingRows(section, stored);
  if (rows === 'same') {
    const isVouchedFor = section['heldOutIsNew'] === true;
    const remedies = [
      `${vouchForSameRows}, and repeat orrery deploy if it wrote this scenario`,
      adviseTestData(section),
    ];
    return isVouchedFor ? undefined : { cause: unprovenRows, remedies };
  }
  const remedy = isTestFound ? `${adviseTestData(section)} ${learnedFiles}` : adviseTestData(section);
  return rows === 'other'
    ? { cause: otherRows, remedies: [undoEdit, remedy] }
    : { cause: unknownRows, remedies: [remedy] };
}

function compareTrainingRows(section: ValueMap, stored: StoredProvenance | undefined): RowComparison {
  const { encoding, hasScalingOfStart = false } = asTrainedSection(section).modelProvenance ?? {};
  const [own, earlier] = [encoding, stored?.marks[provenanceMetadataKeys.encoding]].map(parseEncoding);
  // The scaling was then recorded after the first rounds, which may have had other rows.
  const hasUnrecordedRounds = stored?.periods[0]?.terms === null;
  if (own === undefined || earlier === undefined || hasScalingOfStart || hasUnrecordedRounds) return 'unknown';
  return compareFittedRows(own, earlier);
}
