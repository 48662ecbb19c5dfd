/** Reads the policies of a run's sites into one data file, so that they enter its id and are stored with it. */
import { join, relative } from 'node:path';
import { printable } from '../../kernel/text/plain-words.ts';
import { fileEndings } from '../../ml/data/own-options.ts';
import type { PoliciesOfSites, SitePolicy } from '../../ml/data/sites/site-policy.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { isFolder, siteNamesIn } from '../../platform/site-folders.ts';
import { RawSitePolicy } from '../../protocols/learning/training/site-policy.ts';
import type { FoundFile } from '../../scenario/services.ts';
import { readSitePolicy } from '../../scenario/site-policy-file.ts';

const namesShownMax = 10;

function listNames(names: readonly string[]): string {
  const more = names.length > namesShownMax ? ` and ${names.length - namesShownMax} more` : '';
  return printable(names.slice(0, namesShownMax).join(', ')) + more;
}

function describePolicies(files: ReadonlySet<string>, sites: PoliciesOfSites): string {
  const others = sites.filter(({ policy }) => policy === undefined).map(({ name }) => name);
  const defaultsNote = others.length === 0 ? '' : ` The defaults apply to ${listNames(others)}.`;
  return `Site policies: ${listNames([...files])}.${defaultsNote}`;
}

/** Files of JSON Lines are sites only in a training that reads this format. They come last, so no other site moves. */
function listPossibleSites(folder: string): string[] {
  return [...new Set([...siteNamesIn(folder), ...siteNamesIn(folder, (name) => fileEndings.jsonl.test(name))])];
}

/**
 * Reads the policies of the sites in a folder. Returns undefined if no site has one, and the reason as a text if one
 * cannot be read.
 */
export async function readPolicies(parent: string, path: string): Promise<FoundFile | string | undefined> {
  const folder = join(parent, path);
  if (!isFolder(folder)) return undefined;
  const sites: PoliciesOfSites[number][] = [];
  const files = new Set<string>();
  try {
    for (const name of orRefuse('read', folder, () => listPossibleSites(folder))) {
      const read = await readSitePolicy({ site: join(folder, name) }, RawSitePolicy);
      if (read !== undefined) files.add(relative(parent, read.file));
      sites.push({ name, ...(read && { policy: read.policy as SitePolicy }) });
    }
  } catch (error) {
    if (error instanceof FolderRefused) return `which has an invalid policy: ${error.message}`;
    throw error;
  }
  if (sites.every(({ policy }) => policy === undefined)) return undefined;
  return { bytes: new TextEncoder().encode(JSON.stringify(sites)), notes: [describePolicies(files, sites)] };
}
