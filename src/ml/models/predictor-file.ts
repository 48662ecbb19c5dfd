/**
 * The blob that holds the model of a user's own predictor, from its delivery until it is written as model.safetensors.
 *
 * The blob is five bytes of magic followed by a safetensors file. That file has a multiple of four bytes, as plain
 * weights have, so the length alone distinguishes this blob from a model's weights.
 */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { readSafetensors, type SafetensorsFile } from './safetensors-reader.ts';
import { writeSafetensors, type NamedTensor } from './safetensors.ts';

/** The key of a model file's metadata that has the predictor's `name` and what it is `given`, as JSON. */
export const predictorMark = 'orrery.predictor';

/** The tensors of a model file that only its predictor needs have names with this prefix. */
export const predictorTensorPrefix = 'predictor/';

/** The last character is the version of the format. */
const magic = new TextEncoder().encode('ORPM1');

/** Packs a predictor's blob. In `given`, the placeholder `{ $tensor: NAME }` refers to one of the `tensors`. */
export function packPredictor(
  tensors: readonly NamedTensor[],
  predictor: { readonly name: string; readonly given: unknown },
): Uint8Array {
  return concatBytes(magic, writeSafetensors(tensors, { [predictorMark]: JSON.stringify(predictor) }));
}

/** Whether the blob of a delivered model holds a predictor, and not plain weights. */
export const isPackedPredictor = (blob: Uint8Array): boolean => blob.length % 4 === magic.length % 4;

/** The tensors and the metadata that `packPredictor` has stored. */
export const unpackPredictor = (blob: Uint8Array): SafetensorsFile => readSafetensors(blob.subarray(magic.length));
