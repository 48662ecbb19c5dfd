/**
 * Validates messages against their schemas with plain closures.
 *
 * Every incoming message is validated. The effect library builds a parsed copy to do that; these closures only read the
 * value. The schema remains the single source of truth: the closures are compiled from its AST, once per message kind,
 * and effect validates the parts of the AST that they do not cover. A schema that is used often also gets a generated
 * check.
 */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';
import { usesBeforeGeneration } from '../../../kernel/compiling/generated-code.ts';
import { digestPattern, isSha256Hex } from '../../../kernel/storage/blobs.ts';
import { generatedCheck, type Accepts, type CheckedRange, type PartRules } from './generated-checks.ts';

/** What happens to fields that a struct does not declare. */
type Undeclared = 'refused' | 'ignored';

/**
 * Equivalent to `Schema.is(schema)`, except that it rejects values with a field that the schema does not declare.
 * `nested` decides the same for the structs inside it, as far as the closures cover them.
 */
export function makeValidator(schema: Schema.Struct<Schema.Struct.Fields>, nested: Undeclared = 'ignored'): Accepts {
  const fields = SchemaAST.toType(schema.ast).propertySignatures;
  const accepts = fieldsAcceptance(fields, 'refused', nested);
  const asked = Schema.is(schema);
  let uses = 0;
  let isSurelyValid: Accepts | undefined;
  return (value) => {
    if (uses < usesBeforeGeneration && (uses += 1) === usesBeforeGeneration) {
      isSurelyValid = generatedCheck(fields, true, partRules(nested));
    }
    try {
      if (isSurelyValid?.(value) === true) return true;
    } catch {
      isSurelyValid = undefined; // A check of the schema throws, so the order of the checks matters.
    }
    try {
      return accepts(value);
    } catch {
      // A check may throw on a value that effect, which validates in schema order, would never have passed to it.
      return Object.keys(value as object).every((name) => Object.hasOwn(schema.fields, name)) && asked(value);
    }
  };
}

const partRules = (nested: Undeclared): PartRules => ({
  isExact: nested === 'refused',
  acceptanceOf: (ast) => partAcceptance(ast, nested),
  boundsOf: (ast) => (ast._tag === 'Number' ? integerBounds(ast) : lengthBounds(ast)),
});

const partAcceptance = (ast: SchemaAST.AST, nested: Undeclared): Accepts =>
  compileValidator(ast, nested) ?? Schema.is(Schema.make<Schema.Codec<unknown>>(ast));

/** The validator for an AST node; undefined if effect must validate it. */
function compileValidator(ast: SchemaAST.AST, nested: Undeclared): Accepts | undefined {
  switch (ast._tag) {
    case 'Objects':
      return objectsAcceptance(ast, nested);
    case 'Arrays':
      return listAcceptance(ast, nested);
    case 'Union':
      return unionAcceptance(ast, nested);
    case 'Any':
    case 'Unknown':
      return withChecks(() => true, ast);
    case 'Null':
      return withChecks((value) => value === null, ast);
    case 'Undefined':
      return withChecks((value) => value === undefined, ast);
    case 'Boolean':
      return withChecks((value) => typeof value === 'boolean', ast);
    case 'Number':
      return wholeNumberAcceptance(ast) ?? withChecks((value) => typeof value === 'number', ast);
    case 'String':
      return textAcceptance(ast);
    case 'Literal':
      return withChecks((value) => value === ast.literal, ast);
    case 'Declaration':
      if (ast.run === Schema.Uint8Array.ast.run) return withChecks((value) => value instanceof Uint8Array, ast);
      return collectionAcceptance(ast, nested);
    case 'BigInt':
      return withChecks((value) => typeof value === 'bigint', ast);
    default:
      return undefined;
  }
}

function collectionAcceptance(ast: SchemaAST.Declaration, nested: Undeclared): Accepts | undefined {
  const [first, second] = ast.typeParameters.map((part) => partAcceptance(part, nested));
  const id = declarationId(ast);
  if (id === 'effect/schema/ReadonlySet') {
    return withChecks((set) => set instanceof Set && [...set].every((item) => first!(item)), ast);
  }
  if (id !== 'effect/schema/ReadonlyMap') return undefined;
  return withChecks(
    (map) => map instanceof Map && [...map].every(([key, value]) => first!(key) && second!(value)),
    ast,
  );
}

