/** Imports the files of code that a scenario names, and makes the registry of their roles. */
import { dirname, relative, resolve, sep } from 'node:path';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { present } from '../kernel/assert.ts';
import { consentDateFileName, consentDateIn } from '../kernel/consent-date.ts';
import { isModulePath, type OwnModule } from '../kernel/user-code/modules.ts';
import { isProgramFile } from '../kernel/user-code/programs.ts';
import { recordingName } from '../simulator/playback/recording.ts';
import { isPublishedFile, isShipped } from './data/data-sources.ts';
import type { LoadRequest } from './load.ts';
import type { KeyPath, Problem } from './problems.ts';
import { fileOfRole, pathOfRole, programAt, isProgramPath } from './programs/program-roles.ts';
import { problemsOfPrograms, replacedPrograms, type DecodedProgram } from './programs/program-words.ts';
import { currentProgram } from './programs/stored-programs.ts';
import { unknownKindsOf, type KindsKnown } from './properties/observation-kinds.ts';
import { type Refused, refused } from './read-text.ts';
import { findAdversaryOfWrap, RegistryClash, createRegistry, printedKindsIn, type Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';
import { importModules, importRole, ownRolesOf, textsOfRoles } from './roles/role-files.ts';
import { versionFilesIn } from './roles/role-versions.ts';
import { storedRolesAt, unchangedOriginal } from './roles/stored-roles.ts';
import { nodeAt, placeOf, plainValue, positionOf, type SourceNode } from './text/source.ts';

type RolesLoaded = { readonly kind: 'loaded'; readonly roles: readonly RoleDefinition[] } | Refused;

/** Loaded only for a scenario with a file of properties, or with a property over states. */
export const propertyCode = () => import('./properties/property-files.ts');

/** The role of a file or program, or what is wrong with it, as the end of a sentence. */
async function importUnlessRefused(
  written: string,
  name: string,
  { file, refuseCode }: LoadRequest,
  modules?: ReadonlyMap<string, OwnModule>,
): Promise<RoleDefinition | string> {
  const path = resolve(dirname(file), written);
  if (!isProgramPath(path)) return refuseCode?.(path) ?? importRole(path, name, modules);

  // Reading a program does not start it, and shows whether its stored bundle is that of the project.
  const role = await importRole(path, name, modules);
  return typeof role === 'string' ? role : (refuseCode?.(path) ?? role);
}

/**
 * Imports the files under `roles`, except for the roles in `given`. Their shape is checked here, and their meaning by
 * the registry.
 */
export async function loadRoles(
  root: SourceNode,
  request: LoadRequest,
  given: ReadonlySet<string>,
): Promise<RolesLoaded> {
  const listed = nodeAt(root, ['roles']);
  if (listed?.kind !== 'map') return { kind: 'loaded', roles: [] };
  const problems = [...problemsOfPrograms(root), ...replacedPrograms(root, given)];
  if (problems.length > 0) return { kind: 'refused', problems };
  const roles: RoleDefinition[] = [];
  const modules = new Map<string, OwnModule>();
  for (const [name, { node }] of listed.entries) {
    const place = placeOf(root, ['roles', name]);
    const words = plainValue(node) as string | DecodedProgram | null;
    const file = typeof words === 'string' ? words : words?.program;
    if (typeof file !== 'string') {
      return refused(place.at, place.path, 'expected the path of a role file, or { program: PATH }');
    }
    if (given.has(name) || isModulePath(name)) continue;
    const propertiesNode = nodeAt(root, ['roles', name, 'properties']);
    const wrong =
      propertiesNode &&
      (await (await propertyCode()).importProperties(String(plainValue(propertiesNode)), root, request, modules));
    if (wrong !== undefined) {
      return { kind: 'refused', problems: [{ ...placeOf(root, ['roles', name, 'properties']), message: wrong }] };
    }
    const imported = await importUnlessRefused(pathOfRole(words!), name, request, modules);
    if (typeof imported === 'string') return refused(place.at, place.path, `${file} ${imported}`);
    if (imported.name !== name) {
      return refused(place.at, place.path, `${file} defines the role "${imported.name}", not "${name}"`);
    }
    roles.push(imported);
  }
  return { kind: 'loaded', roles };
}

/** Imports the roles that upgrades name. */
export async function loadVersions(root: SourceNode, request: LoadRequest): Promise<RolesLoaded> {
  const roles: RoleDefinition[] = [];
  for (const { title, path, keys } of versionFilesIn(root)) {
    const place = placeOf(root, keys);
    const refusal = request.refuseModule?.(path);
    if (refusal !== undefined) return refused(place.at, place.path, refusal);
    const imported = await importUnlessRefused(path, title, request);
    if (typeof imported === 'string') return refused(place.at, place.path, `${fileOfRole(path)} ${imported}`);
    roles.push(imported);
  }
  return { kind: 'loaded', roles };
}

/**
 * Imports the modules that sections and `wrap` name. A section checks the exports of its modules when it is prepared.
 */
export async function loadModules(
  scenario: ResolvedScenario,
  registry: Registry,
  root: SourceNode,
  { file, refuseModule, refuseCode }: LoadRequest,
): Promise<Refused | undefined> {
  const refusedAt = (name: string, message: string): Refused => ({
    kind: 'refused',
    problems: [{ ...placeOf(root, pathOfText(root, name) ?? []), message }],
  });
  for (const [name, written] of Object.entries(scenario.roles)) {
    const refusal = isModulePath(name) ? refuseModule?.(written) : undefined;
    if (refusal !== undefined) return refusedAt(name, refusal);
    const wrong = isProgramPath(written) ? undefined : refuseCode?.(resolve(dirname(file), written));
    if (wrong !== undefined) return refusedAt(name, `${written} ${wrong}`);
  }
  const failed = await importModules(ownRolesOf(scenario, file), registry.modules);
  if (failed !== undefined) return refusedAt(failed.name, `${scenario.roles[failed.name]} ${failed.wrong}`);

  for (const wrap of scenario.wrap.filter(({ as }) => isModulePath(as))) {
    const refusal = findAdversaryOfWrap(registry, scenario, wrap)?.refuses?.(scenario.sections);
    if (refusal !== undefined) return refusedAt(wrap.as, refusal);
  }
  return undefined;
}

/** The path of the first key whose value is `text`. */
function pathOfText(node: SourceNode, text: string): KeyPath | undefined {
  if (node.kind !== 'map') return node.kind === 'scalar' && node.value === text ? [] : undefined;
  for (const [key, entry] of node.entries) {
    const below = pathOfText(entry.node, text);
    if (below !== undefined) return [key, ...below];
  }
  return undefined;
}

/**
 * Finds the observation kinds by which a run would be judged, but which can never occur. Certain mistakes become
 * problems, and possible mistakes become notes.
 */
export function unknownKinds(
  { roles: files, nodes, expect }: ResolvedScenario,
  registry: Registry,
  file: string,
  root: SourceNode,
): { readonly problems: readonly Problem[]; readonly notes: readonly string[] } {
  const { roles, versions, own, records } = registry;
  const inUse = [...[...own].filter((name) => nodes[name] !== undefined), ...(versions?.keys() ?? [])];
  let texts: { readonly all: readonly string[] | undefined } | undefined;
  const known: KindsKnown = {
    declared: [...records.keys()],
    printed: printedKindsIn(registry),
    asked: new Set(expect.map((expectation) => ('phrase' in expectation ? expectation.phrase : expectation.measure))),
    // A role may record a kind that another role's property watches, so all texts are needed. Roles that a test gives
    // have no file.
    texts: () =>
      (texts ??= {
        all: inUse.some((name) => files[name] === undefined)
          ? undefined
          : textsOfRoles(Object.values(files).map((path) => resolve(dirname(file), path))),
      }).all,
  };
  const reportedMessages = new Set<string>();
  const problems: Problem[] = [];
  const notes: string[] = [];
  for (const name of inUse) {
    const path = files[name] ?? `the role ${name}`;
    const who = isProgramPath(path) ? programAt(path).properties : path;
    const role = present(roles.get(name) ?? versions?.get(name), `the role "${name}"`);
    for (const { message, nearest, isWrong } of unknownKindsOf(role, known)) {
      // Roles that speak one protocol have its properties in common.
      if (reportedMessages.has(message)) continue;
      reportedMessages.add(message);
      if (!isWrong) {
        notes.push(`${who}: ${message}, so it is never tested here.`);
        continue;
      }
      problems.push({
        ...placeOf(root, ['roles', name]),
        message: `${who}: ${message}`,
        ...(nearest === undefined ? {} : { nearest }),
      });
    }
  }
  return { problems, notes };
}

/** The registry of a scenario. A name clash between its own roles becomes a problem of the file. */
export function registryOf(
  systems: readonly SystemDefinition[],
  own: readonly RoleDefinition[],
  root: SourceNode,
): { readonly kind: 'joined'; readonly registry: Registry } | Refused {
  try {
    return { kind: 'joined', registry: createRegistry(systems, own) };
  } catch (error) {
    if (error instanceof RegistryClash) return refused(positionOf(root, ['roles']), 'roles', error.message);
    throw error;
  }
}

/**
 * The same scenario with its paths made relative to `folder`, for the scenario.resolved.yaml in that folder. These are
 * the paths of role files, of a recording, of the program's folder, and of the folder that may hold the data `files`. It
 * also states the day by which the consents in those files were judged.
 */
export function withRolesSeenFrom(
  scenario: ResolvedScenario,
  scenarioFile: string,
  folder: string,
  files: ReadonlyMap<string, Uint8Array>,
): ResolvedScenario {
  const relativeToFolder = (path: string): string => {
    const steps = relative(folder, resolve(dirname(scenarioFile), path))
      .split(sep)
      .join('/');
    return steps.startsWith('.') ? steps : `./${steps}`;
  };
  // A copy in a run folder is replaced by its unchanged original, because that is where the user will fix a bug.
  const originalOf = (path: string): string => {
    const absolute = resolve(dirname(scenarioFile), path);
    if (isProgramPath(path)) return currentProgram(absolute);
    const stored = storedRolesAt(absolute);
    return (stored === undefined ? undefined : unchangedOriginal(absolute, stored)) ?? absolute;
  };
  const { recording, dataFolder, programFolder } = scenario;
  const consentDate = consentDateIn(files);
  const ownFiles = [...files.keys()]
    .filter((name) => name !== recordingName && !isProgramFile(name) && name !== consentDateFileName)
    .filter((name) => !isPublishedFile(name) && !isShipped(name));
  return {
    ...scenario,
    roles: Object.fromEntries(
      Object.entries(scenario.roles).map(([name, path]) => [name, relativeToFolder(originalOf(path))]),
    ),
    ...(consentDate !== undefined && { consentDate }),
    ...(recording === undefined ? {} : { recording: relativeToFolder(recording) }),
    ...(dataFolder === undefined && ownFiles.length === 0 ? {} : { dataFolder: relativeToFolder(dataFolder ?? '.') }),
    ...(programFolder === undefined && ![...files.keys()].some(isProgramFile)
      ? {}
      : { programFolder: relativeToFolder(programFolder ?? '.') }),
  };
}
