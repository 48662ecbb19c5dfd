/**
 * Lets a live site load a scenario's own roles only if its policy names their digest.
 *
 * Importing a file runs it, so this check reads the scenario's text alone, and comes before any import.
 */
import { dirname, resolve } from 'node:path';
import { parseNodeId } from '../../../kernel/ids.ts';
import type { NodeConfiguration } from '../../../live/service/configuration/node-configuration.ts';
import type { SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { RawSitePolicy } from '../../../protocols/learning/training/site-policy.ts';
import type { CodeVerdict } from '../../../scenario/load.ts';
import { holdToListing } from '../../../scenario/roles/approved-code.ts';
import { findRealFile, listCode, listEntryFiles } from '../../../scenario/roles/code-listing.ts';
import { readSitePolicy } from '../../../scenario/site-policy-file.ts';
import { nodeAt, plainValue, type SourceNode } from '../../../scenario/text/source.ts';

type Settings = Pick<
  NodeConfiguration,
  'id' | 'scenario' | 'set' | 'site' | 'policy' | 'shares' | 'rolesWithoutSite'
> & {
  /** Whether a built-in role has the name of the node's role. A file may still replace that role. */
  readonly hasBuiltInName: boolean;
};

/** The command of the scenario's trainer, which no digest covers; undefined if it has none. */
export function findTrainer(root: SourceNode): string | undefined {
  const node = nodeAt(root, ['training', 'trainer']);
  return node && String(plainValue(node));
}

const refuse = (message: string, ...output: string[]): CodeVerdict => ({
  problem: { at: { file: 'policy' }, path: '', message, output },
});

function describeReview({ scenario, set }: Settings): string {
  const words = [scenario, ...set.flatMap((override) => ['--set', override])].map((word) => shellWord(word));
  return `Read the files that this command lists, and it shows the lines for policy.yaml: orrery privacy review ${words.join(' ')}`;
}

/** Checks that a site's policy approves the scenario's code and trainer. Throws `FolderRefused` for unreadable code. */
function judgeCode(settings: Settings, root: SourceNode, policy: Partial<SitePolicy>): CodeVerdict {
  const { id, scenario } = settings;
  const entryFiles = listEntryFiles(root, scenario);
  if (entryFiles.length === 0) return {};
  const listing = listCode(entryFiles);
  const { roles = [], trainers = [] } = policy;
  if (!roles.includes(listing.digest)) {
    const why = roles.length === 0 ? 'its policy approves none' : 'that code has changed since its owner approved it';
    return refuse(`${id} loads no code of this scenario, because ${why}`, describeReview(settings));
  }
  const trainer = findTrainer(root);
  if (trainer !== undefined && !trainers.includes(trainer)) {
    const why = `its policy does not list the trainer "${trainer}" under trainers`;
    return refuse(`${id} loads no code of this scenario, because ${why}`, describeReview(settings));
  }

  holdToListing(listing);
  const isListed = (written: string): boolean =>
    entryFiles.includes(findRealFile(resolve(dirname(scenario), written)) ?? '');
  return { refuseModule: (written) => (isListed(written) ? undefined : `${written} is no file of the approved code`) };
}

/** The built-in rounds need nodes of all these roles. */
const rolesOfRounds = ['bootstrap', 'aggregator', 'worker', 'client'];

/**
 * Whether a scenario trains a user's own roles at sites. Only the imported code could say so for certain, so the built-in
 * rounds are recognised by the names of their roles.
 */
function hasOwnSites(root: SourceNode): boolean {
  const path = ['training', 'dataset'];
  const dataset = nodeAt(root, path) ?? nodeAt(root, ['resolved', 'values', ...path]);
  const hasBuiltInRounds = rolesOfRounds.every((role) => nodeAt(root, ['nodes', role]) !== undefined);
  return dataset !== undefined && plainValue(dataset) === 'sites' && !hasBuiltInRounds;
}

/** For a node without the keys `site` and `policy`. Only the code says which role has the data, so node.yaml must too. */
function judgeWithoutSite({ id, rolesWithoutSite = [] }: Settings, root: SourceNode): CodeVerdict {
  const role = parseNodeId(id)?.role ?? '';
  const isOwnRole = nodeAt(root, ['roles', role]) !== undefined;
  if (!isOwnRole || !hasOwnSites(root) || rolesWithoutSite.includes(role)) return {};
  return refuse(
    `${id} loads no code of this scenario, because it names no site or policy that could approve that code`,
    'If this node has data, name their file or folder with site or --site.',
    `If the role ${role} has none, as a server has none, add to node.yaml: rolesWithoutSite: [${role}]`,
  );
}

/** Sites of built-in roles are older than the key `roles`, so they go on without it, and only warn of role files. */
function warnOfRoleFiles(settings: Settings, root: SourceNode): CodeVerdict {
  if (nodeAt(root, ['roles']) === undefined) return {};
  const what = `${settings.id} has loaded the scenario's role files unchecked, because no policy of its site has roles`;
  return { warning: `${what}. ${describeReview(settings)}` };
}

/**
 * Judges the code of a scenario for one node. A node with the key `site` or `policy` needs the approval, whatever the
 * scenario says, unless its policy has no `roles`, and it has dealt rows or its role has a built-in name.
 */
export async function approveCode(settings: Settings, root: SourceNode): Promise<CodeVerdict> {
  const { id, site, shares, hasBuiltInName } = settings;
  if (site === undefined && settings.policy === undefined) return judgeWithoutSite(settings, root);
  try {
    const file = await readSitePolicy({ site: site && resolve(site), policy: settings.policy }, RawSitePolicy);
    const policy: Partial<SitePolicy> = file?.policy ?? {};
    const hasRoleFiles = nodeAt(root, ['roles']) !== undefined;
    // A node with dealt rows reads no site, and 0.4.0 only warned of that key.
    const isOlderThanApprovals = hasBuiltInName || shares !== undefined;
    const isNeeded = policy.roles !== undefined || !isOlderThanApprovals || (hasRoleFiles && hasOwnSites(root));
    return isNeeded ? judgeCode(settings, root, policy) : warnOfRoleFiles(settings, root);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    // Without role files, the node goes on to the usual refusal of an unreadable policy.
    if (nodeAt(root, ['roles']) === undefined) return { refuseModule: () => error.message };
    return refuse(
      `${id} loads no code of this scenario, because it cannot tell whether that is approved`,
      error.message,
    );
  }
}
