/** Applies an attack of ml/attacks to the floating-point arrays of a ClientApp's reply. */
import { present } from '../../kernel/assert.ts';
import type { TaskContext, TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { parseReply } from '../../kernel/user-code/programs.ts';
import type { Attack } from '../../ml/attacks/attack.ts';
import { catchMistake, forgeUpdate, type Knowledge, type Weakening } from '../../ml/attacks/forge.ts';
import { asTaskRefusal } from '../../ml/tasks/task-definition.ts';

/** `sent` is the content of the ServerApp's message, and `own` and `honest` are those of replies. */
export type ForgeInput = Pick<Knowledge, 'workers' | 'liars' | 'seed' | 'worker' | 'round'> & {
  readonly attack: Attack;
  readonly sent: BlobRef;
  readonly own: BlobRef;
  readonly honest: readonly BlobRef[];
};

/** Null for a reply without floating-point arrays. */
export type ForgeResult = { readonly content: BlobRef; readonly weakenings: readonly Weakening[] } | null;

type ArrayPlace = { readonly dtype: string; readonly offset: number; readonly count: number };
type Floats = Float32Array | Float64Array;

/** Copies a blob of records, and gives views of the copy's arrays. Its first line says where they lie. */
function copyRecords(blob: Uint8Array): { readonly bytes: Uint8Array; readonly arrays: readonly Floats[] } {
  const bytes = new Uint8Array(blob);
  const { head, body } = present(parseReply(bytes), 'the first line of a blob of records');
  const arrays = (head['arrays'] as readonly ArrayPlace[]).flatMap(({ dtype, offset, count }): Floats[] => {
    if (dtype === 'float32') return [new Float32Array(bytes.buffer, body.byteOffset + offset, count)];
    return dtype === 'float64' ? [new Float64Array(bytes.buffer, body.byteOffset + offset, count)] : [];
  });
  return { bytes, arrays };
}

function concatenate(arrays: readonly Floats[]): Float64Array {
  const all = new Float64Array(arrays.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const array of arrays) {
    all.set(array, offset);
    offset += array.length;
  }
  return all;
}

function forgeReply({ attack, sent, own, honest, ...known }: ForgeInput, context: TaskContext): ForgeResult {
  const readWeights = (ref: BlobRef): Float64Array => concatenate(copyRecords(context.read(ref)).arrays);
  const reply = copyRecords(context.read(own));
  const trained = concatenate(reply.arrays);
  const dimensions = trained.length;
  if (dimensions === 0) return null;

  // Attacks work on updates, and Flower's clients send weights. A reply of another size is itself the update.
  const given = readWeights(sent);
  const base = given.length === dimensions ? given : new Float64Array(dimensions);
  const toUpdate = (weights: Float64Array) => new Float32Array(weights.map((weight, index) => weight - base[index]!));
  const others = honest.map(readWeights).filter(({ length }) => length === dimensions);
  const knowledge = { ...known, dimensions, own: toUpdate(trained), honest: others.map(toUpdate) };
  const { update, weakenings } = forgeUpdate(attack, {
    ...knowledge,
    weights: attack.name === 'file' ? new Float32Array(base) : undefined,
  });

  const forged = base.map((weight, index) => weight + update[index]!);
  let offset = 0;
  for (const array of reply.arrays) array.set(forged.subarray(offset, (offset += array.length)));
  return { content: context.write(reply.bytes), weakenings };
}

/** From `ForgeInput` to `ForgeResult`. */
export const forgeReplyTask: TaskDefinition = {
  name: 'flower/forge-reply',
  version: 1,
  work: (input) => (input as ForgeInput).own.bytes,
  small: () => true,
  run(input, context) {
    try {
      return catchMistake(() => forgeReply(input as ForgeInput, context));
    } catch (error) {
      throw asTaskRefusal(error);
    }
  },
};
