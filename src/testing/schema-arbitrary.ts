/**
 * Derives arbitraries of fast-check from any Schema of effect.
 *
 * Each part of a schema becomes the arbitrary of fast-check that draws its values within the bounds of its
 * checks, so that failures shrink towards small values that the schema still allows. Parts without such an
 * arbitrary (template literals, declared classes) are drawn by effect's own generator and do not shrink.
 * Values are those of the decoded side: what a program uses, not what a file contains.
 */
import * as EffectArbitrary from 'effect/Arbitrary';
import * as Effect from 'effect/Effect';
import * as Schema from 'effect/Schema';
import type * as SchemaAST from 'effect/SchemaAST';
import type * as FastCheck from 'fast-check';
import { findCollectionSchema } from '../authoring/protocols/schemas/rich-schemas.ts';
import { constraintsOf, integerRange, isBytes, lengthRange } from '../authoring/protocols/schemas/value-constraints.ts';
import { assert, InvariantViolation } from '../kernel/assert.ts';
import type { TypedArrayClass } from '../kernel/values/rich-values.ts';
import { fc } from './fast-check.ts';

type Anything = FastCheck.Arbitrary<unknown>;

/** Consecutive values that a filter may refuse before the draw fails. */
const refusalsMax = 20_000;

/** Maximum depth of recursive schemas. */
const depthMax = 4;

/** Maximum number of items in a list whose items may recurse. */
const branchesMax = 3;

/** Marks an optional field that is left out. */
const absent = Symbol('absent');

/**
 * Values of a schema. Where a filter refuses almost every value, drawing throws an error with advice.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { Count } from 'orrery';
 * import { valuesOf } from 'orrery/testing';
 *
 * await fc.assert(fc.property(valuesOf(Count), (count) => count >= 0));
 * ```
 */
export function valuesOf<S extends Schema.Constraint>(schema: S): FastCheck.Arbitrary<S['Type']> {
  return arbitraryOfPart(schema.ast) as FastCheck.Arbitrary<S['Type']>;
}

/** Cache of derived arbitraries: schemas share parts, and near misses need each part again. */
const derived = new WeakMap<SchemaAST.AST, Anything>();

/** Values of a part of a schema. */
export function arbitraryOfPart(ast: SchemaAST.AST): Anything {
  let arbitrary = derived.get(ast);
  if (arbitrary === undefined) derived.set(ast, (arbitrary = derive(ast)));
  return arbitrary;
}

function derive(ast: SchemaAST.AST): Anything {
  const compiler = new Compiler();
  const { whole } = fc.letrec<Record<string, unknown>>((tie) => {
    compiler.tie = tie;
    return { whole: compiler.compile(ast), ...compiler.recursive };
  });
  return whole as Anything;
}

class Compiler {
  /** Arbitraries of suspended parts, by the names that fast-check's `letrec` has for them. */
  readonly recursive: Record<string, Anything> = {};
  readonly #names = new Map<SchemaAST.AST, string>();
  readonly #depth = { depthIdentifier: fc.createDepthIdentifier(), maxDepth: depthMax };
  tie: (name: string) => Anything = (name) => {
    throw new InvariantViolation(`${name} is referenced before it is defined`);
  };

  compile(ast: SchemaAST.AST): Anything {
    const drawn = this.#unchecked(ast);
    if (ast.checks === undefined) return drawn;
    return passing(drawn, Schema.is(Schema.make<Schema.Top>(ast)) as (value: unknown) => boolean, ast);
  }

