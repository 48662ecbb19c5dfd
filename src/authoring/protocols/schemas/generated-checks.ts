/**
 * A check of a struct that is generated from its schema (see kernel/compiling/generated-code).
 *
 * It accepts only valid values, but not all of them: acceptance.ts decides about the rest. This fast path saves 7 % of
 * the time of a training run.
 */
import * as SchemaAST from 'effect/SchemaAST';
import { compileFunction, isPlainIdentifier } from '../../../kernel/compiling/generated-code.ts';

export type Accepts = (value: unknown) => boolean;
export type CheckedRange = readonly [low: number, high: number];

/** How the parts of a struct are judged. */
export interface PartRules {
  /** Whether structs inside refuse undeclared fields. */
  readonly isExact: boolean;
  /** The general validator of a part. */
  acceptanceOf(ast: SchemaAST.AST): Accepts;
  /** The bounds of an integer, or of a list's length; undefined if the part has other checks. */
  boundsOf(ast: SchemaAST.Number | SchemaAST.Arrays): CheckedRange | undefined;
}

/** Undefined where no code can be generated for these fields. `isExact` refuses undeclared ones. */
export function generatedCheck(
  fields: readonly SchemaAST.PropertySignature[],
  isExact: boolean,
  rules: PartRules,
): Accepts | undefined {
  if (!fields.every(({ name }) => typeof name === 'string' && isPlainIdentifier(name))) return undefined;
  const source = new CheckSource(rules);
  // Literals come first, so that the other members of a union meet as few lines as possible.
  const inOrder = fields.toSorted((a, b) => Number(b.type._tag === 'Literal') - Number(a.type._tag === 'Literal'));
  const lines = inOrder.map(({ name, type }) => {
    const absent = SchemaAST.isOptional(type) ? `if ('${String(name)}' in map) return false;` : 'return false;';
    return `part = map.${String(name)};
      if (part === undefined) { ${absent} } else if (${source.test(type)}) count += 1; else return false;`;
  });
  return source.compiled(`return function checkStruct(map) {
    if (typeof map !== 'object' || map === null) return false;
    let part, count = 0;
    ${lines.join('\n')}
    if (map.constructor !== Object || Object.getPrototypeOf(map) !== Object.prototype) return false;
    ${isExact ? 'for (const key in map) count -= 1; return count === 0;' : 'return true;'}
  }`);
}

const plainTests: Readonly<Record<string, string>> = {
  Null: 'part === null',
  Boolean: "typeof part === 'boolean'",
  Number: "typeof part === 'number'",
  String: "typeof part === 'string'",
};

/** The bindings of one generated function. */
class CheckSource {
  readonly #rules: PartRules;
  readonly #bound: unknown[] = [];

  constructor(rules: PartRules) {
    this.#rules = rules;
  }

  compiled(source: string): Accepts | undefined {
    return compileFunction(Object.fromEntries(this.#bound.map((value, index) => [`bound${index}`, value])), source);
  }

  /** An expression that is true only if the variable `part` is valid. */
  test(ast: SchemaAST.AST): string {
    const bounds = ast._tag === 'Number' ? this.#rules.boundsOf(ast) : undefined;
    if (bounds !== undefined) return `(Number.isSafeInteger(part) && ${within('part', bounds)})`;
    if (ast.checks === undefined) {
      if (ast._tag in plainTests) return plainTests[ast._tag]!;
      if (ast._tag === 'Literal') return `part === ${this.#bind(ast.literal)}`;
      const isAnyOf = ast._tag === 'Union' && ast.options?.mode !== 'oneOf' && !mayThrow(ast);
      if (isAnyOf) return `(${[...ast.types.map((one) => this.test(one)), 'false'].join(' || ')})`;
    }
    return `${this.#bind(this.#checkOf(ast) ?? this.#rules.acceptanceOf(ast))}(part)`;
  }

  #checkOf(ast: SchemaAST.AST): Accepts | undefined {
    const rules = this.#rules;
    if (ast._tag === 'Objects') {
      const isStruct =
        ast.checks === undefined && ast.indexSignatures.length === 0 && ast.propertySignatures.length > 0;
      return isStruct ? generatedCheck(ast.propertySignatures, rules.isExact, rules) : undefined;
    }
    if (ast._tag !== 'Arrays') return undefined;
    const bounds = rules.boundsOf(ast);
    const source = new CheckSource(rules);
    return (
      bounds &&
      source.compiled(`return function checkList(list) {
      if (!Array.isArray(list) || !(${within('list.length', bounds)})) return false;
      for (let index = 0; index < list.length; index += 1) { const part = list[index]; if (!(${source.test(ast.rest[0]!)})) return false; }
      return true;
    }`)
    );
  }

  #bind(value: unknown): string {
    return `bound${this.#bound.push(value) - 1}`;
  }
}

/**
 * Whether a part has a user's filter. In a union, the order of the checks would then decide between an error and the
 * next member.
 */
function mayThrow(ast: SchemaAST.AST): boolean {
  if (ast.checks?.some(({ annotations }) => annotations?.['representation'] === undefined) === true) return true;
  if (ast._tag === 'Union') return ast.types.some(mayThrow);
  if (ast._tag === 'Arrays') return [...ast.elements, ...ast.rest].some(mayThrow);
  if (ast._tag === 'Objects') {
    return [...ast.propertySignatures, ...ast.indexSignatures].some(({ type }) => mayThrow(type));
  }
  return ast._tag === 'Suspend' || ast._tag === 'Declaration';
}

const within = (name: string, [low, high]: CheckedRange): string =>
  `${name} >= ${Number(low)} && ${name} <= ${Number(high)}`;
