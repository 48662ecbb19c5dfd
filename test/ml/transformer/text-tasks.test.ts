import { expect, it } from 'vitest';
import { runTask } from '../../../src/compute/inline-runner.ts';
import { BlobStore } from '../../../src/kernel/blobs.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { readManifestFile } from '../../../src/ml/transformer/manifest-file.ts';
import type { DecodeResult, EncodeResult } from '../../../src/ml/transformer/task-inputs.ts';
import { inferenceTasks } from '../../../src/ml/transformer/tasks.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { packModel } from '../../../src/scenario/language-models/model-data-file.ts';

const blobs = new BlobStore(sha256Node);
const { tokenizer } = readManifestFile(await packModel('tiny', 'float32', { environment: {} }, false), (bytes) => blobs.put(bytes));
const answerOf = (verb: string, input: ValueMap) =>
  runTask(inferenceTasks.find(({ name }) => name === `inference/${verb}`)!, { tokenizer, ...input }, blobs);
const encode = (input: ValueMap) => (answerOf('encode', input) as { result: EncodeResult }).result.tokens;
const decode = (tokens: readonly number[], from: number) => (answerOf('decode', { tokens, from }) as { result: DecodeResult }).result.texts;

it('gives the text back token by token, also where tokens end inside characters', () => {
  const text = 'Mars is 火星 🔭, é';
  const tokens = encode({ text });
  const oneByOne = tokens.flatMap((_, at) => decode(tokens.slice(0, at + 1), at));
  expect(oneByOne).toContain('');
  expect([oneByOne.join(''), decode(tokens, 0)]).toEqual([text, oneByOne]);
});

it('puts chat messages into the template', () => {
  expect(decode(encode({ messages: [{ role: 'user', content: 'Why?' }] }), 0).join('')).toMatch(/user\nWhy\?\nassistant\n$/u);
});

it('refuses a blob that is no tokenizer, and too long a text', () => {
  const other = blobs.put(Uint8Array.of(1));
  expect(answerOf('encode', { text: 'a', tokenizer: other })).toEqual({ refused: expect.stringContaining('no tokenizer') });
  expect(answerOf('encode', { text: 'a'.repeat(1_000_001) })).toEqual({ refused: expect.stringContaining('more than 1,000,000') });
});
