/**
 * Generates docs/reference/scenarios.md: the prose of scenarios.template, with tables from the schema and the registry.
 */
import { readFileSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { optionSchemas, type OptionName } from '../../src/actors/adversaries/options.ts';
import { faultKinds } from '../../src/faults/registry.ts';
import { builtInInvariants } from '../../src/judge/built-in-invariants.ts';
import { present } from '../../src/kernel/assert.ts';
import { dimensions, percentageForm } from '../../src/kernel/units.ts';
import { worldKinds } from '../../src/kernel/world-kinds.ts';
import { environmentWords, environmentWordsOf, resolveEnvironment } from '../../src/scenario/environment.ts';
import type { Registry } from '../../src/scenario/registry.ts';
import { scenarioSchema, type LooseSchema } from '../../src/scenario/words.ts';
import { keysOf, type SchemaKey } from './schema-keys.ts';

const code = (text: string): string => `\`${text}\``;
const written = (value: unknown): string => code(JSON.stringify(value).replaceAll('"', '').replaceAll(/[:,]/gu, '$& '));

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (row: readonly string[]): string => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/** The environment gets its defaults after decoding, because they depend on the profile. */
function environmentDefault([section, name, deeper]: readonly string[]): string {
  if (!Object.hasOwn(environmentWords, section!) || name === undefined || deeper !== undefined) return '';
  const [wan, lan] = (['wan', 'lan'] as const).map((profile) => {
    const words = environmentWordsOf(resolveEnvironment({ network: { profile } }, () => undefined));
    const value = (
      Schema.encodeSync(Schema.Struct(environmentWords))(words) as Record<string, Record<string, unknown>>
    )[section!]![name];
    return value === undefined ? '' : written(value);
  });
  return wan === lan ? wan! : `wan: ${wan}; lan: ${lan}`;
}

function defaultOf({ isRequired, standard, values, path }: SchemaKey): string {
  if (isRequired) return 'required';
  if (standard === undefined) return environmentDefault(path);
  return values === 'map' ? '' : written(standard);
}

function keyTables(registry: Registry): string {
  const keys = keysOf(scenarioSchema(registry).ast);
  const head = ['key', 'values', 'default', 'meaning'];
  const row = (name: string, key: SchemaKey): string[] => [name, key.values, defaultOf(key), key.description];
  const groups = [...Map.groupBy(keys, ({ path }) => path[0]!)];
  const top = groups.map(([name, group]) =>
    row(group.length > 1 ? `[${code(name)}](#${name.toLowerCase()})` : code(name), group[0]!),
  );
  const sections = groups
    .filter(([, group]) => group.length > 1)
    .map(
      ([name, [section, ...inner]]) =>
        `### ${name}\n\n${section!.description}\n\n${table(
          head,
          inner.map((key) => row(code(key.path.slice(1).join('.')), key)),
        )}`,
    );
  return [table(head, top), ...sections].join('\n\n');
}

function adversaryTable({ adversaries }: Registry): string {
  const option = ([name, value]: [string, unknown]): string =>
    written({ [name]: Schema.encodeSync(optionSchemas[name as OptionName] as LooseSchema)(value) }).replaceAll(
      /[{}]/gu,
      '',
    );
  return table(
    ['adversary', 'roles', 'tap', 'options and defaults', 'behaviour'],
    Array.from(adversaries.values(), (one) => [
      code(one.name),
      one.roles?.join(', ') ?? 'any',
      one.tap,
      Object.entries(one.reads).map(option).join(', '),
      one.about,
    ]),
  );
}

function propertyTable({ properties }: Registry): string {
  return table(
    ['property', 'protocol or role', 'checked'],
    [
      ...Array.from(properties.values(), ({ property, owner, standing }) => [
        code(`${property.kind}: ${property.name}`),
        owner,
        standing === 'invariant' ? 'automatically' : 'on request',
      ]),
      ...builtInInvariants.map(({ name }) => [name, 'all', 'automatically']),
    ],
  );
}

const endings = {
  open: 'after `for`, or never',
  for: 'after `for` (required)',
  restart: 'after `restart`, or never',
  none: 'at once',
};

export function scenarioReference(registry: Registry): string {
  const observations = [...registry.records, ...Object.entries(worldKinds)];
  const tables: Readonly<Record<string, string>> = {
    keys: keyTables(registry),
    units: table(
      ['quantity', 'units'],
      [
        ...Object.values(dimensions).map(({ form, units }) => [form, Object.keys(units).map(code).join(', ')]),
        [percentageForm, '`%`'],
      ],
    ),
    faults: table(
      ['fault', 'ends', 'names in `chaos.kinds`'],
      faultKinds().map(({ name, lasts, drawn = [] }) => [
        code(name),
        endings[lasts],
        drawn.map((one) => code(one.name)).join(', ') || 'none',
      ]),
    ),
    roles: table(
      ['role', 'protocols', 'purpose'],
      Array.from(registry.roles.values(), ({ name, protocols, about }) => [
        code(name),
        protocols.map((protocol) => protocol.name).join(', '),
        about,
      ]),
    ),
    adversaries: adversaryTable(registry),
    properties: propertyTable(registry),
    measures: table(
      ['measure', 'observation', 'meaning'],
      Array.from(registry.measures.values(), ({ name, kind, about }) => [code(name), code(kind), about]),
    ),
    observations: table(
      ['observation', 'meaning'],
      observations.map(([kind, about]) => [code(kind), about]),
    ),
  };
  return readFileSync(new URL('scenarios.template', import.meta.url), 'utf8').replaceAll(
    /^\{\{(\w+)\}\}$/gmu,
    (_, name: string) => present(tables[name], `the table ${name}`),
  );
}
