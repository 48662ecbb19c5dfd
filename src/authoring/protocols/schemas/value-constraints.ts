/**
 * Reads the checks of a schema as bounds for drawing values.
 *
 * effect's own checks describe their meaning as data (`arbitraryConstraint`), and so can a user's filter. A
 * filter without it is only a predicate: drawn values are tested against it.
 */
import type * as Schema from 'effect/Schema';
import type * as SchemaAST from 'effect/SchemaAST';
import { memoizeByIdentity } from '../remembered.ts';

/** The combined bounds of all checks of a schema; a key that no check sets is left out. */
export type ValueConstraints = Schema.Annotations.ToArbitrary.GenerationConstraint;

type Bound = number | bigint;

/** The bounds that a schema's own checks set, without those of its parts. */
export const constraintsOf: (ast: SchemaAST.AST) => ValueConstraints = memoizeByIdentity((ast: SchemaAST.AST) => {
  let merged: ValueConstraints = {};
  for (const check of leafChecks(ast.checks ?? [])) {
    const constraint = check.annotations?.['arbitraryConstraint'] as ValueConstraints | undefined;
    if (constraint !== undefined) merged = together(merged, constraint);
  }
  return merged;
});

/** Flattens the checks. A group stays in the list before its members, because it may have constraints of its own. */
function leafChecks(checks: readonly SchemaAST.Check<unknown>[]): readonly SchemaAST.Check<unknown>[] {
  return checks.flatMap((check) => (check._tag === 'FilterGroup' ? [check, ...leafChecks(check.checks)] : [check]));
}

function together(a: ValueConstraints, b: ValueConstraints): ValueConstraints {
  const lower = stricter(a.minimum as Bound | undefined, b.minimum as Bound | undefined, 'greater');
  const upper = stricter(a.maximum as Bound | undefined, b.maximum as Bound | undefined, 'less');
  const patterns = [...(a.patterns ?? []), ...(b.patterns ?? [])];
  const exclusive = (side: 'minimum' | 'maximum', bound: Bound | undefined): boolean => {
    const flag = side === 'minimum' ? 'exclusiveMinimum' : 'exclusiveMaximum';
    return [a, b].some((each) => bound !== undefined && each[side] === bound && each[flag] === true);
  };
  const minLength = largest(a.minLength, b.minLength ?? b.minSize);
  const maxLength = smallest(a.maxLength, b.maxLength ?? b.maxSize);
  const number = a.number === 'integer' || b.number === 'integer' ? 'integer' : (a.number ?? b.number);
  return {
    ...(lower === undefined ? {} : { minimum: lower }),
    ...(upper === undefined ? {} : { maximum: upper }),
    ...(exclusive('minimum', lower) ? { exclusiveMinimum: true as const } : {}),
    ...(exclusive('maximum', upper) ? { exclusiveMaximum: true as const } : {}),
    ...(minLength === undefined ? {} : { minLength }),
    ...(maxLength === undefined ? {} : { maxLength }),
    ...(number === undefined ? {} : { number }),
    ...(patterns.length === 0 ? {} : { patterns: patterns as unknown as NonNullable<ValueConstraints['patterns']> }),
  };
}

function stricter(a: Bound | undefined, b: Bound | undefined, which: 'greater' | 'less'): Bound | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const [greater, lesser] = a > b ? [a, b] : [b, a];
  return which === 'greater' ? greater : lesser;
}

const largest = (a: number | undefined, b: number | undefined) =>
  a === undefined || b === undefined ? (a ?? b) : Math.max(a, b);
const smallest = (a: number | undefined, b: number | undefined) =>
  a === undefined || b === undefined ? (a ?? b) : Math.min(a, b);

/** The whole numbers that satisfy the constraints, both ends included. */
export function integerRange({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: ValueConstraints): {
  min: number;
  max: number;
} {
  const min = minimum === undefined ? Number.MIN_SAFE_INTEGER : Math.ceil(minimum as number);
  const max = maximum === undefined ? Number.MAX_SAFE_INTEGER : Math.floor(maximum as number);
  return {
    min: Math.max(Number.MIN_SAFE_INTEGER, exclusiveMinimum === true && min === minimum ? min + 1 : min),
    max: Math.min(Number.MAX_SAFE_INTEGER, exclusiveMaximum === true && max === maximum ? max - 1 : max),
  };
}

/** The bounds on a length, in the form of fast-check. */
export function lengthRange({ minLength, maxLength }: ValueConstraints): { minLength?: number; maxLength?: number } {
  return { ...(minLength === undefined ? {} : { minLength }), ...(maxLength === undefined ? {} : { maxLength }) };
}

/** Whether a schema describes bytes, with or without checks. */
export function isBytes(ast: SchemaAST.AST): boolean {
  const representation = ast.annotations?.['representation'] as { readonly id?: unknown } | undefined;
  return ast._tag === 'Declaration' && representation?.id === 'effect/schema/Uint8Array';
}
