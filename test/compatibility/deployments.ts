/** What recording and testing both know of the deployments in stored/COMMIT. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';

/** A deployment has so many ports in a row. */
export const portCount = 14;

/** Stands for the project's absolute path, by which a node.yaml names the file of a role. */
export const projectMark = '@PROJECT@';

/** The folders of the nodes, each with a node.yaml. */
export const nodeFolders = {
  machine: 'machine/127.0.0.1/tally-00',
  coordinator: ['bootstrap-00', 'aggregator-00', 'client-00'].map((id) => `federation/127.0.0.1/${id}`),
  sites: ['north', 'south'],
  founders: ['validator-00', 'requester-00', 'auditor-00', 'auditor-01'].map((id) => `market/127.0.0.1/${id}`),
  swarm: ['swarm/127.0.0.1/swarm-peer-00', 'south'],
  devices: ['device-00', 'device-01'].map((id) => `learners/127.0.0.1/${id}`),
  server: 'learners/127.0.0.1/server-00',
} as const;

/** The data folders of the swarm's two sites. */
export const swarmData = { north: `${nodeFolders.swarm[0]}/data`, south: 'south/swarm-peer-01' } as const;

/** The flags of the market's commands. */
export const inMarket = '--net market --timeout 400';

/** The command that posts a job. Only the name differs between jobs. */
export const postLine = (name: string): string =>
  `market post north/rows.csv --label outcome --layers 2 --steps 8 --reward 800 --name ${name} --queue ${inMarket}`;

/** Calls an operation of one node of the running machine. */
export async function callTally(project: string, index: number, name: string, input: object = {}): Promise<object> {
  const read = (path: string): string => readFileSync(join(project, path), 'utf8');
  const { control } = parse(read(`${nodeFolders.machine}/node.yaml`));
  const response = await fetch(`http://${control}/v1/nodes/tally-0${index}/v1/operations/${name}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${read('machine/keys/control.token').trim()}`,
      'content-type': 'application/json',
    },
    body: JSON.stringify(input),
  });
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { result: object }).result;
}

/** The sums of the machine's three nodes. */
export const askSums = (project: string): Promise<object[]> =>
  Promise.all([0, 1, 2].map((index) => callTally(project, index, 'sums')));

/** The folders below `net` that have a file of this name, as paths from the project. */
function findFolders(project: string, net: string, file: string): string[] {
  return globSync(`${net}/**/${file}`, { cwd: project }).map(dirname).toSorted();
}

/** The folders of all nodes of the network in `net`. */
export const findNodes = (project: string, net: string): string[] => findFolders(project, net, 'node.yaml');

/** The data folders of its sites. */
export const findSites = (project: string, net: string): string[] => findFolders(project, net, 'releases.jsonl');

/** A line of a site's releases.jsonl. */
export interface SiteRelease {
  readonly training: number;
  readonly what: string;
  readonly round?: number;
}

/** All that the site with this data folder has released. */
export function readReleases(data: string): SiteRelease[] {
  const lines = readFileSync(join(data, 'releases.jsonl'), 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line));
}

function listKeys(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [path];
  return Object.entries(value).flatMap(([key, inner]) => listKeys(inner, `${path}.${key}`));
}

/** Names each figure that the site has released in its last training, such as `metrics.figures.loss`. */
export function listReleasedFigures(data: string): string[] {
  const releases = readReleases(data);
  const latest = releases.filter(({ training }) => training === releases.at(-1)!.training);
  return [...new Set(latest.flatMap((release) => listKeys(release, release.what)))].toSorted();
}
