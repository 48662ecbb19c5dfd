/** Describes values in JSON Schema 2020-12, as platform/json-value writes them: bytes are `{"$bytes": hex}`. */
import * as Schema from 'effect/Schema';

export type JsonObject = Readonly<Record<string, unknown>>;

export const objectOf = (properties: JsonObject): JsonObject => ({ type: 'object', properties, required: Object.keys(properties) });

const bytesSchema = objectOf({ $bytes: { type: 'string', pattern: '^(?:[0-9a-f]{2})*$' } });

/** A copy whose objects take fields that they do not declare. Answers are described so, because later versions add fields. */
export const opened = <Part>(part: Part): Part => JSON.parse(JSON.stringify(part), (key, value: unknown) =>
  (key === 'additionalProperties' && typeof value === 'boolean' ? undefined : value)) as Part;

export interface Described {
  readonly schemas: Readonly<Record<string, JsonObject>>;
  /** The parts that have an identifier, for `components.schemas` of OpenAPI. */
  readonly components: JsonObject;
}

/** The objects refuse undeclared fields. `nameOf` turns an identifier into the name of its component. */
export function describeValues(sources: Readonly<Record<string, Schema.Top>>, nameOf = (name: string): string => name): Described {
  const document = Schema.toJsonSchemaDocument(Schema.Struct(sources), { onExcessProperty: 'error' });
  const { schema, definitions } = JSON.parse(JSON.stringify(document), (key, part: JsonObject | string | null) => {
    if (key === '$ref' && typeof part === 'string') return `#/components/schemas/${nameOf(part.slice('#/$defs/'.length))}`;
    if (typeof part !== 'object' || part === null) return part;
    // Effect describes bytes as base64, and a struct without fields as anything but null.
    if (part['contentEncoding'] === 'base64') return { ...bytesSchema, additionalProperties: false };
    return JSON.stringify(part) === '{"not":{"type":"null"}}' ? { type: 'object', additionalProperties: false } : part;
  }) as { schema: { properties?: Described['schemas'] }; definitions: JsonObject };
  const components = Object.fromEntries(Object.entries(definitions).map(([name, part]) => [nameOf(name), part]));
  return { schemas: schema.properties ?? {}, components };
}
