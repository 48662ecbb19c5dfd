/**
 * Lets a live site run the code of its scenario only if the site's owner has approved that code.
 *
 * Importing a file runs it, so this check reads the scenario's text alone, and comes before any import.
 */
import { dirname, resolve } from 'node:path';
import { isStrangerId, parseNodeId } from '../../../kernel/ids.ts';
import type { NodeConfiguration } from '../../../live/service/configuration/node-configuration.ts';
import type { SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { findWayOfRole } from '../../../protocols/learning/training/site-options.ts';
import { RawSitePolicy } from '../../../protocols/learning/training/site-policy.ts';
import type { CodeVerdict } from '../../../scenario/load.ts';
import { findRealFile } from '../../../scenario/roles/code-listing.ts';
import { readSitePolicy } from '../../../scenario/site-policy-file.ts';
import { nodeAt, plainValue, type SourceNode } from '../../../scenario/text/source.ts';
import { checkInstalled, holdToApproved } from './installed-digests.ts';
import { findScenarioCode, listScenarioCode, type ScenarioCode } from './scenario-code.ts';

type Settings = Pick<
  NodeConfiguration,
  'id' | 'scenario' | 'set' | 'data' | 'site' | 'policy' | 'trainer' | 'rolesWithoutSite'
> & {
  /** False for a command that loads the scenario's modules, but starts no trainer. */
  readonly startsTrainer: boolean;
};

const refuse = ({ id }: Settings, why: string, ...output: string[]): CodeVerdict => ({
  problem: {
    at: { file: 'policy' },
    path: '',
    message: `${id} loads no code of this scenario, because ${why}`,
    output,
  },
});

/** The value of a key of a section, whether the scenario writes it or has kept it as a default. */
function valueAt(root: SourceNode, ...path: string[]): unknown {
  const node = nodeAt(root, path) ?? nodeAt(root, ['resolved', 'values', ...path]);
  return node && plainValue(node);
}

/** Whether a node has, or is meant to have, rows that the coordinator must not see. */
function isSite({ id, site, policy }: Settings, root: SourceNode): boolean {
  if (site !== undefined) return true;
  // A stranger of a market has no coordinator. Its scenario comes from a genesis, and only its owner adds code to that.
  if (policy !== undefined) return !isStrangerId(id) || nodeAt(root, ['roles']) !== undefined;
  const key = findWayOfRole(parseNodeId(id)?.role)?.key;
  if (key === undefined) return false;
  return valueAt(root, key, 'dataset') === 'sites' || valueAt(root, key, 'consent', 'rows') === 'enrolled';
}

/** The built-in rounds need nodes of all these roles. */
const rolesOfRounds = ['bootstrap', 'aggregator', 'worker', 'client'];

/** Among a user's own roles, only the code says which role has the data, so node.yaml must say it too. */
function judgeWithoutSite(settings: Settings, root: SourceNode): CodeVerdict {
  const { id, rolesWithoutSite = [] } = settings;
  const role = parseNodeId(id)?.role ?? '';
  const hasBuiltInRounds = rolesOfRounds.every((name) => nodeAt(root, ['nodes', name]) !== undefined);
  const hasOwnSites = valueAt(root, 'training', 'dataset') === 'sites' && !hasBuiltInRounds;
  const isOwnRole = nodeAt(root, ['roles', role]) !== undefined;
  if (!isOwnRole || !hasOwnSites || rolesWithoutSite.includes(role)) return {};
  return refuse(
    settings,
    'it names no site or policy that could approve that code',
    'If this node has data, name their file or folder with site or --site.',
    `If the role ${role} has none, as a server has none, add to node.yaml: rolesWithoutSite: [${role}]`,
  );
}

function adviseOnApproval({ scenario, set }: Settings, { modules, commands }: ScenarioCode): string[] {
  const words = [scenario, ...set.flatMap((override) => ['--set', override])].map((word) => shellWord(word));
  const flags = commands.map((command) => `--trainer ${shellWord(command)}`).join(' ');
  return [
    `Read the files that this command lists, and it shows the lines for policy.yaml: orrery privacy review ${words.join(' ')}`,
    ...(modules.length === 0
      ? [`If you have read the trainer already, you can also start the node with ${flags}`]
      : []),
  ];
}

/** Throws `FolderRefused` for code that cannot be read, or that has changed since it was installed. */
function judgeCode(settings: Settings, code: ScenarioCode, policy: Partial<SitePolicy>): CodeVerdict {
  const { data, trainer = [] } = settings;
  const { roles: approvedDigests = [], trainers = [] } = policy;
  const isInstalled = (command: string): boolean => trainer.includes(command) || trainers.includes(command);
  if (code.modules.length === 0 && code.commands.every(isInstalled)) {
    checkInstalled(code.commands.join(' '), code, { data, approvedDigests });
    return {};
  }

  const listing = listScenarioCode(code);
  if (approvedDigests.includes(listing.digest)) {
    holdToApproved(code, listing);
    return {};
  }
  const why =
    approvedDigests.length === 0 ? 'its policy approves none' : 'that code has changed since its owner approved it';
  return refuse(settings, why, ...adviseOnApproval(settings, code));
}

/** Judges the code of a scenario for one node. A site needs its owner's approval, whatever its role is called. */
export async function approveCode(settings: Settings, root: SourceNode): Promise<CodeVerdict> {
  if (!isSite(settings, root)) return judgeWithoutSite(settings, root);
  const { scenario, site, startsTrainer } = settings;
  try {
    const code = findScenarioCode(root, scenario);
    const hasModules = code.modules.length > 0;
    if (!hasModules && (code.commands.length === 0 || !startsTrainer)) return {};

    const file = await readSitePolicy({ site: site && resolve(site), policy: settings.policy }, RawSitePolicy);
    const refuseModule = (written: string): string | undefined =>
      code.modules.includes(findRealFile(resolve(dirname(scenario), written)) ?? '')
        ? undefined
        : `${written} is no file of the approved code`;
    return { ...judgeCode(settings, code, file?.policy ?? {}), ...(hasModules && { refuseModule }) };
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return refuse(settings, 'it cannot tell that this code is approved', error.message);
  }
}
