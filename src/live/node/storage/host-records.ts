/**
 * Records that a live node's host keeps: its provenance, its best model, and the number of its training.
 * Backups hold them; the actor never sees them.
 */
import { BlobStore, isBlobRef, type BlobRef } from '../../../kernel/blobs.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import type { RecordStore } from './node-folder.ts';

const provenanceKey = 'orrery/provenance';
const bestModelKey = 'orrery/best-model';
export const trainingKey = 'orrery/training';
const hostKeys = [provenanceKey, bestModelKey, trainingKey];

export const isHostRecord = (key: string): boolean => hostKeys.includes(key);

const likeHostKey = new RegExp(`^(?:${hostKeys.join('|')})\uFFFF*$`, 'u');

/** An actor may use the host's keys too. In the store, its records then have one more U+FFFF at the end of the key. */
export const storedKeyOf = (actorKey: string): string => (likeHostKey.test(actorKey) ? `${actorKey}\uFFFF` : actorKey);
export const actorKeyOf = (storedKey: string): string =>
  likeHostKey.test(storedKey) ? storedKey.slice(0, -1) : storedKey;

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
  const values = Object.entries(store.restore((bytes) => void blobs.put(bytes)).records).map(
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

/** Rejects with `SaveFailed`. */
export function saveBestModel(store: RecordStore, round: number, weights: Uint8Array): Promise<void> {
  const value: BestModel = { round, model: new BlobStore(sha256Node).put(weights) };
  return store.save(bestModelKey, { revision: 0, value }, () => weights);
}
