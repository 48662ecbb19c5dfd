/**
 * Generates the scenario reference: docs/reference/scenarios.md for the framework, and the end of each system's page.
 *
 * What several systems share stands on one page, and the others name it and link there. That holds for a section of
 * keys, for a single key, and for a row of a list.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { SystemDefinition } from '../../src/authoring/actors/system.ts';
import { present } from '../../src/kernel/assert.ts';
import { createRegistry, type Registry } from '../../src/scenario/registry.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { blocks, code, table } from './markdown.ts';
import { faultTable, keyTables, listings, printRows, unitTable, type Listing } from './scenario-tables.ts';
import { keysOf, type SchemaKey } from './schema-keys.ts';
import { findSharedKeys, type SharedKeys } from './shared-keys.ts';
import { readText, replaceGeneratedPart } from './written-text.ts';

interface SystemEntry {
  readonly system: SystemDefinition;
  /** The keys that it adds at the top of a scenario. */
  readonly sections: readonly string[];
  /** The rows that it adds to each list. */
  readonly rows: ReadonlyMap<Listing, readonly string[][]>;
}

interface Catalogue {
  readonly framework: Registry;
  readonly entries: readonly SystemEntry[];
  readonly keys: readonly SchemaKey[];
  readonly sharedKeys: SharedKeys;
  /** The protocol of each observation that events.md describes, by the name that its row would have. */
  readonly events: ReadonlyMap<string, string>;
}

/** Other systems build on these, so a reader looks for a shared row on their pages first. */
const baseSystems = ['learning', 'chain'];

const keysIn = (registry: Registry): readonly SchemaKey[] => keysOf(scenarioSchema(registry).ast);
const sectionsIn = (registry: Registry): Set<string> => new Set(keysIn(registry).map(({ path }) => path[0]!));

