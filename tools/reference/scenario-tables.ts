/** The tables of the scenario reference, from the schema and the registry. */
import * as Schema from 'effect/Schema';
import type { AdversaryDefinition } from '../../src/authoring/actors/adversaries/define.ts';
import { optionSchemas, type OptionName } from '../../src/authoring/actors/adversaries/options.ts';
import { faultKinds } from '../../src/faults/registry.ts';
import { builtInInvariants } from '../../src/judge/built-in-invariants.ts';
import { dimensions, percentageForm } from '../../src/kernel/text/units.ts';
import { worldKinds } from '../../src/kernel/verdicts/world-kinds.ts';
import { environmentWords, environmentWordsOf, resolveEnvironment } from '../../src/scenario/environment.ts';
import { readyProperties } from '../../src/scenario/properties/ready-properties.ts';
import type { Registry } from '../../src/scenario/registry.ts';
import type { LooseSchema } from '../../src/scenario/words.ts';
import { blocks, code, table } from './markdown.ts';
import type { SchemaKey } from './schema-keys.ts';
import { nameInSection } from './shared-keys.ts';

const written = (value: unknown): string => code(JSON.stringify(value).replaceAll('"', '').replaceAll(/[:,]/gu, '$& '));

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

/** Names the keys. A map stands for the keys under it, if all of those are among the keys. */
function nameKeys(keys: readonly SchemaKey[], section: readonly SchemaKey[]): string {
  const isUnder = (key: SchemaKey, map: SchemaKey): boolean => nameInSection(key).startsWith(`${nameInSection(map)}.`);
  const wholeMaps = keys.filter((map) => {
    const inner = section.filter((key) => isUnder(key, map));
    return inner.length > 0 && inner.every((key) => keys.includes(key));
  });
  return keys
    .filter((key) => !wholeMaps.some((map) => isUnder(key, map)))
    .map((key) => code(wholeMaps.includes(key) ? `${nameInSection(key)}.*` : nameInSection(key)))
    .join(', ');
}

/**
 * A table of the keys at the top of a scenario, then one for each section. `linkToHome` returns a link for a key that
 * another section describes, and such a key is only named.
 */
export function keyTables(keys: readonly SchemaKey[], linkToHome: (key: SchemaKey) => string | undefined): string {
  const head = ['key', 'values', 'default', 'meaning'];
  const row = (name: string, key: SchemaKey): string[] => [name, key.values, defaultOf(key), key.description];
  const groups = [...Map.groupBy(keys, ({ path }) => path[0]!)];
  const top = groups.map(([name, group]) =>
    row(group.length > 1 ? `[${code(name)}](#${name.toLowerCase()})` : code(name), group[0]!),
  );
  const sections = groups.map(([name, [section, ...inner]]) => {
    if (inner.length === 0) return '';
    const byHome = Map.groupBy(inner, linkToHome);
    const rows = (byHome.get(undefined) ?? []).map((key) => row(code(nameInSection(key)), key));
    const links = [...byHome]
      .filter(([link]) => link !== undefined)
      .map(([link, shared]) => `These keys are the same as under ${link}: ${nameKeys(shared, inner)}.`);
    return blocks(`### ${name}`, section!.description, ...links, table(head, rows));
  });
  // Such rows would only repeat the beginnings of their sections.
  const hasOnlySections = groups.every(
    ([, group]) => group.length > 1 && group[0]!.values === 'map' && defaultOf(group[0]!) === '',
  );
  const contents = top.length > 1 ? `The sections are ${top.map(([link]) => link).join(', ')}.` : '';
  return blocks(hasOnlySections ? contents : table(head, top), ...sections);
}

function adversaryOption([name, value]: [string, unknown]): string {
  const encoded = Schema.encodeSync(optionSchemas[name as OptionName] as LooseSchema)(value);
  return written({ [name]: encoded }).replaceAll(/[{}]/gu, '');
}

/** A role may adapt an adversary only to say why it cannot be used. Such a form is not listed. */
function listUsableAdversaries({ adversaries, roles }: Registry): AdversaryDefinition[] {
  const adapted = [...roles.values()].flatMap(({ adaptedAdversaries = [] }) => adaptedAdversaries);
  return [...adversaries.values()].filter(
    (adversary) => adapted.every(({ name }) => name !== adversary.name) || adversary.refuses?.({}) === undefined,
  );
}

