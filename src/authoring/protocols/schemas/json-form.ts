/**
 * Rich values as people write them in JSON and YAML, where a schema says what is meant.
 *
 * A Map is an object if its keys are texts, and else a list of pairs. A Set and a typed array are lists. A BigInt is a
 * text of decimal digits. Reading also takes either form of a Map, `5n` or a safe integer for a BigInt, and rich parts.
 * Bytes and numbers that JSON lacks are left to platform/json-value.
 */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';
import * as SchemaIssue from 'effect/SchemaIssue';
import type { Value } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { bigIntOf, isRecord, isTypedArray, type TypedArrayClass } from '../../../kernel/values/rich-values.ts';
import { findCollectionSchema, type CollectionSchema } from './rich-schemas.ts';

type AST = SchemaAST.AST;
type Convert = (ast: AST, part: unknown) => unknown;

const anything: AST = Schema.Unknown.ast;
const schemaOf = (ast: AST): Schema.Codec<unknown> => Schema.make<Schema.Codec<unknown>>(ast);
const fits = (ast: AST, value: unknown): boolean => Schema.is(schemaOf(ast))(value);
const isPair = (entry: unknown): entry is [unknown, unknown] => Array.isArray(entry) && entry.length === 2;
const isBigInt = (ast: AST): boolean =>
  ast._tag === 'BigInt' || (ast._tag === 'Literal' && typeof ast.literal === 'bigint');

function isText(ast: AST): boolean {
  if (ast._tag === 'Union') return ast.types.every(isText);
  if (ast._tag === 'Literal') return typeof ast.literal === 'string';
  return ast._tag === 'String' || ast._tag === 'TemplateLiteral';
}

/** The schema of one item in an array of this length. It accepts anything if `ast` does not say. */
export function itemSchema(ast: AST, index: number, length: number): AST {
  if (ast._tag !== 'Arrays') return anything;
  return ast.elements[index] ?? ast.rest[Math.max(0, ast.rest.length - (length - index))] ?? anything;
}

/** The schema of one field of an object. It accepts anything if `ast` does not say. */
export function fieldSchema(ast: AST, key: string): AST {
  if (ast._tag !== 'Objects') return anything;
  const signature =
    ast.propertySignatures.find(({ name }) => name === key) ??
    ast.indexSignatures.find(({ parameter }) => parameter._tag === 'Number' || fits(parameter, key));
  return signature?.type ?? anything;
}

function withConvertedParts(ast: AST, value: unknown, convert: Convert): unknown {
  if (Array.isArray(value)) return value.map((item, index) => convert(itemSchema(ast, index, value.length), item));
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, convert(fieldSchema(ast, key), part)]));
}

/** The rich value of a JSON form. A part that does not fit stays as it is, for the schema to refuse. */
export function fromJsonForm(schema: { readonly ast: AST }, given: unknown): unknown {
  return read(schema.ast, given, 0);
}

function read(ast: AST, given: unknown, depth: number): unknown {
  if (depth > limits.valueDepthMax) return given;
  if (isBigInt(ast)) return readBigInt(given);
  if (ast._tag === 'Suspend') return read(ast.thunk(), given, depth);
  if (ast._tag === 'Union') return readUnion(ast, given, depth);
  const readPart: Convert = (partAst, part) => read(partAst, part, depth + 1);
  if (ast._tag === 'Arrays' || ast._tag === 'Objects') return withConvertedParts(ast, given, readPart);
  const collection = findCollectionSchema(ast);
  return collection === undefined ? given : readCollection(collection, given, readPart);
}

function readBigInt(given: unknown): unknown {
  if (typeof given !== 'string' && !Number.isSafeInteger(given)) return given;
  return bigIntOf(String(given).replace(/n$/u, '')) ?? given;
}

const remedies = [
  [/\bbigint\b/u, 'write a BigInt as digits in quotes, such as "9007199254740993"'],
  [/\bUint8Array\b/u, 'write bytes in hexadecimal, such as { "$bytes": "00ff" }'],
  [/\b(?:Readonly)?Map\b/u, 'write a Map as an object or a list of pairs'],
  [/\b(?:Readonly)?Set\b/u, 'write a Set as a list'],
  [/\b(?:Big)?(?:Int|Uint|Float)\d+\w*Array\b/u, 'write a typed array as a list of numbers that its type can hold'],
] as const;

/**
 * Lists the parts that do not fit a schema. The messages name the class of a typed array, which Effect does not know.
 */
export const formatMisfits = SchemaIssue.makeFormatterStandardSchemaV1({
  leafHook(issue) {
    const message = SchemaIssue.defaultLeafHook(issue);
    const collection = issue._tag === 'InvalidType' ? findCollectionSchema(issue.ast) : undefined;
    return collection?.kind === 'TypedArray' ? message.replace('<Declaration>', collection.Class.name) : message;
  },
});

/** How to write the rich value that the message of a schema expects, after a colon; empty for any other message. */
export function jsonFormRemedy(message: string): string {
  const expected = /Expected [\w |]+/u.exec(message)?.[0] ?? '';
  const remedy = remedies.find(([type]) => type.test(expected));
  return remedy === undefined ? '' : `: ${remedy[1]}`;
}

