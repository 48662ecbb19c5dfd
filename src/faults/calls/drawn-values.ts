/**
 * Generates a value that fits a schema from a number, such as a call's serial number. Different numbers give different
 * values, as far as the schema's bounds allow.
 */
import type * as SchemaAST from 'effect/SchemaAST';
import { findCollectionSchema, type CollectionSchema } from '../../authoring/protocols/schemas/rich-schemas.ts';
import { constraintsOf, integerRange } from '../../authoring/protocols/schemas/value-constraints.ts';
import { fits } from '../../host/own-commands.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { repeated } from './written-values.ts';

type AST = SchemaAST.AST;

export interface Drawing {
  readonly random: () => number;
  /** What the value stands for: the serial number of its call, or the index of a key. */
  readonly number: number;
  /** A key depends on its number alone, so that calls meet at it. */
  readonly isKey: boolean;
  readonly nodes: readonly NodeId[];
  /** The length of texts and bytes; short by default. */
  readonly size?: number;
  readonly depth?: number;
}

/** No value that was tried passes the checks of a schema. */
export class NotDrawn extends Error {
  static override readonly name = 'NotDrawn';
  override readonly name = 'NotDrawn';
}

/** From this depth on, lists are as short as they may be and optional fields are left out. */
const sparseDepth = 3;
const depthMax = 8;
const itemsMax = 3;
const triesMax = 100;

export const pickOf = <Item>(items: readonly Item[], random: () => number): Item =>
  items[Math.floor(random() * items.length)]!;

function firstFitting(ast: AST, candidates: Iterable<unknown>): unknown {
  for (const candidate of candidates) {
    if (ast.checks === undefined || fits(ast, candidate)) return candidate;
  }
  throw new NotDrawn();
}

const choose = <Item>(items: readonly Item[], { isKey, number, random }: Drawing): Item =>
  isKey ? items[number % items.length]! : pickOf(items, random);

/** A rich value. Throws `NotDrawn`. The checks of lists and objects are left to the caller, who draws again. */
export function drawValue(ast: AST, drawing: Drawing): unknown {
  const { depth = 0 } = drawing;
  if (depth > depthMax) throw new NotDrawn();
  const inside = { ...drawing, depth: depth + 1 };
  switch (ast._tag) {
    case 'Null':
      return null;
    case 'Literal':
      return ast.literal;
    case 'Enum':
      return choose(ast.enums, drawing)[1];
    case 'Boolean':
      return choose([false, true], drawing);
    case 'Any':
    case 'Unknown':
    case 'String':
      return firstFitting(ast, texts(ast, drawing));
    case 'TemplateLiteral':
      return ast.parts.map((part) => String(drawValue(part, inside))).join('');
    case 'Number':
      return firstFitting(ast, numbers(ast, drawing));
    case 'BigInt':
      return firstFitting(ast, bigInts(ast, drawing));
    case 'Suspend':
      return drawValue(ast.thunk(), drawing);
    case 'Union':
      return drawValue(memberOf(ast, drawing), drawing);
    case 'Arrays':
      return listOf(ast, inside);
    case 'Objects':
      return objectOf(ast, inside);
    default:
      return declared(ast, findCollectionSchema(ast), inside);
  }
}

/** Draws a member of a union. It seldom draws null, because null does not tell one call from another. */
function memberOf({ types }: SchemaAST.Union, drawing: Drawing): AST {
  const members = types.filter(({ _tag }) => _tag !== 'Undefined');
  const telling = members.filter(({ _tag }) => _tag !== 'Null');
  if (members.length === 0) throw new NotDrawn();
  const mayBeNull = (drawing.depth ?? 0) >= sparseDepth || (!drawing.isKey && drawing.random() < 0.2);
  return choose(mayBeNull || telling.length === 0 ? members : telling, drawing);
}

/** 0 is `a`, and 26 is `ba`. */
const lettersOf = (number: number): string =>
  (number < 26 ? '' : lettersOf(Math.floor(number / 26))) + String.fromCharCode(97 + (number % 26));

