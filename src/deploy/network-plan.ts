/**
 * The common parts of all targets for live networks: the nodes of a scenario, their addresses, and the files
 * that all of them read.
 *
 * A target only defines the host names of nodes; this file derives the roster, the bootstrap addresses and
 * the services from them, so that they always agree. It writes no file.
 */
import type { RoleDuties } from '../actors/system.ts';
import type { NodeId } from '../kernel/ids.ts';
import { addressAt, addressOfPeer, type NodePlace } from '../live/node/node-address.ts';
import { summaryFile } from '../live/service/data-summary.ts';
import type { SystemDeployment } from '../live/service/live-services.ts';
import type { WrittenNodeWords } from '../live/service/node-words.ts';
import { nodeIdsOf, rosterText } from '../live/service/roster.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { yamlText } from '../scenario/yaml-text.ts';
import { dataFolder, imageFiles, type ImageUse } from './image.ts';
import type { DeploymentFiles } from './kubernetes-target.ts';

export interface NetworkPlan extends ImageUse {
  /** The name of the deployment: a DNS label. */
  readonly name: string;
  /** The scenario file, as the user named it. */
  readonly scenario: string;
  /** Memory of one node, in MiB. */
  readonly memoryMib: number;
  readonly nodes: ResolvedScenario['nodes'];
  readonly duties: readonly RoleDuties[];
  /** The roles with operations. Their nodes get a token, and their control servers can be reached. */
  readonly operated?: readonly string[];
  readonly publicKeys: ReadonlyMap<NodeId, Uint8Array>;
  /** What systems add, once the keys are known. */
  readonly added?: SystemDeployment;
  /** For a network that sites join. `nodes` then lacks the invited ones. */
  readonly signed?:
    | {
        readonly registrar: NodeId;
        rosterText(publicKeys: NetworkPlan['publicKeys'], placeOf: (node: NodeId) => NodePlace): string;
      }
    | undefined;
  readonly scenarioText: string;
  /** Values of `--set`, which must be the same for all nodes. */
  readonly overrides: readonly string[];
  readonly isCheckout: boolean;
  /** Lines that say which data files the user must bring where. */
  readonly dataWords?: readonly string[];
  /** Whether containers get the summary of the data beside the scenario. */
  readonly mountsSummary?: boolean;
  /** The nodes that download a model from the hub. */
  readonly fetchingNodes?: readonly NodeId[];
  /** Whether the scenario has a trainer, which may download models too. */
  readonly hasProgram?: boolean;
}

/** A node in a container has its own network namespace, so all of them use the same ports. */
export const nodePort = 4001;
export const controlPort = 7070;

/** The folder in a container for the files that all nodes share. */
export const configurationFolder = '/etc/orrery';
export const sharedFiles = ['node.yaml', 'scenario.yaml', 'roster.json'] as const;

export const mountedFiles = ({ mountsSummary = false, added }: NetworkPlan): readonly string[] => [
  ...sharedFiles,
  ...(mountsSummary ? [summaryFile] : []),
  ...(added?.files.keys() ?? []),
];

/** Whether a node's container gets a writable cache, and the settings of the hub. */
export const mayDownload = ({ fetchingNodes = [], hasProgram = false }: NetworkPlan, node: NodeId): boolean =>
  hasProgram || fetchingNodes.includes(node);

/** The grace period for a node's shutdown, in seconds. */
export const stopSeconds = 30;

/** The nodes of the roles with a duty. */
export function nodesWith(
  duty: keyof RoleDuties,
  { nodes, duties }: Pick<NetworkPlan, 'nodes' | 'duties'>,
): readonly NodeId[] {
  return nodesOf(
    duties.flatMap((roles) => roles[duty] ?? []),
    nodes,
  );
}

export const nodesOf = (roles: readonly string[], nodes: NetworkPlan['nodes']): readonly NodeId[] =>
  nodeIdsOf(Object.fromEntries(roles.map((role) => [role, nodes[role] ?? []])));

/** The nodes whose owner can ask them for changes. */
export function nodesWithToken({ operated = [], nodes, signed }: Omit<NetworkPlan, 'publicKeys'>): NodeId[] {
  return [...nodesOf(operated, nodes), ...(signed === undefined ? [] : [signed.registrar])];
}

/** The configuration that all nodes share, except paths and ports. */
export function commonWords(plan: NetworkPlan, placeOf: (node: NodeId) => NodePlace): WrittenNodeWords {
  const bootstraps = nodesWith('entrance', plan);
  return {
    ...(plan.overrides.length === 0 ? {} : { set: plan.overrides }),
    bootstrap: bootstraps.map((id) => addressOfPeer(placeOf(id), plan.publicKeys.get(id)!)),
    log: 'json',
  };
}

/** The roster with the address of every node. */
export function rosterOf({ nodes, publicKeys }: NetworkPlan, placeOf: (node: NodeId) => NodePlace): string {
  return rosterText(
    nodeIdsOf(nodes).map((id) => ({ id, publicKey: publicKeys.get(id)!, addresses: [addressAt(placeOf(id))] })),
  );
}

/** The files for every container, and those for building the image. */
export function filesOfContainers(
  plan: NetworkPlan,
  hostOf: (node: NodeId) => string,
  settings: WrittenNodeWords,
): DeploymentFiles {
  const placeOf = (node: NodeId): NodePlace => ({ host: hostOf(node), port: nodePort });
  const words: WrittenNodeWords = {
    scenario: 'scenario.yaml',
    roster: 'roster.json',
    data: dataFolder,
    listen: [`/ip4/0.0.0.0/tcp/${nodePort}`],
    // Keep running when finished: a container that exits is restarted, so a client would request its training result
    // endlessly.
    start: 'stay',
    ...commonWords(plan, placeOf),
    ...settings,
  };
  const heading = '# Settings shared by all nodes. The command line or environment of a process selects its node.\n';
  const { dockerfile, ignored } = imageFiles(plan.isCheckout, plan.contents);
  return new Map([
    ['Dockerfile', dockerfile],
    // The name under which BuildKit looks for the list of excluded files.
    ['Dockerfile.dockerignore', ignored],
    ['node.yaml', heading + yamlText(words)],
    ['scenario.yaml', plan.scenarioText],
    ['roster.json', rosterOf(plan, placeOf)],
  ]);
}

/** `3 bootstrap, 5 aggregator, 40 worker`, for README.txt. */
export function countWords(nodes: NetworkPlan['nodes']): string {
  return Object.entries(nodes)
    .filter(([, indices]) => indices.length > 0)
    .map(([role, { length }]) => `${length} ${role}`)
    .join(', ');
}

/** The paragraph on data files, for README.txt. */
export const dataParagraph = ({ dataWords = [] }: NetworkPlan): string[] =>
  dataWords.length === 0 ? [] : ['', ...dataWords];

/** Notes on the folder with the keys, for README.txt. */
export function keyWords(folder: string): string[] {
  return [
    `${folder}/keys holds the secrets of the network. Keep it private and back it up: the nodes know each other by these`,
    'keys. The same command of orrery deploy, with more nodes, adds what is missing.',
  ];
}
