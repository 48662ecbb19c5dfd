/** Recognizes the schemas of Maps, Sets, BigInts and typed arrays, and validates their plain forms. */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';
import { fromPlain, treeFields, typedArrayClasses, type TypedArrayClass } from '../../../kernel/values/rich-values.ts';
import { declarationId } from './acceptance.ts';
import type { Accepts } from './generated-checks.ts';

export type CollectionSchema =
  | { readonly kind: 'Map'; readonly key: SchemaAST.AST; readonly value: SchemaAST.AST }
  | { readonly kind: 'Set'; readonly item: SchemaAST.AST }
  | { readonly kind: 'TypedArray'; readonly Class: TypedArrayClass };

const collections = new WeakMap<SchemaAST.AST, CollectionSchema | undefined>();

/** What `Schema.ReadonlyMap`, `Schema.ReadonlySet`, `Schema.Uint8Array` or `Schema.instanceOf(Int32Array)` declares. */
export function findCollectionSchema(ast: SchemaAST.AST): CollectionSchema | undefined {
  if (ast._tag !== 'Declaration') return undefined;
  if (!collections.has(ast)) collections.set(ast, collectionSchemaOf(ast));
  return collections.get(ast);
}

function collectionSchemaOf(ast: SchemaAST.Declaration): CollectionSchema | undefined {
  const { typeParameters, run } = ast;
  const id = declarationId(ast);
  if (id === 'effect/schema/ReadonlyMap') return { kind: 'Map', key: typeParameters[0]!, value: typeParameters[1]! };
  if (id === 'effect/schema/ReadonlySet') return { kind: 'Set', item: typeParameters[0]! };
  if (id === 'effect/schema/Uint8Array') return { kind: 'TypedArray', Class: Uint8Array };
  // `instanceOf` hides its class in a closure, so each class is tried.
  const accepts = Schema.is(Schema.make<Schema.Codec<unknown>>(new SchemaAST.Declaration(typeParameters, run)));
  try {
    const [Class, second] = [...typedArrayClasses.values()].filter((Tried) => accepts(new Tried(new ArrayBuffer(0))));
    return Class === undefined || second !== undefined ? undefined : { kind: 'TypedArray', Class };
  } catch {
    return undefined; // A user's predicate may throw on what it does not expect.
  }
}

/** Whether a schema might judge a tagged value and its rich form differently. */
function meetsTags(ast: SchemaAST.AST): boolean {
  switch (ast._tag) {
    case 'BigInt':
    case 'Suspend':
      return true;
    case 'Any':
    case 'Unknown':
      return ast.checks !== undefined;
    case 'Literal':
      return typeof ast.literal === 'bigint';
    case 'Declaration':
      return ast.run !== Schema.Uint8Array.ast.run;
    case 'Union':
      return ast.types.some(meetsTags);
    case 'Arrays':
      return [...ast.elements, ...ast.rest].some(meetsTags);
    case 'Objects':
      return (
        ast.indexSignatures.length > 0 ||
        ast.propertySignatures.some(({ name, type }) => name === '$rich' || meetsTags(type)) ||
        ast.propertySignatures.every(({ name, type }) => SchemaAST.isOptional(type) || tagFields.has(name))
      );
    default:
      return false;
  }
}

const tagFields = new Set<PropertyKey>(['entries', 'items', 'digits', 'bytes', ...treeFields]);

/** Turns the validator of a schema into one of plain forms: it judges what `fromPlain` will give to a handler. */
export function acceptPlainForm(schema: Schema.Top, accepts: Accepts): Accepts {
  return meetsTags(schema.ast) ? (value) => accepts(fromPlain(value)) : accepts;
}
