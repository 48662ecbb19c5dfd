/**
 * Loads a scenario that came over the network, if it names nothing but what the node's owner has installed: the
 * commands and modules under the node's key `trainer`, and those of the node's own `scenario`.
 *
 * No other module is imported, and no data file is read or command started here.
 */
import { dirname, join, normalize, resolve, sep } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import { needsOf, type LoadedScenario, type SectionNeed } from '../../../live/service/data/node-needs.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { dataSourceOf, isPublishedFile, isShipped } from '../../../scenario/data/data-sources.ts';
import { deploymentProblems } from '../../../scenario/live-refusals.ts';
import { loadScenario, type LoadRequest } from '../../../scenario/load.ts';
import { findRealFile } from '../../../scenario/roles/code-listing.ts';
import { ownRolesOf } from '../../../scenario/roles/role-files.ts';
import { firstEdition } from '../../../scenario/stored/edition.ts';
import { namedProgram } from '../../../scenario/subprocesses/programs.ts';
import { checkInstalled, type CodeOwner } from '../node/installed-digests.ts';
import type { ScenarioCode } from '../node/scenario-code.ts';
import { folderKeys, TrainingRefused } from './submission.ts';

export interface Installation extends Pick<LoadRequest, 'systems'> {
  readonly node: NodeId;
  /** Commands run here, and the paths of modules begin here. */
  readonly folder: string;
  readonly trainer: readonly string[];
  /** The scenario with which the coordinator has deployed this node. A site needs none. */
  readonly deployed: LoadedScenario | undefined;
  /** False for the coordinator's own nodes, which read the data files that a training names. */
  readonly isSite: boolean;
  /** The file or folder of the node's own data. */
  readonly site: string | undefined;
  /** Set for a site, whose installed code must stay as its owner has approved it. */
  readonly owner?: CodeOwner | undefined;
  /** The node's own folder. */
  readonly data: string;
  /** Whether the node takes code that a training brings. Only the coordinator's nodes take it `always`. */
  readonly submittedCode: 'never' | 'ask' | 'always';
  /** Why the node's policy cannot be read. Such a node takes no code. */
  readonly policyProblem?: string | undefined;
  /** Set where `folder` and `trainer` are those of such code. */
  readonly isSubmitted?: boolean;
}

/** The scenario is loaded as if it were a file of this name in the node's folder. */
const fileName = 'submitted scenario';
const placeInFile = new RegExp(`^(warning: )?.*?${fileName}[:\\d]*: `, 'u');

/** A message without its place in that file, which does not exist. */
export const withoutPlace = (message: string): string => message.replace(placeInFile, '$1');

const fileOf = ({ place }: LoadedScenario): string => place([]).at.file;

const notInstalled = (name: string, { node }: Installation): string =>
  `"${name}" is not installed at ${node}: its owner can list it under trainer in its configuration`;

function refuse(path: string, message: string): never {
  throw new TrainingRefused([{ at: { file: fileName }, path, message }]);
}

/**
 * `hasSummary` says whether one comes with the scenario. A scenario that `isNew` gets today's defaults, and any other
 * those that it was submitted with. Throws `TrainingRefused`.
 */
