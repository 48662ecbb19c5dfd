/**
 * JSON Schema (draft 2020-12) of scenario files, for editors: completion, descriptions, red lines.
 *
 * Generated from the schema that Orrery itself decodes by. It knows keys, units and names; what
 * words mean together (a selector that matches nothing) only Orrery says. A file with roles of its own
 * has names that no schema can know: where `roles` stands, other names are right, too.
 */
import * as Schema from 'effect/Schema';
import * as AST from 'effect/SchemaAST';
import { present } from '../kernel/assert.ts';
import { builtInKeys, type Registry } from './registry.ts';
import { shortFormOf } from './text/short-forms.ts';
import { scenarioSchema } from './words.ts';

/** A part of a JSON Schema. */
type Json = { readonly [key: string]: unknown };

const isJson = (value: unknown): value is Json => typeof value === 'object' && value !== null && !Array.isArray(value);

/** The schema document as plain data. */
export function scenarioJsonSchema(registry: Registry): Json {
  const document = Schema.toJsonSchemaDocument(scenarioSchema(registry), { onExcessProperty: 'error' });
  const schema = withShortForms(document.schema, scenarioSchema(registry).ast);
  const shared = document.definitions as Readonly<Record<string, Json>>;
  const own = new OwnRoles(registry);
  const opened = Object.entries(shared).map(([name, definition]) => [ownName(name), own.definition(name, definition)]);
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'Orrery scenario',
    if: {
      anyOf: [
        { required: ['roles'], properties: { roles: { type: 'object', minProperties: 1 } } },
        { required: ['properties'], properties: { properties: true } },
        // Stewards bring properties and observations that no registry has beforehand.
        { required: ['invite'], properties: { invite: true } },
      ],
    },
    [branches.own]: { $ref: '#/$defs/ScenarioWithOwnRoles' },
    [branches.others]: { $ref: '#/$defs/Scenario' },
    $defs: { Scenario: schema, ScenarioWithOwnRoles: own.scenario(schema), ...shared, ...Object.fromEntries(opened) },
  };
}

/** Lets the maps that have short forms take them too. */
function withShortForms(schema: Json, ast: AST.AST): Json {
  const { properties, description } = schema;
  const inner = isJson(properties) ? { ...properties } : {};
  const signatures = AST.isObjects(ast) ? ast.propertySignatures : [];
  for (const { name, type } of signatures) {
    const property = inner[String(name)];
    if (isJson(property)) inner[String(name)] = withShortForms(property, type);
  }
  const long = isJson(properties) ? { ...schema, properties: inner } : schema;
  const form = shortFormOf(ast);
  if (form === undefined) return long;
  const values = Object.values(form).map((key) => inner[key]);
  return { description, anyOf: [long, { enum: [true, false, 'on', 'off'] }, ...values] };
}

/** What JSON Schema calls the two sides of an `if`. */
const branches = { own: 'then', others: 'else' } as const;

const ownName = (name: string): string => `${name}OfOwn`;

/** Makes the schema of files with roles of their own from that of the others. */
class OwnRoles {
  readonly #role: string;

  constructor({ roles }: Registry) {
    this.#role = present([...roles.keys()][0], 'a role to take as an example');
  }

  /** Its own roles have sections, which may have the names of built-in ones. */
  scenario(schema: Json): Json {
    const { properties, ...rest } = schema;
    const known = Object.entries(properties as Json).map(([key, value]) => [
      key,
      builtInKeys.has(key) ? this.#opened(value) : { anyOf: [this.#opened(value), { type: 'object' }] },
    ]);
    return { ...rest, properties: Object.fromEntries(known), additionalProperties: { type: 'object' } };
  }

  /** Properties, measures and adversaries of its own are beside the known ones, which editors go on offering. */
  definition(name: string, definition: Json): Json {
    if (name === 'Phrase') return { anyOf: [definition, { type: 'string' }] };
    if (name === 'BoundedMeasure' || name === 'FinalMeasure') {
      return { ...definition, additionalProperties: { type: 'string' } };
    }
    const opened = this.#opened(definition) as Json;
    if (name !== 'Adversary') return opened;
    const properties = opened['properties'] as Json;
    return { ...opened, properties: { ...properties, as: { anyOf: [properties['as'], { type: 'string' }] } } };
  }

  /**
   * Copies a part of the schema so that it accepts any name where the keys are names of roles. What is valid for one
   * role is valid for the others.
   */
  #opened(part: unknown): unknown {
    if (Array.isArray(part)) return part.map((one) => this.#opened(one));
    if (!isJson(part)) return part;
    const { $ref } = part;
    if (typeof $ref === 'string') return { ...part, $ref: ownName($ref) };
    const opened = Object.fromEntries(Object.entries(part).map(([key, value]) => [key, this.#opened(value)]));
    const roleSchema = isJson(opened['properties']) ? opened['properties'][this.#role] : undefined;
    if (!isJson(roleSchema)) return opened;
    const { description: _, ...others } = roleSchema;
    return { ...opened, additionalProperties: others };
  }
}

/** The text of scenario.schema.json. */
export function scenarioJsonSchemaText(registry: Registry): string {
  return `${JSON.stringify(scenarioJsonSchema(registry), null, 2)}\n`;
}