/** The id of one of effect's built-in declarations, such as `effect/schema/ReadonlyMap`. */
export function declarationId({ annotations }: SchemaAST.Declaration): unknown {
  const representation = annotations?.['representation'];
  return typeof representation === 'object' && representation !== null ? Reflect.get(representation, 'id') : undefined;
}

/** Extends `accepts` with the checks of the AST node. */
const withChecks = (accepts: Accepts, ast: SchemaAST.AST): Accepts =>
  filtersOf(ast.checks).reduce<Accepts>(
    (before, filter) => (value) => before(value) && filter.run(value, ast, {}) === undefined,
    accepts,
  );

/** Flattens a schema's checks, which may be nested in groups, into a list of filters. */
export const filtersOf = (checks: readonly SchemaAST.Check<unknown>[] = []): readonly SchemaAST.Filter<unknown>[] =>
  checks.flatMap((check) => (check._tag === 'Filter' ? [check] : filtersOf(check.checks)));

/** The metadata of one of effect's built-in checks: its id and its bounds. */
export const representationOf = ({ annotations }: SchemaAST.Filter<unknown>) =>
  (annotations?.['representation'] ?? {}) as {
    readonly id?: string;
    readonly payload?: Readonly<Record<string, number>> | null;
  };

const bounds = new Set([
  'effect/schema/isGreaterThanOrEqualTo',
  'effect/schema/isLessThanOrEqualTo',
  'effect/schema/isBetween',
]);

/** A single closure for bounded integers, which are frequent in messages; undefined for numbers with other checks. */
function wholeNumberAcceptance(ast: SchemaAST.Number): Accepts | undefined {
  const range = integerBounds(ast);
  if (range === undefined) return undefined;
  const [low, high] = range;
  return (value) => Number.isSafeInteger(value) && (value as number) >= low && (value as number) <= high;
}

function integerBounds(ast: SchemaAST.Number): CheckedRange | undefined {
  let isWhole = false;
  let low = -Infinity;
  let high = Infinity;
  for (const { id = '', payload } of filtersOf(ast.checks).map(representationOf)) {
    const { minimum = -Infinity, maximum = Infinity, ...others } = payload ?? {};
    if (id === 'effect/schema/isInt') isWhole = true;
    else if (!bounds.has(id) || Object.keys(others).length > 0) return undefined;
    low = Math.max(low, minimum);
    high = Math.min(high, maximum);
  }
  return isWhole ? [low, high] : undefined;
}

/** Limits of the cache of strings that matched a pattern: entries, and length of a string. */
const matchingMax = 1_024;
const matchingLengthMax = 256;
const matchingByChecks = new WeakMap<object, Set<string>>();

function isDigestFilter(filter: SchemaAST.Filter<unknown>): boolean {
  const { source, flags } = representationOf(filter).payload as Readonly<Record<string, unknown>>;
  return source === digestPattern.source && flags === digestPattern.flags;
}

/** Caches matches: ids and digests recur, and a lookup is faster than a pattern match. */
function textAcceptance(ast: SchemaAST.String): Accepts {
  const accepts = withChecks((value) => typeof value === 'string', ast);
  const { checks } = ast;
  if (
    checks === undefined ||
    filtersOf(checks).some((filter) => representationOf(filter).id !== 'effect/schema/isPattern')
  ) {
    return accepts;
  }
  if (filtersOf(checks).every(isDigestFilter)) return (value) => typeof value === 'string' && isSha256Hex(value);
  const matching = matchingByChecks.get(checks) ?? new Set<string>();
  matchingByChecks.set(checks, matching);
  return (value) => {
    if (typeof value !== 'string' || value.length > matchingLengthMax) return accepts(value);
    if (matching.has(value)) return true;
    if (!accepts(value)) return false;
    if (matching.size === matchingMax) matching.clear();
    matching.add(value);
    return true;
  };
}

function unionAcceptance({ types, options, checks }: SchemaAST.Union, nested: Undeclared): Accepts | undefined {
  const members = types.map((type) => compileValidator(type, nested));
  if (checks !== undefined || options?.mode === 'oneOf' || members.includes(undefined)) return undefined;
  return (value) => {
    for (const accepts of members as readonly Accepts[]) if (accepts(value)) return true;
    return false;
  };
}

