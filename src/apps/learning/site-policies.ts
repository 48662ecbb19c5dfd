/** Reads the policies of a run's sites into one data file, so that they enter its id and are stored with it. */
import { join } from 'node:path';
import type { PoliciesOfSites, SitePolicy } from '../../ml/data/sites/site-policy.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { isFolder, siteNamesIn } from '../../platform/site-folders.ts';
import { PolicyWords } from '../../protocols/learning/training/site-policy-words.ts';
import type { FoundFile } from '../../scenario/services.ts';
import { readSitePolicy } from '../../scenario/site-policy-file.ts';

/** Undefined if no site in the folder has a policy. A text says why one cannot be read. */
export async function readPolicies(folder: string): Promise<FoundFile | string | undefined> {
  if (!isFolder(folder)) return undefined;
  const sites: PoliciesOfSites[number][] = [];
  try {
    for (const name of orRefuse('read', folder, () => siteNamesIn(folder))) {
      const read = await readSitePolicy({ site: join(folder, name) }, PolicyWords);
      sites.push({ name, ...(read && { policy: read.policy as SitePolicy }) });
    }
  } catch (error) {
    if (error instanceof FolderRefused) return `which has an invalid policy: ${error.message}`;
    throw error;
  }
  if (sites.every(({ policy }) => policy === undefined)) return undefined;
  return { bytes: new TextEncoder().encode(JSON.stringify(sites)), notes: [] };
}
