/**
 * Decodes plain values by a schema, and turns what the schema refuses into problems with a path,
 * what was expected in words, and the nearest right word.
 *
 * Works for any Effect Schema, so that sections of protocols and roles get the same messages as
 * built-in keys. A schema helps with annotations: `expected` is the right form of a text, and
 * `title` on a struct or a union of literals says what its keys or literals are ("role"). `suggest` on
 * such a union is a function from an unknown word to the value that was probably meant, or to undefined.
 */
import * as Result from 'effect/Result';
import * as AST from 'effect/SchemaAST';
import type { Issue } from 'effect/SchemaIssue';
import * as Parser from 'effect/SchemaParser';
import { truncated } from '../../kernel/text/plain-words.ts';
import { dimensions } from '../../kernel/text/units.ts';
import { adviseOnAbsentServer } from '../../kernel/user-code/program-chart.ts';
import { nearestWord } from '../nearest-word.ts';
import type { KeyPath } from '../problems.ts';
import type { LooseSchema } from '../words.ts';

export interface SchemaProblem {
  readonly path: KeyPath;
  readonly message: string;
  readonly nearest?: string;
  /** Whether one of a list of words is expected. */
  readonly isWord?: boolean;
}

export type Decoded =
  | { readonly kind: 'decoded'; readonly value: unknown }
  | { readonly kind: 'refused'; readonly problems: readonly SchemaProblem[] };

/** Whether the file could have `key` under the top-level key `section`. */
export type IsUsable = (section: string, key: string) => boolean;

const strict = { errors: 'all', onExcessProperty: 'error', reportInput: true } as const;

/** Decodes a plain value; keys that the schema does not know are problems. */
export function decodeStrictly(
  schema: LooseSchema,
  value: unknown,
  path: KeyPath = [],
  isUsable: IsUsable = () => true,
): Decoded {
  let result: Result.Result<unknown, Issue>;
  try {
    result = Parser.decodeUnknownResult(schema, strict)(value);
  } catch (error) {
    // A schema may throw by itself, and one that another copy of the library made refuses values in a form that this
    // one does not know.
    const advice = 'if a role file and Orrery import different copies of the package "effect", run "npm dedupe"';
    const message = `cannot be read, because its schema fails: ${(error as Error).message} (${advice})`;
    return { kind: 'refused', problems: [{ path, message }] };
  }
  if (Result.isSuccess(result)) return { kind: 'decoded', value: result.success };
  const problems = firstOfEachPath(problemsOf(result.failure, path, value, path.length));
  const hinted = problems.map((problem) => withOwners(problem, problem.path.slice(path.length), schema.ast, isUsable));
  return { kind: 'refused', problems: hinted };
}

/** Says which other sections have a key that is unknown in its own, and is no misspelling there. */
function withOwners(problem: SchemaProblem, steps: KeyPath, root: AST.AST, isUsable: IsUsable): SchemaProblem {
  const { path, message, nearest } = problem;
  const key = String(steps.at(-1));
  if (message !== `unknown key "${key}"` || steps.length > 2 || !AST.isObjects(root)) return problem;
  const owners = root.propertySignatures
    .filter(({ type }) => keysOf(type).includes(key))
    .map(({ name }) => String(name));
  const usable = owners.filter((owner) => isUsable(owner, key));
  const isAtTop = steps.length === 1;
  if (isAtTop && usable.length === 1) return { path, message, nearest: `${usable[0]}.${key}` };
  const isMisspelt = nearest !== undefined && !(isAtTop && nearest.endsWith(`.${key}`));
  if (owners.length === 0 || isMisspelt) return problem;
  if (usable.length > 0) return { path, message: `${message}: it belongs under ${usable.join(' or ')}` };
  const remedy = `remove it, or change nodes to roles that use ${owners.join(' or ')}`;
  return { path, message: `${message}: the roles of this scenario have no such option; ${remedy}` };
}

/** One value may fail several checks of a schema; the first says enough. */
function firstOfEachPath(problems: readonly SchemaProblem[]): SchemaProblem[] {
  const seen = new Set<string>();
  return problems.filter(({ path }) => {
    const text = JSON.stringify(path);
    if (seen.has(text)) return false;
    seen.add(text);
    return true;
  });
}

/** Flattens an issue; `root` is the value that was decoded, its path having `depth` steps. */
function problemsOf(issue: Issue, path: KeyPath, root: unknown, depth: number): SchemaProblem[] {
  switch (issue._tag) {
    case 'Pointer':
      return problemsOf(issue.issue, [...path, ...(issue.path as KeyPath)], root, depth);
    case 'Encoding':
      return problemsOf(issue.issue, path, root, depth);
    case 'Composite':
      return issue.issues.flatMap((inner) => problemsOf(inner, path, root, depth));
    case 'AnyOf':
      if (issue.issues.length > 0) return issue.issues.flatMap((inner) => problemsOf(inner, path, root, depth));
      return [describeExpectedValue(path, issue.ast, valueAt(root, path.slice(depth)))];
    case 'Filter': {
      const form = issue.filter.annotations?.['expected'];
      if (typeof form !== 'string') return problemsOf(issue.issue, path, root, depth);
      return [formProblem(path, form, valueAt(root, path.slice(depth)))];
    }
    case 'UnexpectedKey':
      return [unexpectedKey(path, issue.ast)];
    case 'MissingKey':
      return [{ path, message: issue.annotations?.messageMissingKey ?? 'is missing' }];
    case 'InvalidType':
      return [describeExpectedValue(path, issue.ast, valueAt(root, path.slice(depth)))];
    default: {
      const annotations = issue._tag === 'OneOf' ? undefined : issue.annotations;
      const message = annotations?.message ?? annotations?.['expected'];
      return [{ path, message: typeof message === 'string' ? message : 'has a value that is not allowed here' }];
    }
  }
}

