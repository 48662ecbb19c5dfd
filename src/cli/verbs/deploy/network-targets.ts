/**
 * The targets of `orrery deploy` for live networks: they turn flags into files, and say where nodes
 * read their secrets. Each target checks the flags before any key is made.
 */
import { chownSync, existsSync } from 'node:fs';
import { basename, dirname, join, posix, resolve } from 'node:path';
import { controlPorts, peerPorts, type ComposePlan } from '../../../deploy/compose-network.ts';
import { composeFiles } from '../../../deploy/compose-target.ts';
import { rosterEntries, textOf, type Content } from '../../../deploy/edited-files.ts';
import { entryOf, imageDataFolder } from '../../../deploy/image.ts';
import { clusterPorts } from '../../../deploy/kubernetes-access.ts';
import { kubernetesNetworkFiles, tooLargeForCluster } from '../../../deploy/kubernetes-network-target.ts';
import { roleWithGaps } from '../../../deploy/kubernetes-network.ts';
import type { DeploymentFiles } from '../../../deploy/kubernetes-target.ts';
import {
  configurationFolder,
  nodePort,
  nodesWithToken,
  processOf,
  type NetworkPlan,
} from '../../../deploy/network-plan.ts';
import { dataFolderOf, nodePlaces, systemdFiles } from '../../../deploy/systemd-target.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isLoopback } from '../../../live/node/control/loopback.ts';
import type { NodePlace } from '../../../live/node/node-address.ts';
import { summaryFile } from '../../../live/service/data/data-summary.ts';
import { needsOf } from '../../../live/service/data/node-needs.ts';
import type { SystemDeployment } from '../../../live/service/live-services.ts';
import { hasRunIn } from '../../../live/service/machine/member-places.ts';
import { keyFileOf, makeTokenFile, newToken, tokenFile } from '../../../live/service/network/key-files.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { keepFileOutOfGit, keepPathsOutOfGit } from '../../../platform/git-ignore.ts';
import { globSync } from '../../../platform/newer-node.ts';
import { namedProgram } from '../../../scenario/subprocesses/programs.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf } from '../../../terminal/deployment-record.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';
import {
  keepSharesOutOfGit,
  listShareFiles,
  placeShares,
  placeSharesInSecrets,
  refuseDataInImage,
  type PlacedShares,
} from './deployed-shares.ts';
import { isFromHub, type DeploymentData } from './deployment-data.ts';
import { imageContents, type ImagedScenario } from './image-contents.ts';

export type PlanWithoutKeys = Omit<NetworkPlan, 'publicKeys'>;

export interface NetworkTarget {
  files(publicKeys: NetworkPlan['publicKeys'], added: SystemDeployment): DeploymentFiles;
  /** Tarballs, the summary and the shares of the data, and copies of the token. */
  readonly otherFiles: ReadonlyMap<string, Content>;
  /** The file from which each node reads its key, where that is not in the folder `keys`. */
  readonly keyCopies: ReadonlyMap<NodeId, string>;
  /** The folder of a node's own node.yaml within the deployment, where each process has one. */
  readonly folderOfNode?: (node: NodeId) => string | undefined;
  /** The paths of each node's shares, where they decide on its pod. */
  readonly shares?: NetworkPlan['shares'];
  readonly words: readonly string[];
  /** Runs when the keys are saved, and before the files are written. */
  prepareSecrets(): void;
  /** Runs when the files are written, where the nodes run as another user. */
  readonly handOverShares?: (() => void) | undefined;
}

type ContainerTarget = Pick<NetworkTarget, 'files' | 'prepareSecrets' | 'handOverShares'>;

/** The paths of the shares of a plan's own nodes. */
function listSharePaths({ nodes }: PlanWithoutKeys, placed: PlacedShares): NonNullable<NetworkPlan['shares']> {
  const own = nodeIdsOf(nodes).filter((node) => placed.has(node));
  return new Map(own.map((node) => [node, [...placed.get(node)!.keys()]]));
}

/** A larger summary, as with a tokenizer, goes into the image, because a ConfigMap takes only 1 MiB. */
const mountedSummaryBytesMax = 128 * 1024;

