/** Resolves the scenario argument of a command: a path, a name, or nothing. */
import { existsSync, lstatSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { printable, truncated } from '../kernel/text/plain-words.ts';
import { shippedFolder } from '../scenario/data/data-folders.ts';
import { findScenarios, type FoundScenario } from '../scenario/find-scenarios.ts';
import { isSameName } from '../scenario/name.ts';
import { nearestWord } from '../scenario/nearest-word.ts';
import { CommandRefused } from './command-refused.ts';
import type { Terminal } from './terminal.ts';

export interface KnownScenario extends FoundScenario {
  readonly shipped: boolean;
}

/** A path relative to the working folder if it is inside that folder, and absolute otherwise. */
export function shownPath(path: string): string {
  const relativePath = relative('.', path);
  return relativePath.startsWith('..') ? resolve(path) : relativePath;
}

/**
 * If `examples/FILE` or `sims/FILE` does not exist, the shipped example or study of that name. Other paths are
 * unchanged.
 */
export function orShippedExample(file: string): string {
  if (!/^(?:examples|sims)\//u.test(file) || existsSync(file)) return file;
  // An installed package has the examples among its code, and the repository has them beside it.
  const shipped = ['..', '../..']
    .map((up) => join(fileURLToPath(new URL(up, import.meta.url)), file))
    .find((path) => existsSync(path));
  return shipped === undefined ? file : shownPath(shipped);
}

/** Resolves a link such as runs/latest, because the paths in a stored scenario are relative to its real folder. */
function followRunLink(file: string): string {
  const isStored = basename(file) === 'scenario.resolved.yaml' && existsSync(file);
  if (!isStored || !lstatSync(dirname(file)).isSymbolicLink()) return file;
  return shownPath(join(realpathSync(dirname(file)), basename(file)));
}

async function findLocalScenarios(stem?: string): Promise<KnownScenario[]> {
  return (await findScenarios('.', stem)).map((found) => ({ ...found, shipped: false }));
}

/** Lists leave out the folders of tests, so a scenario there is found only by the name of its file. */
async function findTestScenarios(stem?: string): Promise<KnownScenario[]> {
  if (stem === undefined) return [];
  const findIn = async (folder: string): Promise<KnownScenario[]> =>
    (await findScenarios(folder, stem)).map((found) => ({ ...found, file: `${folder}/${found.file}`, shipped: false }));
  return [...(await findIn('test')), ...(await findIn('tests'))];
}

async function shippedScenarios(stem?: string): Promise<KnownScenario[]> {
  return (await findScenarios(shippedFolder, stem))
    .filter(({ file }) => !file.includes('/'))
    .map((found) => ({ ...found, file: shownPath(join(shippedFolder, found.file)), shipped: true }));
}

/** The scenarios of the working folder, followed by the shipped scenarios that are not among them. */
export async function knownScenarios(): Promise<KnownScenario[]> {
  const localScenarios = await findLocalScenarios();
  const paths = new Set(localScenarios.map(({ file }) => resolve(file)));
  const shipped = (await shippedScenarios()).filter(({ file }) => !paths.has(resolve(file)));
  return [...localScenarios, ...shipped];
}

/** One aligned row for each scenario. The description is cut to fit `columns`; the name and the path never are. */
export function scenarioRows(scenarios: readonly KnownScenario[], columns: number = Infinity): string[] {
  const nameWidth = Math.max(...scenarios.map(({ name }) => name.length));
  return scenarios.map(({ name, file, about, problem, shipped }) => {
    const isPathObvious = shipped || file === `scenarios/${name}.yaml`;
    const start = `  ${name.padEnd(nameWidth)}  ${isPathObvious ? '' : `(${file}) `}`;
    const text = (problem === null ? about : `invalid: ${problem}`).replaceAll(/\s+/gu, ' ');
    const room = columns - 1 - start.length;
    return printable(start + (text.length <= room ? text : room < 10 ? '' : `${truncated(text, room - 1)}…`)).trimEnd();
  });
}

/**
 * Drops the outputs of `shrink`, so that they do not make the name of their source ambiguous. They stay if nothing else
 * matches.
 */
function withoutShrunk(scenarios: readonly KnownScenario[]): readonly KnownScenario[] {
  const originals = scenarios.filter(
    ({ file }) => !/(?:^|\/)scenarios\/found\/|\.shrunk(?:\.unfinished)?\.ya?ml$/u.test(file),
  );
  return originals.length > 0 ? originals : scenarios;
}

/**
 * The file that marks the project in a folder (scenario/subprocesses/projects.ts); undefined if `path` is no such
 * folder.
 */
export async function projectFileIn(path: string): Promise<string | undefined> {
  if (!existsSync(path) || !statSync(path).isDirectory()) return undefined;
  // A run folder must start no command, even if its sender has put a project into it.
  if (['scenario.resolved.yaml', 'verdict.json'].some((name) => existsSync(join(path, name)))) return undefined;
  return (await import('../scenario/subprocesses/projects.ts')).findProjectFile(path);
}

/** The only scenario of the working folder, or its project. Throws `CommandRefused`, with a list if there are several. */
export async function onlyScenario(verb: string, terminal: Terminal): Promise<string> {
  const localScenarios = withoutShrunk(await findLocalScenarios());
  if (localScenarios.length === 1) return localScenarios[0]!.file;
  if (localScenarios.length === 0) {
    const project = await projectFileIn('.');
    if (project !== undefined) return project;
    throw new CommandRefused(
      'this folder has no scenario: "npx orrery init" creates one, and "npx orrery list" shows the shipped ones',
    );
  }
  const rows = scenarioRows(localScenarios, terminal.screen?.columns());
  throw new CommandRefused(
    [`this folder has ${localScenarios.length} scenarios:`, ...rows, `Choose one: npx orrery ${verb} NAME`].join('\n'),
  );
}

/**
 * Resolves a command's argument to a scenario file. A path stays as it is, unless it is the folder of a project. A name
 * may be a file's name or a scenario's `name`, and is looked up first in the working folder, then among the shipped
 * scenarios, and last among the tests. Throws `CommandRefused` for an ambiguous name, and for an unknown name unless `mayBeRun`.
 */
export async function scenarioFile(argument: string, { mayBeRun = false } = {}): Promise<string> {
  const isPath =
    !/^(?!\.)[\w.\P{ASCII}-]{1,201}$/u.test(argument) || /\.(?:ya?ml|json|project|[cm]?[jt]s)$/u.test(argument);
  if (isPath) return (await projectFileIn(argument)) ?? followRunLink(orShippedExample(argument));
  const stats = statSync(argument, { throwIfNoEntry: false });
  if (stats?.isDirectory() === false) return argument;
  // A run's folder goes before a test of the same name.
  const searchesTests = stats === undefined && argument !== 'latest';
  for (const find of [findLocalScenarios, shippedScenarios, ...(searchesTests ? [findTestScenarios] : [])]) {
    const byFile = await find(argument);
    const matches = withoutShrunk(
      byFile.length > 0 ? byFile : (await find()).filter(({ name }) => isSameName(name, argument)),
    );
    if (matches.length === 1) return matches[0]!.file;
    if (matches.length === 0) continue;
    const files = matches.map(({ file }) => file).join(', ');
    throw new CommandRefused(`${matches.length} scenarios are named "${argument}"; give the path of one: ${files}`);
  }
  if (stats !== undefined || mayBeRun) return (await projectFileIn(argument)) ?? argument;
  const nearest = nearestWord(
    argument,
    (await knownScenarios()).map(({ name }) => name),
  );
  const advice = nearest === undefined ? '"npx orrery list" shows the names' : `did you mean "${nearest}"?`;
  throw new CommandRefused(`${argument} does not exist, and no scenario has that name; ${advice}`);
}
