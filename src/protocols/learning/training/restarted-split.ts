/**
 * Finds out whether a deployed node restarts on another split than its stored model has learned from. Actors score every
 * model on the section's test set, so such a start is refused.
 */
import type { NodeAtStart } from '../../../authoring/protocols/results/provenance.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isBlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset } from '../../../ml/data/dataset.ts';
import { hasOtherMeans, parseEncoding } from '../../../ml/data/encoding.ts';
import { asTrainedSection, provenanceMetadataKeys } from './provenance.ts';
import type { LearnedSplit, StoredProvenance } from './stored-provenance.ts';

const harm = 'so its model may have learned rows that are held out now, and would get too high a score';
const otherRows = `its training began with other rows or another split of them, ${harm}`;
const testDataAdvice = 'It goes on if testData names rows that the model has never seen';
const splitByRows = `Orrery 0.5.0 or earlier began its training, and did not keep a person's rows together, ${harm}`;

/** Undefined for a built-in data set, which has one split, and for sites and enrolled rows, which are no part of one. */
export function findLearnedSplit(section: ValueMap): LearnedSplit | undefined {
  const { consent, modelProvenance: { encoding, splitMark } = {} } = asTrainedSection(section);
  if ('sites' in section || consent?.rows === 'enrolled') return undefined;
  return splitMark ?? (encoding === undefined ? undefined : null);
}

/** Why a node must not go on with the split of `continued`, which is its section in the stored model's encoding. */
export function whyOtherSplit(continued: ValueMap, earlierSplit: LearnedSplit | undefined): string | undefined {
  const { splitMark } = asTrainedSection(continued).modelProvenance ?? {};
  const isOther = splitMark !== undefined && earlierSplit !== undefined && splitMark !== earlierSplit;
  return isOther ? otherRows : undefined;
}

/** The same for the records of 0.5.0 and earlier. They name no split, but their scaling is that of the training rows. */
export function whyOtherUnnamedSplit(node: NodeAtStart, { marks }: StoredProvenance): string | undefined {
  const { section, shared } = node;
  const { encoding, splitMark, isTestFound = false } = asTrainedSection(section).modelProvenance ?? {};
  const isDrawn = splitMark !== undefined;
  // A found test set is checked too, because those versions trained on a folder's test.csv.
  if (findLearnedSplit(section) === undefined || !(isDrawn || isTestFound)) return undefined;

  const { train = null } = section;
  const bytes = isDrawn && isBlobRef(train) ? shared.find(train) : undefined;
  if (bytes !== undefined && decodeDataset(bytes, 'training set').persons !== undefined) {
    return `${splitByRows}. ${testDataAdvice}`;
  }

  const [own, stored] = [encoding, marks[provenanceMetadataKeys.encoding]].map(parseEncoding);
  const isOther = own !== undefined && stored !== undefined && hasOtherMeans(own, stored);
  return isOther ? `${otherRows}. ${testDataAdvice}` : undefined;
}
