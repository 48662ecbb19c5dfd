/** Applies what an owner has set for a deployed node: its data, its policy, and the limits on their use. */
import type { NodeSpecification } from '../../../host/node.ts';
import { NodeFolderRefused } from '../../../live/node/storage/refused.ts';
import { peekVaultFile } from '../../../live/node/storage/vault-file.ts';
import type { NodeConfiguration } from '../../../live/service/configuration/node-configuration.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { specificationOf } from '../../../live/service/network/live-network.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import type { LoadedNode, NodeLoaded } from '../../../live/service/start/load-node.ts';
import { federatedRounds } from '../../../protocols/learning/training/site-options.ts';
import { describeExposure } from '../../../scenario/exposure.ts';
import { problemText } from '../../../scenario/problems.ts';
import { addErasure, hasJobs } from './own-site.ts';
import { withSite, type Refusal, type SiteSource, type WithSite } from './site.ts';
import { refuseWithheldScore } from './withheld-score.ts';

const limitsOf = ({ epsilonMax, masks }: NodeConfiguration): NodeSpecification['config'] => ({
  ...(epsilonMax !== undefined && { epsilonMax }),
  ...(masks !== undefined && { masks }),
});

/** The number of a node's training in the registrar's list; undefined in a network without that list. */
export const listedNumberOf = ({ specification }: LoadedNode): number | undefined =>
  (specification.config['trainingRun'] as { readonly number?: number } | undefined)?.number;

type Rereading = (refusal?: Refusal) => Promise<SiteNode>;

/** A loaded node, with what its site has decided. */
export interface SiteNode extends LoadedNode {
  /**
   * Why the node's site takes no part, in words that quote nothing from the site. The node still runs, so that it can
   * report this to the other nodes.
   */
  readonly siteRefusal?: string | undefined;
  /**
   * What the site found in its data, for its owner to read. It is set only if submitted trainings need the owner's
   * approval.
   */
  readonly notesForApproval?: readonly string[] | undefined;
  /**
   * Set if the node is a site in its scenario. `repeat` reads the site's files again, and throws `NodeRefused`. With a
   * refusal, the node that it gives has left its training for that reason.
   */
  readonly siteReading?: { readonly source: SiteSource; readonly repeat: Rereading } | undefined;
}

/**
 * Reads the site of a loaded node and applies its owner's settings. Unless it is refused, the node is a `SiteNode`.
 * Throws `SectionRefused`.
 */
export async function completeNode(
  node: LoadedNode,
  configuration: NodeConfiguration,
  scenario: LoadedScenario,
): Promise<NodeLoaded> {
  refuseWithheldScore(node.network.sections);
  const site = await withSite(scenario, configuration, node.network, node.program, listedNumberOf(node));
  if ('message' in site) return { kind: 'refused', problems: [site] };
  let completed: NodeLoaded;
  try {
    completed = applySite(node, configuration, site);
  } catch (error) {
    if (error instanceof NodeFolderRefused) return refusedBy(configuration, error.message);
    throw error;
  }
  if (completed.kind === 'refused') return completed;
  const exposure = describeExposure(scenario, node.network.sections, node.specification.role.name);
  const withExposure = addOwnerNotes(completed.node, exposure);
  if (site.source === undefined) return { kind: 'loaded', node: withExposure };
  const repeat: Rereading = (reason) => readSiteAgain(node, configuration, scenario, reason);
  const withReading: SiteNode = { ...withExposure, siteReading: { source: site.source, repeat } };
  return { kind: 'loaded', node: withReading };
}

/** Adds notes to a node's log, and to what its owner is shown for approval. */
function addOwnerNotes(node: SiteNode, added: readonly string[]): SiteNode {
  const { notes, notesForApproval } = node;
  return {
    ...node,
    notes: [...notes, ...added],
    notesForApproval: notesForApproval && [...notesForApproval, ...added],
  };
}

