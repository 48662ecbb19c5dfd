/**
 * Whether a value is a message of its schema, answered by plain closures.
 *
 * Everything that arrives is checked, and effect parses a copy of a message on its way to a yes or no;
 * these closures only look. The schema stays the one source of truth: they are made from its tree,
 * once a kind, and effect checks the parts of that tree that they do not cover.
 */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';

type Accepts = (value: unknown) => boolean;

/** The verdicts of `Schema.is(schema)`, but for values with a field that the schema does not name: they are refused. */
export function acceptanceOf(schema: Schema.Struct<Schema.Struct.Fields>): Accepts {
  const accepts = fieldsAcceptance(SchemaAST.toType(schema.ast).propertySignatures, 'refused');
  const asked = Schema.is(schema);
  return (value) => {
    try {
      return accepts(value);
    } catch {
      // A check may throw at a value that effect, which goes by the order of the schema, would not have shown it.
      return Object.keys(value as object).every((name) => Object.hasOwn(schema.fields, name)) && asked(value);
    }
  };
}

const partAcceptance = (ast: SchemaAST.AST): Accepts => covered(ast) ?? Schema.is(Schema.make<Schema.Codec<unknown>>(ast));

/** The closure of a part of a schema; undefined where effect has to be asked. */
function covered(ast: SchemaAST.AST): Accepts | undefined {
  switch (ast._tag) {
    case 'Objects':
      return objectsAcceptance(ast);
    case 'Arrays':
      return listAcceptance(ast);
    case 'Union':
      return unionAcceptance(ast);
    case 'Any':
    case 'Unknown':
      return checked(() => true, ast);
    case 'Null':
      return checked((value) => value === null, ast);
    case 'Undefined':
      return checked((value) => value === undefined, ast);
    case 'Boolean':
      return checked((value) => typeof value === 'boolean', ast);
    case 'Number':
      return wholeNumberAcceptance(ast) ?? checked((value) => typeof value === 'number', ast);
    case 'String':
      return textAcceptance(ast);
    case 'Literal':
      return checked((value) => value === ast.literal, ast);
    case 'Declaration':
      return ast.run === Schema.Uint8Array.ast.run ? checked((value) => value instanceof Uint8Array, ast) : undefined;
    default:
      return undefined;
  }
}

/** Accepts what was accepted before and passes each check of the schema as well. */
const checked = (accepts: Accepts, ast: SchemaAST.AST): Accepts =>
  filtersOf(ast.checks).reduce<Accepts>((before, filter) => (value) => before(value) && filter.run(value, ast, {}) === undefined, accepts);

const filtersOf = (checks: readonly SchemaAST.Check<unknown>[] = []): readonly SchemaAST.Filter<unknown>[] =>
  checks.flatMap((check) => (check._tag === 'Filter' ? [check] : filtersOf(check.checks)));

/** What effect says of a check of its own: its name, and the bounds it was given. */
const representationOf = ({ annotations }: SchemaAST.Filter<unknown>) =>
  (annotations?.['representation'] ?? {}) as { readonly id?: string; readonly payload?: Readonly<Record<string, number>> | null };

const bounds = new Set(['effect/schema/isGreaterThanOrEqualTo', 'effect/schema/isLessThanOrEqualTo', 'effect/schema/isBetween']);

/** Whole numbers within bounds, of which messages are full, in one closure; undefined for numbers with other checks. */
function wholeNumberAcceptance(ast: SchemaAST.Number): Accepts | undefined {
  let isWhole = false;
  let [low, high] = [-Infinity, Infinity];
  for (const { id = '', payload } of filtersOf(ast.checks).map(representationOf)) {
    const { minimum = -Infinity, maximum = Infinity, ...others } = payload ?? {};
    if (id === 'effect/schema/isInt') isWhole = true;
    else if (!bounds.has(id) || Object.keys(others).length > 0) return undefined;
    low = Math.max(low, minimum);
    high = Math.min(high, maximum);
  }
  return isWhole ? (value) => Number.isSafeInteger(value) && (value as number) >= low && (value as number) <= high : undefined;
}

/** Texts that are remembered to match a pattern, and their length. */
const [matchingMax, matchingLengthMax] = [1_024, 256];
const matchingByChecks = new WeakMap<object, Set<string>>();

/** Ids and digests come again and again, and are found faster than they are matched. */
function textAcceptance(ast: SchemaAST.String): Accepts {
  const accepts = checked((value) => typeof value === 'string', ast);
  const { checks } = ast;
  if (checks === undefined || filtersOf(checks).some((filter) => representationOf(filter).id !== 'effect/schema/isPattern')) return accepts;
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

function unionAcceptance({ types, options, checks }: SchemaAST.Union): Accepts | undefined {
  const members = types.map(covered);
  if (checks !== undefined || options?.mode === 'oneOf' || members.includes(undefined)) return undefined;
  return (value) => {
    for (const accepts of members as readonly Accepts[]) if (accepts(value)) return true;
    return false;
  };
}

const lengths = new Set(['effect/schema/isMinLength', 'effect/schema/isMaxLength']);

/** Lists of any length whose checks, if any, are of that length: effect shows other checks a copy. */
function listAcceptance(ast: SchemaAST.Arrays): Accepts | undefined {
  const [item, ...last] = ast.rest;
  const isCovered = filtersOf(ast.checks).map(representationOf).every(({ id = '' }) => lengths.has(id));
  if (ast.elements.length > 0 || item === undefined || last.length > 0 || !isCovered) return undefined;
  const accepts = partAcceptance(item);
  const isList = checked(Array.isArray, ast);
  return (value) => {
    if (!isList(value)) return false;
    const list = value as readonly unknown[];
    for (let index = 0; index < list.length; index += 1) if (!accepts(list[index])) return false;
    return true;
  };
}

function objectsAcceptance({ propertySignatures, indexSignatures, checks }: SchemaAST.Objects): Accepts | undefined {
  const isRecord = indexSignatures.every(({ parameter }) => parameter._tag === 'String' && parameter.checks === undefined);
  if (checks !== undefined || !isRecord || propertySignatures.length + indexSignatures.length === 0) return undefined;
  const named = fieldsAcceptance(propertySignatures, 'ignored');
  if (indexSignatures.length === 0) return named;
  const others = indexSignatures.map(({ type }) => partAcceptance(type));
  return (value) => named(value) && others.every((accepts) => Object.values(value as object).every((part) => accepts(part)));
}

/** Maps with the fields of a struct; others are refused or ignored. */
function fieldsAcceptance(signatures: readonly SchemaAST.PropertySignature[], others: 'refused' | 'ignored'): Accepts {
  const fields = new Map(signatures.map(({ name, type }) => [name, partAcceptance(type)]));
  const isRight = ({ name, type }: SchemaAST.PropertySignature, map: Readonly<Record<PropertyKey, unknown>>): boolean => {
    // What is listed was accepted before, and would be checked twice as often with each level of nesting.
    if (typeof name === 'string' && Object.prototype.propertyIsEnumerable.call(map, name)) return true;
    const isThere = name === '__proto__' ? Object.hasOwn(map, name) : name in map;
    return isThere ? fields.get(name)!(map[name]) : SchemaAST.isOptional(type);
  };
  // The fields in the order of the map before, which the next one mostly has as well.
  const names = [...fields.keys()];
  const parts = [...fields.values()];
  const { size } = fields;
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
    const map = value as Readonly<Record<PropertyKey, unknown>>;
    let right = 0;
    // One pass over what is there takes 0.7 of the time of one over its names and another over the schema.
    for (const name in map) {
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