/** The usual text first, and then forms that common patterns ask for. */
function* texts(ast: AST, drawing: Drawing): Generator<string | Uint8Array> {
  const { number, isKey, size, nodes } = drawing;
  const { minLength = 0, maxLength = Infinity } = constraintsOf(ast);
  const letters = lettersOf(number);
  const usual = isKey ? letters : `v${number}`;
  if (size !== undefined) yield repeated(`${usual}-`, size);
  const cut = (text: string, filler: string): string =>
    text.padStart(size ?? minLength, filler).slice(-(size ?? maxLength));
  yield cut(usual, '0');
  yield cut(letters, 'a');
  yield cut(letters.toUpperCase(), 'A');
  yield cut(String(number), '0');
  if (size !== undefined) return;
  yield choose(nodes, drawing);
  yield `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;
  for (let length = 2; length <= 128; length += 1) {
    yield letters.padStart(length, 'a');
    yield String(number).padStart(length, '0');
  }
}

function* numbers(ast: AST, { number, isKey, random }: Drawing): Generator<number> {
  const constraints = constraintsOf(ast);
  const { min, max } = integerRange(constraints);
  const lowest = Number(constraints.minimum);
  const highest = Number(constraints.maximum);
  if (constraints.number !== 'integer' && max - min < 10) {
    yield lowest + (highest - lowest) * (isKey ? 1 / (number + 2) : random());
  }
  // Multiples come first, because they stay different for different numbers.
  for (let tries = 0; tries < 2 * triesMax; tries += 1) {
    const tried = tries < triesMax ? number * (tries + 1) : number + tries - triesMax;
    const offset = tried % (max - min + 1);
    const upwards = Math.max(min, 0) + offset;
    yield upwards <= max ? upwards : max - offset;
  }
}

function* bigInts(ast: AST, { number }: Drawing): Generator<bigint> {
  const { minimum, maximum } = constraintsOf(ast);
  const isBounded = typeof minimum === 'bigint' && typeof maximum === 'bigint' && minimum <= maximum;
  for (let tries = 0; tries < triesMax; tries += 1) {
    const offset = isBounded ? BigInt(number + tries) % (maximum - minimum + 1n) : BigInt(number + tries);
    yield typeof minimum === 'bigint' && minimum > 0n ? minimum + offset : offset;
    if (typeof maximum === 'bigint') yield maximum - offset;
  }
}

/** The drawings of a collection's items. `fixed` items are there besides. */
function itemsOf(ast: AST, drawing: Drawing, fixed = 0): Drawing[] {
  const { minLength = 0, maxLength = Infinity } = constraintsOf(ast);
  const { depth = 0, isKey, number } = drawing;
  const wanted = depth > sparseDepth ? 0 : choose([1, 2, itemsMax], drawing);
  const length = Math.max(minLength - fixed, Math.min(wanted, maxLength - fixed));
  const first = isKey ? number : number * Math.max(length, itemsMax);
  return Array.from({ length }, (_, place) => ({ ...drawing, number: first + place }));
}

const asKey = ({ size: _size, ...drawing }: Drawing, number: number): Drawing => ({ ...drawing, isKey: true, number });

function listOf(ast: SchemaAST.Arrays, drawing: Drawing): unknown[] {
  const [item, ...last] = ast.rest;
  const items =
    item === undefined
      ? []
      : itemsOf(ast, drawing, ast.elements.length + last.length).map((part) => drawValue(item, part));
  const drawAll = (elements: readonly AST[]): unknown[] => elements.map((element) => drawValue(element, drawing));
  return [...drawAll(ast.elements), ...items, ...drawAll(last)];
}

function entriesOf(ast: AST, key: AST, value: AST, drawing: Drawing): [unknown, unknown][] {
  return itemsOf(ast, drawing).map((part, place) => [drawValue(key, asKey(drawing, place)), drawValue(value, part)]);
}

function objectOf(ast: SchemaAST.Objects, drawing: Drawing): object {
  const entries = ast.indexSignatures.flatMap(({ parameter, type }) => entriesOf(ast, parameter, type, drawing));
  for (const { name, type } of ast.propertySignatures) {
    const isLeftOut =
      type.context?.isOptional === true && (drawing.depth! > sparseDepth || choose([false, true], drawing));
    if (isLeftOut) continue;
    entries.push([name, drawValue(type, name === 'key' ? asKey(drawing, choose([0, 1, 2], drawing)) : drawing)]);
  }
  return Object.fromEntries(entries);
}

function declared(ast: AST, collection: CollectionSchema | undefined, drawing: Drawing): unknown {
  if (collection === undefined) throw new NotDrawn();
  if (collection.kind === 'Map') return new Map(entriesOf(ast, collection.key, collection.value, drawing));
  if (collection.kind === 'Set') return new Set(itemsOf(ast, drawing).map((part) => drawValue(collection.item, part)));
  const { Class } = collection;
  const { number, size } = drawing;
  const { minLength = 0, maxLength = Infinity } = constraintsOf(ast);
  const digits = Uint8Array.of(number, number >> 8, number >> 16, number >> 24);
  const length =
    size === undefined
      ? Math.max(minLength, Math.min(digits.length, maxLength))
      : Math.floor(size / Class.BYTES_PER_ELEMENT);
  if (Class.name === 'Uint8Array') return repeated(digits, length);
  const array = new Class(new ArrayBuffer(length * Class.BYTES_PER_ELEMENT));
  for (let index = 0; index < length; index += 1) {
    const digit = digits[index % digits.length]!;
    array[index] = typeof array[index] === 'bigint' ? BigInt(digit) : digit;
  }
  return array;
}
