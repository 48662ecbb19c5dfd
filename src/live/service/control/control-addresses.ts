/**
 * Finds the control servers and ids of nodes: from addresses, or from the folder of a deployment, whose files list
 * them.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { membersPath } from '../../node/control/answers.ts';
import { controlAddressOf } from '../configuration/node-words.ts';
import { membersIn, membersLabel } from '../machine/member-places.ts';

/** A control server, and what the deployment's files say about its node. */
export interface ControlledPlace {
  /** `http://127.0.0.1:7070`, or for a node of a machine `http://127.0.0.1:7070/v1/nodes/worker-03` */
  readonly address: string;
  /** The node's id, where the deployment's files have it. */
  readonly node?: string;
  /** The node's own folder, where it is on this machine. */
  readonly data?: string;
  /** Its configuration file, and the file with its token. */
  readonly configuration?: string;
  readonly tokenFile?: string;
}

export type ControlAddressesRead =
  | { readonly kind: 'read'; readonly nodes: readonly ControlledPlace[]; readonly tokenFile: string | undefined }
  | { readonly kind: 'refused'; readonly words: string };

/** Maximum depth of the search: folders of machines, and folders of nodes in them. */
const depthMax = 3;
const configurationBytesMax = 1_048_576;

/** Turns `127.0.0.1:7070` into `http://127.0.0.1:7070`, and a folder into the addresses of all nodes in it. */
export function readControlAddresses(place: string): ControlAddressesRead {
  if (/^https?:\/\//u.test(place) && URL.canParse(place)) {
    const { origin, pathname } = new URL(place);
    return read([{ address: pathname.startsWith(membersPath) ? origin + pathname.replace(/\/$/u, '') : origin }]);
  }
  if (statSync(place, { throwIfNoEntry: false })?.isDirectory() === true) return readAddressesOfFolder(place);
  if (controlAddressOf(place) !== undefined && URL.canParse(`http://${place}`)) {
    return read([{ address: `http://${place}` }]);
  }
  return {
    kind: 'refused',
    words: `${place} is neither an address such as 127.0.0.1:7070 nor the folder of a deployment`,
  };
}

const read = (nodes: readonly ControlledPlace[], tokenFile?: string): ControlAddressesRead => ({
  kind: 'read',
  nodes,
  tokenFile,
});

function readAddressesOfFolder(folder: string): ControlAddressesRead {
  // A Kubernetes deployment lists ports inside pods. On this machine another program may use such a port, and must not
  // get the token.
  if (existsSync(join(folder, 'kustomization.yaml'))) {
    const advice = `forward the port of one, as ${join(folder, 'README.txt')} shows, and ask 127.0.0.1`;
    return {
      kind: 'refused',
      words: `${folder} is a deployment on Kubernetes, whose nodes cannot be reached from here: ${advice}`,
    };
  }
  const compose = join(folder, 'compose.yaml');
  const found = existsSync(compose) ? publishedIn(compose) : configuredIn(folder, depthMax);
  const token = join(folder, 'keys', 'control.token');
  if (found.length === 0) {
    return { kind: 'refused', words: `${folder} has no node whose control server can be reached from here` };
  }
  return read(found, existsSync(token) ? token : undefined);
}

type Words = Readonly<Record<string, unknown>> | null;

interface ComposeWords {
  readonly services?: Readonly<
    Record<string, { readonly ports?: readonly unknown[]; readonly environment?: Words; readonly labels?: Words }>
  >;
}

/** A label of a Compose service: the container's ports that peers dial, which must not get the control token. */
export const peerPortsLabel = 'orrery.peer-ports';

const isForPeers = (published: string, labels: Words | undefined): boolean =>
  String(labels?.[peerPortsLabel]).split(' ').includes(published.split(':').at(-1)!);

type ComposeService = {
  readonly name: string;
  /** The published ports of its control server. */
  readonly ports: readonly string[];
  /** The nodes of a machine; none for a single node. */
  readonly members: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
};

