/** Finds the scenario files of a folder, and those that ship with Orrery. It runs none of their code. */
import { readFile, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { limits } from '../kernel/limits.ts';
import { editDistance } from '../kernel/text/misspelt.ts';
import { decodeText } from '../kernel/text/text-encoding.ts';
import { mayHoldCredentials } from '../platform/masking.ts';
import { isSameName } from './name.ts';
import { problemText } from './problems.ts';
import { openScenario } from './resolve.ts';
import { nodeAt } from './text/source.ts';

export interface FoundScenario {
  /** Relative to the searched folder, with `/` between its parts. */
  readonly file: string;
  /** The scenario's `name`, or else the name of the file without its extension. */
  readonly name: string;
  readonly about: string;
  /** Why the file cannot be parsed; null if it can. Its keys are not validated. */
  readonly problem: string | null;
}

/** These are searched at any depth, and their subfolders may have names such as `tests`. */
export const usualFolders: readonly string[] = ['scenarios', 'examples'];

const alwaysSkipped = /^\.|^node_modules$/u;
/** Folders of dependencies, results and test fixtures. */
const skipped = /^(?:venv|__pycache__|dist|runs|hunts|studies|reports|tests?|bench|templates)$/u;

/** Limits that keep a search of a home folder short. */
const depthMax = 4;
const foldersMax = 2_000;
const filesMax = 1_000;

/** The name of a scenario's file, without its folder and extension. */
const stemOf = (file: string): string => basename(file).replace(/\.ya?ml$/u, '');

/**
 * The scenarios in and below `root`, sorted by path. Other YAML files, stored runs and links to folders are left out.
 * With a `stem`, only the files of that name are read.
 */
export async function findScenarios(root: string, stem?: string): Promise<FoundScenario[]> {
  const found: FoundScenario[] = [];
  for (const file of await yamlFilesIn(root)) {
    if (stem !== undefined && !isSameName(stemOf(file), stem)) continue;
    const scenario = await scenarioIn(root, file);
    if (scenario !== undefined) found.push(scenario);
  }
  return found;
}

/** Breadth first, so that the limits cut off the deepest files. */
async function yamlFilesIn(root: string): Promise<string[]> {
  const files: string[] = [];
  const folders = [''];
  for (const folder of folders) {
    const entries = await readdir(join(root, folder), { withFileTypes: true }).catch(() => []);
    const has = (file: string): boolean => entries.some(({ name }) => name === file);
    const isUsual = usualFolders.includes(folder.split('/')[0]!);
    // Among the user's own scenarios, a resolved one may be a copy, which does not make its folder a run.
    const mayBeCopy = (folder === '' || isUsual) && !has('trace') && !has('verdict.json');
    if (has('scenario.resolved.yaml') && !mayBeCopy) continue;
    const mayDescend = isUsual || folder.split('/').length <= depthMax;
    for (const entry of entries) {
      if (alwaysSkipped.test(entry.name) || (!isUsual && skipped.test(entry.name))) continue;
      if (entry.isDirectory()) {
        if (mayDescend && folders.length < foldersMax) folders.push(`${folder}${entry.name}/`);
      } else if (/\.ya?ml$/u.test(entry.name)) files.push(folder + entry.name);
    }
  }
  return files.slice(0, filesMax).sort();
}

async function scenarioIn(root: string, file: string): Promise<FoundScenario | undefined> {
  const text = await textOf(join(root, file)).catch((error: Error) => error);
  const unread = { file, name: stemOf(file), about: '' };
  // A broken file counts as a scenario if its folder or its text suggests one.
  const isInFolder = file.startsWith('scenarios/');
  if (text instanceof Error) return isInFolder ? { ...unread, problem: text.message } : undefined;
  const isExpected = isInFolder || looksLikeScenario(text);
  const namesProject =
    /\bproject:/u.test(text) && (await import('./subprocesses/projects.ts')).namesProject(text, file);
  if (!isExpected && !namesProject && !text.includes('nodes')) return undefined;
  const opened = openScenario(text, file);
  if (opened.kind === 'refused') {
    return isExpected || /^nodes:/mu.test(text)
      ? { ...unread, problem: opened.problems.map(problemText).join('\n') }
      : undefined;
  }
  const hasNodes = namesProject || nodeAt(opened.root, ['nodes'])?.kind === 'map';
  if (nodeAt(opened.root, ['axes']) !== undefined || (!isExpected && !hasNodes)) return undefined;
  const textAt = (key: string): string | undefined => {
    const node = nodeAt(opened.root, [key]);
    return node?.kind === 'scalar' && typeof node.value === 'string' ? node.value : undefined;
  };
  return { file, name: textAt('name') ?? unread.name, about: await maskAbout(textAt('about') ?? ''), problem: null };
}

/** Most lists do not load the masker. */
async function maskAbout(about: string): Promise<string> {
  return mayHoldCredentials(about) ? (await import('./programs/program-secrets.ts')).maskProse(about) : about;
}

/** Keys that other YAML files hardly have at their top. */
const tellingKeys: ReadonlySet<string> = new Set(['expect', 'chaos', 'faults', 'finally', 'wrap']);
const commonKeys: ReadonlySet<string> = new Set(['name', 'about', 'roles', 'training', 'network']);

/** Whether a text is meant as a scenario, although its `nodes` may be misspelt or malformed. Without any, it
 * may be the base of a study. */
function looksLikeScenario(text: string): boolean {
  const keys = Array.from(text.matchAll(/^["']?(\w{1,20})["']?:/gmu), (match) => match[1]!);
  const hasNodesWithin = (edits: number): boolean =>
    keys.some((key) => key !== 'roles' && editDistance(key.toLowerCase(), 'nodes') <= edits);
  if (keys.includes('axes')) return false;
  if (keys.some((key) => tellingKeys.has(key))) return hasNodesWithin(2);
  return hasNodesWithin(1) && keys.filter((key) => commonKeys.has(key)).length > 1;
}

async function textOf(path: string): Promise<string> {
  const stats = await stat(path);
  if (!stats.isFile() || stats.size > limits.scenarioBytesMax) {
    throw new Error(`${path} is not a file of at most ${limits.scenarioBytesMax} bytes`);
  }
  return decodeText(await readFile(path)).text;
}
