/** Keys and words as lines of text, such as `faults[].kill` and `world = sim`: what the promises are compared by. */

export interface JsonSchema {
  readonly $ref?: string;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: boolean | JsonSchema;
  readonly items?: JsonSchema;
  readonly prefixItems?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  /** Where a schema has two sides, this is that of files without roles of their own. */
  readonly else?: JsonSchema;
}

/** Every key and word that a JSON Schema allows; `*` stands for a name that users choose. */
export function keysOfSchema(root: JsonSchema, definitions: Readonly<Record<string, JsonSchema>> = {}): string[] {
  const lines = new Set<string>();
  const visit = (schema: JsonSchema, path: string, inside: readonly string[]): void => {
    const reference = schema.$ref?.split('/').at(-1);
    if (reference !== undefined && !inside.includes(reference)) {
      visit(definitions[reference]!, path, [...inside, reference]);
    }
    for (const word of schema.enum ?? ('const' in schema ? [schema.const] : [])) lines.add(`${path} = ${String(word)}`);
    for (const [key, child] of Object.entries(schema.properties ?? {})) {
      visitKey(child, path === '' ? key : `${path}.${key}`, inside);
    }
    if (typeof schema.additionalProperties === 'object') visitKey(schema.additionalProperties, `${path}.*`, inside);
    for (const child of [schema.items ?? [], schema.prefixItems ?? []].flat()) {
      visit(child as JsonSchema, `${path}[]`, inside);
    }
    const sides = [schema.anyOf, schema.oneOf, schema.allOf, schema.else].flatMap((several) => several ?? []);
    for (const child of sides) visit(child as JsonSchema, path, inside);
  };
  const visitKey = (schema: JsonSchema, path: string, inside: readonly string[]): void => {
    lines.add(path);
    visit(schema, path, inside);
  };
  visit(root, '', []);
  return [...lines].sort();
}

/** Every key of a JSON value. */
export function keysOfValue(value: unknown): string[] {
  const lines = new Set<string>();
  const visit = (part: unknown, path: string): void => {
    if (typeof part !== 'object' || part === null) return;
    for (const [key, child] of Object.entries(part)) {
      const name = Array.isArray(part) ? `${path}[]` : path === '' ? key : `${path}.${key}`;
      if (!Array.isArray(part)) lines.add(name);
      visit(child, name);
    }
  };
  visit(value, '');
  return [...lines].sort();
}