  #unchecked(ast: SchemaAST.AST): Anything {
    switch (ast._tag) {
      case 'Null':
        return fc.constant(null);
      case 'Undefined':
      case 'Void':
        return fc.constant(undefined);
      case 'Any':
      case 'Unknown':
        return fc.jsonValue();
      case 'ObjectKeyword':
        return fc.dictionary(fc.string(), fc.jsonValue(), { noNullPrototype: true });
      case 'Literal':
        return fc.constant(ast.literal);
      case 'UniqueSymbol':
        return fc.constant(ast.symbol);
      case 'Symbol':
        return fc.string().map((name) => Symbol.for(name));
      case 'Enum':
        return fc.constantFrom(...ast.enums.map(([, value]) => value));
      case 'Boolean':
        return fc.boolean();
      case 'Number':
        return numbers(ast);
      case 'BigInt': {
        const { minimum: min, maximum: max } = constraintsOf(ast) as { minimum?: bigint; maximum?: bigint };
        return fc.bigInt({ ...(min === undefined ? {} : { min }), ...(max === undefined ? {} : { max }) });
      }
      case 'String':
        return strings(ast);
      case 'Arrays':
        return this.#arrays(ast);
      case 'Objects':
        return this.#objects(ast);
      case 'Union':
        return this.#union(ast);
      case 'Suspend':
        return this.#suspended(ast);
      case 'Declaration':
        return isBytes(ast) ? fc.uint8Array(lengthRange(constraintsOf(ast))) : this.#declared(ast);
      case 'TemplateLiteral':
        return drawnByEffect(ast);
      case 'Never':
        throw new InvariantViolation('cannot generate a value for a schema that accepts none');
    }
  }

  /** Effect knows the checks of Maps and Sets, so it draws those that have any. */
  #declared(ast: SchemaAST.Declaration): Anything {
    const collection = findCollectionSchema(ast);
    if (collection?.kind === 'TypedArray') return typedArrays(collection.Class, ast);
    if (collection === undefined || ast.checks !== undefined) return drawnByEffect(ast);
    if (collection.kind === 'Set') return this.#list(collection.item, { minLength: 0 }).map((items) => new Set(items));
    const keys = fc.array(this.compile(collection.key));
    const values = this.#list(collection.value, { minLength: 0 });
    return fc
      .tuple(keys, values)
      .map(([names, items]) => new Map(names.slice(0, items.length).map((name, index) => [name, items[index]])));
  }

  /** Elements in their order; optional ones are omitted from the end. */
  #arrays(ast: SchemaAST.Arrays): Anything {
    const isOptional = (element: SchemaAST.AST): boolean => element.context?.isOptional === true;
    const required = fc.tuple(
      ...ast.elements.filter((element) => !isOptional(element)).map((element) => this.compile(element)),
    );
    const optional = fc.tuple(...ast.elements.filter(isOptional).map((element) => this.compile(element)));
    const [repeated, ...last] = ast.rest;
    const fixed = ast.elements.length + last.length;
    const { minLength = 0, maxLength } = constraintsOf(ast);
    const bounds = {
      minLength: Math.max(0, minLength - fixed),
      ...(maxLength === undefined ? {} : { maxLength: Math.max(0, maxLength - fixed) }),
    };
    const middle = repeated === undefined ? fc.constant([]) : this.#list(repeated, bounds);
    const end = fc.tuple(...last.map((element) => this.compile(element)));
    return fc
      .tuple(required, optional, fc.nat(optionalCount(ast)), middle, end)
      .map(([first, maybe, kept, many, rest]) => {
        // Nothing may follow an optional element that is left out.
        const all = kept === maybe.length;
        return [...first, ...maybe.slice(0, kept), ...(all ? [...many, ...rest] : [])] as unknown[];
      });
  }

  /** A list; one whose items may recurse is mostly short, and empty at the greatest depth. */
  #list(
    item: SchemaAST.AST,
    bounds: { readonly minLength: number; readonly maxLength?: number },
  ): FastCheck.Arbitrary<unknown[]> {
    if (!leadsDeeper(item) || bounds.minLength > 0) return fc.array(this.compile(item), bounds);
    const short = fc.array(this.compile(item), { maxLength: Math.min(branchesMax, bounds.maxLength ?? branchesMax) });
    return fc.oneof(this.#depth, fc.constant<unknown[]>([]), short);
  }

  #objects(ast: SchemaAST.Objects): Anything {
    const fields = ast.propertySignatures.map(({ name, type }): [PropertyKey, Anything] => {
      const value = this.compile(type);
      return [name, type.context?.isOptional === true ? fc.oneof(this.#depth, fc.constant(absent), value) : value];
    });
    const named = fc
      .record(Object.fromEntries(fields) as Record<string, Anything>, { noNullPrototype: true })
      .map((drawn) => Object.fromEntries(Object.entries(drawn).filter(([, value]) => value !== absent)));
    const others = ast.indexSignatures.map(({ parameter, type }) =>
      fc.dictionary(this.compile(parameter) as FastCheck.Arbitrary<string>, this.compile(type), {
        noNullPrototype: true,
      }),
    );
    if (others.length === 0) return named;
    return fc.tuple(named, ...others).map(([own, ...more]) => Object.assign({}, ...more, own) as unknown);
  }

  /** Members that do not recurse are first, because fast-check uses the first one at its greatest depth. */
  #union(ast: SchemaAST.Union): Anything {
    const deeper = (member: SchemaAST.AST): number => (leadsDeeper(member) ? 1 : 0);
    const members = [...ast.types].sort((a, b) => deeper(a) - deeper(b)).map((member) => this.compile(member));
    return fc.oneof(this.#depth, ...members);
  }

  #suspended(ast: SchemaAST.Suspend): Anything {
    const inner = ast.thunk();
    const known = this.#names.get(inner);
    if (known !== undefined) return this.tie(known);
    const name = `part-${this.#names.size}`;
    this.#names.set(inner, name);
    const recursive = this.compile(inner);
    this.recursive[name] = recursive;
    return this.tie(name);
  }
}

