/** Configurations for actors that are stepped by a test: the bowl, a small committee, and few nodes. */
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { configure, type Simulation } from '../../support/simulations/simulate.ts';
import { publicKeysOf } from '../../support/values/signatures.ts';

/** What a node is configured with, whatever its role; `sections` stand as a scenario would write them. */
export function configurationWith(sections: Simulation['sections'] = {}, workers = 3, aggregators = 3): ValueMap {
  const counts = { bootstrap: 2, aggregator: aggregators, worker: workers, client: 2 };
  const prepared = configure({ counts, sections }, new BlobStore(sha256Node));
  const ids = (role: keyof typeof counts) =>
    Array.from({ length: counts[role] }, (_, index) => makeNodeId(role, index));
  const known = { bootstrap: ids('bootstrap'), aggregator: ids('aggregator') };
  return { ...prepared, counts, known, publicKeys: publicKeysOf(ids('worker')) };
}

export const emptyDisk = { type: 'restored', records: {}, damaged: [] } as const;