/** The target that the flags name. */
export function networkTarget(plan: PlanWithoutKeys, flags: DeployFlags, source: ImagedScenario): NetworkTarget {
  const {
    loaded,
    data: { summary, shares, items },
  } = source;
  if (flags.target === 'systemd') return systemdTarget(plan, flags, source.data);
  const { contents, files, words, trainerFetches } = imageContents([source], flags);
  refuseDataInImage(shares, contents);
  const isInImage = summary !== undefined && summary.length > mountedSummaryBytesMax;
  const brought = isInImage ? [{ name: summaryFile, target: `${imageDataFolder}/${summaryFile}` }] : [];
  const ownNodes = new Set(nodeIdsOf(plan.nodes));
  const placed = flags.target === 'compose' ? placeShares(shares) : placeSharesInSecrets(shares, ownNodes);
  const callsTrainer = (node: NodeId): boolean =>
    needsOf(loaded, node).some(
      (need) => need.isUsed && need.hasProgram && ((need.share ?? (summary && need.summary))?.callsProgram ?? true),
    );
  const fetchingNodes = [
    ...items.filter(isFromHub).flatMap(({ nodes }) => nodes),
    ...(trainerFetches ? [...ownNodes].filter(callsTrainer) : []),
  ];
  const inContainers: PlanWithoutKeys = {
    ...plan,
    shares: listSharePaths(plan, placed),
    contents: { ...contents, brought: [...contents.brought, ...brought] },
    firstPublicPlace: firstPublicPlaceOf(plan, flags),
    mountsSummary: summary !== undefined && !isInImage,
    fetchingNodes: fetchingNodes.filter((node) => ownNodes.has(node)),
    hasProgram: namedProgram(loaded.scenario, loaded.registry) !== undefined,
  };
  const target =
    flags.target === 'compose' ? composeTarget(inContainers, flags, source) : kubernetesTarget(inContainers, flags);
  return {
    files: target.files,
    otherFiles: new Map([
      ...files,
      ...(summary === undefined ? [] : [[summaryFile, summary] as const]),
      ...listShareFiles(placed),
    ]),
    handOverShares: target.handOverShares,
    keyCopies: new Map(),
    shares: inContainers.shares,
    words,
    prepareSecrets() {
      // The summary has the categories and the means of the data's columns.
      if (summary !== undefined) keepFileOutOfGit(join(flags.out, summaryFile));
      keepSharesOutOfGit(flags.out, placed);
      target.prepareSecrets();
    },
  };
}

/** The values of `--host`; by default, this machine. */
function checkedHosts(given: readonly string[]): readonly string[] {
  const wrong = given.find((name) => !/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/iu.test(name));
  if (wrong !== undefined) throw new CommandRefused(`--host ${wrong} is not a host name or an IPv4 address`);
  if (new Set(given).size < given.length) throw new CommandRefused('--host names a machine twice');
  return given.length === 0 ? ['127.0.0.1'] : given;
}

function firstPublicPlaceOf({ signed, nodes }: PlanWithoutKeys, flags: DeployFlags): NodePlace | undefined {
  if (signed === undefined) {
    if (flags.host.length === 0 && flags.port === undefined) return undefined;
    throw new CommandRefused(
      '--host and --port say where invited sites dial containers: add --invite, or leave them out',
    );
  }

  const isCluster = flags.target === 'kubernetes';
  if (isCluster && flags.host.length === 0) {
    throw new CommandRefused('sites must dial the cluster: add --host with a name that leads to one of its machines');
  }
  const [host, second] = checkedHosts(flags.host);
  if (second !== undefined) {
    throw new CommandRefused(`sites dial all containers under one name: leave out --host ${second}`);
  }

  const { min, max } = isCluster ? clusterPorts : { min: 1, max: 65_535 };
  const port = flags.port ?? (isCluster ? min + 1 : nodePort);
  const last = port + nodeIdsOf(nodes).length - 1;
  if (port < min || last > max) {
    const allowed = `${flags.target} publishes only ${min} to ${max}`;
    throw new CommandRefused(`your nodes would get the ports ${port} to ${last}, and ${allowed}: name another --port`);
  }
  return { host: host!, port };
}

function refuseSharedPorts(plan: ComposePlan): void {
  const users = new Map([...controlPorts(plan)].map(([node, port]) => [port, `the control server of ${node}`]));
  for (const { node, port } of peerPorts(plan).filter(({ protocol }) => protocol === 'TCP')) {
    const other = users.get(port);
    if (other !== undefined) {
      throw new CommandRefused(`${node} and ${other} would both publish port ${port}: change --port or --control-port`);
    }
    users.set(port, node);
  }
}

/** The user "node" of the image, for deployments that root writes: no container runs as root. */
const imageUser = 1_000;

