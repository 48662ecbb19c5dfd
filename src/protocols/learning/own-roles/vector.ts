/** The field by which a user's roles send, keep and save weights and updates. */
import type * as Schema from 'effect/Schema';
import { BlobRefSchema } from '../../../authoring/protocols/define.ts';
import { blobSizeKey, type BlobSize } from '../../../authoring/protocols/schemas/sized-blobs.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';

/** A role that only passes vectors on need not have the section `training`, and then knows no size. */
const bytesOfModel: BlobSize = ({ training }: ValueMap) =>
  (training as { readonly firstWeights?: BlobRef } | undefined)?.firstWeights?.bytes;

/**
 * Weights or an update: one float32 number for each parameter of the model. A `Vector` is only the name of those
 * numbers, so it is cheap to keep in a state or a record, and the numbers travel with each message that has one. A node
 * rejects a message whose vectors have another size than its model.
 */
export const Vector: Schema.Codec<BlobRef> = BlobRefSchema.annotate({ [blobSizeKey]: bytesOfModel });
export type Vector = BlobRef;
