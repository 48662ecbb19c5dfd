/**
 * Loads a scenario file from disk, with the roles that it supplies. This is the part of src/scenario that needs Node.
 *
 * It reads the file, imports the role files that the scenario names, and resolves its keys. Mistakes in any of these
 * files are returned as problems, not thrown. Nothing is written.
 */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { takeConsentDate } from './consent-date.ts';
import type { KeyRemark } from './direct.ts';
import { propertyCode, loadRoles, loadVersions, loadModules, unknownKinds, registryOf } from './load-roles.ts';
import { nearestWord } from './nearest-word.ts';
import { isUnloaded, loadStewards, loadSystems, roleNamesIn } from './needed-systems.ts';
import { inOrderOfPlace, type KeyPath, type Problem } from './problems.ts';
import { learnCredentials } from './programs/program-imports.ts';
import { notesOnStoredPrograms } from './programs/stored-programs.ts';
import { progressKeys } from './properties/expectations.ts';
import { findMisfit } from './properties/ready-properties.ts';
import { type Refused, refused, readText } from './read-text.ts';
import { vocabularyOf, type Registry } from './registry.ts';
import { openScenario, resolveScenario, type Opened } from './resolve.ts';
import { isResolvedText, isWrittenByCommand, wrongWithMark } from './resolved-mark.ts';
import type { ResolvedScenario } from './resolved.ts';
import { builtInName } from './roles/beside-own.ts';
import { locateSetModules } from './roles/role-files.ts';
import { notesOnVersions } from './roles/role-versions.ts';
import { withGivenCopies } from './roles/second-copies.ts';
import { notesOnStoredRoles } from './roles/stored-roles.ts';
import { withBeginning, type BeginningRequest, type Origin } from './stored/beginning.ts';
import type { KeptDefaults } from './stored/kept-defaults.ts';
import { findLostProtections } from './stored/protections.ts';
import { switchedIn, type Variables } from './switches.ts';
import { otherKind } from './text/file-kinds.ts';
import { findProjectSystem, withChange, type Change } from './text/overrides.ts';
import { nodeAt, parseSource, placeOf, plainValue, withoutKey, type SourceNode } from './text/source.ts';
import { youngerKey } from './top-level-keys.ts';
import { adviceOf, idleKeysOf, warningText } from './warnings.ts';

export interface LoadRequest extends BeginningRequest {
  /**
   * The file's text, if the caller already has it. `file` then only locates the role files, and appears in messages.
   */
  readonly text?: string;
  /** The values of the `--set` flags, in their order. */
  readonly overrides: readonly string[];
  /** Values from another file, which are applied after the flags. */
  readonly changes?: readonly Change[];
  /** The environment variables, for the switches of sections. They do not affect the scenario of a stored run. */
  readonly variables?: Variables | undefined;
  readonly systems: readonly SystemDefinition[];
  /** Role definitions that replace the built-in roles and role files of the same names. */
  readonly givenRoles?: readonly RoleDefinition[];
  /** A `sometimes` to add if the file expects nothing to happen, for a verb that judges no run. */
  readonly orExpects?: string;
  /** For a text from another machine: returns why a module that it names must not be imported. */
  readonly refuseModule?: ((written: string) => string | undefined) | undefined;
  /**
   * Returns why the role file, module or program at an absolute path must not be executed, as the end of a sentence. It
   * is asked before a file is imported, and after a program was read.
   */
  readonly refuseCode?: (path: string) => string | undefined;
  /** Called with the file's syntax tree before any of the scenario's code is imported. */
  readonly approveCode?: (root: SourceNode) => Promise<CodeVerdict>;
}

/** The result of `approveCode`: a `problem` that forbids all code, or `refuseModule` to forbid some modules. */
export type CodeVerdict = { readonly problem?: Problem } & Pick<LoadRequest, 'refuseModule'>;

export type Loaded =
  | {
      readonly kind: 'loaded';
      readonly scenario: ResolvedScenario;
      /** The scenario's own roles, and the built-in roles that it uses. */
      readonly registry: Registry;
      /** Like `registry`, but with all roles of the loaded systems. */
      readonly available: Registry;
      /** The file's tree, with every change. */
      readonly root: SourceNode;
      /** The file's own keys and values, with every change and without any default. */
      readonly words: ValueMap;
      /** The value of the key `resolved` with which a later version gives this scenario the same values. */
      readonly recordDefaults: () => KeptDefaults;
      /** The paths of the keys that variables set to true. */
      readonly switched: readonly string[];
      /** Locates a key in the file, for problems that are found later. */
      readonly place: (path: KeyPath) => Pick<Problem, 'at' | 'path'>;
      /** The written keys that have no effect. `notes` has a warning for each. */
      readonly idleKeys: readonly Problem[];
      /** Sentences that the user should read, although nothing is wrong. */
      readonly notes: readonly string[];
    }
  | Refused;

