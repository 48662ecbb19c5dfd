/**
 * The other versions of a scenario's roles, which the fault `upgrade` names by their files.
 *
 * A version has a title such as `store@./store-v2.ts`, under which it is one more entry of `roles`. It is therefore
 * stored with a run, and is part of its identity, like any role file. A version's options form a separate section, so
 * that each version has its own defaults.
 */
import * as AST from 'effect/SchemaAST';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { isMemberKind } from '../../faults/registry.ts';
import { taskNameOf } from '../../host/task-runner.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { isModulePath, readTitle, roleTitleOf } from '../../kernel/user-code/modules.ts';
import type { KeyPath } from '../problems.ts';
import { pathOfRole } from '../programs/program-roles.ts';
import type { DecodedProgram } from '../programs/program-words.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { nodeAt, plainValue, type SourceEntry, type SourceNode } from '../text/source.ts';
import { ownAdversary, ownMeasure, ownSection, ownTask } from './own-parts.ts';

export interface VersionFile {
  readonly title: string;
  /** The path relative to the scenario file. */
  readonly path: string;
  /** The key path at which the scenario names the file. */
  readonly keys: KeyPath;
}

const entriesOf = (node: SourceNode | undefined): ReadonlyMap<string, SourceEntry> =>
  node?.kind === 'map' ? node.entries : new Map();

const textOf = (node: SourceNode | undefined): string => (node?.kind === 'scalar' ? String(node.value) : '');

/** The settings of a role that is a program. Another version of such a role is a program with the same options. */
const programIn = (node: SourceNode | undefined): DecodedProgram | undefined =>
  node?.kind === 'map' && node.entries.has('program')
    ? { ...(plainValue(node) as object), program: textOf(nodeAt(node, ['program'])) }
    : undefined;

/**
 * The versions that a scenario names, in the order of their titles. They must be loaded before the scenario can be
 * decoded.
 */
export function versionFilesIn(root: SourceNode): VersionFile[] {
  const files = new Map<string, VersionFile>();
  const faults = nodeAt(root, ['faults']);
  const possibleUpgrades = faults?.kind === 'list' && isMemberKind('upgrade') ? faults.items : [];
  for (const [index, fault] of possibleUpgrades.entries()) {
    const path = textOf(nodeAt(fault, ['upgrade', 'to']));
    if (!isModulePath(path)) continue;
    for (const name of rolesSelected(nodeAt(fault, ['upgrade', 'nodes']), root)) {
      const title = roleTitleOf({ name, versionFile: path });
      const firstProgram = programIn(nodeAt(root, ['roles', name]));
      const version = firstProgram === undefined ? path : pathOfRole({ ...firstProgram, program: path });
      files.set(title, { title, path: version, keys: ['faults', index, 'upgrade', 'to'] });
    }
  }
  for (const [title, { node }] of entriesOf(nodeAt(root, ['roles']))) {
    if (readTitle(title) === undefined) continue;
    files.set(title, { title, path: pathOfRole(programIn(node) ?? textOf(node)), keys: ['roles', title] });
  }
  return [...files.keys()].sort().map((title) => files.get(title)!);
}

/** The roles whose nodes a selector can mean. */
function rolesSelected(selector: SourceNode | undefined, root: SourceNode): string[] {
  const counts = [...entriesOf(nodeAt(root, ['nodes']))];
  const roles = counts.filter(([, { node }]) => plainValue(node) !== 0).map(([role]) => role);
  const keys = entriesOf(selector);
  if (textOf(selector) === 'all' || keys.has('region')) return roles;
  const ids = [keys.get('id'), keys.get('ids')].flatMap((entry) => (entry ? plainValue(entry.node) : []));
  const namedRoles = new Set(ids.map((id) => parseNodeId(String(id))?.role));
  return roles.filter((role) => keys.has(role) || namedRoles.has(role));
}

/** The first version of a role, followed by its other versions. */
export function versionsOf({ roles, versions }: Pick<Registry, 'roles' | 'versions'>, name: string): RoleDefinition[] {
  return [roles.get(name) ?? [], ...(versions?.values() ?? [])].flat().filter((role) => role.name === name);
}

const ownersIn = (role: RoleDefinition) => [role, ...role.protocols];

/** Gives a version's sections their own keys, except for the sections that it shares with the first version. */
function withOwnSections(role: RoleDefinition, firstVersion: RoleDefinition): RoleDefinition {
  const shared = new Set(ownersIn(firstVersion).map(({ section }) => section));
  const renamed = <Owner extends { readonly section?: SectionDefinition }>(owner: Owner): Owner => {
    const { section } = owner;
    if (section === undefined || shared.has(section) || readTitle(section.key) !== undefined) return owner;
    const key = roleTitleOf({ name: section.key, versionFile: role.versionFile });
    return { ...owner, section: { ...section, key, configures: section.key } };
  };
  return { ...renamed(role), protocols: role.protocols.map(renamed) };
}

/**
 * Adds the definitions of role versions to a registry. A property or measure judges a whole run, so a later version's
 * property replaces an earlier property of the same name. Only the later code can know the observations of both
 * versions.
 */
