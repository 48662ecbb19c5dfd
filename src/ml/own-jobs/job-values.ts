/**
 * Converts the fields of a user's job. A role holds only the names of vectors and tensors, and the job's function gets
 * and returns their numbers.
 */
import type * as SchemaAST from 'effect/SchemaAST';
import type { Value } from '../../kernel/codec.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { isBlobRef, type BlobRef } from '../../kernel/storage/blobs.ts';
import { isObject } from '../../kernel/user-code/user-calls.ts';
import { sizeOf } from '../models/layers.ts';
import type { Model } from '../models/models.ts';
import { isPackedRef, unpack, type PackedForm, type PackedRef } from './packed.ts';
import {
  checkTensors,
  countNumbers,
  findShapeDifference,
  isPlainTensor,
  isTensorsRef,
  listShapesOfModel,
  mapNamed,
  readTensors,
  NotFiniteResult,
  requireSoundValues,
  ResultRefused,
  splitTensors,
  tensorLimits,
  writeTensors,
  type Named,
  type PlainTensor,
  type TensorsRef,
} from './tensors.ts';

/** The annotation by which the schemas `Vector`, `Tensors` and `Packed` are known inside other schemas. */
export const tensorKindKey = 'orreryTensorKind';

/** The keys and indices that lead to a value. */
export type Path = readonly string[];

/** A `Vector`, a `Tensors` or a `Packed`. */
export type Stored = BlobRef | TensorsRef | PackedRef;

/** A copy of a value, with the result of `replace` in place of each `Vector`, `Tensors` and `Packed`. */
export function replaceStored(
  value: Value,
  replace: (stored: Stored, path: Path) => unknown,
  path: Path = [],
): unknown {
  if (!isObject(value) || ArrayBuffer.isView(value)) return value;
  if (isTensorsRef(value) || isPackedRef(value) || isBlobRef(value)) return replace(value, path);
  if (Array.isArray(value)) return value.map((item, index) => replaceStored(item, replace, [...path, String(index)]));
  return mapNamed(value as Named<Value>, (item, key) => replaceStored(item, replace, [...path, key]));
}

/**
 * The tensors of a `Tensors`, or those of a `Vector` under the names that the model gives them. A `Packed` is expanded
 * first, and `path` names it if it is malformed. Throws `TaskRefused`.
 */
export function readStored(stored: Stored, path: Path, form: PackedForm, context: TaskContext): Named {
  if (isTensorsRef(stored)) return readTensors(stored, context);
  const modelLayout = { shapes: listShapesOfModel(form.model), integers: [] };
  if (!isPackedRef(stored)) return readTensors({ ...modelLayout, values: stored }, context);
  const { shapes, integers } = stored.tensors ?? modelLayout;
  return splitTensors(unpack(form, stored, `the field ${path.join('.')}`, context), shapes, integers);
}

/** Whether this is a `Vector`, or a `Packed` that was made of one. */
export function isOfModel(stored: Stored): boolean {
  if (isPackedRef(stored)) return stored.tensors === undefined;
  return !isTensorsRef(stored);
}

/** The schemas that a value of this schema may have, without those of unions. */
function listAlternatives(ast: SchemaAST.AST): readonly SchemaAST.AST[] {
  return ast._tag === 'Union' ? ast.types.flatMap(listAlternatives) : [ast];
}

/** `vector` or `tensors`, if one of these schemas is `Vector` or `Tensors`. */
function findTensorKind(alternatives: readonly SchemaAST.AST[]): unknown {
  return alternatives.map(({ annotations }) => annotations?.[tensorKindKey]).find((kind) => kind !== undefined);
}

/** Where a value has vectors: `true` is a `Vector`. `fields` are by key or index, and `rest` holds for all others. */
export type VectorPlaces = boolean | { readonly fields: Named<VectorPlaces>; readonly rest: VectorPlaces };