const needsPropertyCode = (registry: Registry, root: SourceNode): boolean =>
  nodeAt(root, [youngerKey('properties', registry)]) !== undefined ||
  [...registry.properties.values()].some(({ property }) => property.overStates !== undefined);

/** Loads and resolves a scenario file. */
export async function loadScenario(request: LoadRequest): Promise<Loaded> {
  const { file, overrides, changes = [], givenRoles = [] } = request;
  const text =
    request.text === undefined ? await readScenarioText(file) : { kind: 'read' as const, text: request.text };
  if (text.kind === 'refused') return text;
  const wrong = wrongWithMark(text.text);
  if (wrong !== undefined) return refused({ file }, '', wrong);
  const given = new Set(givenRoles.map(({ name }) => name));
  const changed = withChanges(openScenario(text.text, file, locateSetModules(overrides, file), given), changes);
  const { approveCode, ...requestWithoutApproval } = request;
  const verdict = changed.kind === 'opened' ? await approveCode?.(changed.root) : undefined;
  if (verdict?.problem !== undefined) return { kind: 'refused', problems: [verdict.problem] };
  if (verdict?.refuseModule !== undefined) {
    // The text is passed on, so that the file cannot change between its approval and its loading.
    return loadScenario({ ...requestWithoutApproval, refuseModule: verdict.refuseModule, text: text.text });
  }
  const completed = await withProjectWords(changed, request);
  const written = withExpectation(completed, request.orExpects);
  if (written.kind === 'refused') return written;
  await learnCredentials(plainValue(written.root));
  const own = await loadRoles(written.root, request, given);
  if (own.kind === 'refused') return own;
  const versions = await loadVersions(written.root, request);
  if (versions.kind === 'refused') return versions;
  const roles = [...givenRoles, ...own.roles.map((role) => withGivenCopies(role, givenRoles)), ...versions.roles];
  const parts = { written, roles, origin: originOf(text.text) };
  const needed = await loadSystems(request.systems, roleNamesIn(written.root).concat(request.strangerRole ?? []));
  let loaded = await loadAmong(needed, parts, request);
  // The file may name an adversary of another system, so try again with all systems. Messages then offer all names too.
  if (loaded.kind === 'refused' && needed.some(isUnloaded)) {
    loaded = await loadAmong(await loadSystems(needed), parts, request);
  }
  if (loaded.kind === 'refused') return loaded;

  loaded = { ...loaded, notes: [...(completed.notes ?? []), ...loaded.notes] };
  if (loaded.scenario.carry === undefined) return loaded;
  return (await import('./machines/carrier-warnings.ts')).withCarrierWarnings(loaded, request.isDeployed === true);
}

function originOf(text: string): Origin {
  if (isResolvedText(text)) return 'run';
  return isWrittenByCommand(text) ? 'command' : 'user';
}

/** Whether a path may be that of a project's own file, which is no scenario file. */
const mayBeProjectFile = (file: string): boolean => /\.(?:toml|project)$/u.test(file);

/** The text of a scenario file, or of the scenario that the file of a project stands for. */
export async function readScenarioText(file: string): ReturnType<typeof readText> {
  if (!mayBeProjectFile(file)) return readText(file);
  const text = (await import('./subprocesses/projects.ts')).scenarioTextOf(file);
  return text === undefined ? readText(file) : { kind: 'read', text };
}

async function withProjectWords(
  opened: Opened,
  { file, systems, givenRoles = [], refuseModule, isDeployed }: LoadRequest,
): Promise<Opened & { readonly notes?: readonly string[] }> {
  if (opened.kind === 'refused' || givenRoles.length > 0) return opened;
  const system = findProjectSystem(opened.root, systems);
  if (system === undefined) return opened;

  const { addProjectWords } = await import('./subprocesses/projects.ts');
  // A guess runs the project's code, which no owner of a deployed node has approved.
  const mayGuess = refuseModule === undefined && isDeployed !== true;
  const { problem, ...added } = await addProjectWords(opened.root, file, system, mayGuess);
  return problem === undefined ? { kind: 'opened', ...added } : { kind: 'refused', problems: [problem] };
}

