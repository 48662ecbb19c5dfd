/** Applies an attack of ml/attacks to the floating-point arrays of a ClientApp's reply. */
import { present } from '../../kernel/assert.ts';
import type { TaskContext, TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { parseReply } from '../../kernel/user-code/programs.ts';
import type { Attack } from '../../ml/attacks/attack.ts';
import { multiplyRows } from '../../ml/attacks/claimed-rows.ts';
import { forgeUpdate, type Knowledge, type Weakening } from '../../ml/attacks/forge.ts';
import { catchMistake } from '../../ml/attacks/own-attack.ts';
import { asTaskRefusal } from '../../ml/tasks/task-definition.ts';

/** `sent` is the content of the ServerApp's message, and `own` and `honest` are those of replies. */
export type ForgeInput = Pick<Knowledge, 'workers' | 'liars' | 'seed' | 'worker' | 'round' | 'rank'> & {
  readonly attack: Attack;
  readonly rowsFactor?: number;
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

type Records = readonly (readonly [name: string, kind: string, items: [key: string, value: unknown][]])[];

/** The keys under which Flower's two kinds of apps state their rows. */
const rowKeys: ReadonlySet<string> = new Set(['num-examples', 'num_examples']);

/** Multiplies the number of rows that a blob of records claims; undefined if the blob states no such number. */
function claimRows(blob: Uint8Array, factor: number): Uint8Array | undefined {
  const { head, body } = present(parseReply(blob), 'the first line of a blob of records');
  const counts = (head['records'] as Records).flatMap(([, , items]) => items).filter(([key]) => rowKeys.has(key));
  if (counts.length === 0) return undefined;
  for (const count of counts) count[1] = multiplyRows(Number(count[1]), factor);

  // The arrays behind the line must begin at a multiple of 8 bytes.
  const line = new TextEncoder().encode(JSON.stringify(head));
  const lineBytes = 8 * Math.ceil((line.length + 1) / 8);
  const changed = new Uint8Array(lineBytes + body.length).fill(' '.charCodeAt(0), 0, lineBytes);
  changed.set(line);
  changed[lineBytes - 1] = '\n'.charCodeAt(0);
  changed.set(body, lineBytes);
  return changed;
}

function forgeReply(input: ForgeInput, context: TaskContext): ForgeResult {
  const { attack, sent, own, honest, rowsFactor: writtenFactor = 1, ...known } = input;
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
  const {
    update,
    weakenings,
    rowsFactor = 1,
  } = forgeUpdate(attack, {
    ...knowledge,
    weights: attack.name === 'file' ? new Float32Array(base) : undefined,
  });

  const forged = base.map((weight, index) => weight + update[index]!);
  let offset = 0;
  for (const array of reply.arrays) array.set(forged.subarray(offset, (offset += array.length)));
  const factor = writtenFactor * rowsFactor;
  const claiming = factor === 1 ? reply.bytes : claimRows(reply.bytes, factor);
  const noRows: Weakening = { cause: 'no rows', detail: 'its reply has no num-examples in which it could lie' };
  return {
    content: context.write(claiming ?? reply.bytes),
    weakenings: claiming ? weakenings : [...weakenings, noRows],
  };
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
