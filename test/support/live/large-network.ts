/** A live network that trains a model of some megabytes by the trainer of tools/bench/large-live. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { nodeEnvironment } from '../../../src/live/service/configuration/node-environment.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { python } from '../python.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import type { NodeHere } from './command-here.ts';
import { writeLiveNetwork, type LiveNetworkFolder } from './live-network-folder.ts';

/** From 4 MiB on, a blob lies in shared memory. */
export const modelBytes = 6_000_000;

/** No round ends before all workers have delivered, so the models do not depend on timing. */
export async function writeLargeNetwork(
  workers: number,
  rounds: number,
  training: object = {},
): Promise<LiveNetworkFolder> {
  const network = await writeLiveNetwork(temporaryFolder(), { workers });
  cpSync(join(repositoryRoot, 'tools/bench/large-live'), network.folder, { recursive: true });
  const trainer = { trainer: `"${python}" train.py`, trainerConfig: { n: modelBytes / 4 }, dataset: 'csv:rows.csv' };
  const waits = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const scenario = {
    name: 'large',
    nodes: { bootstrap: 1, aggregator: 1, worker: workers, client: 1 },
    training: { ...trainer, ...waits, rounds, quorum: '100%', ...training },
    expect: [{ eventually: 'training finished' }],
  };
  writeFileSync(join(network.folder, 'small.yaml'), JSON.stringify(scenario));
  return network;
}

/** Reads the configuration of a node, and replaces some of its keys. */
export function reconfigure(folder: string, id: string, changes: object = {}): { readonly listen: readonly string[] } {
  const path = join(folder, `${id}.yaml`);
  const words = { ...JSON.parse(readFileSync(path, 'utf8')), ...changes };
  writeFileSync(path, JSON.stringify(words));
  return words;
}

/** Starts a node as a process with a deployment's environment. */
export function startNode(folder: string, id: string, variables: Readonly<Record<string, string>> = {}): NodeProcess {
  const node = new NodeProcess(folder, id, [], { ...nodeEnvironment, ...variables });
  onTestFinished(async () => void (await node.signal('SIGTERM')));
  return node;
}

/** Waits until an aggregator has closed a round, and gives the SHA-256 of the model of each round so far. */
export async function awaitModels(aggregator: NodeProcess | NodeHere, round: number): Promise<unknown[]> {
  await aggregator.says(({ message, data }) => message === 'round-closed' && data!['round'] === round);
  return aggregator.lines.filter(({ message }) => message === 'round-closed').map(({ data }) => data!['weights']);
}
