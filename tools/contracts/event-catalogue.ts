/**
 * The catalogue of events: every version of each kind of observation that has a schema, and the page that lists them.
 */
import { isDeepStrictEqual } from 'node:util';
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { systems } from '../../src/actors/systems.ts';
import { encode, type ValueMap } from '../../src/kernel/codec.ts';
import { toHex } from '../../src/kernel/encoding/bytes.ts';
import { describeValues, opened } from '../../src/live/node/control/json-schemas.ts';
import { jsonOf } from '../../src/platform/json-value.ts';
import { valuesOf } from '../../src/testing/schema-arbitrary.ts';
import { blocks, code, table } from '../reference/markdown.ts';
import { textIn, type JsonSchema } from './descriptions.ts';

export const catalogueFile = 'schemas/events.v1.json';
export const cataloguePage = 'docs/reference/events.md';

export interface EventKind {
  readonly name: string;
  readonly protocol: string;
  readonly about: string;
  readonly schema: Schema.Struct<Schema.Struct.Fields>;
}

export interface EventVersion {
  readonly name: string;
  readonly version: number;
  /** The commit at which it was frozen. */
  readonly since: string;
  readonly schema: JsonSchema;
  /** One value of the schema in JSON, and its canonical bytes in hexadecimal. */
  readonly golden: { readonly data: unknown; readonly bytes: string };
}

export const frozenVersions = (): EventVersion[] =>
  (JSON.parse(textIn(catalogueFile)) as { events: EventVersion[] }).events;

export function currentKinds(): EventKind[] {
  const protocols = new Set(systems.flatMap(({ roles }) => roles).flatMap((role) => role.protocols));
  return [...protocols].flatMap(({ name: protocol, records, recordFields = {} }) =>
    Object.entries(recordFields).map(([name, fields]) => ({
      name,
      protocol,
      about: records[name]!,
      schema: Schema.Struct(fields),
    })),
  );
}

/** Without descriptions and with sorted lists of names, so that neither wording nor order makes a version. */
function jsonSchemaOf({ name, schema }: EventKind): JsonSchema {
  const { schemas, components } = opened(describeValues({ schema }));
  if (Object.keys(components).length > 0) throw new Error(`the fields of ${name} must not have identifiers`);
  return JSON.parse(JSON.stringify(schemas['schema']), (key, part: unknown) => {
    if ((key === 'required' || key === 'enum') && Array.isArray(part)) return part.toSorted();
    return (key === 'description' || key === 'title') && typeof part === 'string' ? undefined : part;
  }) as JsonSchema;
}

export const latestOf = (versions: readonly EventVersion[], name: string): EventVersion | undefined =>
  versions.findLast((one) => one.name === name);

/** The fullest of a few drawn values. */
async function goldenOf({ schema }: EventKind): Promise<EventVersion['golden']> {
  const gapsIn = (value: unknown): number => JSON.stringify(value).match(/null|\[\]|""/gu)?.length ?? 0;
  const [data] = (await fc.sample(valuesOf(schema), { seed: 1, numRuns: 16 })).toSorted(
    (a, b) => gapsIn(a) - gapsIn(b),
  ) as ValueMap[];
  return { data: jsonOf(data!), bytes: toHex(encode(data!)) };
}

/** Adds new kinds, and a version of each changed kind that `raised` names. It never changes or removes a version. */
export async function extendCatalogue(
  frozen: readonly EventVersion[],
  kinds: readonly EventKind[],
  raised: readonly string[],
  since: string,
): Promise<{ versions: EventVersion[]; refusals: string[] }> {
  const versions = [...frozen];
  const gone = new Set(
    [...frozen.map(({ name }) => name), ...raised].filter((name) => !kinds.some((kind) => kind.name === name)),
  );
  const refusals = [...gone].map((name) => `no protocol has a schema of the event ${name}`);
  for (const kind of kinds) {
    const [{ name }, schema, latest] = [kind, jsonSchemaOf(kind), latestOf(frozen, kind.name)];
    if (isDeepStrictEqual(schema, latest?.schema)) continue;
    if (latest === undefined || raised.includes(name)) {
      versions.push({ name, version: (latest?.version ?? 0) + 1, since, schema, golden: await goldenOf(kind) });
    } else {
      refusals.push(
        `the event ${name} differs from its version ${latest.version}: run \`npm run freeze -- --new-version ${name}\``,
      );
    }
  }
  return { versions, refusals };
}

