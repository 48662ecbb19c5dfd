/**
 * Stores a live network in a file for the processes that host its nodes. It is prepared only once, since
 * generating a data set takes longer than everything else that a node does before it listens.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { present } from '../../../kernel/assert.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { BlobStore, forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { temporaryPlace } from '../../../platform/guard.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { problemText } from '../../../scenario/problems.ts';
import { runClock, startingBlobsOf, type LiveNetwork } from './live-network.ts';

interface NetworkInFile {
  /** The path of the resolved scenario. */
  readonly scenario: string;
  readonly sections: Readonly<Record<string, ValueMap>>;
  readonly blobs: readonly Uint8Array[];
  /** The large blobs of the sections, such as first weights. They are files of `attached`, which need no decoding. */
  readonly large: readonly BlobRef[];
  readonly peers: readonly {
    readonly id: NodeId;
    readonly publicKey: Uint8Array;
    readonly addresses: readonly string[];
  }[];
  /** The start of the run on the machine's monotonic clock, in ns. */
  readonly originNs: string;
  readonly code: string;
  readonly webGpu: readonly NodeId[];
  /** The folder with a file for each blob that some node starts with, so that only its process reads it. */
  readonly attached: string | null;
}

/**
 * Writes a network of the world `tcp`, whose resolved scenario has a file already. The result removes its temporary
 * files.
 */
export function writeNetwork(file: string, network: LiveNetwork, scenario: string, originNs: bigint): () => void {
  const { sections, shared, peers, code, webGpu = [] } = network;
  const large: BlobRef[] = [];
  forEachBlobRef(sections, (ref) => void (ref.bytes >= limits.largeBlobBytes && shared.has(ref) && large.push(ref)));
  const blobs = (shared.save() as readonly Uint8Array[]).filter((bytes) =>
    large.every((ref) => shared.get(ref) !== bytes),
  );
  const starting = new Map(peers.flatMap(({ id }) => startingBlobsOf(network, id)).map((ref) => [ref.blob, ref]));
  for (const ref of large) starting.set(ref.blob, ref);
  const place = starting.size === 0 ? undefined : temporaryPlace('blobs');
  for (const [name, ref] of starting) {
    const path = join(place!.path, name);
    orRefuse('write', path, () =>
      writeFileSync(path, present(shared.find(ref) ?? network.attached?.(ref), `the blob ${name}`)),
    );
  }
  const attached = place?.path ?? null;
  const content: NetworkInFile = {
    scenario,
    sections,
    blobs,
    large,
    peers,
    originNs: String(originNs),
    code,
    webGpu,
    attached,
  };
  writeFileSync(file, encode(content as unknown as Value), { mode: 0o600 });
  return () => place?.remove();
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
  const attached = ({ blob }: BlobRef): Uint8Array | undefined => {
    const bytes = content.attached === null ? undefined : readFileSync(join(content.attached, blob));
    return bytes && new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  };
  for (const ref of content.large) shared.putHashed(ref, present(attached(ref), `the blob ${ref.blob}`));
  const network: LiveNetwork = {
    scenario,
    registry,
    sections,
    shared,
    attached,
    peers,
    code,
    webGpu,
    now,
    medium: 'tcp',
  };
  return { network, scenarioFile: content.scenario };
}
