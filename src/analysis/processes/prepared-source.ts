/**
 * A scenario as a process holds it between runs: its roles imported, its text parsed, its data read.
 *
 * Only the seed-dependent work is done for each run. The parent process has resolved the text before, so that most
 * errors are excluded.
 */
import { dirname, resolve } from 'node:path';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { assert } from '../../kernel/assert.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { dataFileNames, readDataFiles } from '../../scenario/data/data-files.ts';
import { runIdOf } from '../../scenario/identity.ts';
import { loadStewards, loadSystems, roleNamesIn } from '../../scenario/needed-systems.ts';
import { digestOfFile } from '../../scenario/prepare.ts';
import { problemText } from '../../scenario/problems.ts';
import { learnCredentials } from '../../scenario/programs/program-imports.ts';
import { isProgramPath, programAt } from '../../scenario/programs/program-roles.ts';
import { loadPropertyFiles, withImportedProperties } from '../../scenario/properties/property-files.ts';
import { createRegistry, withRoles, type Registry } from '../../scenario/registry.ts';
import { openScenario, resolverOfSeeds, type Resolution } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import {
  importKnownFiles,
  locateSetModules,
  namesRole,
  ownRolesOf,
  roleFileDigest,
  type OwnRole,
} from '../../scenario/roles/role-files.ts';
import { versionFilesIn } from '../../scenario/roles/role-versions.ts';
import { programKey } from '../../scenario/subprocesses/programs.ts';
import { systemsOnDemand } from '../../scenario/systems-on-demand.ts';
import { nodeAt, plainValue, type SourceNode } from '../../scenario/text/source.ts';
import { withMutant, type MutantChange } from '../mutation/mutants.ts';
import { refusedFigures } from './lost.ts';
import type { RunFigures, ScenarioSource } from './process-messages.ts';

export type ResolvedRun =
  | { readonly kind: 'resolved'; readonly scenario: ResolvedScenario }
  | { readonly kind: 'refused'; readonly figures: RunFigures };

export class PreparedSource {
  registry: Registry;
  readonly #root: SourceNode | null;
  readonly #dataFolder: string | undefined;
  readonly #file: string;
  readonly #digests = new Map<string, Uint8Array>();
  readonly #filesRead = new Map<string, ReadonlyMap<string, Uint8Array>>();
  #resolver: ((seed: number) => Resolution) | undefined;
  #mutated: { readonly key: string; readonly registry: Registry } | undefined;

  private constructor(
    source: ScenarioSource,
    root: SourceNode | null,
    registry: Registry,
    dataFolder: string | undefined,
  ) {
    this.registry = registry;
    this.#dataFolder = dataFolder;
    this.#root = root;
    this.#file = source.file;
  }

  /** Imports the roles and parses the text. */
  static async load(source: ScenarioSource, dataFolder: string | undefined): Promise<PreparedSource> {
    const root = rootOf(source);
    if (root !== null) await learnCredentials(plainValue(root));
    const names = (source.roleNames ?? namesOfRoles(root)).filter(namesRole);
    const filesOf = (keys: readonly string[]) => keys.map((name, index) => ({ name, path: source.roleFiles[index]! }));
    const properties = propertyModulesOf(source, root);
    await importKnownFiles([...properties, ...filesOf(names)]); // One of them may define what `upgrade` means.
    const versions = root === null || source.roleNames !== undefined ? [] : versionFilesIn(root);
    const files = filesOf([...names, ...versions.map(({ title }) => title)]);
    const loaded = await loadSourceRegistry(source, root, await importKnownFiles([...properties, ...files]));
    const prepared = new PreparedSource(source, loaded.root, loaded.registry, dataFolder);
    for (const { name, path } of files) prepared.#digests.set(name, roleFileDigest(path));
    return prepared;
  }

  /** The roles with one of them altered. The latest mutant is kept, since its seeds come one after another. */
  mutated(mutant: MutantChange): Registry {
    const key = JSON.stringify(mutant);
    if (this.#mutated?.key !== key) {
      this.#mutated = { key, registry: withRoles(this.registry, (roles) => withMutant(roles, mutant)) };
    }
    return this.#mutated.registry;
  }

