/**
 * Decides whether a training with `start` may score its model. It may if Orrery can show that the rows which it holds
 * out are those that the earlier training held out. Any other table may be an edited copy of the earlier one, and only
 * hashes of single rows could tell, which a shared model file must not have.
 */
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import { hashOfText } from '../../../kernel/hashing/short-hash.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isHeldByTrainer } from '../../../ml/data/trainer-dataset.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import {
  encodingIn,
  isPersonal,
  provenanceMetadataKeys,
  readStartMetadata,
  type RawStartOptions,
} from './provenance.ts';

/** Names a split by its two parts, which must be in the model's encoding, so that the order of columns does not count. */
export const markSplit = (train: BlobRef, test: BlobRef): number => hashOfText(train.blob + test.blob);

/** A built-in data set has one split. Of a file that Orrery has not trained, nothing is known. */
function hasLearnedOwnData(metadata: Metadata): boolean {
  if (encodingIn(metadata) !== undefined || isPersonal(metadata)) return true;
  const dataset = metadata[provenanceMetadataKeys.dataset];
  return provenanceMetadataKeys.model in metadata && (dataset === undefined || isHeldByTrainer({ dataset }));
}

/**
 * Whether a model's file shows that the model has learned none of the rows that the split `splitMark` holds out. The mark
 * is undefined if the user names the test data. Orrery 0.5.0 and earlier wrote no mark, so `hasSameMeans` may stand in
 * for it. In a later file it may not, because a continued model keeps the means of its first training.
 */
export function showsSplit(metadata: Metadata, splitMark: number | undefined, hasSameMeans: boolean): boolean {
  if (splitMark === undefined || !hasLearnedOwnData(metadata)) return true;
  const recorded = metadata[provenanceMetadataKeys.split];
  if (recorded !== undefined) return recorded === String(splitMark);
  return hasSameMeans && /^0\.[0-5]\./u.test(metadata['orrery.version'] ?? '0.1.0');
}

/** Whether the model of `start` may have learned rows that this training holds out. */
export function mayHaveLearnedHeldOut(
  raw: RawStartOptions,
  files: PrepareInput['files'],
  splitMark: number | undefined,
): boolean {
  // A checkpoint records its split more exactly (resumed-split.ts).
  if (raw.resume !== undefined || raw.heldOutIsNew === true) return false;
  return !showsSplit(readStartMetadata(raw, files) ?? {}, splitMark, false);
}

/** What a user can do about a score that is withheld for that reason. */
export const heldOutIsNewAdvice =
  'Write heldOutIsNew: true beside start only if its model has never seen the held-out rows, and not for a reordered or edited table.';
