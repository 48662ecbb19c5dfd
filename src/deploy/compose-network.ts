/**
 * A live network as one Compose file: a service and a volume for each process, and a secret for each node.
 *
 * Services find each other by their names, which are those of the nodes. The control servers of clients, the registrar
 * and nodes with operations are published on the machine's loopback. published-ports.ts says what peers can reach.
 * Settings that all services share are written once, under `x-node`. Fields as in the Compose Specification.
 */
import { posix } from 'node:path';
import { Document, type YAMLMap } from 'yaml';
import type { NodeId } from '../kernel/ids.ts';
import { isLoopback } from '../live/node/control/loopback.ts';
import { nodeEnvironment } from '../live/service/configuration/node-environment.ts';
import { peerPortsLabel } from '../live/service/control/control-addresses.ts';
import { membersLabel, mountedKeyOf } from '../live/service/machine/member-places.ts';
import { keyFileOf, tokenFile } from '../live/service/network/key-files.ts';
import { nodeIdsOf } from '../live/service/network/roster.ts';
import { cacheFolder, dataFolder } from './image.ts';
import {
  configurationFolder,
  controlPort,
  mayDownload,
  mountedFiles,
  mountedSharesFolder,
  nodesWith,
  nodesWithToken,
  processesOf,
  processOf,
  sharesOf,
  stopSeconds,
  type NetworkPlan,
} from './network-plan.ts';
import { portableText } from './portable-yaml.ts';
import { portsForSites, portsOfSystems, type PublishedPort } from './published-ports.ts';

export interface ComposePlan extends NetworkPlan {
  /** The owner of the key files, as `UID:GID`: they are mounted unchanged, and only their owner can read them. */
  readonly user: string;
  /** The port on this machine of the first client's control server; further clients get the next ones. */
  readonly firstControlPort: number;
  /** Data files and models of this machine, each with the nodes that read it. */
  readonly mounts?: readonly { readonly source: string; readonly target: string; readonly nodes: readonly NodeId[] }[];
}

const cacheVolume = 'models';

/** Compose takes a variable without a value from its own environment, so no secret is in the file. */
const hubVariables = {
  HF_TOKEN: null,
  HF_ENDPOINT: null,
  HF_HUB_OFFLINE: null,
  HTTPS_PROXY: null,
  HTTP_PROXY: null,
  NO_PROXY: null,
};

/** Compose would read `$NAME` as a variable. */
const literal = (text: string): string => text.replaceAll('$', () => '$$');

/** The nodes that users ask, with their ports on this machine. */
export function controlPorts(plan: ComposePlan): ReadonlyMap<NodeId, number> {
  const asked = processesOf(plan, [...nodesWith('front', plan), ...nodesWithToken(plan)]);
  return new Map(asked.map((id, position) => [id, plan.firstControlPort + position]));
}

/** The ports of this machine that sites and the clients of routes dial. */
export function peerPorts(plan: ComposePlan): readonly PublishedPort[] {
  const services = processesOf(plan);
  return [...portsForSites(plan), ...portsOfSystems(plan, (host) => services.includes(host))];
}

const targetOf = ({ containerPort, protocol }: PublishedPort): string => `${containerPort}/${protocol.toLowerCase()}`;

/** A public host may be a router's address, so its port opens on all interfaces. */
function mappingOf(published: PublishedPort): string {
  const { host, port } = published;
  const mapping = `${port}:${targetOf(published)}`;
  if (!isLoopback(host)) return mapping;
  return `${host === 'localhost' ? '127.0.0.1' : host}:${mapping}`;
}

