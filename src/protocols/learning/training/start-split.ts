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
 * is undefined if the user names the test data.
 */
export function showsSplit(metadata: Metadata, splitMark: number | undefined): boolean {
  if (splitMark === undefined || !hasLearnedOwnData(metadata)) return true;
  return metadata[provenanceMetadataKeys.split] === String(splitMark);
}

/** Whether the model of `start` may have learned rows that this training holds out. */
export function mayHaveLearnedHeldOut(
  raw: RawStartOptions,
  files: PrepareInput['files'],
  splitMark: number | undefined,
): boolean {
  // A checkpoint records its split more exactly (resumed-split.ts).
  if (raw.resume !== undefined || raw.heldOutIsNew === true) return false;
  return !showsSplit(readStartMetadata(raw, files) ?? {}, splitMark);
}

/** What a user can do about a score that is withheld for that reason. */
export const heldOutIsNewAdvice =
  'Write heldOutIsNew: true beside start only if its model has never seen the held-out rows, and not for a reordered or edited table.';

/**
 * The remedy for a model of 0.5.0 or earlier that has the means of today's training rows. Those versions recorded no
 * split, and a model kept its first means when it went on with other rows. So only the user knows what it has learned.
 */
export const vouchForSameRows =
  'write heldOutIsNew: true beside dataset if the model has only ever trained on these rows, in this order and with this seed';
