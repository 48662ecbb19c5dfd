/**
 * `learning/forge-parts`: forges the parts of a message that has `Tensors` or several vectors. It flattens each part, and
 * leaves the attack itself to `learning/forge`. Integer tensors, such as labels and indices, stay as they are.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import { builtInTasks, TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/node/tasks.ts';
import { blobBytesIn, type BlobRef } from '../../kernel/storage/blobs.ts';
import { notesKey } from '../../kernel/verdicts/notes.ts';
import type { Weakening } from '../attacks/forge.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import { coordinateMax } from '../merging/merge.ts';
import { forgeTask } from '../tasks/forging-tasks.ts';
import type { Stored } from './job-values.ts';
import {
  countNumbers,
  isTensorsRef,
  joinTensors,
  makeFlatModel,
  readTensors,
  splitTensors,
  writeTensors,
  type Named,
  type Shapes,
  type TensorsRef,
} from './tensors.ts';

/** The vectors and tensors of a message that an attack replaces, by their path in the message. */
export type MessageParts<Part = Stored> = Readonly<Record<string, Part>>;

/** `learning/forge-packed` expands each `Packed` before this task gets the parts. */
type PlainParts = MessageParts<BlobRef | TensorsRef>;

/** The input of `learning/forge`, with the parts of whole messages in place of vectors. */
type Input = ValueMap & {
  readonly attack: ValueMap;
  readonly liars: number;
  readonly parts: PlainParts;
  /** Null where all colluders send the same forgery, which then does not depend on `parts`. */
  readonly own: PlainParts | null;
  readonly honest: readonly PlainParts[];
  readonly origin?: BlobRef;
  /** For a message of models: the `Tensors` from which the node began its work. */
  readonly origins: readonly TensorsRef[];
  readonly defence?: ValueMap & { readonly rule: ValueMap; readonly senders: readonly string[] };
};

type Forged = {
  readonly update: BlobRef;
  readonly victim?: number;
  readonly rowsFactor?: number;
  readonly mistake?: string;
  readonly [notesKey]?: readonly Weakening[];
};

const hasShapes = ({ shapes }: TensorsRef, wanted: Shapes): boolean =>
  Object.entries(wanted).every(([name, shape]) => Object.hasOwn(shapes, name) && shapes[name]!.join() === shape.join());

/** The input of `learning/forge` for one part. `vectors` has undefined for each honest sender that lacks the part. */
function withHonest(input: Input, vectors: readonly (BlobRef | undefined)[]): ValueMap {
  const { parts: _parts, origins: _origins, attack, defence, ...common } = input;
  const honest = vectors.filter((vector) => vector !== undefined);
  const senders = defence?.senders.filter((_, place) => place >= vectors.length || vectors[place] !== undefined);
  // The index of mimic's victim counts all honest senders.
  const forgetsVictim = honest.length < vectors.length && 'victim' in attack;
  return {
    ...common,
    honest,
    workers: honest.length + input.liars,
    attack: forgetsVictim ? { ...attack, victim: null } : attack,
    ...(defence && { defence: { ...defence, senders: senders! } }),
  };
}

/** The power of 2 that divides large numbers, such as logits, exactly into the range that merges and attacks take. */
function findScale(vectors: readonly Float32Array[]): number {
  let largest = 0;
  for (const vector of vectors) for (const value of vector) largest = Math.max(largest, Math.abs(value));
  let scale = 1;
  // The difference of two models may be twice as large as either.
  while (Number.isFinite(largest) && largest / scale >= coordinateMax / 2) scale *= 2;
  return scale;
}

/** Forges the parts of one message. */
class PartsForger {
  readonly #input: Input;
  readonly #context: TaskContext;
  readonly notes: Weakening[] = [];
  victim: number | undefined;
  /** A message states its rows once, so the first part that lies about them decides. */
  rowsFactor: number | undefined;
  mistake: string | undefined;

  constructor(input: Input, context: TaskContext) {
    this.#input = input;
    this.#context = context;
  }