export function withVersions(registry: Registry, versions: readonly RoleDefinition[]): Registry {
  if (versions.length === 0) return registry;
  const joined = {
    versions: new Map<string, RoleDefinition>(),
    protocols: new Map(registry.protocols),
    sections: new Map(registry.sections),
    properties: new Map(registry.properties),
    measures: new Map(registry.measures),
    records: new Map(registry.records),
    tasks: new Map(registry.tasks),
    adversaries: new Map(registry.adversaries),
  };
  for (const version of versions) {
    const owner = roleTitleOf(version);
    for (const task of version.tasks) {
      const name = taskNameOf(owner, task.name);
      if (registry.tasks.get(task.name) !== task) joined.tasks.set(name, ownTask({ ...task, name }));
    }
    const firstVersion = registry.roles.get(version.name);
    if (firstVersion === undefined) continue;
    const role = withOwnSections(version, firstVersion);
    joined.versions.set(owner, role);
    for (const adversary of role.adversaries ?? []) {
      if (!joined.adversaries.has(adversary.name)) joined.adversaries.set(adversary.name, ownAdversary(adversary));
    }
    for (const protocol of role.protocols.filter(
      (ownProtocol) => registry.protocols.get(ownProtocol.name) !== ownProtocol,
    )) {
      joined.protocols.set(roleTitleOf({ name: protocol.name, versionFile: role.versionFile }), protocol);
    }
    const firstDefinitions = new Set(
      ownersIn(firstVersion).flatMap((definer) => [definer.invariants, definer.phrases, definer.measures].flat()),
    );
    for (const { section, records = {}, invariants = [], phrases = [], measures = [] } of ownersIn(role)) {
      if (section && !joined.sections.has(section.key)) joined.sections.set(section.key, ownSection(section));
      for (const [kind, about] of Object.entries(records)) joined.records.set(kind, about);
      for (const measure of measures.filter((candidate) => !firstDefinitions.has(candidate))) {
        joined.measures.set(measure.name, ownMeasure(measure));
      }
      for (const property of [...invariants, ...phrases].filter((candidate) => !firstDefinitions.has(candidate))) {
        const standing = invariants.includes(property) ? 'invariant' : 'phrase';
        joined.properties.set(property.name, { property, standing, owner });
      }
    }
  }
  return { ...registry, ...joined };
}

/**
 * Notes that say which version's property judges the run, if several versions define different properties with one
 * name.
 */
export function notesOnVersions({ roles, versions, properties }: Registry): string[] {
  if (versions === undefined) return [];
  const owners = [...roles.values(), ...versions.values()].flatMap(ownersIn);
  const all = owners.flatMap(({ invariants = [], phrases = [] }) => [...invariants, ...phrases]);
  return [...properties]
    .filter(([name, { property }]) => all.some((other) => other.name === name && other !== property))
    .map(([name, { owner }]) => `Several versions define "${name}". That of ${owner} judges the whole run.`);
}

function acceptsOption(section: SectionDefinition | undefined, option: string): boolean {
  if (section === undefined) return false;
  const ast = AST.toEncoded(section.schema.ast);
  return !AST.isObjects(ast) || ast.propertySignatures.some(({ name }) => name === option);
}

/**
 * Adds a section for each version that has none in the scenario. It gets the options that are written under the role's
 * plain name, as far as that version accepts them. Options that only later versions accept are removed from the plain
 * section.
 */
export function withOptionsOfVersions(root: SourceNode, { sections, versions }: Registry): SourceNode {
  if (versions === undefined || root.kind !== 'map') return root;
  const entries = new Map(root.entries);
  for (const [key, entry] of root.entries) {
    const versionSections = [...sections.values()].filter(
      (section) => readTitle(section.key)?.name === key && !entries.has(section.key),
    );
    const { node } = entry;
    if (versionSections.length === 0 || node.kind !== 'map') continue;
    const entryKeeping = (isKept: (option: string) => boolean): SourceEntry => ({
      ...entry,
      node: { ...node, entries: new Map([...node.entries].filter(([option]) => isKept(option))) },
    });
    // An option that no version accepts is passed on, so that decoding reports it.
    const isUnknown = (option: string): boolean =>
      ![sections.get(key), ...versionSections].some((section) => acceptsOption(section, option));
    for (const versionSection of versionSections) {
      const inherited = entryKeeping((option) => acceptsOption(versionSection, option) || isUnknown(option));
      entries.set(versionSection.key, inherited);
    }
    const rest = entryKeeping((option) => acceptsOption(sections.get(key), option));
    if (entriesOf(rest.node).size === 0) entries.delete(key);
    else entries.set(key, rest);
  }
  return { ...root, entries };
}

/** Why a version cannot be run, as the end of a sentence about its file. */
export function wrongWithVersion(title: string, { roles, versions }: Registry): string | undefined {
  const version = versions?.get(title);
  if (version === undefined) return 'is not loaded: an upgrade needs role files, and a role of the scenario';
  const concludes = version.concludes === true;
  const firstVersionConcludes = roles.get(version.name)?.concludes === true;
  if (concludes === firstVersionConcludes) return undefined;
  return `differs in \`concludes\` from the first version of ${version.name}: give both the same`;
}

/**
 * The user's code files: role files, their other versions, and then the modules that sections name. A run's stored
 * scenario gives the path of its copy of a module under `roles`.
 */
export function codeFiles(
  written: Readonly<Record<string, string | DecodedProgram>>,
  versions: readonly (readonly [title: string, path: string])[],
  sections: ResolvedScenario['sections'],
  registry: Registry,
  otherModules: readonly string[],
): ResolvedScenario['roles'] {
  const modules = Object.entries(sections).flatMap(
    ([key, section]) => registry.sections.get(key)?.modules?.(section) ?? [],
  );
  const listed = Object.fromEntries(Object.entries(written).map(([name, words]) => [name, pathOfRole(words)]));
  const programProperties = Object.values(written).flatMap((words) =>
    typeof words === 'string' ? [] : (words.properties ?? []),
  );
  const roles = Object.entries(listed).filter(([name]) => !isModulePath(name));
  return Object.fromEntries([
    ...roles,
    ...versions,
    ...[...modules, ...otherModules, ...programProperties]
      .filter(isModulePath)
      .sort()
      .map((path) => [path, listed[path] ?? path] as const),
  ]);
}