/** Where `ResultWriter` stores a `Vector` in a value of this schema. */
export function findVectorPlaces(ast: SchemaAST.AST | undefined): VectorPlaces {
  if (ast === undefined) return false;
  const alternatives = listAlternatives(ast);
  const kind = findTensorKind(alternatives);
  if (kind !== undefined) return kind === 'vector';

  const list = alternatives.find((one) => one._tag === 'Arrays');
  const record = alternatives.find((one) => one._tag === 'Objects');
  if (list === undefined && record === undefined) return false;
  const fields = [
    ...(list?.elements ?? []).map((type, index) => [index, findVectorPlaces(type)]),
    ...(record?.propertySignatures ?? []).map(({ name, type }) => [name, findVectorPlaces(type)]),
  ];
  return {
    fields: Object.fromEntries(fields),
    rest: findVectorPlaces(list?.rest[0] ?? record?.indexSignatures[0]?.type),
  };
}

/** A tensor as nested lists, or as a number if it has no axis. */
function toLists({ shape, values }: PlainTensor): unknown {
  const [length, ...inner] = shape;
  if (length === undefined) return values[0];
  const size = sizeOf(inner);
  return Array.from({ length }, (_, at) =>
    toLists({ shape: inner, values: values.subarray(at * size, (at + 1) * size) }),
  );
}

/** Stores what the function of one job has returned. */
export class ResultWriter {
  readonly #model: Model;
  readonly #context: TaskContext;

  constructor(model: Model, context: TaskContext) {
    this.#model = model;
    this.#context = context;
  }

  /**
   * A copy of a value, in which tensors are stored wherever the schema `ast` has a `Vector` or `Tensors`. What does not
   * fit the schema otherwise is left as it is, for the caller's check. Throws `ResultRefused`.
   */
  write(value: unknown, ast: SchemaAST.AST | undefined, what: string): unknown {
    if (value === null || value === undefined || ast === undefined) return value;
    const alternatives = listAlternatives(ast);
    const kind = findTensorKind(alternatives);
    if (kind === 'vector') return this.#writeVector(value, what);
    if (kind === 'tensors') return this.#writeTensors(value, what);

    const list = alternatives.find((one) => one._tag === 'Arrays');
    const record = alternatives.find((one) => one._tag === 'Objects');
    // A library gives a loss or some counts as a tensor, and the schema may ask for a number or a list.
    if (record === undefined && isPlainTensor(value)) {
      const isNumber = list === undefined && value.values.length === 1;
      return this.write(
        isNumber ? value.values[0] : toLists({ ...value, values: Float32Array.from(value.values) }),
        ast,
        what,
      );
    }
    if (list !== undefined && (Array.isArray(value) || ArrayBuffer.isView(value))) {
      const items = Array.from(value as ArrayLike<unknown>);
      return items.map((item, at) => this.write(item, list.elements[at] ?? list.rest[0], `${what}[${at}]`));
    }
    if (record !== undefined && isObject(value)) {
      const findField = (key: string): SchemaAST.AST | undefined =>
        (record.propertySignatures.find(({ name }) => name === key) ?? record.indexSignatures[0])?.type;
      return mapNamed(value, (item, key) => this.write(item, findField(key), what === '' ? key : `${what}.${key}`));
    }
    if (typeof value === 'number' && !Number.isFinite(value)) {
      throw new NotFiniteResult(`${value} as ${what}`);
    }
    return value;
  }

  #writeVector(value: unknown, what: string): BlobRef {
    const named = checkTensors(value, what);
    const shapes = mapNamed(named, ({ shape }) => shape);
    const difference = findShapeDifference(shapes, listShapesOfModel(this.#model), 'the model');
    if (difference !== undefined) {
      throw new ResultRefused(`${what} with ${difference}; a Vector has all tensors of the model, and Tensors any`);
    }
    return this.#store(named, what).values;
  }

  #writeTensors(value: unknown, what: string): TensorsRef {
    const named = checkTensors(value, what);
    const { tensorsMax, numbersMax } = tensorLimits;
    const tensors = Object.keys(named).length;
    if (tensors > tensorsMax) {
      throw new ResultRefused(`${tensors} tensors as ${what}, and Tensors hold up to ${tensorsMax}: stack them`);
    }
    const numbers = countNumbers(mapNamed(named, ({ shape }) => shape));
    if (numbers > numbersMax) {
      throw new ResultRefused(`${numbers} numbers as ${what}, and Tensors hold up to ${numbersMax}: split them`);
    }
    return this.#store(named, what);
  }

  #store(named: Named, what: string): TensorsRef {
    for (const [name, tensor] of Object.entries(named)) requireSoundValues(tensor, `${what}.${name}`);
    return writeTensors(named, this.#context);
  }
}
