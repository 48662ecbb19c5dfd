/** Reads the policies of a run's sites into one data file, so that they enter its id and are stored with it. */
import { join } from 'node:path';
import type { PoliciesOfSites, SitePolicy } from '../../ml/data/sites/site-policy.ts';
import { isFolder, siteNamesIn } from '../../platform/site-folders.ts';
import { PolicyWords } from '../../protocols/learning/training/site-policy-words.ts';
import { problemText } from '../../scenario/problems.ts';
import type { FoundFile } from '../../scenario/services.ts';
import { findPolicyFile, readPolicyFile } from '../../scenario/site-policy-file.ts';

/** Undefined if no site in the folder has a policy. A text says why one cannot be read. */
export async function readPolicies(folder: string): Promise<FoundFile | string | undefined> {
  if (!isFolder(folder)) return undefined;
  const sites: PoliciesOfSites[number][] = [];
  for (const name of siteNamesIn(folder)) {
    const file = findPolicyFile(join(folder, name));
    const read = file === undefined ? undefined : await readPolicyFile(file, PolicyWords);
    if (read?.kind === 'refused') return `which has an invalid policy: ${read.problems.map(problemText).join('; ')}`;
    sites.push({ name, ...(read && { policy: read.policy as SitePolicy }) });
  }
  if (sites.every(({ policy }) => policy === undefined)) return undefined;
  return { bytes: new TextEncoder().encode(JSON.stringify(sites)), notes: [] };
}