function typeWords(schema: JsonSchema): string {
  const { anyOf, enum: values, type, items, properties, pattern } = schema;
  if (anyOf) return anyOf.map(typeWords).join(' or ').replace('integer or bytes', 'amount');
  if (values) return values.join('/');
  if (items) return `list of ${typeWords(items)}`;
  if (properties) return '$bytes' in properties ? 'bytes' : `{ ${fieldWords(schema)} }`;
  return pattern === '^[0-9a-f]{64}$' ? 'hex32' : (type ?? 'any');
}

/** Fields of the same type stand together. */
function fieldWords({ properties = {}, required = [] }: JsonSchema): string {
  const groups = new Map<string, string[]>();
  for (const [name, field] of Object.entries(properties)) {
    groups.set(typeWords(field), [
      ...(groups.get(typeWords(field)) ?? []),
      `\`${name}${required.includes(name) ? '' : '?'}\``,
    ]);
  }
  return [...groups].map(([type, names]) => `${names.join(', ')}: ${type}`).join('; ');
}

const head = `# Events

\`npm run freeze\` generates this page. It lists the observations that have a schema: the events of [the ledger](../systems/chain/README.md#the-ledger) and
[the market](../systems/market/README.md), and those of tunnels and of Flower apps. \`orrery export --format jsonl\` writes a run's observations.
[schemas/events.v1.json](../../schemas/events.v1.json) has each version's JSON Schema, with one value and its canonical CBOR bytes.

Ignore the kinds and fields that you do not know. A version never changes: any change of a schema makes the next one.
A row describes version 1, unless it names another.
An event does not carry its version, so go by the release that recorded it.
In the JSON file, \`since\` is the commit at which a version was frozen.

*hex32* is a digest or an account, in 64 hexadecimal digits. An *amount* is an integer, or 32 bytes in big-endian order from 2^53 on.`;

/** The fields that all schemas require, with the same type. */
function findCommonFields(schemas: readonly JsonSchema[]): Record<string, JsonSchema> {
  const common = Object.entries(schemas[0]?.properties ?? {}).filter(([name, field]) =>
    schemas.every(
      ({ properties, required }) => required?.includes(name) === true && isDeepStrictEqual(properties?.[name], field),
    ),
  );
  return Object.fromEntries(common);
}

function sectionOf(protocol: string, kinds: readonly EventKind[], versions: readonly EventVersion[]): string {
  const events = kinds.flatMap(({ name, about }) =>
    versions.filter((one) => one.name === name).map((version) => ({ ...version, about })),
  );
  const common = findCommonFields(events.map(({ schema }) => schema));
  const rows = events.map(({ name, version, about, schema }) => {
    const ownFields = Object.entries(schema.properties ?? {}).filter(([field]) => !Object.hasOwn(common, field));
    return [
      version === 1 ? code(name) : `${code(name)}, version ${version}`,
      about.startsWith('an observation of ') ? '' : about,
      fieldWords({ ...schema, properties: Object.fromEntries(ownFields) }),
    ];
  });
  const commonWords = fieldWords({ properties: common, required: Object.keys(common) });
  return blocks(
    `## ${protocol}`,
    commonWords === '' ? '' : `Each of these events also has ${commonWords}.`,
    table(['event', 'meaning', 'fields'], rows),
  );
}

export function pageOf(versions: readonly EventVersion[], kinds: readonly EventKind[]): string {
  const byProtocol = Map.groupBy(kinds, ({ protocol }) => protocol);
  const sections = Array.from(byProtocol, ([protocol, ofProtocol]) => sectionOf(protocol, ofProtocol, versions));
  return `${blocks(head, ...sections)}\n`;
}