const lengths = new Set(['effect/schema/isMinLength', 'effect/schema/isMaxLength']);

/** Covers variable-length arrays with at most length checks: effect runs other checks on a copy. */
function lengthBounds({ checks, elements, rest }: SchemaAST.Arrays): CheckedRange | undefined {
  const all = filtersOf(checks).map(representationOf);
  if (elements.length > 0 || rest.length !== 1 || !all.every(({ id = '' }) => lengths.has(id))) return undefined;
  const listStatedBounds = (name: string): number[] => all.flatMap(({ payload }) => payload?.[name] ?? []);
  return [Math.max(0, ...listStatedBounds('minLength')), Math.min(...listStatedBounds('maxLength'))];
}

function listAcceptance(ast: SchemaAST.Arrays, nested: Undeclared): Accepts | undefined {
  if (lengthBounds(ast) === undefined) return undefined;
  const accepts = partAcceptance(ast.rest[0]!, nested);
  const isList = withChecks(Array.isArray, ast);
  return (value) => {
    if (!isList(value)) return false;
    const list = value as readonly unknown[];
    for (let index = 0; index < list.length; index += 1) if (!accepts(list[index])) return false;
    return true;
  };
}

function objectsAcceptance(
  { propertySignatures, indexSignatures, checks }: SchemaAST.Objects,
  nested: Undeclared,
): Accepts | undefined {
  const isRecord = indexSignatures.every(
    ({ parameter }) => parameter._tag === 'String' && parameter.checks === undefined,
  );
  if (checks !== undefined || !isRecord || propertySignatures.length + indexSignatures.length === 0) return undefined;
  const named = fieldsAcceptance(propertySignatures, indexSignatures.length === 0 ? nested : 'ignored', nested);
  if (indexSignatures.length === 0) return named;
  const others = indexSignatures.map(({ type }) => partAcceptance(type, nested));
  return (value) =>
    named(value) && others.every((accepts) => Object.values(value as object).every((part) => accepts(part)));
}

/** Every object inherits names such as `toString`, so effect takes them for fields only if they are the object's own. */
const isInheritedBuiltIn = (map: object, name: PropertyKey): boolean =>
  name in Object.prototype && !Object.hasOwn(map, name);

/** Maps with the fields of a struct; others are refused or ignored. */
function fieldsAcceptance(
  signatures: readonly SchemaAST.PropertySignature[],
  others: Undeclared,
  nested: Undeclared,
): Accepts {
  const fields = new Map(signatures.map(({ name, type }) => [name, partAcceptance(type, nested)]));
  const isRight = (
    { name, type }: SchemaAST.PropertySignature,
    map: Readonly<Record<PropertyKey, unknown>>,
  ): boolean => {
    // Enumerable fields are already validated. Checking them again would double the work at each level of nesting.
    if (typeof name === 'string' && Object.prototype.propertyIsEnumerable.call(map, name)) return true;
    const isThere = name in map && !isInheritedBuiltIn(map, name);
    return isThere ? fields.get(name)!(map[name]) : SchemaAST.isOptional(type);
  };
  // The field order of the previous value, which the next value usually shares.
  const names = [...fields.keys()];
  const parts = [...fields.values()];
  const { size } = fields;
  const hasBuiltInName = names.some((name) => name in Object.prototype);
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
    // Effect would take these for records without fields.
    if (value instanceof Map || value instanceof Set) return false;
    const map = value as Readonly<Record<PropertyKey, unknown>>;
    let right = 0;
    // One pass over the value's fields takes 0.7 of the time of a pass over its keys plus a pass over the schema.
    for (const name in map) {
      if (hasBuiltInName && isInheritedBuiltIn(map, name)) continue;
      const isAsBefore = right < size && names[right] === name;
      const accepts = isAsBefore ? parts[right] : fields.get(name);
      if (!isAsBefore && accepts !== undefined) {
        names[right] = name;
        parts[right] = accepts;
      }
      if (accepts === undefined) {
        if (others === 'refused' && Object.hasOwn(map, name)) return false;
      } else if (accepts(map[name])) {
        right += 1;
      } else {
        return false;
      }
    }
    return right === size || signatures.every((signature) => isRight(signature, map));
  };
}

/** Annotates a schema whose values no user writes. An error then has this advice, and does not name the inner fields. */
export const opaqueAdviceKey = 'orreryOpaqueAdvice';
