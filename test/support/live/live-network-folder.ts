/**
 * The files of a small live network on loopback, as `orrery node` reads them: keys, roster, scenario and one
 * configuration a node. All find each other through the bootstrap's address alone.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { keyFileOf, makeKeyFiles } from '../../../src/live/service/network/key-files.ts';
import { nodeIdsOf, rosterText } from '../../../src/live/service/network/roster.ts';
import { writeCountingRole } from '../../end-to-end/scenario-files.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { freePorts } from '../ports.ts';

export interface LiveNetworkFolder {
  readonly folder: string;
  readonly nodes: readonly NodeId[];
}

const scenario = (rounds: number, workers: number, aggregators: number): string => `
name: small
about: Live nodes train a small model.
nodes: { bootstrap: 1, aggregator: ${aggregators}, worker: ${workers}, client: 1 }
training: { model: bowl, dimensions: 8, rounds: ${rounds}, quorum: 100%, roundTimeout: 4s }
expect:
  - sometimes: the committee took a checkpoint
`;

/** Makes keys, roster and the folders of nodes. */
export function writeNodes(folder: string, nodes: readonly NodeId[]): void {
  const made = makeKeyFiles(join(folder, 'keys'), nodes);
  if (made.kind === 'refused') throw new Error('the keys of a test could not be made');
  writeFileSync(
    join(folder, 'roster.json'),
    rosterText([...made.publicKeys].map(([id, publicKey]) => ({ id, publicKey, addresses: [] }))),
  );
  for (const id of nodes) {
    mkdirSync(join(folder, 'nodes', id), { recursive: true });
    copyFileSync(join(folder, 'keys', keyFileOf(id)), join(folder, 'nodes', id, 'identity.pem'));
  }
}

/** Writes the configuration of one node, as `ID.yaml`. */
export function configure(folder: string, id: NodeId, words: Readonly<Record<string, unknown>>): void {
  const all = { id, roster: 'roster.json', data: `nodes/${id}`, control: 'off', ...words };
  // JSON is YAML, too.
  writeFileSync(join(folder, `${id}.yaml`), JSON.stringify(all));
}

/** Writes a network of a bootstrap, a client, and some aggregators and workers. */
export async function writeLiveNetwork(
  folder: string,
  {
    rounds = 3,
    workers = 2,
    aggregators = 1,
    settings = {},
  }: { rounds?: number; workers?: number; aggregators?: number; settings?: Readonly<Record<string, unknown>> } = {},
): Promise<LiveNetworkFolder> {
  const indices = (length: number): number[] => Array.from({ length }, (_, index) => index);
  const nodes = nodeIdsOf({ bootstrap: [0], aggregator: indices(aggregators), worker: indices(workers), client: [0] });
  writeNodes(folder, nodes);
  writeFileSync(join(folder, 'small.yaml'), scenario(rounds, workers, aggregators));
  const ports = await freePorts(nodes.length);
  const addressOf = (id: NodeId): string => `/ip4/127.0.0.1/tcp/${ports[nodes.indexOf(id)]}`;
  for (const id of nodes) {
    const words = {
      scenario: 'small.yaml',
      log: 'json',
      listen: [addressOf(id)],
      bootstrap: [addressOf('bootstrap-00')],
    };
    configure(folder, id, { ...words, ...settings });
  }
  return { folder, nodes };
}

/** Writes a network of two couriers and a depot, whose roles stand in test/contract. */
export async function writeParcelNetwork(folder: string, parcels: number): Promise<LiveNetworkFolder> {
  const nodes = nodeIdsOf({ courier: [0, 1], depot: [0] });
  writeNodes(folder, nodes);
  const role = (name: string): string => relative(folder, join(repositoryRoot, 'test', 'contract', `${name}.ts`));
  const roles = { courier: role('courier'), depot: role('depot') };
  const parts = {
    name: 'parcels',
    about: 'Couriers bring parcels.',
    roles,
    nodes: { courier: 2, depot: 1 },
    parcels: { count: parcels },
  };
  writeFileSync(
    join(folder, 'parcels.yaml'),
    JSON.stringify({ ...parts, expect: [{ sometimes: 'a parcel arrived' }] }),
  );
  const [first, second, depot] = await freePorts(3);
  for (const [index, port] of [first, second, depot].entries()) {
    const addresses = { listen: [`/ip4/127.0.0.1/tcp/${port}`], bootstrap: [`/ip4/127.0.0.1/tcp/${depot}`] };
    configure(folder, nodes[index]!, { scenario: 'parcels.yaml', log: 'json', ...addresses });
  }
  return { folder, nodes };
}

/**
 * Writes `counting-00.yaml`: a node that needs nobody, says a few things and has finished. `said` is the expression of
 * one.
 */
export function writeCountingNode(folder: string, said: string): void {
  writeCountingRole(folder, said);
  writeNodes(folder, ['counting-00', 'counting-01']);
  configure(folder, 'counting-00', { scenario: 'counting.yaml', listen: ['/ip4/127.0.0.1/tcp/0'], logLevel: 'warn' });
}
