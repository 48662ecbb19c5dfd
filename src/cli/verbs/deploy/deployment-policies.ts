/**
 * Keeps the policies with which a scenario's sites were rehearsed for their owners.
 *
 * Only an owner decides a site's policy, so no node follows such a file by itself. But a node that finds the file beside
 * its folder does not fall back to the default policy unasked (apps/learning/node/last-policy.ts).
 */
import { dirname, join, posix, resolve } from 'node:path';
import type { NodeId } from '../../../kernel/ids.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { readNamedFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { rehearsedPolicyName } from '../../../scenario/site-policy-file.ts';
import { yamlText } from '../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

/** The text of each site's policy in a run of the scenario. Throws `CommandRefused` if one cannot be read. */
export async function readRehearsedPolicies(
  { scenario, registry }: LoadedScenario,
  file: string,
  terminal: Terminal,
): Promise<Map<NodeId, string>> {
  const sites = Object.entries(scenario.sections).flatMap(([key, words]) =>
    nodeIdsOf(scenario.nodes).flatMap((node) => {
      const site = registry.sections.get(key)?.siteOf?.(words, node);
      return site === undefined ? [] : [{ node, site }];
    }),
  );
  const names = [...new Set(sites.flatMap(({ site }) => site.simulatedPolicies))];
  const beside = dirname(file);
  const named = scenario.dataFolder && resolve(beside, scenario.dataFolder);
  const places = { named, folders: dataFoldersOf(terminal.environment), beside };
  const { files, problems } = await readNamedFiles(names, places, names);
  if (problems.length > 0) throw new CommandRefused(`${file} has its sites in ${problems[0]}`);

  return new Map(
    sites.flatMap(({ node, site }) => {
      const policy = site.findSimulatedPolicy(files);
      return policy === undefined ? [] : [[node, policyText(node, policy)] as const];
    }),
  );
}

const policyText = (node: NodeId, policy: object): string =>
  `# The rehearsal of ${node} followed this policy. Read it, and save it as policy.yaml beside the site's data.\n` +
  yamlText(policy);

/** The files of the policies by their paths in the deployment. A node's file lies beside its node.yaml, if it has one. */
export function placePolicies(
  policies: ReadonlyMap<NodeId, string>,
  folderOfNode: (node: NodeId) => string | undefined,
): Map<string, string> {
  return new Map(
    Array.from(policies, ([node, text]) => {
      const folder = folderOfNode(node);
      return [folder === undefined ? `policies/${node}.yaml` : posix.join(folder, rehearsedPolicyName), text];
    }),
  );
}

/** Tells the coordinator what to do with the files of `placePolicies`. */
export function describePolicies(placed: ReadonlyMap<string, string>, out: string): string[] {
  const [first] = placed.keys();
  if (first === undefined) return [];
  return [
    `The rehearsed policies are kept for the owners, such as ${join(out, first)}.`,
    "Each owner reads its file, and saves it as policy.yaml beside the site's data.",
  ];
}