interface ScenarioParts {
  readonly written: Extract<Opened, { kind: 'opened' }>;
  readonly roles: readonly RoleDefinition[];
  readonly origin: Origin;
}

async function loadAmong(
  systems: readonly SystemDefinition[],
  { written, roles, origin }: ScenarioParts,
  request: LoadRequest,
): Promise<Loaded> {
  const { file } = request;
  const isStored = origin === 'run';
  const joined = registryOf(systems, roles, written.root);
  if (joined.kind === 'refused') return joined;
  const invited = await loadStewards(joined.registry, written.root, request);
  const loadedPropertyCode = needsPropertyCode(joined.registry, written.root) ? await propertyCode() : undefined;
  const extended = (await loadedPropertyCode?.loadPropertyFiles(invited.registry, written.root, request)) ?? invited;
  if ('problems' in extended) return extended;
  const available = extended.registry;
  const { keys, problems } = switchedIn(written.root, available, isStored ? {} : (request.variables ?? {}));
  if (problems.length > 0) return { kind: 'refused', problems };
  const opened = withChanges(
    invited.opened,
    keys.map(({ path, variable }) => ({
      path: path.split('.'),
      value: { kind: 'scalar', at: { file: variable }, value: true },
    })),
  );
  if (opened.kind === 'refused') return opened;
  // A stored run whose file has no stall limit was made before that limit existed, so it is replayed without the limit.
  const options = isStored ? { ...request, stalledAfterUs: null } : request;
  // A run that continues another one is made today, although the file that Orrery wrote has the day of that one.
  const isContinued = request.resumedFolder !== undefined && origin !== 'user';
  const current = isContinued ? takeConsentDate(opened.root, available).root : opened.root;
  const begun = withBeginning(current, origin, available, options);
  const resolution = resolveScenario(begun.root, available, options);
  if (resolution.kind === 'refused') {
    const other = otherKind(opened.root, 'scenario');
    return other === undefined ? resolution : { kind: 'refused', problems: [other] };
  }
  const { scenario } = resolution;
  const lostProtections = begun.resumed === undefined ? [] : findLostProtections(begun.resumed, scenario, available);
  if (lostProtections.length > 0) return { kind: 'refused', problems: lostProtections };
  const moduleRefusal = await loadModules(scenario, available, opened.root, request);
  if (moduleRefusal !== undefined) return moduleRefusal;
  // Built-in systems that the scenario does not use have no part in its run.
  const registry = vocabularyOf(available, [...available.own, ...Object.keys(scenario.nodes)]);
  const unknown = unknownKinds(scenario, registry, file, opened.root);
  const mistakes = [
    ...unknown.problems,
    ...(loadedPropertyCode?.problemsOfProperties(scenario, available, opened.root) ?? []),
  ];
  if (mistakes.length > 0) return { kind: 'refused', problems: mistakes };
  const isDirect = scenario.world === 'direct' && request.isDeployed !== true && request.isUnjudged !== true;
  const directCheck = isDirect ? await checkDirect(scenario, registry, resolution.root) : { problems: [], notes: [] };
  if (directCheck.problems.length > 0) return { kind: 'refused', problems: directCheck.problems };
  const misfit = await findMisfit(scenario, registry);
  if (misfit !== undefined) {
    return { kind: 'refused', problems: [{ ...placeOf(opened.root, misfit.path), message: misfit.message }] };
  }
  // The file of a stored run has every default written out.
  const idleKeys = isStored ? [] : idleKeysOf(scenario, registry, resolution.root);
  return {
    kind: 'loaded',
    scenario,
    registry,
    available,
    root: resolution.root,
    words: plainValue(withoutKey(resolution.writtenRoot, youngerKey('resolved', available))) as ValueMap,
    recordDefaults: resolution.recordDefaults,
    switched: keys.map(({ path }) => path),
    place: (path) => placeOf(opened.root, path),
    idleKeys,
    notes: [
      ...begun.notes,
      ...directCheck.notes,
      ...seedNotes(request.seed, scenario.seed),
      ...notesOnStoredRoles(scenario.roles, file),
      ...notesOnStoredPrograms(scenario.roles, file),
      ...idleKeys.map(warningText),
      ...(resolution.notes ?? []),
      ...adviceOf(scenario, registry, resolution.root),
      ...notesOnRenamed(registry),
      ...notesOnVersions(registry),
      ...unknown.notes,
      ...unknownRoles(scenario, available, opened.root).map(warningText),
    ],
  };
}

