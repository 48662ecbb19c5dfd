/**
 * Reads and writes the records that a live node stores beside its actor's: its provenance (provenance-keeper.ts), its
 * best model, and the number of its training.
 */
import type { RunOutcome } from '../../../authoring/protocols/define.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { BlobStore, isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { hostKeys } from '../../../live/node/storage/host-records.ts';
import type { RecordStore } from '../../../live/node/storage/node-folder.ts';
import { SaveFailed } from '../../../live/node/storage/save-failed.ts';
import { sha256Node } from '../../../platform/sha256.ts';

const provenanceKey: 'orrery/provenance' = hostKeys[0];
const bestModelKey: 'orrery/best-model' = hostKeys[1];
export const trainingKey: 'orrery/training' = hostKeys[2];

type BestModel = { readonly round: number; readonly model: BlobRef };

export interface AllRecords {
  /** The values of the actor's records. */
  readonly records: ValueMap;
  readonly blobs: BlobStore;
  /** The provenance. */
  readonly stored: Value | undefined;
  readonly best: BestModel | undefined;
}

export function readAllRecords(store: RecordStore): AllRecords {
  const blobs = new BlobStore(sha256Node);
  // host/node-records stores each value with its revision, and a removal without a value.
  const values = Object.entries(store.restore((bytes, ref) => blobs.putHashed(ref, bytes)).records).map(
    ([key, record]) => [key, (record as ValueMap | null)?.['value'] ?? null] as const,
  );
  const {
    [provenanceKey]: ref = null,
    [bestModelKey]: best,
    [trainingKey]: _,
    ...records
  } = Object.fromEntries(values.filter(([, value]) => value !== null));
  return {
    records,
    blobs,
    stored: isBlobRef(ref) ? decode(blobs.get(ref)) : undefined,
    best: best as BestModel | undefined,
  };
}

/** Rejects with `SaveFailed`. */
export function saveProvenance(store: RecordStore, provenance: Value): Promise<void> {
  const bytes = encode(provenance);
  return store.save(provenanceKey, { revision: 0, value: new BlobStore(sha256Node).put(bytes) }, () => bytes);
}

/** Saves each best model, which the actor drops after a few rounds. */
export function watchBestModel(outcome: RunOutcome, store: RecordStore, blobs: BlobStore): NodeWatcher {
  const wrote: NodeWatcher['wrote'] = (entry) => {
    if (entry.entry !== 'observed' || (entry.kind !== outcome.kind && entry.kind !== outcome.evaluatedKind)) return;
    if (outcome.isBest?.(entry.data) !== true) return;
    const weights = blobs.named(String(entry.data[outcome.modelField]));
    if (weights === undefined) return;

    const round = Number(entry.data[outcome.roundField]);
    const value: BestModel = { round, model: new BlobStore(sha256Node).put(weights) };
    const saved = store.save(bestModelKey, { revision: 0, value }, () => weights);
    saved.catch((error: unknown) => {
      // The training goes on. Readers see by its round that the record is out of date.
      if (!(error instanceof SaveFailed)) throw error;
    });
  };
  return { wrote, settled: () => {} };
}
