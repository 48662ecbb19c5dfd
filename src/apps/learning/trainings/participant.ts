/**
 * Loads a live node that takes part in one training after another. Such a node begins with an idle role, which it also
 * runs between trainings.
 */
import { dirname, resolve } from 'node:path';
import { withRevocations } from '../../../actors/learning/idle-learner.ts';
import { followsTrainings } from '../../../actors/learning/queue/step.ts';
import { roleSetup, type RoleDefinition } from '../../../authoring/actors/define.ts';
import type { RoleDuties, WorkDefinition } from '../../../authoring/actors/system.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { NodeFolderRefused } from '../../../live/node/storage/refused.ts';
import { peekVaultFile } from '../../../live/node/storage/vault-file.ts';
import {
  readNodeConfiguration,
  type NodeConfiguration,
  type NodeConfigurationRequest,
} from '../../../live/service/configuration/node-configuration.ts';
import { configVariable } from '../../../live/service/configuration/node-keys.ts';
import { lastingNetworkId, systemAskedBy } from '../../../live/service/control/work.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { sharedMachineOf } from '../../../live/service/machine/member-places.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import { loadNodeOf, type LoadNodeOptions, type NodeLoaded } from '../../../live/service/start/load-node.ts';
import type { MemberHandle, MemberLoaded } from '../../../live/service/supervisor/member.ts';
import { defaultPolicy, type SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { findWayOfRole } from '../../../protocols/learning/training/site-options.ts';
import { personalHandles } from '../../../protocols/personal-data/store.ts';
import { deploymentProblems } from '../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { loadPolicy } from '../node/last-policy.ts';
import type { Installation } from './installed-code.ts';
import { QueueService } from './queue-service.ts';
import { TrainingRefused } from './submission.ts';

export interface Participant {
  readonly membership: Membership;
  readonly work: WorkDefinition;
  readonly dataFolders: string | undefined;
  /** The node's own scenario. A site needs none. */
  readonly deployed: LoadedScenario | undefined;
  /** Reads the owner's settings again, so that a new trainer or new data need no restart. Throws `TrainingRefused`. */
  readonly installation: () => Promise<
    Installation & { readonly configuration: NodeConfiguration; readonly policy: SitePolicy }
  >;
}

/**
 * Loads a node with the idle role. Returns undefined if its network runs no trainings, or the node takes part in none.
 */
export async function loadParticipant(
  configuration: NodeConfiguration,
  request: NodeConfigurationRequest,
  options: LoadNodeOptions & { readonly membership: Membership; readonly deployed: LoadedScenario | undefined },
): Promise<MemberLoaded | undefined> {
  const { membership, deployed, systems, dataFolders } = options;
  if (!followsTrainings(configuration.id, membership.roster)) return undefined;
  const system = systemAskedBy(membership.roster, deployed?.registry ?? { systems, own: new Set() });
  if (system?.work === undefined) return undefined;
  const problems = [...idleSettings(configuration), ...(deployed === undefined ? [] : deploymentProblems(deployed))];
  if (problems.length > 0) return { kind: 'refused', problems };
  const idle = await loadIdleNode(configuration, membership);
  if (idle.kind === 'refused') return idle;
  const folder = resolve(dirname(request.file ?? request.environment[configVariable] ?? ''));
  const isSite = deployed === undefined || !isCoordinators(configuration.id, membership, system.duties);
  const installation: Participant['installation'] = async () => {
    const current = await withCurrentSettings(configuration, request, isBesideWorker(configuration.id, deployed));
    const { id: node, trainer = [], site } = current;
    const { data } = current;
    const { policy, policyProblem } = await readPolicy(current);
    const owner = isSite ? { data, approvedDigests: policy.roles ?? [] } : undefined;
    const submittedCode = membership.isRegistrar ? 'always' : (policy.submittedCode ?? (isSite ? 'never' : 'always'));
    return {
      node,
      trainer,
      site,
      isSite,
      owner,
      data,
      submittedCode,
      policy,
      policyProblem,
      configuration: current,
      folder,
      deployed,
      systems,
    };
  };
  const participant = { membership, work: system.work, dataFolders, deployed, installation };
  const loaded = { ...idle.node, notes: await checkPolicy(configuration), run: lastingNetworkId(membership.founders) };
  const openService = (handle: MemberHandle): Promise<QueueService> => QueueService.open(handle, participant);
  const member = { configuration: { ...configuration, start: 'now' as const }, loaded, work: system.work, openService };
  return { kind: 'loaded', member };
}

/** Remembers the policy before the first training, and gives a warning if it cannot be read. */
async function checkPolicy(configuration: NodeConfiguration): Promise<string[]> {
  try {
    await loadPolicy(configuration);
    return [];
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return [printable(`warning: ${error.message}. Until then, this site declines trainings.`)];
  }
}

/** A policy that cannot be read approves nothing. The training that needs it reports the cause. */
async function readPolicy(configuration: NodeConfiguration): Promise<{ policy: SitePolicy; policyProblem?: string }> {
  try {
    return { policy: { ...defaultPolicy, ...(await loadPolicy(configuration))?.policy } };
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return { policy: { ...defaultPolicy, submittedCode: 'never' }, policyProblem: error.message };
  }
}

/** A worker may be a site even if it has a scenario and was in the first roster. */
function isCoordinators(node: NodeId, membership: Membership, duties: RoleDuties | undefined): boolean {
  const serves = [duties?.committee, duties?.entrance].includes(parseNodeId(node)!.role);
  return membership.isRegistrar || (serves && membership.founders.some(({ id }) => id === node));
}

function idleSettings({ start, scenario, set, seed }: NodeConfiguration): Problem[] {
  const isIdle = { start: start === 'demand', set: scenario === '' && set.length > 0, seed: seed !== undefined };
  const idle = Object.entries(isIdle).flatMap(([key, holds]) => (holds ? [key] : []));
  const message = 'the registrar decides what this network trains, and when: leave it out';
  return idle.map((file) => ({ at: { file }, path: '', message }));
}

function withoutOwnersSettings(configuration: NodeConfiguration): NodeConfiguration {
  const { trainer: _trainer, site: _site, policy: _policy, masks: _masks, epsilonMax: _limit, ...rest } = configuration;
  return rest;
}

const isWorker = (node: NodeId): boolean => parseNodeId(node)!.role === 'worker';

/** The nodes of a machine share one configuration, whose data and limits are meant for its worker. */
const isBesideWorker = (node: NodeId, deployed: LoadedScenario | undefined): boolean =>
  !isWorker(node) && sharedMachineOf(deployed?.scenario.machines, node)?.some(isWorker) === true;

async function withCurrentSettings(
  first: NodeConfiguration,
  request: NodeConfigurationRequest,
  takesOnlyTrainer: boolean,
): Promise<NodeConfiguration> {
  const read = await readNodeConfiguration(request);
  if (read.kind === 'refused') {
    const output = read.problems.map(problemText);
    throw new TrainingRefused([{ at: { file: first.id }, path: '', message: 'its configuration is invalid', output }]);
  }
  const { trainer } = read.configuration;
  const { site, policy, masks, epsilonMax } = takesOnlyTrainer ? withoutOwnersSettings(first) : read.configuration;
  return {
    ...withoutOwnersSettings(first),
    ...(trainer && { trainer }),
    ...(site !== undefined && { site }),
    ...(policy !== undefined && { policy }),
    ...(masks && { masks }),
    ...(epsilonMax !== undefined && { epsilonMax }),
  };
}

/** A vault that cannot be read is reported by the training that needs it. */
function hasPersons(folder: string): boolean {
  try {
    return peekVaultFile(folder).some(({ handle }) => handle === personalHandles.format);
  } catch (error) {
    if (error instanceof NodeFolderRefused) return false;
    throw error;
  }
}

async function loadIdleNode(configuration: NodeConfiguration, membership: Membership): Promise<NodeLoaded> {
  const { role: name, index } = parseNodeId(configuration.id)!;
  const machine = roleSetup().createMachine({ id: name, context: {}, initial: 'idle', states: { idle: {} } });
  const idle: RoleDefinition = { name, about: 'Waits for a training.', machine, protocols: [], knows: [], tasks: [] };
  const isSite = configuration.site !== undefined && findWayOfRole(name) !== undefined;
  const loaded = await loadScenario({
    file: 'idle',
    text: JSON.stringify({ name: 'idle', nodes: { [name]: [index] } }),
    givenRoles: [isSite || hasPersons(configuration.data) ? withRevocations(idle) : idle],
    overrides: [],
    systems: [],
    isUnjudged: true,
  });
  if (loaded.kind === 'refused') return loaded;
  const options = { membership, dataFolders: undefined, summaryPath: null };
  const loading = await loadNodeOf(loaded, withoutOwnersSettings(configuration), options);
  return loading.kind === 'refused' ? loading : { kind: 'loaded', node: { ...loading.node, isWithoutData: true } };
}
