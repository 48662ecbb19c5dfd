/** The tasks of the jobs `compress` and `expand`, and the task by which an attack forges what is compressed. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { builtInTasks, TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { parameterCount } from '../models/models.ts';
import { operationsOfCoding } from '../tasks/compressed-updates.ts';
import { forgeTask } from '../tasks/forging-tasks.ts';
import { forgePartsTask, type MessageParts } from './forge-parts.ts';
import { replaceStored } from './job-values.ts';
import { isPackedRef, pack, writeUnpacked, type PackedForm, type PackedRef, type RoundingKeys } from './packed.ts';
import { isTensorsRef, mapNamed, type TensorsRef } from './tensors.ts';

/** The input of `learning/pack`. */
export type PackInput = PackedForm &
  RoundingKeys & { readonly plain: BlobRef | TensorsRef; readonly residual: BlobRef | null };

type UnpackInput = PackedForm & { readonly packed: PackedRef };

/** `forging` is the input of `learning/forge-parts` if it has `parts`, and else that of `learning/forge`. */
type ForgePackedInput = PackedForm & RoundingKeys & { readonly forging: ValueMap & { readonly parts?: MessageParts } };

/** Orrery itself makes the inputs of these tasks from requests that it has checked, so they have no schema. */
function defineTask<Input extends PackedForm>(
  name: string,
  { work, run }: { work(input: Input): number; run(input: Input, context: TaskContext): Value },
): TaskDefinition {
  const task: TaskDefinition = {
    name,
    version: 1,
    keepsNoBlobs: true,
    small: (input) => (input as Input).model.name === 'bowl',
    work: (input) => work(input as Input),
    run: (input, context) => run(input as Input, context),
  };
  builtInTasks.add(task);
  return task;
}

/** The task of the job `compress`. Its result is a `Compressed`. */
export const packTask: TaskDefinition = defineTask<PackInput>('learning/pack', {
  work({ compression, plain }) {
    const { bytes } = isTensorsRef(plain) ? plain.values : plain;
    return compression === undefined ? 0 : (operationsOfCoding.compress * bytes) / 4;
  },
  run: (input, context) => pack(input, input, context),
});

/** The task of the job `expand`. Its result is `{ vector }`. */
export const unpackTask: TaskDefinition = defineTask<UnpackInput>('learning/unpack', {
  work: ({ compression, model }) =>
    compression === undefined ? 0 : operationsOfCoding.decompress * parameterCount(model),
  run(input, context) {
    if (input.packed.tensors !== undefined) {
      const remedy = 'give it to a job of your own that has Packed under takes';
      throw new TaskRefused(`expand gives a Vector, and this Packed was made of Tensors: ${remedy}`);
    }
    return { vector: writeUnpacked(input, input.packed, context) };
  },
});

const findForgingTask = ({ forging }: ForgePackedInput): TaskDefinition =>
  forging.parts === undefined ? forgeTask : forgePartsTask;

/** Compresses the forgery without a residual. The attacker's role keeps an honest residual, which no attack sees. */
function forgePacked(input: ForgePackedInput, context: TaskContext): ValueMap {
  const { forging } = input;
  const plain = replaceStored(forging, (stored) =>
    isPackedRef(stored) ? writeUnpacked(input, stored, context) : stored,
  );
  const forged = findForgingTask(input).run(plain as Value, context) as ValueMap;
  const { parts } = forging;
  if (parts === undefined || forged['update'] === undefined) return forged;

  const update = mapNamed(forged['update'] as Record<string, BlobRef | TensorsRef>, (part, path) =>
    isPackedRef(parts[path]) ? pack(input, { plain: part, residual: null }, context).packed : part,
  );
  return { ...forged, update };
}

/** Expands each `Packed` in the input of a forging task, runs that task, and compresses the parts that were packed. */
export const forgePackedTask: TaskDefinition = defineTask<ForgePackedInput>('learning/forge-packed', {
  work: (input) => findForgingTask(input).work(input.forging),
  run: forgePacked,
});
