/**
 * The small network of live-run.ts, ready to be hosted by this process: keys that anybody can work out, addresses in
 * memory.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../../src/actors/systems.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { runClock, type LiveNetwork } from '../../../src/live/service/network/live-network.ts';
import { nodeIdsOf } from '../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import { newMemoryAddress, secretOf } from './live-nodes.ts';
import { smallLive } from './live-run.ts';

export async function memoryNetwork(folder: string): Promise<LiveNetwork> {
  const file = join(folder, 'small.yaml');
  writeFileSync(file, smallLive);
  const loaded = await loadScenario({ file, overrides: [], systems, world: 'memory' });
  if (loaded.kind === 'refused') throw new Error('the scenario of a test is refused');
  const { scenario, registry } = loaded;
  const shared = new BlobStore(sha256Node);
  const sections = prepareSections(scenario, registry, { files: new Map(), gunzip: (bytes) => bytes }, shared);
  const peers = nodeIdsOf(scenario.nodes).map((id) => ({
    id,
    publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
    addresses: [newMemoryAddress()],
  }));
  return {
    scenario,
    registry,
    sections,
    shared,
    peers,
    medium: 'memory',
    now: runClock(process.hrtime.bigint()),
    code: 'test',
  };
}