  /**
   * The scenario with `seed` instead of its own. An error that only some seeds cause becomes the result of that run.
   */
  resolve(seed: number): ResolvedRun {
    assert(this.#root !== null, 'runs of this source come resolved');
    this.#resolver ??= resolverOfSeeds(this.#root, this.registry);
    const resolution = this.#resolver(seed);
    if (resolution.kind === 'resolved') return resolution;
    return { kind: 'refused', figures: refusedFigures(resolution.problems.map(problemText).join('; '), 0) };
  }

  /** Imports the modules that a scenario names. They may differ between the cells of a study. */
  async importModules(scenario: ResolvedScenario): Promise<void> {
    if (this.#root === null) await learnCredentials(scenario);
    const files = ownRolesOf(scenario, this.#file).filter(({ name }) => !this.#digests.has(name));
    await importKnownFiles(files, this.registry.modules);
    if (scenario.invite !== undefined && this.#root === null) {
      const { withStewards } = await import('../../scenario/invitations/stewards.ts');
      this.registry = await withStewards(this.registry, scenario);
    }
    this.registry = withImportedProperties(this.registry, scenario.properties ?? []);
    for (const { name, path } of files) this.#digests.set(name, roleFileDigest(path));
  }

  /** The data files of a scenario; the parent process has read them before, so they are there. */
  async filesOf(scenario: ResolvedScenario): Promise<ReadonlyMap<string, Uint8Array>> {
    const wanted = [
      ...dataFileNames(scenario, this.registry),
      scenario.consentDate,
      programKey(scenario, this.registry),
    ].join('\n');
    const known = this.#filesRead.get(wanted);
    if (known !== undefined) return known;
    const place = () => ({ at: { file: this.#file }, path: '' });
    const data = await readDataFiles(scenario, this.registry, place, this.#dataFolder, { isHunt: true });
    assert(data.kind === 'read', () => (data.kind === 'read' ? '' : data.problems.map(problemText).join('; ')));
    this.#filesRead.set(wanted, data.files);
    return data.files;
  }

  /** The run's id, the same that `orrery run` gives it. */
  idOf(scenario: ResolvedScenario, files: ReadonlyMap<string, Uint8Array>): string {
    const data = Object.fromEntries([...files].map(([name, bytes]) => [name, digestOfFile(bytes, sha256Node)]));
    return runIdOf(
      scenario,
      Object.keys(scenario.roles).map((name) => this.#digests.get(name)!),
      data,
    );
  }
}

/** Runs that come resolved, as those of a study do, may have the roles and measures of any system. */
async function loadSourceRegistry(
  source: ScenarioSource,
  root: SourceNode | null,
  own: readonly RoleDefinition[],
): Promise<{ readonly registry: Registry; readonly root: SourceNode | null }> {
  const loadRegistry = async (roleNames?: readonly string[]): ReturnType<typeof loadSourceRegistry> => {
    const plain = createRegistry(await loadSystems(systemsOnDemand, roleNames), own);
    if (root === null) return { registry: plain, root };
    const { registry, opened } = await loadStewards(plain, root, source);
    if (opened.kind === 'refused') throw new Error(opened.problems.map(problemText).join('; '));
    const extended = await loadPropertyFiles(registry, root, source);
    if (extended.kind === 'refused') throw new Error(extended.problems.map(problemText).join('; '));
    return { registry: extended.registry, root: opened.root };
  };

  if (root !== null) {
    const loaded = await loadRegistry(roleNamesIn(root));
    // This fails for a text that names an adversary or a role of a system that it has no nodes of.
    if (resolverOfSeeds(loaded.root!, loaded.registry)(1).kind === 'resolved') return loaded;
  }
  return loadRegistry();
}

/** Names under `roles`, in the order of the file, which is that of the role files. */
function namesOfRoles(root: SourceNode | null): readonly string[] {
  const roles = root === null ? undefined : nodeAt(root, ['roles']);
  const listed = roles === undefined ? [] : Object.keys((plainValue(roles) ?? {}) as object);
  return listed.filter((name) => !isModulePath(name));
}

/** The modules under `properties` of programs. A program's role is incomplete without its own. */
function propertyModulesOf({ roleFiles, roleNames, file }: ScenarioSource, root: SourceNode | null): OwnRole[] {
  const names = roleFiles.filter(isProgramPath).flatMap((path) => programAt(path).properties ?? []);
  return names.map((name) => {
    const listed = root === null ? undefined : nodeAt(root, ['roles', name]);
    const written = listed === undefined ? name : (plainValue(listed) as string);
    return { name, path: roleFiles[roleNames?.indexOf(name) ?? -1] ?? resolve(dirname(file), written) };
  });
}

function rootOf({ text, file, overrides }: ScenarioSource): SourceNode | null {
  if (text === null) return null;
  const opened = openScenario(text, file, locateSetModules(overrides, file));
  assert(opened.kind === 'opened', 'a scenario that was opened before opens again');
  return opened.root;
}