export async function admitScenario(
  words: ValueMap,
  hasSummary: boolean,
  installation: Installation,
  { isNew = false }: { readonly isNew?: boolean } = {},
): Promise<LoadedScenario> {
  const { node, folder, deployed, isSubmitted = false } = installation;
  const pathKey = [...folderKeys, 'recording'].find((key) => Object.hasOwn(words, key));
  if (pathKey !== undefined) refuse(pathKey, `a submitted scenario may name no path of ${node}`);
  const refuseModule = (path: string): string | undefined => {
    if (!isInstalledModule(path, installation)) return notInstalled(path, installation);
    refuseChangedModule(path, installation);
    return undefined;
  };
  const roles = withDeployedCode(isRecord(words['roles']) ? words['roles'] : {}, isSubmitted ? undefined : deployed);
  for (const [name, path] of Object.entries(roles)) {
    const refusal = typeof path === 'string' ? refuseModule(path) : 'expected the path of a role file';
    if (refusal !== undefined) refuse(`roles.${name}`, refusal);
  }
  const loaded = await loadScenario({
    file: join(folder, fileName),
    text: JSON.stringify({ ...words, roles }),
    overrides: [],
    systems: installation.systems,
    isUnjudged: true,
    underWay: isNew ? undefined : { unmarkedEdition: firstEdition },
    refuseModule,
  });
  if (loaded.kind === 'refused') throw new TrainingRefused(loaded.problems);
  const problems = deploymentProblems(loaded);
  if (problems.length > 0) throw new TrainingRefused(problems);
  const placed = deployed === undefined ? loaded : inDeployedFolders(loaded, deployed, isSubmitted);
  refuseOtherCommand(placed, hasSummary, installation);
  if (installation.isSite) refuseOnSite(loaded, hasSummary, installation);
  return placed;
}

/** Refuses code that is installed under `name`, if its files have changed since the site first used them. */
function refuseChanged(name: string, code: ScenarioCode, { node, owner }: Installation): void {
  try {
    if (owner !== undefined) checkInstalled(name, code, owner);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    const message = `the owner of ${node} has not approved the present files of "${name}"`;
    throw new TrainingRefused([{ at: { file: fileName }, path: '', message, output: [error.message] }]);
  }
}

/** A module of the node's own scenario is not checked here, because it was approved when the node started. */
function refuseChangedModule(path: string, installation: Installation): void {
  const { folder, trainer } = installation;
  const name = trainer.find((entry) => resolve(folder, entry) === resolve(folder, path));
  const file = findRealFile(resolve(folder, path));
  if (name === undefined || file === undefined) return;
  refuseChanged(name, { modules: [file], commands: [], folder }, installation);
}

const deployedCode = (deployed: LoadedScenario | undefined): ReturnType<typeof ownRolesOf> =>
  deployed === undefined ? [] : ownRolesOf(deployed.scenario, fileOf(deployed));

function isInstalledModule(path: string, { folder, trainer, deployed }: Installation): boolean {
  const installed = [...trainer.filter(isModulePath), ...deployedCode(deployed).map((code) => code.path)];
  return installed.some((entry) => resolve(folder, entry) === resolve(folder, path));
}

/** The code of a deployed scenario stays in the project, and `roles` says where. */
function withDeployedCode(roles: ValueMap, deployed: LoadedScenario | undefined): ValueMap {
  const meant = deployedCode(deployed).filter(({ name, path }) => {
    const written = roles[name];
    if (typeof written !== 'string') return isModulePath(name);
    return path.endsWith(normalize(sep + written));
  });
  return { ...roles, ...Object.fromEntries(meant.map(({ name, path }) => [name, path])) };
}

/** The sections that a node prepares itself, from their files and their program. */
const ownWork = (loaded: LoadedScenario, hasSummary: boolean, node: NodeId): SectionNeed[] =>
  needsOf(loaded, node).filter(({ isUsed, summary }) => isUsed && !(hasSummary && summary !== undefined));

/** The command as the scenario writes it, and the further code that the program loads at this node. */
function codeOfProgram(loaded: LoadedScenario, hasSummary: boolean, node: NodeId): { path: string; name: string }[] {
  const { scenario, registry } = loaded;
  const program = namedProgram(scenario, registry);
  if (program === undefined) return [];
  const command = { key: program.key, name: String(scenario.sections[program.section]?.[program.key]) };
  const isSummarized = !ownWork(loaded, hasSummary, node).some(({ hasProgram }) => hasProgram);
  const code = [command, ...(program.otherCode?.(node, isSummarized) ?? [])];
  return code.map(({ key, name }) => ({ path: `${program.section}.${key}`, name }));
}

/**
 * The whole command must match, so a training can add no argument or variable to it. A packed program is always
 * refused, because its command does not identify its files.
 */
