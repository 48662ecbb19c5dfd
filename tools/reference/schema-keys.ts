/** The keys of a schema as a flat list, each with its accepted values, default and description. */
import * as Schema from 'effect/Schema';
import * as AST from 'effect/SchemaAST';
import type { LooseSchema } from '../../src/scenario/words.ts';

export interface SchemaKey {
  readonly path: readonly string[];
  readonly values: string;
  readonly isRequired: boolean;
  /** As a file would write it; undefined where the schema supplies none. */
  readonly standard: unknown;
  readonly description: string;
}

interface JsonSchema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
}

/** Shared definitions that have a section of their own in the reference. */
const links: Readonly<Record<string, string>> = {
  Selector: '[selector](#selectors)',
  Phrase: '[expectation](#expectations)',
  BoundedMeasure: '[measure](#measures)',
};

function rangeOf({ minimum, exclusiveMinimum, maximum = Number.MAX_SAFE_INTEGER }: JsonSchema): string {
  const upper = maximum < Number.MAX_SAFE_INTEGER ? ` to ${maximum}` : '';
  if (exclusiveMinimum !== undefined) return ` above ${exclusiveMinimum}${upper}`;
  return minimum === undefined || minimum === Number.MIN_SAFE_INTEGER ? upper : ` from ${minimum}${upper}`;
}

function valuesOf(json: JsonSchema): string[] {
  if (json.$ref !== undefined) return [links[json.$ref.split('/').at(-1)!] ?? 'map'];
  if (json.anyOf !== undefined) return [...new Set(json.anyOf.flatMap(valuesOf))];
  if (json.enum !== undefined) return json.enum.map((value) => `\`${String(value)}\``);
  switch (json.type) {
    case 'array':
      return [json.items ? `list of (${valuesOf(json.items).join(', ')})`.replace(/\((\w+)\)$/u, '$1s') : 'list'];
    case 'object':
      return ['map'];
    case 'integer':
    case 'number':
      return [`${json.type}${rangeOf(json)}`];
    case 'string':
      return [/(?:^|or )a ([a-z ]+) such as /u.exec(json.description ?? '')?.[1] ?? 'string'];
    default:
      return [json.type ?? 'any value'];
  }
}

/** The keys directly under a schema. Maps by role have one entry, `ROLE`; other maps may name theirs as `entry`. */
function childrenOf(ast: AST.AST): (readonly [string, AST.AST])[] {
  if (Object.hasOwn(links, AST.resolveIdentifier(ast) ?? '')) return [];
  if (ast._tag === 'Union') return [...new Map(ast.types.flatMap(childrenOf))];
  if (ast._tag === 'Arrays') return ast.rest.flatMap(childrenOf);
  // A range is text in a file, and a map only after decoding.
  if (ast._tag !== 'Objects' || AST.toEncoded(ast)._tag !== 'Objects') return [];
  if (AST.resolveTitle(ast) === 'role') return ast.propertySignatures.slice(0, 1).map(({ type }) => ['ROLE', type]);
  const entry = ast.annotations?.['entry'];
  if (typeof entry === 'string') return ast.indexSignatures.map(({ type }) => [entry, type]);
  return ast.propertySignatures.map(({ name, type }) => [String(name), type]);
}

function keyOf(ast: AST.AST, path: readonly string[]): SchemaKey {
  const alone = Schema.Struct({ key: Schema.make<LooseSchema>(ast) });
  const json = Schema.toJsonSchemaDocument(alone).schema as JsonSchema;
  return {
    path,
    values: valuesOf(json.properties!['key']!).join(', '),
    isRequired: json.required?.includes('key') ?? false,
    standard: ast.context?.annotations?.['writtenDefault'],
    description: ast.context?.annotations?.description ?? AST.resolveDescription(ast) ?? '',
  };
}

/** All keys at any depth, each before those under it. */
export function keysOf(ast: AST.AST, parent: readonly string[] = []): SchemaKey[] {
  return childrenOf(ast).flatMap(([name, child]) => {
    const path = [...parent, name];
    const key = keyOf(child, path);
    return [name === 'ROLE' ? { ...key, description: 'One entry per [role](#systems).' } : key, ...keysOf(child, path)];
  });
}
