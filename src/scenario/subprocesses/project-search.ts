/** Looks for a project in a folder whose top has no project file: in its subfolders, and among its sources. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProjectKind } from '../../authoring/actors/system.ts';
import { nameOfSources } from '../project-name.ts';

const depthMax = 5;
const foldersMax = 2_000;
const filesMax = 2_000;
const fileBytesMax = 32 * 1024 * 1024;
const skippedName = /^(?:\.|(?:node_modules|site-packages|__pycache__)$)/u;
/** These files mark a Python environment or a run. */
const skippedMarks = new Set(['pyvenv.cfg', 'conda-meta', 'scenario.resolved.yaml']);

async function listFiles(top: string, isWanted: (name: string) => boolean): Promise<string[]> {
  const folders = [{ path: top, depth: 0 }];
  const files: string[] = [];
  for (const { path, depth } of folders) {
    const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
    if (depth > 0 && entries.some(({ name }) => skippedMarks.has(name))) continue;

    for (const entry of entries.filter(({ name }) => !skippedName.test(name))) {
      const inner = join(path, entry.name);
      if (entry.isFile() && isWanted(entry.name) && files.length < filesMax) files.push(inner);
      if (entry.isDirectory() && depth < depthMax && folders.length < foldersMax) {
        folders.push({ path: inner, depth: depth + 1 });
      }
    }
  }
  return files;
}

async function contains(path: string, mark: string): Promise<boolean> {
  try {
    return (await stat(path)).size <= fileBytesMax && (await readFile(path)).includes(mark);
  } catch {
    return false; // A file that cannot be read marks no project.
  }
}

/** The project file of the only subfolder that has one, or else what stands for a folder with such sources. */
export async function searchProject(folder: string, kind: ProjectKind): Promise<string | undefined> {
  const { file, mark, sources } = kind;
  if (sources === undefined) return undefined;

  const paths = await listFiles(folder, (name) => name === file || sources.suffixes.some((end) => name.endsWith(end)));
  const projects: string[] = [];
  let hasSources = false;
  for (const path of paths) {
    if (!path.endsWith(file)) hasSources ||= await contains(path, sources.mark);
    else if (await contains(path, mark)) projects.push(path);
  }
  if (projects.length === 1) return projects[0];
  return hasSources ? join(folder, nameOfSources(kind)) : undefined;
}