/** The keys of a scenario, where a link replaces the names of all measures and adversaries, which have their lists. */
export function listPrintedKeys(registry: Registry): SchemaKey[] {
  const keys = keysIn(registry);
  const bounds = keys.filter(
    ({ path }) => path.slice(0, -1).join('.') === 'expect.atEnd' && registry.measures.has(path[2]!),
  );
  return keys.flatMap((key) => {
    if (key === bounds[0]) {
      return { ...key, path: ['expect', 'atEnd', 'MEASURE'], description: 'The bound of this [measure](#measures).' };
    }
    if (key.path.join('.') === 'wrap.ROLE.as') {
      return { ...key, values: key.values.replaceAll(/(?:`[^`]+`, )*`[^`]+`/gu, '[adversary](#adversaries)') };
    }
    return bounds.includes(key) ? [] : key;
  });
}

/** The page of a system, or that of the framework. */
const pathOf = (system: string | undefined): string =>
  system === undefined ? 'docs/reference/scenarios.md' : `docs/reference/systems/${system}.md`;

/** Texts by their paths from the root. */
export function scenarioPages(systems: readonly SystemDefinition[]): Map<string, string> {
  const framework = createRegistry([]);
  const general = sectionsIn(framework);
  const entries = systems.map((system) => {
    const registry = createRegistry([system]);
    const sections = [...sectionsIn(registry)].filter((name) => !general.has(name));
    const rows = new Map(listings.map((listing) => [listing, addedRows(listing, registry, framework)]));
    return { system, sections, rows };
  });
  const keys = listPrintedKeys(createRegistry(systems));
  const catalogue = { framework, entries, keys, sharedKeys: findSharedKeys(keys), events: listEvents() };
  const pages = new Map([[pathOf(undefined), frameworkPage(catalogue)]]);
  for (const entry of entries) {
    pages.set(pathOf(entry.system.name), systemPage(catalogue, entry));
  }
  return pages;
}

/** `npm run freeze` writes the page, so a new event has its row on the page of its system until it is frozen. */
function listEvents(): Map<string, string> {
  const sections = readText('docs/reference/events.md').split(/^## /mu).slice(1);
  const events = sections.flatMap((section) => {
    const protocol = section.split('\n')[0]!;
    return Array.from(section.matchAll(/(?<=^\| )`[^`]+`/gmu), ([name]) => [name, protocol] as const);
  });
  return new Map(events);
}

function addedRows({ rows }: Listing, registry: Registry, framework: Registry): string[][] {
  const general = new Set(rows(framework).map(([name]) => name));
  return rows(registry).filter(([name]) => !general.has(name));
}

/** The system whose page prints a row, and the row with the roles of all systems that share it. */
function placeRow({ entries }: Catalogue, listing: Listing, row: readonly string[]): { home: string; cells: string[] } {
  const rolesColumn = listing.head.indexOf('roles');
  const isSame = (other: readonly string[]): boolean =>
    other.every((cell, column) => column === rolesColumn || cell === row[column]);
  const copies = entries.flatMap(({ system, rows }) =>
    rows
      .get(listing)!
      .filter(isSame)
      .map((cells) => ({ name: system.name, cells })),
  );
  const roles = new Set(copies.flatMap(({ cells }) => cells[rolesColumn]?.split(', ') ?? []));
  return {
    home: baseSystems.find((base) => copies.some(({ name }) => name === base)) ?? copies[0]!.name,
    cells: row.map((cell, column) => (column === rolesColumn ? [...roles].join(', ') : cell)),
  };
}

/** A system's part of a list: a table of the rows that its page prints, and links to the others. */
function listOf(catalogue: Catalogue, { system, rows }: SystemEntry, listing: Listing): string {
  const byCatalogue = Map.groupBy(rows.get(listing)!, ([name]) =>
    listing.title === 'Observations' ? catalogue.events.get(name!) : undefined,
  );
  const linksToEvents = [...byCatalogue.keys()]
    .filter((protocol) => protocol !== undefined)
    .map(
      (protocol) =>
        `[Events](../events.md#${protocol}) lists the observations of the protocol ${protocol}, with their fields.`,
    );
  const placed = (byCatalogue.get(undefined) ?? []).map((row) => placeRow(catalogue, listing, row));
  const rowsAt = (place: string): string[][] => placed.filter(({ home }) => home === place).map(({ cells }) => cells);
  const subject = listing.title.toLowerCase();
  const links = [...new Set(placed.map(({ home }) => home))]
    .filter((home) => home !== system.name)
    .map((home) => {
      const names = new Set(rowsAt(home).map(listing.nameInLinks ?? (([name]) => name!)));
      return `The system shares these with [${home}](${home}.md#${subject}): ${[...names].join(', ')}.`;
    });
  return blocks(printRows(listing, rowsAt(system.name)), ...links, ...linksToEvents);
}

/** The system whose page has a section; undefined for the framework. */
function homeOf({ entries }: Catalogue, section: string): string | undefined {
  return entries.find(({ sections }) => sections.includes(section))?.system.name;
}

function keysAt(catalogue: Catalogue, home: string | undefined): string {
  const keys = catalogue.keys.filter(({ path }) => homeOf(catalogue, path[0]!) === home);
  return keyTables(keys, (key) => {
    const section = catalogue.sharedKeys.get(key);
    if (section === undefined) return undefined;
    const page = posix.relative(posix.dirname(pathOf(home)), pathOf(homeOf(catalogue, section)));
    return `[${code(section)}](${page}#${section.toLowerCase()})`;
  });
}

function frameworkPage(catalogue: Catalogue): string {
  const systemRows = catalogue.entries.map(({ system, sections }) => [
    `[${system.name}](systems/${system.name}.md)`,
    system.roles.map(({ name }) => code(name)).join(', '),
    sections.map(code).join(', '),
  ]);
  const tables: Readonly<Record<string, string>> = {
    systems: table(['system', 'roles', 'sections'], systemRows),
    keys: keysAt(catalogue, undefined),
    units: unitTable(),
    faults: faultTable(),
    ...Object.fromEntries(
      listings.map((listing) => [listing.title.toLowerCase(), printRows(listing, listing.rows(catalogue.framework))]),
    ),
  };
  const template = readFileSync(new URL('scenarios.template', import.meta.url), 'utf8');
  return template.replaceAll(/^\{\{(\w+)\}\}$/gmu, (_, name: string) => present(tables[name], `the table ${name}`));
}

function systemPage(catalogue: Catalogue, entry: SystemEntry): string {
  const { system, sections } = entry;
  const borrowed = sections
    .filter((section) => homeOf(catalogue, section) !== system.name)
    .map((section) => `[${code(section)}](${homeOf(catalogue, section)}.md#keys)`);
  const keys = blocks(
    borrowed.length > 0 ? `It also reads ${borrowed.join(', ')}.` : '',
    keysAt(catalogue, system.name),
  );
  const lists = listings.map((listing) => ({ title: listing.title, text: listOf(catalogue, entry, listing) }));
  const parts = [{ title: 'Keys', text: keys }, ...lists].filter(({ text }) => text !== '');
  const contents = parts.map(({ title }) => `[${title}](#${title.toLowerCase()})`).join(' · ');
  return replaceGeneratedPart(pathOf(system.name), `# Reference: ${system.name}`, [
    '## In a scenario',
    `${system.about}\nThe [general reference](../scenarios.md) has the keys of every scenario, and explains these lists.`,
    contents,
    ...parts.flatMap(({ title, text }) => [`## ${title}`, text]),
  ]);
}
