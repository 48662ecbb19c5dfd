/**
 * The common parts of all targets for live networks: the nodes of a scenario, their addresses, and the files
 * that all of them read.
 *
 * A target only defines the host names of nodes; this file derives the roster, the bootstrap addresses and
 * the services from them, so that they always agree. It writes no file.
 */
import type { RoleDuties } from '../authoring/actors/system.ts';
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { MachineNodes } from '../kernel/network/machines.ts';
import { addressAt, addressOfPeer, type NodePlace } from '../live/node/node-address.ts';
import type { WrittenNodeSettings } from '../live/service/configuration/node-words.ts';
import { summaryFile } from '../live/service/data/data-summary.ts';
import type { SystemDeployment } from '../live/service/live-services.ts';
import { nodeIdsOf, rosterText } from '../live/service/network/roster.ts';
import { shellWord } from '../platform/user-shell.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { yamlText } from '../scenario/text/yaml-text.ts';
import { dataFolder, entryOf, imageFiles, type ImageUse } from './image.ts';
import type { DeploymentFiles } from './kubernetes-target.ts';

type PlaceOf = (node: NodeId) => NodePlace;

export interface NetworkPlan extends ImageUse {
  /** The name of the deployment: a DNS label. */
  readonly name: string;
  /** The scenario file, as the user named it. */
  readonly scenario: string;
  /** The most memory of one node, in MiB. There is no default, because what a trainer or a model needs is not known. */
  readonly memoryMib: number | undefined;
  readonly nodes: ResolvedScenario['nodes'];
  /** The nodes that share a process. It has the name of its first node. */
  readonly machines?: readonly MachineNodes[] | undefined;
  /** The nodes that never listen, because all their frames are local or carried. */
  readonly unlinked?: ReadonlySet<NodeId>;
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
        /** The invited nodes, and whether each must join with an address that others dial. */
        readonly invited: readonly { readonly node: NodeId; readonly needsAddress: boolean }[];
        /** `innerPlaceOf` gives the addresses that mean nothing to a site, and so stay out of the roster. */
        rosterText(publicKeys: NetworkPlan['publicKeys'], placeOf: PlaceOf, innerPlaceOf?: PlaceOf): string;
      }
    | undefined;
  /** Where sites dial the first node in a container. The other nodes have the next ports. */
  readonly firstPublicPlace?: NodePlace | undefined;
  readonly scenarioText: string;
  /** Values of `--set`, which must be the same for all nodes. */
  readonly overrides: readonly string[];
  readonly isCheckout: boolean;
  /** Lines that say which data files the user must bring where. */
  readonly dataWords?: readonly string[];
  /** Where a user's own roles train at sites, the roles that have no data. */
  readonly rolesWithoutSite?: readonly string[];
  /** Whether containers get the summary of the data beside the scenario. */
  readonly mountsSummary?: boolean;
  /** By node, the files with its share of the data. Their paths count from the deployment's folder. */
  readonly shares?: ReadonlyMap<NodeId, readonly string[]>;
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

/** The folder of a deployment with the shares of containers and of invited sites, and where a container has its own. */
export const sharesFolder = 'shares';
export const mountedSharesFolder = '/run/orrery/shares';

/** The files with the shares of these nodes. */
export const sharesOf = ({ shares }: Pick<NetworkPlan, 'shares'>, nodes: readonly NodeId[]): string[] =>
  nodes.flatMap((node) => shares?.get(node) ?? []);

export const mountedFiles = ({ mountsSummary = false, added }: NetworkPlan): readonly string[] => [
  ...sharedFiles,
  ...(mountsSummary ? [summaryFile] : []),
  ...(added?.files.keys() ?? []),
];

type Placing = Pick<NetworkPlan, 'nodes' | 'machines'>;

/** The nodes of the process that runs a node, in id order. */
export const processOf = ({ machines }: Placing, id: NodeId): MachineNodes =>
  machines?.find((machine) => machine.includes(id)) ?? [id];

