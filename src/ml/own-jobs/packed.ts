/**
 * Packs and unpacks a `Packed`, which is a vector or named tensors compressed by `training.compression`. A vector has
 * the same bytes as a built-in worker's update (ml/tasks/compressed-updates.ts). Without compression the bytes are the
 * plain numbers.
 */
import type { Value } from '../../kernel/codec.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import { isBlobRef, type BlobRef } from '../../kernel/storage/blobs.ts';
import { isObject } from '../../kernel/user-code/user-calls.ts';
import type { Compression } from '../compression/compression.ts';
import { floatsOfBytes } from '../floats.ts';
import { parameterCount, type Model } from '../models/models.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { compressUpdate, updateOrFault } from '../tasks/compressed-updates.ts';
import { writeVectors } from '../tasks/vector-blobs.ts';
import { isTensorsRef, type TensorsRef } from './tensors.ts';

/** The names and shapes of some tensors, and which of them hold whole numbers. */
type TensorList = Omit<TensorsRef, 'values'>;

/** A `Packed`. It does not name its method, so that a sender cannot choose how much memory its receiver needs. */
export type PackedRef = {
  readonly packedValues: BlobRef;
  /** Present if the value was packed from `Tensors`, and absent for a `Vector`. */
  readonly tensors?: TensorList;
};

/** What decides the bytes of a `Packed`. */
export type PackedForm = { readonly model: Model; readonly compression?: Compression };

/** The keys of the draws by which `int8` and `qsgd` round. */
export type RoundingKeys = { readonly seed: number; readonly worker: string; readonly round: number };

/** What `pack` gives. `residual` has a float32 for each number, and is null without error feedback. */
export type Compressed = { readonly packed: PackedRef; readonly residual: BlobRef | null };

/** Whether a value of a message or of a task's input is a `Packed`. */
export function isPackedRef(value: unknown): value is PackedRef {
  return isObject(value) && isBlobRef(value['packedValues'] as Value);
}

/**
 * A model whose weights are laid out like the packed numbers. It marks integers and the untrained tensors of the
 * scenario's model as untrained, so that they travel exactly. A rounded label would be wrong, and a rounded variance
 * could turn negative.
 */
function findLayout(model: Model, tensors: TensorList | undefined): Model {
  if (tensors === undefined) return model;
  const exact = new Set([...tensors.integers, ...untrainedTensorsOf(model).map(({ name }) => name)]);
  const listed = Object.entries(tensors.shapes).map(([name, shape]) => ({ name, shape, trainable: !exact.has(name) }));
  return { name: 'process', tensors: listed, inputs: 1, classes: 1 };
}

/** Compresses a `Vector` or `Tensors`. Under error feedback it adds `residual` first. Throws `TaskRefused`. */
export function pack(
  { model, compression, seed, worker, round }: PackedForm & RoundingKeys,
  { plain, residual }: { readonly plain: BlobRef | TensorsRef; readonly residual: BlobRef | null },
  context: TaskContext,
): Compressed {
  const tensors = isTensorsRef(plain) ? { shapes: plain.shapes, integers: plain.integers } : undefined;
  const values = isTensorsRef(plain) ? plain.values : plain;
  const wrap = (packedValues: BlobRef): PackedRef => ({ packedValues, ...(tensors && { tensors }) });
  if (compression === undefined) return { packed: wrap(values), residual: null };
  if (residual !== null && residual.bytes !== values.bytes) {
    const sizes = `the residual has ${residual.bytes / 4} numbers, and ${values.bytes / 4} are to be compressed`;
    throw new TaskRefused(`${sizes}: keep a separate residual for each thing that the role compresses`);
  }

  const input = { model: findLayout(model, tensors), compression, seed, worker, round, update: values, residual };
  const compressed = compressUpdate(input, context);
  return { packed: wrap(compressed.update), residual: compressed.residual ?? null };
}

/**
 * The numbers of a `Packed`, which the caller must not change. If its bytes, which may be hostile, are invalid, it
 * returns the reason.
 */
export function unpackOrFindFault(
  { model, compression }: PackedForm,
  { packedValues, tensors }: PackedRef,
  context: TaskContext,
): Float32Array | string {
  const layout = findLayout(model, tensors);
  if (compression !== undefined) return updateOrFault({ model: layout, compression }, packedValues, 'packed', context);
  const bytes = 4 * parameterCount(layout);
  if (packedValues.bytes !== bytes) return `${packedValues.bytes} bytes, but without compression it has ${bytes}`;
  return floatsOfBytes(context.read(packedValues));
}

/** The numbers of a `Packed`, which must not be changed. `what` names it in the message of `TaskRefused`. */
export function unpack(form: PackedForm, packed: PackedRef, what: string, context: TaskContext): Float32Array {
  const numbers = unpackOrFindFault(form, packed, context);
  if (typeof numbers !== 'string') return numbers;
  throw new TaskRefused(`${what} is malformed, or its sender has another training.compression: ${numbers}`);
}

/** Stores the numbers of a `Packed` as the `Vector` or `Tensors` from which it was packed. Throws `TaskRefused`. */
export function writeUnpacked(form: PackedForm, packed: PackedRef, context: TaskContext): BlobRef | TensorsRef {
  const values = writeVectors([unpack(form, packed, 'a Packed', context)], context);
  return packed.tensors === undefined ? values : { ...packed.tensors, values };
}