function refuseOtherCommand(loaded: LoadedScenario, hasSummary: boolean, installation: Installation): void {
  const { node, trainer, deployed } = installation;
  const startsProgram = needsOf(loaded, node).some(
    ({ isUsed, hasProgram, summary }) => isUsed && hasProgram && !(hasSummary && summary?.callsProgram === false),
  );
  if (!startsProgram) return;
  const program = namedProgram(loaded.scenario, loaded.registry);
  if (program?.isPacked === true) {
    refuse(`${program.section}.${program.key}`, `only the owner of ${node} installs a ${program.key}: leave it out`);
  }
  const deployedCodeNames = deployed === undefined ? [] : codeOfProgram(deployed, false, node).map(({ name }) => name);
  const code = codeOfProgram(loaded, hasSummary, node);
  const other = code.find(({ name }) => !trainer.includes(name) && !deployedCodeNames.includes(name));
  if (other !== undefined) refuse(other.path, notInstalled(other.name, installation));

  const commands = code.map(({ name }) => name);
  if (!commands.some((name) => trainer.includes(name))) return;
  const folder = resolve(installation.folder, loaded.scenario.programFolder ?? '.');
  refuseChanged(commands.join(' '), { modules: [], commands, folder }, installation);
}

/** The private files and folders that a scenario has a node read. */
function privateFiles(
  loaded: LoadedScenario,
  hasSummary: boolean,
  { node, site }: Installation,
): { key: string; name: string }[] {
  const folder = site === undefined ? namedProgram(loaded.scenario, loaded.registry)?.sites?.folder : undefined;
  return ownWork(loaded, hasSummary, node).flatMap(({ key, files, hasProgram }) => {
    const names = files.filter((name) => !isShipped(name) && !isPublishedFile(name));
    if (hasProgram && folder !== undefined) names.push(folder);
    return names.map((name) => ({ key, name }));
  });
}

const adversaryAt = (node: NodeId, loaded: LoadedScenario | undefined): string | undefined =>
  loaded?.scenario.wrap.find(({ nodes }) => nodes.includes(node))?.as;

/** Only a site's own configuration and scenario can have it read a private file, or run as an adversary. */
function refuseOnSite(loaded: LoadedScenario, hasSummary: boolean, installation: Installation): void {
  const { node, deployed } = installation;
  const adversary = adversaryAt(node, loaded);
  if (adversary !== undefined && adversary !== adversaryAt(node, deployed)) {
    refuse('wrap', `${node} does not run as the adversary ${adversary}`);
  }
  const own = deployed === undefined ? [] : privateFiles(deployed, false, installation).map(({ name }) => name);
  const other = privateFiles(loaded, hasSummary, installation).find(({ name }) => !own.includes(name));
  if (other !== undefined) {
    refuse(other.key, `${node} reads no file that a training names: ${dataSourceOf(other.name).name}`);
  }
}

/** The code with which a node has loaded a scenario. */
export function findInstalledCode(loaded: LoadedScenario, { node, folder }: Installation): ScenarioCode {
  return {
    modules: deployedCode(loaded).flatMap(({ path }) => findRealFile(path) ?? []),
    commands: codeOfProgram(loaded, false, node).map(({ name }) => name),
    folder: resolve(folder, loaded.scenario.programFolder ?? '.'),
    isInstalled: true,
  };
}

function inDeployedFolders(loaded: LoadedScenario, deployed: LoadedScenario, isSubmitted: boolean): LoadedScenario {
  const { programFolder = '.', dataFolder = '.' } = deployed.scenario;
  const beside = dirname(fileOf(deployed));
  const programOptions = !isSubmitted &&
    namedProgram(deployed.scenario, deployed.registry) && {
      programFolder: resolve(beside, programFolder),
    };
  return { ...loaded, scenario: { ...loaded.scenario, dataFolder: resolve(beside, dataFolder), ...programOptions } };
}
