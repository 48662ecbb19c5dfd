/** Finds the site of each node for a program that reads the data itself. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { SectionRefused, type ProgramDefinition } from '../../authoring/protocols/define.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { orRefuse } from '../../platform/refused.ts';
import { isFolder, isLitter, siteNamesIn } from '../../platform/site-folders.ts';
import type { ProgramSites } from '../../platform/subprocesses/program-pool.ts';
import type { ResolvedScenario } from '../resolved.ts';

export interface DeployedAs {
  /** The deployed node for which files are read. It may need fewer than all. */
  readonly node?: NodeId;
  /** The file or folder of that node's own data. */
  readonly site?: string | undefined;
}

/** A deployed node has only its own site. Throws `SectionRefused` or `FolderRefused`. */
export function programSitesOf(
  { sites }: ProgramDefinition,
  { nodes }: ResolvedScenario,
  programFolder: string,
  { node, site }: DeployedAs,
): ProgramSites | undefined {
  if (sites === undefined) return undefined;
  const { role, nodeField = role } = sites;
  if (node !== undefined && site !== undefined) {
    return { nodeField, first: resolve(site), byNode: new Map([[node, resolve(site)]]) };
  }
  if (sites.folder === undefined) return undefined;
  const root = resolve(programFolder, sites.folder);
  const paths = orRefuse('read', root, () => (isFolder(root) ? siteNamesIn(root) : [])).map((name) => join(root, name));
  if (node !== undefined) return { nodeField, first: paths[0], byNode: new Map() };
  const lacking = nodes[role]?.find((index) => index >= paths.length);
  if (lacking !== undefined) {
    const found = `${root} has ${counted(paths.length, 'site')}, so ${makeNodeId(role, lacking)} has none`;
    throw new SectionRefused(`${found}: give it one folder for each ${role}`, ['sites', 'folder']);
  }
  return { nodeField, first: paths[0], byNode: new Map(paths.map((path, index) => [makeNodeId(role, index), path])) };
}

/** Beyond this many bytes of a site, files count only by name and size. */
const hashedBytesMax = 64 * 1024 * 1024;

/** Names the data of the sites for the id of a run, wherever they lie. Throws `FolderRefused`. */
export function digestOfSites({ byNode }: ProgramSites): string {
  const hash = createHash('sha256');
  const add = (node: string, site: string): void => {
    const names = isFolder(site) ? readdirSync(site, { recursive: true, encoding: 'utf8' }).sort() : [''];
    let bytes = 0;
    for (const name of names.filter((path) => !path.split(sep).some(isLitter))) {
      const stats = statSync(join(site, name), { throwIfNoEntry: false });
      if (stats?.isFile() !== true) continue;
      hash.update(JSON.stringify([node, name, stats.size]));
      bytes += stats.size;
      if (bytes <= hashedBytesMax) hash.update(readFileSync(join(site, name)));
    }
  };
  for (const [node, site] of byNode) orRefuse('read', site, () => add(node, site));
  return hash.digest('hex');
}