  /** Undefined where the attack cannot be made, such as one that needs more honest vectors of this shape. */
  #forge(input: ValueMap): BlobRef | undefined {
    try {
      const forged = forgeTask.run(input, this.#context) as Forged;
      const { update, victim, mistake, rowsFactor, [notesKey]: notes = [] } = forged;
      this.mistake ??= mistake;
      this.rowsFactor ??= rowsFactor;
      if ((input['honest'] as readonly BlobRef[]).length === this.#input.honest.length) this.victim ??= victim;
      this.notes.push(...notes);
      return update;
    } catch (error) {
      if (!(error instanceof TaskRefused)) throw error;
      this.notes.push({ cause: 'not forged', detail: `it sent a part of its message honestly: ${error.message}` });
      return undefined;
    }
  }

  forgeVector(path: string, own: BlobRef): BlobRef {
    const input = this.#input;
    const honest = input.honest.map((parts) => parts[path] as BlobRef | undefined);
    return this.#forge({ ...withHonest(input, honest), own: input.own && own }) ?? own;
  }

  /** Tensors are forged together if all honest senders have their shapes. Prototypes of different classes are not. */
  forgeTensors(path: string, own: TensorsRef): TensorsRef {
    const honest = this.#input.honest
      .map((parts) => parts[path])
      .map((part) => (isTensorsRef(part) ? part : undefined));
    const floats = Object.entries(own.shapes).filter(([name]) => !own.integers.includes(name));
    const together = Object.fromEntries(floats);
    const areAlike = honest.every((part) => part === undefined || hasShapes(part, together));
    const groups = areAlike ? [together] : floats.map(([name, shape]) => ({ [name]: shape }));

    const opened = new Map<TensorsRef, Named>();
    const open = (ref: TensorsRef): Named =>
      opened.get(ref) ?? opened.set(ref, readTensors(ref, this.#context)).get(ref)!;
    const forged = { ...open(own) };
    for (const shapes of groups.filter((group) => countNumbers(group) > 0)) {
      const flatten = (ref: TensorsRef | undefined): Float32Array | undefined =>
        ref !== undefined && hasShapes(ref, shapes)
          ? joinTensors(Object.fromEntries(Object.keys(shapes).map((name) => [name, open(ref)[name]!])))
          : undefined;
      const origin = flatten(this.#input.origins.find((ref) => hasShapes(ref, shapes)));
      const numbers = this.#forgeNumbers(flatten(own)!, honest.map(flatten), origin);
      if (numbers !== undefined) Object.assign(forged, splitTensors(numbers, shapes));
    }
    return writeTensors(forged, this.#context);
  }

  #forgeNumbers(
    own: Float32Array,
    honest: readonly (Float32Array | undefined)[],
    origin: Float32Array | undefined,
  ): Float32Array | undefined {
    const scale = findScale([own, origin, ...honest].filter((vector) => vector !== undefined));
    const write = (vector: Float32Array): BlobRef =>
      this.#context.write(bytesOfFloats(vector.map((value) => value / scale)));
    const vectors = honest.map((vector) => vector && write(vector));
    const { origin: _, defence, ...common } = withHonest(this.#input, vectors) as Input;
    const weights = write(origin ?? new Float32Array(own.length));
    // A rule with root rows trains or scores the whole model, so it never aggregates tensors.
    const rule =
      defence?.rule['name'] === 'fltrust' || defence?.rule['root'] !== undefined ? { name: 'mean' } : defence?.rule;
    const forged = this.#forge({
      ...common,
      model: makeFlatModel(own.length),
      own: this.#input.own && write(own),
      ...(origin && { origin: weights }),
      ...(defence && { defence: { ...defence, rule: rule!, weights, before: null } }),
    });
    return forged && floatsOfBytes(this.#context.read(forged)).map((value) => value * scale);
  }
}

function forgeParts(input: Input, context: TaskContext): ValueMap {
  const forger = new PartsForger(input, context);
  const entries = Object.entries(input.parts).map(([path, part]) => [
    path,
    isTensorsRef(part) ? forger.forgeTensors(path, part) : forger.forgeVector(path, part),
  ]);
  const { mistake, victim, rowsFactor } = forger;
  if (mistake !== undefined) return { mistake };
  const notes = [...new Map(forger.notes.map((note) => [note.cause, note])).values()];
  return {
    update: Object.fromEntries(entries),
    ...(victim !== undefined && { victim }),
    ...(rowsFactor !== undefined && { rowsFactor }),
    [notesKey]: notes,
  };
}

/** Gives what `learning/forge` gives, with the forged parts as its `update`. */
export const forgePartsTask: TaskDefinition = {
  name: 'learning/forge-parts',
  version: 1,
  keepsNoBlobs: true,
  small: () => false,
  work: (input) => blobBytesIn([(input as Input).parts, (input as Input).honest]),
  run: (input, context) => forgeParts(input as Input, context),
};
builtInTasks.add(forgePartsTask);
