/** Lists the scenario files that can be started from the page. It runs none of their code. */
import { lstatSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { findScenarios, usualFolders } from '../scenario/find-scenarios.ts';
import type { ScenarioEntry } from './api.ts';
import { storedResultsIn } from './stored-results.ts';

/**
 * Every scenario below `root` by its relative path, including the shrunk ones beside runs and the finds of hunts. Those
 * in `scenarios` come first.
 */
export async function scenariosIn(root: string): Promise<ScenarioEntry[]> {
  const pathFromRoot = (path: string): string => relative(root, path).split(sep).join('/');
  const { shrunkFiles, huntFiles } = storedResultsIn(root);
  const findFolders = huntFiles
    .map((path) => join(dirname(path), 'found'))
    .filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isDirectory());
  const shrunk = new Set(shrunkFiles.map(pathFromRoot));
  // The usual folders are searched even if they are symbolic links.
  const links = usualFolders
    .map((name) => join(root, name))
    .filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink());
  const entries = new Map<string, ScenarioEntry>();
  for (const folder of new Set([root, ...links, ...findFolders, ...shrunkFiles.map(dirname)])) {
    for (const found of await findScenarios(folder)) {
      const file = pathFromRoot(join(folder, found.file));
      const isFind = findFolders.includes(dirname(join(root, file)));
      entries.set(file, { ...found, file, ...(shrunk.has(file) && { isShrunk: true }), ...(isFind && { isFind }) });
    }
  }
  return [...entries.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

const rankOf = ({ file, isShrunk }: ScenarioEntry): number =>
  file.startsWith('scenarios/') ? 0 : isShrunk === true ? 1 : 2;