/**
 * Reads the site of a running node again. If the node could no longer start, for example because its budget is spent,
 * it keeps running and only leaves its training. The result has only the site's notes. Throws `NodeRefused`.
 */
async function readSiteAgain(
  node: LoadedNode,
  configuration: NodeConfiguration,
  scenario: LoadedScenario,
  refusal: Refusal | undefined,
): Promise<SiteNode> {
  const found = await withSite(scenario, configuration, node.network, node.program, listedNumberOf(node));
  if ('message' in found) throw new NodeRefused(problemText(found));
  const read = (refusal && found.refusing?.(refusal)) ?? found;
  const repeat: Rereading = (reason) => readSiteAgain(node, configuration, scenario, reason);
  const siteReading = { source: read.source!, repeat };

  const applied = applySite({ ...node, notes: [] }, configuration, read);
  if (applied.kind === 'loaded') return { ...applied.node, siteReading };
  const { message: refused, output: details = [] } = applied.problems[0]!;
  const { sections, notes } = read.refusing?.({ refused, notes: details }) ?? read;
  return { ...node, network: { ...node.network, sections }, notes, siteReading };
}

/** A refusal. Its `message` may be sent to other nodes, but the `notes` in its output are only for the owner. */
const refusedBy = (
  { scenario: file }: NodeConfiguration,
  message: string,
  notes: readonly string[] = [],
): NodeLoaded => ({
  kind: 'refused',
  problems: [{ at: { file }, path: '', message, ...(notes.length > 0 && { output: notes }) }],
});

/** Gives a node its site's data and its owner's limits, or refuses the node. Throws `NodeFolderRefused`. */
function applySite(node: LoadedNode, configuration: NodeConfiguration, site: WithSite): NodeLoaded {
  const network = { ...node.network, sections: site.sections };
  const withData = site.sections === node.network.sections ? {} : specificationOf(network, configuration.id).config;
  const config = { ...node.specification.config, ...withData, ...limitsOf(configuration) };
  const { role } = node.specification;
  const isOwnSite = site.source !== undefined && hasJobs(role);
  const specification = { ...node.specification, config, role: isOwnSite ? addErasure(role) : role };
  const isSubmitted = 'trainingRun' in config;

  // Without a committee or a queue of trainings, only the site itself can tell the other nodes not to wait for it.
  const tellsOthers = !isSubmitted && specification.role.name !== federatedRounds.role;
  const refusal = tellsOthers && site.refused !== undefined ? null : whyUnwilling(specification, configuration);
  if (refusal !== null) {
    if (!tellsOthers || site.refusing === undefined) return refusedBy(configuration, refusal.refused, refusal.notes);
    return applySite(node, configuration, site.refusing(refusal));
  }

  const notes = [...node.notes, ...site.notes];
  if (!isSubmitted && site.needsApproval === true) {
    notes.push('warning: approval has no effect, because this node runs only the scenario that its owner starts.');
  }

  const notesForApproval = site.needsApproval === true ? site.notes : undefined;
  const completed: SiteNode = { ...node, network, specification, notes, notesForApproval, siteRefusal: site.refused };
  return { kind: 'loaded', node: completed };
}

/** Why the node must not run its scenario; null if it may. Throws `NodeFolderRefused`. */
function whyUnwilling({ id, role, config }: NodeSpecification, configuration: NodeConfiguration): Refusal | null {
  if (role.whyUnwilling === undefined) {
    const [key] = Object.keys(limitsOf(configuration));
    return key === undefined ? null : { refused: `${key} limits a site, and ${id} is none: leave it out`, notes: [] };
  }
  const entries = peekVaultFile(configuration.data);
  const vault = new Map(entries.map(({ handle, value }) => [handle, value]));
  const refused = role.whyUnwilling(config, vault);
  return refused === null ? null : { refused, notes: role.notesIfUnwilling?.(config, vault) ?? [] };
}
