/** Finds the projects in which a command of npm, Yarn or pnpm runs. */
import { readFileSync } from 'node:fs';
import { dirname, join, posix, resolve, sep } from 'node:path';
import { parseDocument } from 'yaml';
import { globSync } from '../../../platform/newer-node.ts';
import { isFile, readJson, readManifest } from '../image/project-files.ts';
import { findProject, refuse, takeValues } from './plan.ts';

type Listed = { packages?: string[] };

/** The folders of the workspaces that a folder, or the nearest one above it, declares. */
function listWorkspaces(folder: string): string[] {
  const pnpmWorkspaceFile = join(folder, 'pnpm-workspace.yaml');
  const declared = isFile(pnpmWorkspaceFile)
    ? (parseDocument(readFileSync(pnpmWorkspaceFile, 'utf8')).toJS() as Listed | null)
    : readJson<{ workspaces: string[] | Listed }>(join(folder, 'package.json')).workspaces;
  const patterns = Array.isArray(declared) ? declared : declared?.packages;
  if (!Array.isArray(patterns)) return folder === dirname(folder) ? [] : listWorkspaces(dirname(folder));

  const options = { cwd: folder, exclude: ['**/node_modules'] };
  const manifests = patterns.flatMap((pattern) => globSync(`${pattern}/package.json`, options).sort());
  return manifests.map((path) => resolve(folder, dirname(path)));
}

/** The options of the package managers that name a project. */
export const projectOptions = '--prefix -C --dir --cwd --workspace --filter -F --scope';

/** Removes the options that name projects, and gives their folders; undefined if there are none. */
export function takeProjects(from: string, options: string[], manager: string): string[] | undefined {
  const [prefix] = takeValues(options, '--prefix -C --dir --cwd');
  const folder = prefix === undefined ? findProject(from) : resolve(from, prefix);
  const names = takeValues(options, manager === 'pnpm' ? '--filter -F' : `-w ${projectOptions}`);
  if (names.length === 0) {
    if (options.some((option) => /^(?:--workspaces|--?ws|-r|--recursive)$/u.test(option))) {
      return listWorkspaces(folder);
    }
    return prefix === undefined ? undefined : [folder];
  }

  return names.flatMap((name) => {
    const found = listWorkspaces(folder).filter((one) => {
      const own = readManifest(one).name ?? '';
      const isNamed = posix.matchesGlob(own, name) || posix.basename(own) === name;
      return isNamed || (one + sep).startsWith(resolve(folder, name) + sep);
    });
    return found.length > 0 ? found : refuse(`the workspace "${name}", which the project lacks`);
  });
}