function unexpectedKey(path: KeyPath, ast: AST.AST): SchemaProblem {
  const key = String(path.at(-1));
  const known = keysOf(ast);
  // `rounds` at the left margin is meant to be under `training`.
  const inside = AST.isObjects(ast) ? ast.propertySignatures.filter(({ type }) => keysOf(type).includes(key)) : [];
  const nearest = inside.length === 1 ? `${String(inside[0]!.name)}.${key}` : nearestWord(key, known);
  const advice = nounOf(ast) === 'role' && nearest === undefined ? adviseOnAbsentServer(key) : undefined;
  if (advice !== undefined) return { path, message: `unknown role "${key}": ${advice}` };
  return withNearest({ path, message: `unknown ${nounOf(ast) ?? 'key'} "${key}"` }, nearest);
}

/** The keys of a struct's schema; none for any other schema. */
export const keysOf = (ast: AST.AST): string[] =>
  AST.isObjects(ast) ? ast.propertySignatures.map(({ name }) => String(name)) : [];

function nounOf(ast: AST.AST): string | undefined {
  const title = ast.annotations?.['title'];
  return typeof title === 'string' ? title : undefined;
}

function withNearest(problem: SchemaProblem, nearest: string | undefined): SchemaProblem {
  return nearest === undefined ? problem : { ...problem, nearest };
}

/** Lists of words longer than this are not written out in a message. */
const listedLettersMax = 80;

function describeExpectedValue(path: KeyPath, ast: AST.AST, actual: unknown): SchemaProblem {
  const literals = literalsOf(ast);
  if (typeof actual === 'string' && literals.length > 0) {
    const suggest = ast.annotations?.['suggest'] as ((word: string) => string | undefined) | undefined;
    const nearest = suggest?.(actual) ?? nearestWord(actual, literals);
    const words = [...literals, ...otherForms(ast)].join(', ');
    const list = literals.join(', ').length <= listedLettersMax ? `: expected ${words}` : '';
    const listedBy = ast.annotations?.['listedBy'];
    const where =
      typeof listedBy === 'string' && list === '' && nearest === undefined ? `: \`${listedBy}\` lists them` : '';
    return withNearest(
      { path, message: `unknown ${nounOf(ast) ?? 'word'} "${actual}"${list}${where}`, isWord: true },
      nearest,
    );
  }
  return formProblem(path, formOf(ast), actual);
}

function literalsOf(ast: AST.AST): string[] {
  if (AST.isUnion(ast)) return ast.types.flatMap(literalsOf);
  const written = AST.isLiteral(ast) ? AST.toEncoded(ast) : ast;
  return AST.isLiteral(written) && typeof written.literal === 'string' ? [written.literal] : [];
}

/** Describes what a union accepts besides its literals. */
function otherForms(ast: AST.AST): string[] {
  return AST.isUnion(ast)
    ? ast.types.filter((type) => literalsOf(type).length === 0).map((type) => `or ${formOf(type)}`)
    : [];
}

/** What a schema wants to see in the file, in words. */
function formOf(schema: AST.AST): string {
  const ast = AST.toEncoded(schema);
  const form = ast.annotations?.['expected'];
  if (typeof form === 'string') return form;
  if (AST.isUnion(ast)) return [...new Set(ast.types.map(formOf))].join(' or ');
  if (AST.isLiteral(ast)) return String(ast.literal);
  if (AST.isObjects(ast)) return keysForm(ast);
  const plain: Partial<Record<AST.AST['_tag'], string>> = {
    String: 'text',
    Number: 'a number',
    Boolean: 'true or false',
    Arrays: 'a list',
    Null: 'null',
    Never: 'nothing',
  };
  return plain[ast._tag] ?? 'another value';
}

function keysForm(ast: AST.Objects): string {
  const names = ast.propertySignatures.map(({ name }) => String(name));
  const more = names.length > 4 ? ', …' : '';
  return names.length === 0 ? 'keys with values' : `{ ${names.slice(0, 4).join(', ')}${more} }`;
}

function formProblem(path: KeyPath, form: string, actual: unknown): SchemaProblem {
  const needsUnit = Object.values(dimensions).find((dimension) => form.includes(dimension.form));
  if (typeof actual === 'number' && (needsUnit !== undefined || form.includes('percentage'))) {
    return { path, message: `${actual} has no unit: expected ${form}` };
  }
  const message = `expected ${form}, got ${describe(actual)}`;
  const match =
    typeof actual === 'string' && needsUnit !== undefined ? /^(-?\d+(?:\.\d+)?) ?(\S+)$/u.exec(actual) : null;
  const unit = match === null ? undefined : nearestWord(match[2]!, Object.keys(needsUnit!.units));
  if (unit === undefined) return { path, message };
  const gap = unit.length > 2 && unit !== 'ppm' ? ' ' : '';
  return { path, message, nearest: `${match![1]}${gap}${unit}` };
}

function describe(value: unknown): string {
  if (value === null || value === undefined) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'keys and values';
  const text = typeof value === 'string' ? JSON.stringify(value) : String(value);
  return text.length > 60 ? `${truncated(text, 60)}…` : text;
}

function valueAt(root: unknown, path: KeyPath): unknown {
  let value: unknown = root;
  for (const step of path) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return undefined;
    value = (value as Record<string | number, unknown>)[step];
  }
  return value;
}
