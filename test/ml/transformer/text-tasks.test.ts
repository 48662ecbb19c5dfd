import { expect, it } from 'vitest';
import { openModel } from '../../../src/apps/inference/language-models/open-model.ts';
import { runTask } from '../../../src/compute/inline-runner.ts';
import { encode } from '../../../src/kernel/codec.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import type { DecodeResult } from '../../../src/ml/transformer/task-inputs.ts';
import { inferenceTasks } from '../../../src/ml/transformer/tasks.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';

const blobs = new BlobStore(sha256Node);
const model = await openModel('tiny', { environment: {} });
const tokenizer = blobs.put(encode({ files: model.tokenizerFiles, vocabulary: model.shape.vocabulary }));
const task = inferenceTasks.find(({ name }) => name === 'inference/decode')!;
const decode = (tokens: readonly number[], from: number) =>
  (runTask(task, { tokenizer, tokens, from }, blobs) as { result: DecodeResult }).result.texts;

it('gives the text back token by token, also where tokens end inside characters', () => {
  const text = 'Mars is 火星 🔭, é';
  const tokens = model.tokenizer.encode(text);
  const oneByOne = tokens.flatMap((_, at) => decode(tokens.slice(0, at + 1), at));
  expect(oneByOne).toContain('');
  expect([oneByOne.join(''), decode(tokens, 0)]).toEqual([text, oneByOne]);
});

it('refuses a blob that is no tokenizer', () => {
  expect(runTask(task, { tokenizer: blobs.put(Uint8Array.of(1)), tokens: [1], from: 0 }, blobs)).toEqual({
    refused: expect.stringContaining('no tokenizer'),
  });
});
