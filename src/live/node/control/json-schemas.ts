/** Describes values in JSON Schema 2020-12, as platform/json-value writes them: bytes are `{"$bytes": hex}`. */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';
import { filtersOf, representationOf } from '../../../authoring/protocols/schemas/acceptance.ts';
import { jsonFormSchemaOf } from '../../../authoring/protocols/schemas/json-form.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

/** The schema of an object whose properties are all required. */
export const objectOf = (properties: JsonObject): JsonObject => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
});

/**
 * The checks of bytes, as keywords of their digits. A filter of a fixed length can give its own pattern as
 * `hexPattern`.
 */
function digitsOf({ checks }: SchemaAST.AST): JsonObject {
  const keywords: Record<string, unknown> = { pattern: '^(?:[0-9a-f]{2})*$' };
  for (const filter of filtersOf(checks)) {
    const { minLength, maxLength } = representationOf(filter).payload ?? {};
    if (minLength !== undefined) keywords['minLength'] = 2 * minLength;
    if (maxLength !== undefined) keywords['maxLength'] = 2 * maxLength;
    keywords['pattern'] = filter.annotations?.['hexPattern'] ?? keywords['pattern'];
  }
  return keywords;
}

/** Effect's parts that have parts can map them, which its types do not say. */
type Mappable = SchemaAST.AST & { readonly recur?: (change: (part: SchemaAST.AST) => SchemaAST.AST) => SchemaAST.AST };

/** A part with an identifier must stay one object, or it becomes several components. */
const rewritten = new WeakMap<SchemaAST.AST, SchemaAST.AST>();

const mayBeLeftOut = (ast: SchemaAST.AST): boolean => SchemaAST.isOptional(SchemaAST.toEncoded(ast));

/** The rewritten `form` of a field has lost its default, but the field may still be left out. */
function asOptionalAs(field: SchemaAST.AST, form: SchemaAST.AST): SchemaAST.AST {
  if (mayBeLeftOut(form) || !mayBeLeftOut(field)) return form;
  return Schema.optionalKey(Schema.make<Schema.Codec<unknown>>(form)).ast;
}

/** Effect would describe bytes as base64, and without their checks. Rich values get their JSON forms. */
function withHexBytes(ast: Mappable): SchemaAST.AST {
  const rewrite = (): SchemaAST.AST => {
    const form = jsonFormSchemaOf(ast);
    if (form !== undefined) return withHexBytes(form);
    if (ast._tag !== 'Declaration' || ast.run !== Schema.Uint8Array.ast.run) return ast.recur?.(withHexBytes) ?? ast;
    const bytes = Schema.Struct({
      $bytes: Schema.String.check(Schema.makeFilter(() => true, { toJsonSchema: () => digitsOf(ast) })),
    });
    return bytes.ast;
  };
  if (!rewritten.has(ast)) rewritten.set(ast, asOptionalAs(ast, rewrite()));
  return rewritten.get(ast)!;
}

/**
 * A copy whose objects take fields that they do not declare. Answers are described so, because later versions add
 * fields.
 */
export const opened = <Part>(part: Part): Part =>
  JSON.parse(JSON.stringify(part), (key, value: unknown) =>
    key === 'additionalProperties' && typeof value === 'boolean' ? undefined : value,
  ) as Part;

export interface Described {
  readonly schemas: Readonly<Record<string, JsonObject>>;
  /** The parts that have an identifier, for `components.schemas` of OpenAPI. */
  readonly components: JsonObject;
}

/** The objects refuse undeclared fields. `nameOf` turns an identifier into the name of its component. */
export function describeValues(
  sources: Readonly<Record<string, Schema.Top>>,
  nameOf = (name: string): string => name,
): Described {
  const source = Schema.make<Schema.Codec<unknown>>(withHexBytes(Schema.Struct(sources).ast));
  const document = Schema.toJsonSchemaDocument(source, { onExcessProperty: 'error' });
  const { schema, definitions } = JSON.parse(JSON.stringify(document), (key, part: JsonObject | string | null) => {
    if (key === '$ref' && typeof part === 'string') {
      return `#/components/schemas/${nameOf(part.slice('#/$defs/'.length))}`;
    }
    if (typeof part !== 'object' || part === null) return part;
    // Effect describes a struct without fields as anything but null.
    return JSON.stringify(part) === '{"not":{"type":"null"}}' ? { type: 'object', additionalProperties: false } : part;
  }) as { schema: { properties?: Described['schemas'] }; definitions: JsonObject };
  const components = Object.fromEntries(Object.entries(definitions).map(([name, part]) => [nameOf(name), part]));
  return { schemas: schema.properties ?? {}, components };
}