/** A list of things that scenarios can name. The first cell of a row is the name. */
export interface Listing {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: (registry: Registry) => string[][];
  /** How a page refers to a row that another page prints. The default is the row's name. */
  readonly nameInLinks?: (row: readonly string[]) => string;
  /** How a page prints its rows. The default is a table. */
  readonly print?: (rows: readonly (readonly string[])[]) => string;
}

export const printRows = ({ head, print }: Listing, rows: readonly (readonly string[])[]): string =>
  print?.(rows) ?? table(head, rows);

/** For each protocol or role, a list of its invariants and one of its other expectations. */
function listExpectations(rows: readonly (readonly string[])[]): string {
  const lists = [...Map.groupBy(rows, ([, owner]) => owner!)].flatMap(([owner, ofOwner]) =>
    [...Map.groupBy(ofOwner, ([, , checked]) => checked!)]
      .toSorted(([one], [other]) => one.localeCompare(other, 'en'))
      .flatMap(([checked, group], index) => {
        const checker = owner === 'all' ? 'Orrery' : `The ${owner}`;
        const items = group.map(([name]) => `- ${name}`).toSorted();
        return [`${index === 0 ? checker : 'It'} checks these ${checked}:`, items.join('\n')];
      }),
  );
  return blocks(...lists);
}

export const listings: readonly Listing[] = [
  {
    title: 'Roles',
    head: ['role', 'protocols', 'purpose'],
    rows: ({ roles }) =>
      Array.from(roles.values(), ({ name, protocols, about }) => [
        code(name),
        protocols.map((protocol) => protocol.name).join(', '),
        about,
      ]),
  },
  {
    title: 'Adversaries',
    head: ['adversary', 'roles', 'tap', 'options and defaults', 'behaviour'],
    rows: (registry) =>
      listUsableAdversaries(registry).map(({ name, roles, tap, reads, alsoReads = [], about }) => [
        code(name),
        roles?.join(', ') ?? 'any',
        tap,
        [...Object.entries(reads).map(adversaryOption), ...alsoReads.filter((key) => !(key in reads)).map(code)].join(
          ', ',
        ),
        about,
      ]),
  },
  {
    title: 'Expectations',
    head: ['expectation', 'protocol or role', 'checked'],
    nameInLinks: ([, owner]) => `those of the ${owner}`,
    print: listExpectations,
    rows: ({ properties }) => [
      ...Array.from(properties.values(), ({ property, owner, standing }) => [
        code(`${property.kind}: ${property.name}`),
        owner,
        standing === 'invariant' ? 'automatically' : 'on request',
      ]),
      ...readyProperties.map(({ kind, phrase }) => [code(`${kind}: ${phrase}`), 'all', 'on request']),
      ...builtInInvariants.map(({ name }) => [name, 'all', 'automatically']),
    ],
  },
  {
    title: 'Measures',
    head: ['measure', 'observation', 'meaning'],
    rows: ({ measures }) => Array.from(measures.values(), ({ name, kind, about }) => [code(name), code(kind), about]),
  },
  {
    title: 'Observations',
    head: ['observation', 'meaning'],
    rows: ({ records }) => [...records, ...Object.entries(worldKinds)].map(([kind, about]) => [code(kind), about]),
  },
];

export function unitTable(): string {
  const rows = Object.values(dimensions).map(({ form, units }) => [form, Object.keys(units).map(code).join(', ')]);
  return table(['quantity', 'units'], [...rows, [percentageForm, '`%`']]);
}

const endings = {
  open: 'after `for`, or never',
  for: 'after `for` (required)',
  restart: 'after `restart`, or never',
  none: 'at once',
};

export function faultTable(): string {
  const rows = faultKinds().map(({ name, lasts, drawn = [] }) => [
    code(name),
    endings[lasts],
    drawn.map((kind) => code(kind.name)).join(', ') || 'none',
  ]);
  return table(['fault', 'ends', 'names in `chaos.kinds`'], rows);
}
