/**
 * Values just outside of a schema: what a faulty or malicious sender could send instead of a valid one.
 *
 * Each is a plain value that can be encoded (kernel/codec) and is almost valid: one past a bound, one unit
 * too long, a fraction instead of a whole number, a key too few or too many, another type. The caller must
 * check that the schema really refuses it, because schemas may overlap (a union allows both).
 */
import type * as SchemaAST from 'effect/SchemaAST';
import type * as FastCheck from 'fast-check';
import { constraintsOf, integerRange, isBytes } from '../authoring/protocols/schemas/value-constraints.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { fc } from './fast-check.ts';
import { arbitraryOfPart } from './schema-arbitrary.ts';

type AnyValue = FastCheck.Arbitrary<Value>;

/** One value of each type that can be encoded. */
const oneOfEachType = (): AnyValue => fc.constantFrom<Value>(null, false, 0, 'other', new Uint8Array([1]), [], {});

/**
 * Values close to those of a part of a schema, most of which it refuses.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { Count } from 'orrery';
 * import { nearMissesOf } from 'orrery/testing';
 *
 * export const doubtfulCounts = await fc.sample(nearMissesOf(Count.ast), { numRuns: 10 });
 * ```
 */
export function nearMissesOf(ast: SchemaAST.AST): AnyValue {
  const misses = [oneOfEachType(), ...ownMisses(ast)];
  return fc.oneof(...misses.map((arbitrary, index) => ({ arbitrary, weight: index === 0 ? 1 : 3 })));
}

function ownMisses(ast: SchemaAST.AST): AnyValue[] {
  switch (ast._tag) {
    case 'Number':
      return [fc.constantFrom(...nearNumbers(ast))];
    case 'String':
      return nearStrings(ast);
    case 'Arrays':
      return nearLists(ast);
    case 'Objects':
      return nearMaps(ast);
    case 'Union':
      return ast.types.flatMap(ownMisses);
    case 'Declaration':
      return isBytes(ast) ? [aroundLengths(arbitraryOfPart(ast) as FastCheck.Arbitrary<Uint8Array>)] : [];
    default:
      return [];
  }
}

/** Numbers at and past the bounds, and special ones such as NaN. */
function nearNumbers(ast: SchemaAST.Number): readonly number[] {
  const constraints = constraintsOf(ast);
  const special = [Number.NaN, Infinity, -Infinity, 0.5, -1, 2 ** 53];
  if (constraints.minimum === undefined && constraints.maximum === undefined) return special;
  const { min, max } = integerRange(constraints);
  return [...special, min - 1, max + 1, min - 0.5, max + 0.5];
}

function nearStrings(ast: SchemaAST.String): AnyValue[] {
  const right = arbitraryOfPart(ast) as FastCheck.Arbitrary<string>;
  const { maxLength } = constraintsOf(ast);
  const altered = fc.tuple(right, fc.constantFrom('', ' ', '\n', '\u0000', 'Ω')).map(([text, more]) => text + more);
  return [
    altered,
    right.map((text) => text.slice(1)),
    right.map((text) => text.toUpperCase()),
    ...(maxLength === undefined ? [] : [fc.constant('x'.repeat(maxLength + 1))]),
  ];
}

const aroundLengths = (right: FastCheck.Arbitrary<Uint8Array>): AnyValue =>
  fc.tuple(right, fc.boolean()).map(([bytes, longer]) => (longer ? new Uint8Array([...bytes, 0]) : bytes.slice(1)));

function nearLists(ast: SchemaAST.Arrays): AnyValue[] {
  const right = arbitraryOfPart(ast) as FastCheck.Arbitrary<Value[]>;
  const { minLength, maxLength } = constraintsOf(ast);
  const [repeated] = ast.rest;
  const item = repeated ?? ast.elements[0];
  return [
    ...(minLength === undefined || minLength === 0 ? [] : [right.map((list) => list.slice(0, minLength - 1))]),
    ...(maxLength === undefined || item === undefined ? [] : [tooLong(item, maxLength)]),
    ...(item === undefined ? [] : [fc.tuple(right, nearMissesOf(item)).map(([list, miss]) => [...list, miss])]),
  ];
}

const tooLong = (item: SchemaAST.AST, maxLength: number): AnyValue =>
  (arbitraryOfPart(item) as AnyValue).map((value) => Array.from({ length: maxLength + 1 }, () => value));

/** A valid map with one field missing, one too many, or one that is nearly valid. */
function nearMaps(ast: SchemaAST.Objects): AnyValue[] {
  const right = arbitraryOfPart(ast) as FastCheck.Arbitrary<ValueMap>;
  const fields = ast.propertySignatures.filter(({ type }) => type._tag !== 'Literal');
  const without = ast.propertySignatures.map(({ name }) =>
    right.map((map) => Object.fromEntries(Object.entries(map).filter(([key]) => key !== name))),
  );
  const nearly = fields.map(({ name, type }) =>
    fc.tuple(right, nearMissesOf(type)).map(([map, miss]): ValueMap => ({ ...map, [String(name)]: miss })),
  );
  return [...without, ...nearly, right.map((map) => ({ ...map, unknownField: true }))];
}
