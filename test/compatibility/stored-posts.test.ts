/** What `market post` left on a requester's disk, and what `market model` wrote from it (stored/market). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { restoreFolders } from '../../src/actors/market/party/folders.ts';
import { restorePosts } from '../../src/actors/market/requester/endings.ts';
import { noPosts, postIn } from '../../src/actors/market/requester/posts.ts';
import type { State } from '../../src/actors/market/requester/state.ts';
import { fileOfState, marketMarks } from '../../src/apps/market/cli/market/posting/model-file.ts';
import type { BlobRef } from '../../src/kernel/blobs.ts';
import { decode, type ValueMap } from '../../src/kernel/codec.ts';
import type { Form } from '../../src/protocols/market/posting/operations.ts';

const stored = (file: string) => new Uint8Array(readFileSync(join(import.meta.dirname, 'stored', 'market', file)));

test("a requester's stored records give its open job, and the model of its ended one", () => {
  const { records, blobs } = decode(stored('posts.cbor')) as { records: ValueMap; blobs: Record<string, Uint8Array> };
  const own = {
    state: { ...noPosts, folders: {} } as State,
    set: (changes: Partial<State>): void => void (own.state = { ...own.state, ...changes }),
  };
  restoreFolders(own, records);
  restorePosts(own, records);
  expect(Object.values(own.state.folders).map(postIn)).toMatchObject([{ name: 'big', order: { reward: 81_400 } }]);
  const { summary, model } = own.state.ended[0]!;
  const form = decode(blobs[(model!.form as BlobRef).blob]!) as Form;
  const marks = { [marketMarks.job]: summary.job, [marketMarks.state]: model!.state.blob };
  expect(fileOfState(blobs[model!.state.blob]!, form, marks)).toEqual(stored('posted.safetensors'));
});