/** The services of a Compose file. A port is published on this machine, as `127.0.0.1:7070:7070`. */
export function composeServices(file: string): ComposeService[] {
  const { services = {} } = (parse(decodeText(readFileSync(file)).text, { merge: true }) ?? {}) as ComposeWords;
  return Object.entries(services).map(([name, { ports = [], environment, labels }]) => ({
    name,
    members: typeof labels?.[membersLabel] === 'string' ? labels[membersLabel].split(' ') : [],
    ports: ports.map(String).filter((port) => !isForPeers(port, labels)),
    environment: Object.fromEntries(Object.entries(environment ?? {}).map(([key, one]) => [key, String(one)])),
  }));
}

const publishedIn = (file: string): ControlledPlace[] =>
  composeServices(file).flatMap(({ name: node, ports, members }) =>
    ports.flatMap((port) => withMembers({ address: `http://${port.replace(/:\d+$/u, '')}`, node }, members)),
  );

/** The place of a process, or those of its nodes if it runs a machine. */
function withMembers(place: ControlledPlace, members: readonly string[]): ControlledPlace[] {
  if (members.length === 0) return [place];
  const { address, data } = place;
  return members.map((node) => ({
    ...place,
    node,
    address: `${address}${membersPath}${node}`,
    ...(data !== undefined && { data: join(data, node) }),
  }));
}

type Configured = { readonly path: string; readonly words: NonNullable<Words> };

function configurationsUnder(folder: string, depth: number): Configured[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return depth > 1 ? configurationsUnder(path, depth - 1) : [];
    if (!entry.name.endsWith('.yaml')) return [];
    const words = parse(decodeText(readFileSync(path)).text) as Words;
    return typeof words === 'object' && words !== null && 'roster' in words ? [{ path, words }] : [];
  });
}

/** The files of a folder that configure one process each. */
export const configurationsIn = (folder: string): string[] =>
  configurationsUnder(folder, depthMax)
    .filter(({ words }) => 'id' in words)
    .map(({ path }) => path);

/** Addresses in the node configurations of a folder. */
function configuredIn(place: string, depth: number): ControlledPlace[] {
  return configurationsUnder(place, depth).flatMap(({ path, words }) => {
    const folder = dirname(path);
    const { control, id, data, tokenFile } = words;
    if (typeof control !== 'string' || control === 'off') return [];
    return withMembers(
      {
        address: `http://${control}`,
        configuration: path,
        ...(typeof tokenFile === 'string' ? { tokenFile: resolve(folder, tokenFile) } : {}),
        ...(typeof id === 'string' ? { node: id } : {}),
        ...(typeof data === 'string' ? { data: resolve(folder, data) } : {}),
      },
      typeof data === 'string' ? membersIn(resolve(folder, data)) : [],
    );
  });
}

/** The `id` in the node.yaml that `orrery deploy` writes beside a node's own folder. */
export const configuredIdOf = (folder: string): unknown => readWordsBeside(folder)?.['id'];

/** Whether that node.yaml names the data or the policy of a site. */
export function isConfiguredAsSite(folder: string): boolean {
  const { site, policy } = readWordsBeside(folder) ?? {};
  return site !== undefined || policy !== undefined;
}

function readWordsBeside(folder: string): Readonly<Record<string, unknown>> | undefined {
  const parent = dirname(resolve(folder));
  const file = join(parent, 'node.yaml');
  try {
    if (!statSync(file).isFile() || statSync(file).size > configurationBytesMax) return undefined;
    const words: Record<string, unknown> = parse(decodeText(readFileSync(file)).text, { logLevel: 'error' }) ?? {};
    const { data } = words;
    return typeof data === 'string' && resolve(parent, data) === resolve(folder) ? words : undefined;
  } catch {
    // It is only a hint; `orrery node` says what is wrong with it.
    return undefined;
  }
}
