/**
 * Derives source files from the registry, src/actors/systems.ts, and from the folders of the systems.
 *
 * One module cannot serve all readers: `systems` is a synchronous list, a command loads only the roles of its scenario,
 * `--help` loads none, and a browser bundle must reach no verb.
 *
 * The system `name` has these files in src:
 * - actors/name/system.ts exports `name`, its SystemDefinition.
 * - actors/name/outline.ts exports `nameOutline`, its SystemOutline.
 * - actors/name/provenance.ts exports `provenance`, if its deployed nodes keep a model.
 * - protocols/name/ledger-module.ts, if it extends the ledger; ledger-lists.ts lists those.
 * - each commands.ts or command.ts below apps/name exports `verbs`.
 * - apps/name/services.ts and browser.ts export `services`, if it has any in Node or in a web page (scenario/services).
 */
import { existsSync, globSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { SystemDefinition } from '../../src/authoring/actors/system.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const notice =
  '// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.';

/** The text of each derived file, by its path from the root. */
export async function systemLists(systems: readonly SystemDefinition[]): Promise<Map<string, string>> {
  return new Map([
    ['src/scenario/systems-on-demand.ts', await onDemandSource(systems)],
    ['src/cli/system-verbs.ts', await verbsSource(systems)],
    ['src/scenario/system-services.ts', await servicesSource(systems, inNode)],
    ['src/browser/system-services.ts', await servicesSource(systems, inBrowser)],
  ]);
}

/** `token-ring` → `tokenRing` */
export const identifierOf = (name: string): string =>
  name.replaceAll(/-(.)/gu, (_, letter: string) => letter.toUpperCase());

export const linesOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** Paths from src, sorted. */
export const filesLike = (pattern: string): string[] =>
  globSync(pattern, { cwd: join(root, 'src') })
    .map((path) => path.replaceAll(sep, '/'))
    .toSorted();

async function exportOf(path: string, name: string): Promise<object> {
  const file = join(root, path);
  if (!existsSync(file)) throw new Error(`${path} is missing. Add it, and export \`${name}\` from it.`);
  const exported: Record<string, object | undefined> = await import(pathToFileURL(file).href);
  const value = exported[name];
  if (value === undefined) throw new Error(`${path} must export \`${name}\`.`);
  return value;
}

async function entryOf({ name, roles }: SystemDefinition): Promise<string> {
  const identifier = identifierOf(name);
  await exportOf(`src/actors/${name}/system.ts`, identifier);
  await exportOf(`src/actors/${name}/outline.ts`, `${identifier}Outline`);
  return `  {
    ...${identifier}Outline,
    roles: [],
    roleNames: [${roles.map((role) => `'${role.name}'`).join(', ')}],
    load: async () => (await import('../actors/${name}/system.ts')).${identifier},
  },`;
}

async function provenanceRowsOf({ name }: SystemDefinition): Promise<string[]> {
  const path = `actors/${name}/provenance.ts`;
  if (!existsSync(join(root, 'src', path))) return [];
  const roles = Object.keys(await exportOf(`src/${path}`, 'provenance'));
  return roles.map((role) => `  ['${role}', () => import('../${path}')],`);
}

async function onDemandSource(systems: readonly SystemDefinition[]): Promise<string> {
  const imports = systems.map(
    ({ name }) => `import { ${identifierOf(name)}Outline } from '../actors/${name}/outline.ts';`,
  );
  const entries = await Promise.all(systems.map(entryOf));
  const provenanceRows = await Promise.all(systems.map(provenanceRowsOf));
  return `/** The systems before any role is loaded. needed-systems.ts loads those that a scenario names. */
${notice}
${linesOf(imports)}import type { OpenProvenance } from '../authoring/protocols/results/provenance.ts';
import type { UnloadedSystem } from './needed-systems.ts';

export const systemsOnDemand: readonly UnloadedSystem[] = [
${linesOf(entries)}];

const provenanceModules = new Map<string, () => Promise<{ provenance: Readonly<Record<string, OpenProvenance>> }>>([
${linesOf(provenanceRows.flat())}]);

/** Loads the code that compares a deployed node with its records; undefined for a role that keeps no model. */
export async function provenanceOf(role: string): Promise<OpenProvenance | undefined> {
  const loaded = await provenanceModules.get(role)?.();
  return loaded?.provenance[role];
}
`;
}

/** The files that declare verbs: those of the systems in their order, then the others. */
function commandFiles(systems: readonly SystemDefinition[]): string[] {
  const folders = [...systems.map(({ name }) => name), '*'];
  return [...new Set(folders.flatMap((folder) => filesLike(`apps/${folder}/**/command{,s}.ts`)))];
}

async function verbsSource(systems: readonly SystemDefinition[]): Promise<string> {
  const declaredIn = new Map<string, string>();
  const imports: string[] = [];
  const spreads: string[] = [];
  for (const path of commandFiles(systems)) {
    const verbs = Object.keys(await exportOf(`src/${path}`, 'verbs'));
    for (const verb of verbs) {
      const earlier = declaredIn.get(verb);
      if (earlier !== undefined) throw new Error(`${earlier} and ${path} both declare "${verb}". Rename one of them.`);
      declaredIn.set(verb, path);
    }
    if (verbs[0] === undefined) continue;
    const identifier = `${identifierOf(verbs[0].replace(' ', '-'))}Verbs`;
    imports.push(`import { verbs as ${identifier} } from '../${path}';`);
    spreads.push(`  ...${identifier},`);
  }
  return `/** The verbs that belong to a system. The command line works with any other list, the empty one included. */
${notice}
${linesOf(imports)}import type { Verbs } from '../terminal/verbs.ts';

export const systemVerbs: Verbs = {
${linesOf(spreads)}};
`;
}

const inNode = { where: 'Node', file: 'services.ts', type: 'SystemServices', typeFrom: './services.ts' };
const inBrowser = {
  where: 'a web page',
  file: 'browser.ts',
  type: 'BrowserServices',
  typeFrom: '../scenario/services.ts',
};

async function servicesSource(
  systems: readonly SystemDefinition[],
  { where, file, type, typeFrom }: typeof inNode,
): Promise<string> {
  const names = systems.map(({ name }) => name).filter((name) => existsSync(join(root, 'src/apps', name, file)));
  for (const name of names) await exportOf(`src/apps/${name}/${file}`, 'services');
  const imports = names.map((name) => `import { services as ${identifierOf(name)} } from '../apps/${name}/${file}';`);
  return `/** The services of the systems in ${where}. The framework works with any other list, the empty one included. */
${notice}
${linesOf(imports)}import type { ${type} } from '${typeFrom}';

export const systemServices: readonly ${type}[] = [
${linesOf(names.map((name) => `  ${identifierOf(name)},`))}];
`;
}