const optionalCount = ({ elements }: SchemaAST.Arrays): number =>
  elements.filter(({ context }) => context?.isOptional === true).length;

/** Whether a schema contains itself. */
function leadsDeeper(ast: SchemaAST.AST): boolean {
  switch (ast._tag) {
    case 'Suspend':
      return true;
    case 'Union':
      return ast.types.every(leadsDeeper);
    case 'Arrays':
      return [...ast.elements, ...ast.rest].some(leadsDeeper);
    case 'Objects':
      return [...ast.propertySignatures, ...ast.indexSignatures].some(({ type }) => leadsDeeper(type));
    default:
      return false;
  }
}

/** Most whole numbers are drawn from a span of this size, so that rounds and counts get realistic values. */
const nearSpan = 20;

function numbers(ast: SchemaAST.Number): FastCheck.Arbitrary<number> {
  const constraints = constraintsOf(ast);
  if (constraints.number === 'integer') {
    const { min, max } = integerRange(constraints);
    const start = Math.min(Math.max(0, min), max);
    const near = fc.integer({ min: start, max: Math.min(max, start + nearSpan) });
    return fc.oneof({ arbitrary: near, weight: 2 }, { arbitrary: fc.integer({ min, max }), weight: 1 });
  }
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, number } = constraints;
  return fc.double({
    ...(minimum === undefined ? {} : { min: minimum as number, minExcluded: exclusiveMinimum === true }),
    ...(maximum === undefined ? {} : { max: maximum as number, maxExcluded: exclusiveMaximum === true }),
    ...(number === 'finite' ? { noDefaultInfinity: true, noNaN: true } : {}),
    ...(minimum === undefined && maximum === undefined ? {} : { noNaN: true }),
  });
}

/** By pattern. fast-check takes long to build one, and a large schema has the same pattern in hundreds of places. */
const matchingStrings = new Map<string, FastCheck.Arbitrary<string>>();

function strings(ast: SchemaAST.String): FastCheck.Arbitrary<string> {
  const constraints = constraintsOf(ast);
  const [pattern] = constraints.patterns ?? [];
  if (pattern === undefined) return fc.string(lengthRange(constraints));

  const key = `/${pattern.source}/${pattern.flags}`;
  let matching = matchingStrings.get(key);
  if (matching === undefined) {
    matching = fc.stringMatching(new RegExp(pattern.source, pattern.flags));
    matchingStrings.set(key, matching);
  }
  return matching;
}

/** Each element has any bits. */
function typedArrays(Class: TypedArrayClass, ast: SchemaAST.AST): Anything {
  const element = fc.uint8Array({ minLength: Class.BYTES_PER_ELEMENT, maxLength: Class.BYTES_PER_ELEMENT });
  const elements = fc.array(element, lengthRange(constraintsOf(ast)));
  return elements.map((drawn) => new Class(Uint8Array.from(drawn.flatMap((bytes) => [...bytes])).buffer));
}

/** Values that effect's own generator draws from a seed that fast-check draws. */
function drawnByEffect(ast: SchemaAST.AST): Anything {
  const drawn = EffectArbitrary.schema(Schema.make<Schema.Top>(ast));
  const sample = (seed: number): unknown => Effect.runSync(EffectArbitrary.sampleEffect(drawn, { count: 1, seed }))[0];
  return fc.noShrink(fc.nat()).map(sample);
}

/** Values that pass a filter; throws after very many refusals in a row, where a plain filter would never end. */
function passing(drawn: Anything, passes: (value: unknown) => boolean, ast: SchemaAST.AST): Anything {
  let refusals = 0;
  return drawn.filter((value) => {
    if (passes(value)) {
      refusals = 0;
      return true;
    }
    refusals += 1;
    const of = String(ast.annotations?.['identifier'] ?? ast._tag);
    assert(
      refusals < refusalsMax,
      () =>
        `a check of the schema ${of} refused ${refusalsMax} drawn values in a row: describe what it accepts in its annotation ` +
        'arbitraryConstraint, or give an arbitrary for that field',
    );
    return false;
  });
}
