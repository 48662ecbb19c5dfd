/** What `market post` left on a requester's disk, and what `market model` wrote from it (stored/market). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { restoreFolders } from '../../src/actors/market/party/folders.ts';
import { restorePosts } from '../../src/actors/market/requester/endings.ts';
import { noPosts, postIn } from '../../src/actors/market/requester/posts.ts';
import { shardedIds, shardedSummary } from '../../src/actors/market/requester/sharded-posts.ts';
import type { RequesterState } from '../../src/actors/market/requester/state.ts';
import { decode, type ValueMap } from '../../src/kernel/codec.ts';
import type { BlobRef } from '../../src/kernel/storage/blobs.ts';
import { fileOfState, marketMarks } from '../../src/protocols/market/posting/model-file.ts';
import type { Form } from '../../src/protocols/market/posting/operations.ts';

const stored = (file: string) => new Uint8Array(readFileSync(join(import.meta.dirname, 'stored', 'market', file)));

function restore(records: ValueMap): RequesterState {
  const own = {
    state: { ...noPosts, folders: {} } as RequesterState,
    set: (changes: Partial<RequesterState>): void => void (own.state = { ...own.state, ...changes }),
  };
  restoreFolders(own, records);
  restorePosts(own, records);
  return own.state;
}

test("a requester's stored records give its open job, and the model of its ended one", () => {
  const { records, blobs } = decode(stored('posts.cbor')) as { records: ValueMap; blobs: Record<string, Uint8Array> };
  const state = restore(records);
  expect(Object.values(state.folders).map(postIn)).toMatchObject([{ name: 'big', order: { reward: 81_400 } }]);
  const { summary, model } = state.ended[0]!;
  const form = decode(blobs[(model!.form as BlobRef).blob]!) as Form;
  const marks = { [marketMarks.job]: summary.job, [marketMarks.state]: model!.state.blob };
  expect(fileOfState(blobs[model!.state.blob]!, form, marks)).toEqual(stored('posted.safetensors'));
});

test('stored records of sharded jobs give the progress of an open one, and the averaged states of an ended one', () => {
  const state = restore(decode(stored('sharded-posts.cbor')) as ValueMap);
  const pieces = [
    { round: 0, shard: 0 },
    { round: 0, shard: 1 },
    { round: 1, shard: 0 },
    { round: 1, shard: 1 },
  ];
  expect(shardedIds(state).map((id) => shardedSummary(state, id))).toMatchObject([
    { name: 'second', done: 4, sharding: { pieces } },
  ]);
  expect(state.ended).toMatchObject([{ summary: { name: 'own', status: 'settled' }, averaged: { length: 2 } }]);
});