/** What the world `direct` refuses of a scenario, and what it leaves unjudged or unapplied. */
async function checkDirect(
  scenario: ResolvedScenario,
  registry: Registry,
  root: SourceNode,
): Promise<{ readonly problems: readonly Problem[]; readonly notes: readonly string[] }> {
  const { describeUnjudgeable, listDirectRefusals, listUnappliedLimits } = await import('./direct.ts');
  const place = ({ path, message }: KeyRemark): Problem => ({ ...placeOf(root, path), message });
  const problems = inOrderOfPlace((await listDirectRefusals(scenario, registry, root)).map(place));
  if (problems.length > 0) return { problems, notes: [] };
  const limitWarnings = listUnappliedLimits(scenario).map(place).map(warningText);
  return { problems, notes: [...(await describeUnjudgeable(scenario, registry)), ...limitWarnings] };
}

function withExpectation(opened: Opened, phrase: string | undefined): Opened {
  if (opened.kind === 'refused' || phrase === undefined) return opened;
  const listed = nodeAt(opened.root, ['expect']);
  const lines = listed === undefined ? [] : plainValue(listed);
  if (!Array.isArray(lines)) return opened;
  if (lines.some((line) => progressKeys.some((key) => line?.[key] !== undefined))) return opened;
  const parsed = parseSource(JSON.stringify([...lines, { sometimes: phrase }]), 'expect');
  return parsed.kind === 'parsed' ? withChanges(opened, [{ path: ['expect'], value: parsed.root }]) : opened;
}

/**
 * Problems for the names under `knows` of the scenario's own roles that are not roles. Messages to such a name go
 * nowhere.
 */
function unknownRoles({ nodes }: ResolvedScenario, { roles, own, systems }: Registry, root: SourceNode): Problem[] {
  const builtIn = systems.flatMap((system) =>
    isUnloaded(system) ? system.roleNames : system.roles.map(({ name }) => name),
  );
  const inUse = [...roles.values()].filter(({ name }) => own.has(name) && nodes[name] !== undefined);
  return inUse.flatMap(({ name, knows, knowsKeysOf = [] }) => {
    // A role that replaces a built-in role may know built-in roles that the scenario does not use.
    const optional = builtIn.includes(name) ? builtIn : [];
    const isUnknown = (other: string): boolean =>
      nodes[other] === undefined && !own.has(other) && !optional.includes(other);
    return [...new Set([...knows, ...knowsKeysOf])].filter(isUnknown).map((other) => {
      const nearest = nearestWord(other, Object.keys(nodes));
      const remedy = nearest === undefined ? 'correct `knows`, or add the role' : `did you mean "${nearest}"?`;
      const message = `knows "${other}", which is no role of this scenario, so it finds no such node: ${remedy}`;
      return { ...placeOf(root, ['roles', name]), message };
    });
  });
}

function withChanges(opened: Opened, changes: readonly Change[]): Opened {
  let current = opened;
  for (const change of changes) {
    if (current.kind === 'refused') return current;
    const changed = withChange(current.root, change);
    current =
      changed.kind === 'refused'
        ? { kind: 'refused', problems: [changed.problem] }
        : { kind: 'opened', root: changed.root };
  }
  return current;
}

/**
 * Notes on the built-in sections, measures, properties and kinds that were renamed, because own roles have taken their
 * names.
 */
function notesOnRenamed({ sections, measures, properties, records }: Registry): string[] {
  return [sections, measures, properties, records].flatMap((things) =>
    [...things.keys()]
      .filter((name) => things.has(builtInName(name)))
      .map(
        (name) =>
          `"${name}" refers to what your own role defines; the built-in one is called "${builtInName(name)}" here.`,
      ),
  );
}

/** A note if the scenario's own seed overrides the flag `--seed`. */
function seedNotes(flagSeed: number | undefined, usedSeed: number): string[] {
  if (flagSeed === undefined || flagSeed === usedSeed) return [];
  return [
    `The scenario's own seed ${usedSeed} takes precedence over --seed ${flagSeed}; --set seed=${flagSeed} replaces it.`,
  ];
}
