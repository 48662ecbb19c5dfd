/** Schemas of blobs whose size follows from the receiver's configuration, such as the weights of its model. */
import type * as SchemaAST from 'effect/SchemaAST';
import type { ValueMap } from '../../../kernel/codec.ts';

/** The bytes that a blob must have at a node of this configuration; undefined if that node cannot know. */
export type BlobSize = (config: ValueMap) => number | undefined;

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

/** The `BlobSize` of a schema, or of the first schema inside it that has one. */
export function findBlobSize(ast: SchemaAST.AST): BlobSize | undefined {
  const own = ast.annotations?.[blobSizeKey] as BlobSize | undefined;
  return (
    own ??
    listParts(ast)
      .map(findBlobSize)
      .find((size) => size !== undefined)
  );
}
