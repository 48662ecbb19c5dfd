/**
 * Stores a live network in a file for the processes that host its nodes. It is prepared only once, since
 * generating a data set takes longer than everything else that a node does before it listens.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { SystemDefinition } from '../actors/system.ts';
import { BlobStore } from '../kernel/blobs.ts';
import { decode, encode } from '../kernel/codec.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import { FolderRefused } from '../platform/refused.ts';
import { loadScenario } from '../scenario/load.ts';
import { problemText } from '../scenario/problems.ts';
import { sha256Node } from '../platform/sha256.ts';
import { runClock } from './live-network.ts';
import type { LiveNetwork } from './live-network.ts';

interface NetworkInFile {
  /** The path of the resolved scenario. */
  readonly scenario: string;
  readonly sections: Readonly<Record<string, ValueMap>>;
  readonly blobs: readonly Uint8Array[];
  readonly peers: readonly { readonly id: NodeId; readonly publicKey: Uint8Array; readonly addresses: readonly string[] }[];
  /** The start of the run on the machine's monotonic clock, in ns. */
  readonly originNs: string;
  readonly code: string;
  readonly webGpu: readonly NodeId[];
}

/** Writes a network of the world `tcp`, whose resolved scenario has a file already. */
export function writeNetwork(file: string, network: LiveNetwork, scenario: string, originNs: bigint): void {
  const { sections, shared, peers, code, webGpu = [] } = network;
  const blobs = shared.save() as readonly Uint8Array[];
  const content: NetworkInFile = { scenario, sections, blobs, peers, originNs: String(originNs), code, webGpu };
  writeFileSync(file, encode(content as unknown as Value), { mode: 0o600 });
}

export interface ReadNetwork {
  readonly network: LiveNetwork;
  /** The file of its scenario; the paths of its role files are relative to it. */
  readonly scenarioFile: string;
}

/** Reads a network. Throws `FolderRefused` where its scenario is no longer valid. */
export async function readNetwork(file: string, systems: readonly SystemDefinition[]): Promise<ReadNetwork> {
  const content = decode(readFileSync(file)) as unknown as NetworkInFile;
  const loaded = await loadScenario({ file: content.scenario, overrides: [], systems });
  if (loaded.kind === 'refused') throw new FolderRefused(loaded.problems.map(problemText).join('\n'), content.scenario);
  const { scenario, registry } = loaded;
  const shared = new BlobStore(sha256Node);
  for (const bytes of content.blobs) shared.put(new Uint8Array(bytes));
  const { sections, peers, code, originNs, webGpu } = content;
  const now = runClock(BigInt(originNs));
  const network: LiveNetwork = { scenario, registry, sections, shared, peers, code, webGpu, now, medium: 'tcp' };
  return { network, scenarioFile: content.scenario };
}