function composeTarget(
  plan: PlanWithoutKeys,
  { controlPort, out }: DeployFlags,
  { data }: ImagedScenario,
): ContainerTarget {
  const mounts = data.items.flatMap(({ name, kind, path, nodes }) => {
    const target = posix.resolve(kind === 'model' ? configurationFolder : imageDataFolder, name);
    return path === undefined ? [] : [{ source: path, target, nodes }];
  });
  const user = `${process.getuid?.() || imageUser}:${process.getgid?.() || imageUser}`;
  const target = { ...plan, user, mounts, firstControlPort: controlPort };
  const last = [...controlPorts({ ...target, publicKeys: new Map() }).values()].at(-1) ?? 0;
  if (last > 65_535) {
    throw new CommandRefused(
      `--control-port ${controlPort} leaves no port for the last client, which would have ${last}`,
    );
  }
  return {
    files(publicKeys, added) {
      const complete = { ...target, publicKeys, added };
      refuseSharedPorts(complete);
      return composeFiles(complete);
    },
    prepareSecrets() {
      const keys = join(out, 'keys');
      makeTokenFile(keys);
      // Containers see the files with their owner, and files of root are readable for root only.
      if (process.getuid?.() !== 0) return;
      const secrets = [...nodeIdsOf(plan.nodes).map(keyFileOf), tokenFile].map((name) => join(keys, name));
      for (const file of secrets.filter(existsSync)) chownSync(file, imageUser, imageUser);
    },
    handOverShares() {
      if (process.getuid?.() !== 0) return;
      for (const name of [...(plan.shares?.values() ?? [])].flat()) chownSync(join(out, name), imageUser, imageUser);
    },
  };
}

function kubernetesTarget(plan: PlanWithoutKeys, { storage, out }: DeployFlags): ContainerTarget {
  if (!/^\d+[MGT]i$/u.test(storage)) throw new CommandRefused(`--storage ${storage} is not a quantity such as 1Gi`);
  const role = roleWithGaps(plan.nodes);
  if (role !== undefined) {
    const indices = plan.nodes[role]!;
    const words = `the numbers of ${role} have a gap (${indices.slice(0, 5).join(', ')}), and a StatefulSet needs consecutive numbers`;
    throw new CommandRefused(`${words}: use --set nodes.${role}=${indices.length}`);
  }
  return {
    files(publicKeys, added) {
      const files = kubernetesNetworkFiles({ ...plan, storage, publicKeys, added });
      const why = tooLargeForCluster(files);
      if (why !== undefined) throw new CommandRefused(why);
      return files;
    },
    prepareSecrets: () => makeTokenFile(join(out, 'keys')),
  };
}

/** A node that has run by itself must not start empty in the folder of a machine, or the reverse: it could vote twice. */
function refuseMovedNodes(plan: PlanWithoutKeys, places: ReturnType<typeof nodePlaces>, out: string): void {
  const inMachines = Map.groupBy(globSync('*/*/data/*/records.sqlite', { cwd: out }).map(dirname), (path) =>
    basename(path),
  );
  const alone = Map.groupBy(globSync('*/*/data/records.sqlite', { cwd: out }).map(dirname), (path) =>
    basename(dirname(path)),
  );
  for (const [id, place] of places) {
    const wanted = join(out, dataFolderOf(plan, id, place));
    const isMember = processOf(plan, id).length > 1;
    const [before] = [...(inMachines.get(id) ?? []), ...(isMember ? (alone.get(id) ?? []) : [])];
    if (before === undefined || hasRunIn(wanted)) continue;
    const remedy = `stop it, and move its files to ${wanted}, or name another --out`;
    throw new CommandRefused(
      `${id} has run in ${join(out, before)}, and the key machines now puts it elsewhere: ${remedy}`,
    );
  }
}

/** The machine in whose folder each process has its node.yaml. A trial or an earlier move may have left further ones. */
function findFormerHosts(out: string, hosts: readonly string[]): ReadonlyMap<NodeId, string> {
  const isInRoster = (id: NodeId, host: string): boolean => {
    const entry = rosterEntries(contentOf(join(out, host, 'roster.json')) ?? '')?.find((one) => one.id === id);
    return entry?.addresses?.some((address) => address.includes(`/${host}/`)) === true;
  };
  const chooseHost = (id: NodeId, found: readonly string[]): string => {
    const afterTrial = found.filter((host) => hosts.includes(host) || !isLoopback(host));
    const current = afterTrial.length > 1 ? afterTrial.filter((host) => isInRoster(id, host)) : afterTrial;
    return current.find((host) => hosts.includes(host)) ?? current[0] ?? found[0]!;
  };
  const folders = globSync('*/*/node.yaml', { cwd: out }).map(dirname).sort();
  const byNode = Map.groupBy(folders, (folder) => basename(folder));
  return new Map(Array.from(byNode, ([id, own]) => [id, chooseHost(id, own.map(dirname))]));
}