/** The processes of these nodes, each by the id of its first node. By default, those of all nodes. */
export function processesOf(plan: Placing, nodes: readonly NodeId[] = nodeIdsOf(plan.nodes)): readonly NodeId[] {
  return [...new Set(nodes.map((id) => processOf(plan, id)[0]!))];
}

/** The port on which a node listens inside its container. */
export const containerPortOf = (plan: Placing, node: NodeId): number => nodePort + processOf(plan, node).indexOf(node);

/** Where sites dial the nodes in containers; empty for a network without invitations. */
export function publicPlacesOf({ nodes, firstPublicPlace }: NetworkPlan): ReadonlyMap<NodeId, NodePlace> {
  if (firstPublicPlace === undefined) return new Map();
  const { host, port } = firstPublicPlace;
  return new Map(nodeIdsOf(nodes).map((node, position) => [node, { host, port: port + position }]));
}

/** Whether a node's container gets a writable cache, and the settings of the hub. */
export const mayDownload = (plan: NetworkPlan, node: NodeId): boolean =>
  plan.hasProgram === true || processOf(plan, node).some((member) => plan.fetchingNodes?.includes(member) === true);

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

/**
 * The roles whose processes an upgrade replaces, stage by stage. Those that a committee asks come before it, because a
 * node of an earlier version rejects a request with fields that it does not know.
 */
export function listUpgradeStages(plan: NetworkPlan): string[][] {
  const roles = [...new Set(processesOf(plan).map((id) => parseNodeId(id)!.role))];
  const committees = roles.filter((role) => plan.duties.some(({ committee }) => committee === role));
  const last = roles.filter((role) => plan.duties.some(({ entrance, front }) => role === entrance || role === front));
  const first = roles.filter((role) => !committees.includes(role) && !last.includes(role));
  return [first, committees, last.filter((role) => !committees.includes(role))].filter((stage) => stage.length > 0);
}

/** What every target says before its commands for an upgrade. */
export const upgradeWords = ({ signed }: NetworkPlan): string[] => [
  "Before you upgrade Orrery, take a backup, and read Orrery's CHANGELOG.md, which may ask for further steps.",
  ...(signed === undefined ? [] : ['The invited sites upgrade before your own nodes do.']),
];

/** The configuration that all nodes share, except paths and ports. */
export function commonWords(plan: NetworkPlan, placeOf: PlaceOf): WrittenNodeSettings {
  // A container may be unable to reach the roster's public addresses, so it is given the inner ones of all nodes.
  const dialled = plan.firstPublicPlace === undefined ? nodesWith('entrance', plan) : nodeIdsOf(plan.nodes);
  const bootstraps = dialled.filter((id) => plan.unlinked?.has(id) !== true);
  const { rolesWithoutSite = [] } = plan;
  return {
    ...(plan.overrides.length === 0 ? {} : { set: plan.overrides }),
    ...(rolesWithoutSite.length > 0 && { rolesWithoutSite }),
    bootstrap: bootstraps.map((id) => addressOfPeer(placeOf(id), plan.publicKeys.get(id)!)),
    log: 'json',
  };
}

/** The roster with the address of every node. */
export function rosterOf({ nodes, publicKeys, unlinked }: NetworkPlan, placeOf: PlaceOf): string {
  const addressesOf = (id: NodeId): string[] => (unlinked?.has(id) === true ? [] : [addressAt(placeOf(id))]);
  return rosterText(nodeIdsOf(nodes).map((id) => ({ id, publicKey: publicKeys.get(id)!, addresses: addressesOf(id) })));
}

/** The files for every container, and those for building the image. `hostOf` is asked for the first node of a process. */
export function filesOfContainers(
  plan: NetworkPlan,
  hostOf: (node: NodeId) => string,
  settings: WrittenNodeSettings,
): DeploymentFiles {
  const placeOf: PlaceOf = (node) => ({ host: hostOf(processOf(plan, node)[0]!), port: containerPortOf(plan, node) });
  const publicPlaces = publicPlacesOf(plan);
  const signedRoster = plan.signed?.rosterText(plan.publicKeys, (node) => publicPlaces.get(node)!, placeOf);

  const words: WrittenNodeSettings = {
    scenario: 'scenario.yaml',
    roster: 'roster.json',
    data: dataFolder,
    ...(sharesOf(plan, nodeIdsOf(plan.nodes)).length > 0 && { shares: mountedSharesFolder }),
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
    ['roster.json', signedRoster ?? rosterOf(plan, placeOf)],
  ]);
}