function readUnion(ast: SchemaAST.Union, given: unknown, depth: number): unknown {
  if (fits(ast, given)) return given;
  for (const member of ast.types) {
    if (isOtherVariant(member, given)) continue;
    const rich = read(member, given, depth);
    if (fits(member, rich)) return rich;
  }
  return given;
}

/**
 * Whether a literal field rules a struct out. Reading each variant of a recursive union would take exponential time.
 */
function isOtherVariant(ast: AST, given: unknown): boolean {
  if (ast._tag !== 'Objects' || !isRecord(given)) return false;
  return ast.propertySignatures.some(({ name, type }) => {
    const field = given[String(name)];
    if (field === undefined) return !SchemaAST.isOptional(type);
    return type._tag === 'Literal' && !isBigInt(type) && field !== type.literal;
  });
}

function readCollection(collection: CollectionSchema, given: unknown, readPart: Convert): unknown {
  if (collection.kind === 'Map') {
    const pairs = isRecord(given)
      ? Object.entries(given).map(([key, value]) => [keyOfText(collection.key, key), value])
      : given;
    if (!Array.isArray(pairs) || !pairs.every(isPair)) return given;
    return new Map(pairs.map(([key, value]) => [readPart(collection.key, key), readPart(collection.value, value)]));
  }
  if (!Array.isArray(given)) return given;
  if (collection.kind === 'Set') return new Set(given.map((item) => readPart(collection.item, item)));
  return readTypedArray(collection.Class, given);
}

/** The keys of a JSON object are texts, even where numbers are meant. */
function keyOfText(ast: AST, text: string): string | number {
  if (isText(ast) || isBigInt(ast) || fits(ast, text)) return text;
  return String(Number(text)) === text ? Number(text) : text;
}

/** Floats are rounded, but no element may wrap around or overflow. */
function readTypedArray(Class: TypedArrayClass, given: readonly unknown[]): unknown {
  const array = new Class(new ArrayBuffer(given.length * Class.BYTES_PER_ELEMENT));
  const isFloat = Class.name.startsWith('Float');
  for (const [index, item] of given.entries()) {
    const element = typeof array[index] === 'bigint' ? readBigInt(item) : item;
    if (typeof element !== typeof array[index]) return given;
    Reflect.set(array, index, element);
    const isKept = isFloat ? Number.isFinite(array[index]) === Number.isFinite(element) : array[index] === element;
    if (!isKept) return given;
  }
  return array;
}

/** The JSON form of a rich value. Where the schema is silent, a Map is a list of pairs. */
export function toJsonForm(schema: { readonly ast: AST } | undefined, rich: unknown): Value;
export function toJsonForm(schema: { readonly ast: AST } | undefined, rich: unknown): unknown {
  return toJsonValue(schema?.ast ?? anything, rich);
}

function toJsonValue(ast: AST, rich: unknown): unknown {
  if (typeof rich === 'bigint') return String(rich);
  if (typeof rich !== 'object' || rich === null || rich instanceof Uint8Array) return rich;
  if (ast._tag === 'Suspend') return toJsonValue(ast.thunk(), rich);
  if (ast._tag === 'Union') return toJsonValue(ast.types.find((member) => fits(member, rich)) ?? anything, rich);
  const collection = findCollectionSchema(ast);
  if (rich instanceof Map) {
    const { key, value } = collection?.kind === 'Map' ? collection : { key: anything, value: anything };
    const pairs = Array.from(rich, (entry) => [toJsonValue(key, entry[0]), toJsonValue(value, entry[1])]);
    return isText(key) ? Object.fromEntries(pairs) : pairs;
  }
  if (rich instanceof Set || isTypedArray(rich)) {
    return Array.from(rich, (item) => toJsonValue(collection?.kind === 'Set' ? collection.item : anything, item));
  }
  return withConvertedParts(ast, rich, toJsonValue);
}

/** The schema of the JSON form of one rich part, with its own parts unchanged; undefined for others, and for bytes. */
export function jsonFormSchemaOf(ast: AST): AST | undefined {
  const schema = requiredSchemaOf(ast);
  return schema !== undefined && SchemaAST.isOptional(ast) ? Schema.optionalKey(schema).ast : schema?.ast;
}

function requiredSchemaOf(ast: AST): Schema.Top | undefined {
  if (isBigInt(ast)) return Schema.String.check(Schema.isPattern(/^(?:0|-?[1-9]\d*)$/u));
  const collection = findCollectionSchema(ast);
  if (collection === undefined) return undefined;
  if (collection.kind === 'Set') return Schema.Array(schemaOf(collection.item));
  if (collection.kind === 'Map') {
    const key = schemaOf(collection.key);
    const value = schemaOf(collection.value);
    return isText(key.ast) ? Schema.Record(Schema.String, value) : Schema.Array(Schema.Tuple([key, value]));
  }
  const { name } = collection.Class;
  if (name === 'Uint8Array') return undefined;
  if (name.startsWith('Big')) return Schema.Array(Schema.BigInt);
  return Schema.Array(name.startsWith('Float') ? Schema.Finite : Schema.Int);
}
