/** Schemas of blobs whose size follows from the receiver's configuration, such as the weights of its model. */
import type * as SchemaAST from 'effect/SchemaAST';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';

/** The bytes that a blob must have at a node of this configuration; undefined if that node cannot know. */
export type BlobSize = ((config: ValueMap) => number | undefined) & {
  /** Whether a value, such as a `Tensors`, states the size of its own blob. The required size does not apply to it. */
  readonly statesOwnSize?: (value: unknown) => boolean;
  /** The most bytes that such a value may have, if that exceeds the general limit of a blob. */
  readonly findOwnSizeMax?: (config: ValueMap) => number;
  /** What a user can do about a blob of another size. */
  readonly advice?: string;
};

/** The annotation under which a schema has its `BlobSize`. */
export const blobSizeKey = 'orreryBlobSize';

/** The schemas directly inside a schema. A recursive schema is not followed, because it may not be defined yet. */
function listParts(ast: SchemaAST.AST): readonly SchemaAST.AST[] {
  switch (ast._tag) {
    case 'Objects':
      return [...ast.propertySignatures, ...ast.indexSignatures].map(({ type }) => type);
    case 'Arrays':
      return [...ast.elements, ...ast.rest];
    case 'Union':
      return ast.types;
    case 'Declaration':
      return ast.typeParameters;
    default:
      return [];
  }
}

/** A schema and all schemas inside it. */
export function listSchemas(ast: SchemaAST.AST): readonly SchemaAST.AST[] {
  return [ast, ...listParts(ast).flatMap(listSchemas)];
}

/**
 * The `BlobSize` of a schema: the first `BlobSize` inside it that requires a size, with the exceptions of all the
 * others.
 */
export function findBlobSize(ast: SchemaAST.AST): BlobSize | undefined {
  const sizes = listSchemas(ast).flatMap(
    ({ annotations }) => (annotations?.[blobSizeKey] as BlobSize | undefined) ?? [],
  );
  const requiredSize = sizes.find(({ statesOwnSize }) => statesOwnSize === undefined);
  const exceptions = sizes.flatMap(({ statesOwnSize }) => statesOwnSize ?? []);
  if (exceptions.length === 0) return requiredSize;
  const statesOwnSize = (value: unknown): boolean => exceptions.some((isException) => isException(value));
  const findOwnSizeMax = (config: ValueMap): number =>
    Math.max(...sizes.map((size) => size.findOwnSizeMax?.(config) ?? 0));
  return Object.assign((config: ValueMap) => requiredSize?.(config), requiredSize, { statesOwnSize, findOwnSizeMax });
}

/** The most bytes that any blob of a schema with this `BlobSize` may have. */
export function findLargestBlob(size: BlobSize, config: ValueMap): number {
  const requiredBytes = size(config) ?? limits.blobBytesMax;
  if (size.statesOwnSize === undefined) return requiredBytes;
  return Math.max(requiredBytes, limits.blobBytesMax, size.findOwnSizeMax?.(config) ?? 0);
}

/** The first blob in a value whose size differs from `bytes`, except in values that state their own size. */
export function findBlobOfOtherSize(value: Value, bytes: number, size: BlobSize): BlobRef | undefined {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return undefined;
  if (isBlobRef(value)) return value.bytes === bytes ? undefined : value;
  if (size.statesOwnSize?.(value) === true) return undefined;
  for (const part of Object.values(value)) {
    const foundBlob = findBlobOfOtherSize(part as Value, bytes, size);
    if (foundBlob !== undefined) return foundBlob;
  }
  return undefined;
}