/** `3 bootstrap, 5 aggregator, 40 worker`, for README.txt. */
export function countWords(nodes: NetworkPlan['nodes']): string {
  return Object.entries(nodes)
    .filter(([, indices]) => indices.length > 0)
    .map(([role, { length }]) => `${length} ${role}`)
    .join(', ');
}

/** The paragraph on nodes that share a process, for README.txt. */
export function machinesParagraph({ machines = [] }: NetworkPlan): string[] {
  if (machines[0] === undefined) return [];
  return [
    '',
    `Nodes that the scenario puts on one machine run in one process, named after the first: ${machines[0][0]} runs ${machines[0].join(', ')}.`,
    'Its control server answers for all of them, and for each below /v1/nodes/ID.',
  ];
}

/** The paragraph on data files, for README.txt. */
export const dataParagraph = ({ dataWords = [] }: NetworkPlan): string[] =>
  dataWords.length === 0 ? [] : ['', ...dataWords];

/** How the coordinator's commands reach the registrar: the lines before them, and their further flags. */
export interface RegistrarAccess {
  readonly lines: readonly string[];
  readonly flags?: string;
}

const onItsMachine = (registrar: NodeId): RegistrarAccess => ({
  lines: [`On the machine of ${registrar}, list, invite and remove nodes:`],
});

const listenFlag = '--listen /ip4/ADDRESS/tcp/PORT';

/** The end of README.txt: how the network gets further nodes, and where its keys are. */
export function membershipWords(
  { folder, signed, isCheckout }: NetworkPlan,
  accessTo: (registrar: NodeId) => RegistrarAccess = onItsMachine,
): string[] {
  if (signed === undefined) return keyWords(folder);

  const { registrar, invited } = signed;
  const dialled = invited.filter(({ needsAddress }) => needsAddress).map(({ node }) => node);
  const areAllDialled = dialled.length > 0 && dialled.length === invited.length;
  const { lines, flags = '' } = accessTo(registrar);
  const command = (words: string): string =>
    `  node ${entryOf(isCheckout)} node ${words} --config ${shellWord(folder)} ${flags}`.trimEnd();
  return [
    `Send each site its file from ${folder}/invitations, in secret. While ${registrar} runs, the site joins and starts:`,
    `  npx orrery node join FILE --site DATA --trainer "COMMAND"${areAllDialled ? ` ${listenFlag}` : ''}`,
    '  npx orrery node --config node.yaml',
    "DATA is the site's own file or folder, and COMMAND the scenario's trainer, letter for letter. Leave out what the scenario does not use.",
    ...(dialled.length > 0 && !areAllDialled ? [`Add ${listenFlag} for ${dialled.join(', ')}.`] : []),
    ...(dialled.length > 0 ? ['Other nodes dial the site at ADDRESS and PORT. Behind NAT, also give --announce.'] : []),
    ...lines,
    ...['roster', 'invite ROLE', 'remove ID'].map(command),
    '',
    `${folder}/keys holds the secrets of your own nodes. Keep it private and back it up: the key of ${registrar} signs the roster.`,
  ];
}

/** The line of README.txt before the command that deletes the volumes of containers. */
export const deletionWords = ({ signed }: NetworkPlan): string =>
  signed === undefined
    ? 'Delete them too:'
    : 'Delete them too, but only to end the network. They record who has joined and who was removed:';

function keyWords(folder: string): string[] {
  return [
    `${folder}/keys holds the secrets of the network. Keep it private and back it up: the nodes know each other by these`,
    'keys. The same command of orrery deploy, with more nodes, adds what is missing.',
  ];
}
