/**
 * Compressed updates: which coordinates travel in which form, the task that compresses one, and how its receiver reads
 * it.
 *
 * Each vector of an update is its trainable tensors, compressed as one vector, and then its running statistics as
 * float32: a quantised variance could turn negative. Frozen tensors, and personal ones that are not averaged, are left
 * out and stay 0. The sums of an algorithm that have shapes of their own, such as counts, follow as float32.
 */
import * as Schema from 'effect/Schema';
import { childKey, numberedKey, seedKey } from '../../kernel/draws.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { compress, Compression, CompressionRefused, compressWithFeedback } from '../compression/compression.ts';
import { bytesOfPieces, decompressPieces, gather, pieceOf, scatter, type Piece } from '../compression/pieces.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import { Model, parameterCount, tensorsOf } from '../models/models.ts';
import { isNeverSent } from '../models/tensor-kinds.ts';
import { countOtherNumbers } from '../strategies/algorithm.ts';
import { noteBytesOf, Strategy } from '../strategies/strategy.ts';
import { streamOf } from '../streams.ts';
import { lengthOf } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob, Round, Seed } from './task-inputs.ts';
import { readJoined, readVectors, writeVectors } from './vector-blobs.ts';

/** What decides the bytes of an update. */
export interface UpdateForm {
  readonly model: Model;
  readonly strategy?: Strategy;
  readonly compression?: Compression;
}

/** Estimated floating-point operations for each coordinate. */
export const operationsOfCoding = { compress: 12, decompress: 3 } as const;

const vectorsOf = ({ strategy }: UpdateForm): number => strategy?.updateVectors ?? 1;

function piecesOf({ model, strategy }: UpdateForm, compression: Compression): [trainable: Piece, statistics: Piece] {
  const withheld = strategy === undefined || strategy.averagePersonal ? [] : strategy.personal;
  const sent = tensorsOf(model).filter((tensor) => !withheld.includes(tensor.name) && !isNeverSent(tensor));
  return [
    pieceOf(
      compression,
      sent.filter(({ trainable }) => trainable !== false),
    ),
    pieceOf(
      null,
      sent.filter(({ trainable }) => trainable === false),
    ),
  ];
}

/** The length of every well-formed update. */
export function updateBytes(form: UpdateForm): number {
  if (form.compression === undefined) {
    return 4 * lengthOf(form) + noteBytesOf(form.strategy);
  }
  const [trainable, statistics] = piecesOf(form, form.compression);
  return vectorsOf(form) * (trainable.bytes + statistics.bytes) + 4 * countOtherNumbers(form.strategy, form.model);
}

/** The vectors of an update as one, which must not be changed; or what is wrong with the bytes of a compressed one. */
export function updateOrFault(
  form: UpdateForm,
  ref: BlobRef,
  what: string,
  context: TaskContext,
): Float32Array | string {
  const { model, compression } = form;
  if (noteBytesOf(form.strategy) > 0) {
    if (ref.bytes !== updateBytes(form)) return `${ref.bytes} bytes, but update and note have ${updateBytes(form)}`;
    return floatsOfBytes(context.read(ref).subarray(0, 4 * parameterCount(model)));
  }
  if (compression === undefined && form.strategy?.algorithm === undefined) {
    return readJoined(model, ref, vectorsOf(form), what, context);
  }
  if (compression === undefined) {
    const isWhole = ref.bytes === updateBytes(form);
    return isWhole ? floatsOfBytes(context.read(ref)) : `${ref.bytes} bytes, but the sums have ${updateBytes(form)}`;
  }
  if (ref.bytes !== updateBytes(form)) return `${ref.bytes} bytes, but a compressed update has ${updateBytes(form)}`;
  const bytes = context.read(ref);
  const length = parameterCount(model);
  const pieces = piecesOf(form, compression);
  const joined = new Float32Array(lengthOf(form));
  const others = vectorsOf(form) * length;
  joined.set(floatsOfBytes(new Uint8Array(bytes.subarray(vectorsOf(form) * bytesOfPieces(pieces)))), others);
  try {
    for (let first = 0, at = 0; first < others; first += length) {
      decompressPieces(pieces, bytes.subarray(at, (at += bytesOfPieces(pieces))), joined.subarray(first));
    }
  } catch (error) {
    if (error instanceof CompressionRefused) return error.message;
    throw error;
  }
  return joined;
}

/** The vectors of an update as one, which must not be changed. Throws `TaskRefused`. */
export function readUpdate(form: UpdateForm, ref: BlobRef, what: string, context: TaskContext): Float32Array {
  const update = updateOrFault(form, ref, what, context);
  if (typeof update === 'string') throw new TaskRefused(`${what}: ${update}`);
  return update;
}

const CompressInput = Schema.Struct({
  model: Model,
  strategy: Schema.optionalKey(Strategy),
  compression: Compression,
  seed: Seed,
  worker: Schema.String,
  round: Round,
  update: Blob,
  /** What this task gave for the worker's previous update; null before the first. */
  residual: Schema.NullOr(Blob),
});

/**
 * The result of `learning/compress-update`. With error feedback, `residual` has as many float32 as the plain update.
 */
export type CompressedUpdate = { readonly update: BlobRef; readonly residual?: BlobRef };

function compressVectors(input: typeof CompressInput.Type, context: TaskContext): CompressedUpdate {
  const { model, compression } = input;
  const [trainable, statistics] = piecesOf(input, compression);
  const before = readVectors(model, input.residual, vectorsOf(input), 'residual', context);
  const stream = streamOf(
    numberedKey(childKey(childKey(seedKey(input.seed, 0), 'compression'), input.worker), input.round),
  );
  const parts: Uint8Array[] = [];
  const residuals: Float32Array[] = [];
  const plain = readUpdate(
    { model, ...(input.strategy && { strategy: input.strategy }) },
    input.update,
    'update',
    context,
  );
  const length = parameterCount(model);
  for (let place = 0; place < vectorsOf(input); place += 1) {
    const vector = plain.subarray(place * length, (place + 1) * length);
    const seed = Math.floor(stream() * 0x1_0000_0000);
    const { bytes, residual } = compressWithFeedback(
      compression,
      gather(trainable, vector),
      gather(trainable, before[place]!),
      seed,
    );
    parts.push(bytes, compress(null, gather(statistics, vector), seed));
    if (residual !== null) residuals.push(scatter(trainable, residual, new Float32Array(vector.length)));
  }
  return {
    update: context.write(concatBytes(...parts, bytesOfFloats(plain.subarray(vectorsOf(input) * length)))),
    ...(residuals.length > 0 && { residual: writeVectors(residuals, context) }),
  };
}

/** What `learning/compress-update` computes. Throws `TaskRefused`. */
export function compressUpdate(input: typeof CompressInput.Type, context: TaskContext): CompressedUpdate {
  try {
    return compressVectors(input, context);
  } catch (error) {
    throw error instanceof CompressionRefused
      ? new TaskRefused(`the update cannot be compressed: ${error.message}`)
      : error;
  }
}

export const compressUpdateTask = defineLearningTask({
  name: 'compress-update',
  version: 1,
  input: CompressInput,
  work: (input) => operationsOfCoding.compress * vectorsOf(input) * parameterCount(input.model),
  run: compressUpdate,
});