/** A node would start empty on another machine. Only a trial on this machine may be left behind, and only as a whole. */
function refuseOtherHosts(
  formerHosts: ReadonlyMap<NodeId, string>,
  places: ReturnType<typeof nodePlaces>,
  out: string,
): void {
  const earlier = [...formerHosts].filter(([id]) => places.has(id));
  const moved = earlier.filter(([id, host]) => places.get(id)!.host !== host);
  const endsTrial = moved.length === earlier.length && moved.every(([, host]) => isLoopback(host));
  if (moved.length === 0 || endsTrial) return;

  const [id, host] = moved[0]!;
  const target = places.get(id)!.host;
  const harm = 'It would start there without its records, so it could vote twice or spend a privacy budget again';
  const remedy = `stop it, move its folder to ${join(out, target, id)}, and bring its data from ${host} or from a backup`;
  throw new CommandRefused(
    `${id} was deployed on ${host}, and would now be on ${target}. ${harm}. Give --host as before, or name another --out for a new network. To move the node, ${remedy}`,
  );
}

function systemdTarget(
  plan: PlanWithoutKeys,
  { host, out, port: firstPort = nodePort }: DeployFlags,
  { summary, shares, items }: DeploymentData,
): NetworkTarget {
  const hosts = checkedHosts(host);
  const formerHosts = findFormerHosts(out, hosts);
  const places = nodePlaces({ ...plan, hosts, formerHosts, firstPort });
  // A signed roster refuses every change of an address.
  if (plan.signed === undefined) refuseOtherHosts(formerHosts, places, out);
  refuseMovedNodes(plan, places, out);
  // A node's control server has the port after its own.
  const last = Math.max(...[...places.values()].map(({ port }) => port + 1));
  if (last > 65_535) {
    throw new CommandRefused(`${places.size} nodes need more ports than there are: add machines with --host`);
  }
  const paths = {
    projectFolder: process.cwd(),
    wholeFolder: resolve(out),
    entry: entryOf(plan.isCheckout),
    node: process.execPath,
  };
  const unwritable = Object.values(paths).find((path) => /\p{Cc}/u.test(path));
  if (unwritable !== undefined) {
    throw new CommandRefused(`a unit cannot name ${JSON.stringify(unwritable)}: it has a control character`);
  }
  const machinesOf = (nodes: readonly NodeId[]): string[] => [...new Set(nodes.map((id) => places.get(id)!.host))];
  const operated = machinesOf(nodesWithToken(plan));
  const token = textOf(contentOf(join(out, 'keys', tokenFile)) ?? newToken());
  const otherFiles = new Map<string, Content>(operated.map((machine) => [`${machine}/${tokenFile}`, token]));
  if (summary !== undefined) {
    for (const machine of machinesOf([...places.keys()])) otherFiles.set(`${machine}/${summaryFile}`, summary);
  }
  const folderOfNode = (id: NodeId): string | undefined =>
    places.get(id) && `${places.get(id)!.host}/${processOf(plan, id)[0]}`;
  const placed = placeShares(shares, folderOfNode);
  const sharePaths = listSharePaths(plan, placed);
  const ownData = items.filter(({ kind }) => kind === 'own').map(({ name }) => name);
  const hasSharedUnit = hosts.some((machine) => existsSync(join(out, machine, 'orrery-node@.service')));
  const renamed =
    'The unit now has a name of its own. Disable the services of orrery-node@.service before you enable it.';
  return {
    files: (publicKeys) =>
      systemdFiles({ ...plan, ...paths, hosts, formerHosts, firstPort, publicKeys, shares: sharePaths }),
    otherFiles: new Map([...otherFiles, ...listShareFiles(placed)]),
    keyCopies: new Map(
      [...places].map(([id, place]) => [id, join(out, dataFolderOf(plan, id, place), 'identity.pem')]),
    ),
    folderOfNode,
    words: hasSharedUnit ? [renamed] : [],
    prepareSecrets() {
      if (operated.length > 0) makeTokenFile(join(out, 'keys'), token);
      for (const name of otherFiles.keys()) keepFileOutOfGit(join(out, name));
      keepSharesOutOfGit(out, placed);
      // The user copies these files here.
      for (const machine of machinesOf([...places.keys()])) keepPathsOutOfGit(join(out, machine), ownData);
    },
  };
}