/** The text of compose.yaml. */
export function composeText(plan: ComposePlan): string {
  const ids = processesOf(plan);
  const ports = controlPorts(plan);
  const forPeers = Map.groupBy(peerPorts(plan), ({ node }) => processOf(plan, node)[0]!);
  const bootstraps = processesOf(plan, nodesWith('entrance', plan));
  const isLaterThanBootstraps = bootstraps.length > 0 && bootstraps.length < ids.length;
  const afterBootstraps = Object.fromEntries(bootstraps.map((id) => [id, { condition: 'service_healthy' }]));
  const volumes = ids.some((id) => mayDownload(plan, id)) ? [...ids, cacheVolume] : ids;
  const document = new Document(
    {
      name: plan.name,
      'x-node': common(plan),
      ...(isLaterThanBootstraps ? { 'x-after-bootstraps': afterBootstraps } : {}),
      services: Object.fromEntries(ids.map((id) => [id, service(plan, id, ports.get(id), forPeers.get(id) ?? [])])),
      volumes: Object.fromEntries(volumes.map((name) => [name, {}])),
      configs: Object.fromEntries(mountedFiles(plan).map((file) => [file, { file: `./${file}` }])),
      secrets: {
        ...Object.fromEntries(nodeIdsOf(plan.nodes).map((id) => [id, { file: `./keys/${keyFileOf(id)}` }])),
        ...Object.fromEntries(
          sharesOf(plan, nodeIdsOf(plan.nodes)).map((path) => [posix.basename(path), { file: `./${path}` }]),
        ),
        ...(ports.size > 0 ? { [tokenFile]: { file: `./keys/${tokenFile}` } } : {}),
      },
    },
    { merge: true, aliasDuplicateObjects: false },
  );
  const services = document.get('services') as YAMLMap<unknown, YAMLMap>;
  for (const { key, value } of services.items) {
    // The library writes a merge key only for a symbol; a text `<<` would be quoted.
    value!.items.unshift(
      document.createPair(Symbol('<<'), document.createAlias(document.get('x-node') as YAMLMap, 'node')),
    );
    if (!isLaterThanBootstraps || bootstraps.includes(String(key))) continue;
    value!.set('depends_on', document.createAlias(document.get('x-after-bootstraps') as YAMLMap, 'after-bootstraps'));
  }
  return portableText(document);
}

/** Checks the node from within its container. */
const healthWords = `fetch('http://127.0.0.1:${controlPort}/healthz').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))`;

function common(plan: ComposePlan) {
  const { image, memoryMib, user } = plan;
  return {
    image,
    command: ['node', '--config', `${configurationFolder}/node.yaml`],
    user,
    restart: 'unless-stopped',
    stop_grace_period: `${stopSeconds}s`,
    ...(memoryMib !== undefined && { mem_limit: `${memoryMib}m` }),
    read_only: true,
    tmpfs: ['/tmp'],
    cap_drop: ['ALL'],
    security_opt: ['no-new-privileges:true'],
    healthcheck: {
      test: ['CMD', 'node', '-e', healthWords],
      interval: '20s',
      timeout: '10s',
      retries: 3,
      // No `start_interval`: engines before Docker 25 refuse it, and later ones check every 5 s in this period by
      // themselves.
      start_period: '2m',
    },
    configs: mountedFiles(plan).map((file) => ({ source: file, target: `${configurationFolder}/${file}` })),
    // A node may write a large log; the oldest lines are removed.
    logging: { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '3' } },
  };
}

/** The settings of one process; it gets the token only where its control server has a `port`. */
function service(plan: ComposePlan, id: NodeId, port: number | undefined, forPeers: readonly PublishedPort[]) {
  const members = processOf(plan, id);
  const keys = members.map((source, position) => ({
    source,
    target: `${dataFolder}/${members.length === 1 ? 'identity.pem' : mountedKeyOf(position)}`,
  }));
  const shares = sharesOf(plan, members)
    .map((path) => posix.basename(path))
    .map((source) => ({ source, target: `${mountedSharesFolder}/${source}` }));
  const downloads = mayDownload(plan, id);
  const hubEnvironment = downloads ? { XDG_CACHE_HOME: cacheFolder, ...hubVariables } : {};
  const data = (plan.mounts ?? [])
    .filter(({ nodes }) => members.some((member) => nodes.includes(member)))
    .map(({ source, target }) => ({ type: 'bind', source: literal(source), target: literal(target), read_only: true }));
  const labels = {
    ...(members.length > 1 && { [membersLabel]: members.join(' ') }),
    ...(forPeers.length > 0 && { [peerPortsLabel]: forPeers.map(targetOf).join(' ') }),
  };
  const ports = forPeers.map(mappingOf);

  const own = {
    environment: { ...nodeEnvironment, ORRERY_NODE_ID: id, ORRERY_VAULT_PASSPHRASE: null, ...hubEnvironment },
    volumes: [`${id}:${dataFolder}`, ...(downloads ? [`${cacheVolume}:${cacheFolder}`] : []), ...data],
    secrets: [...keys, ...shares],
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(ports.length > 0 && { ports }),
  };
  if (port === undefined) return own;
  const token = `/run/secrets/${tokenFile}`;
  return {
    ...own,
    environment: { ...own.environment, ORRERY_NODE_CONTROL: `0.0.0.0:${controlPort}`, ORRERY_NODE_TOKEN_FILE: token },
    secrets: [...own.secrets, { source: tokenFile, target: token }],
    ports: [`127.0.0.1:${port}:${controlPort}`, ...ports],
  };
}
