import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openModel } from '../../../../src/apps/inference/language-models/open-model.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { LanguageModelRefused } from '../../../../src/ml/language/refused.ts';
import { headerOf, readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors, type NamedTensor } from '../../../../src/ml/models/safetensors.ts';
import type { Block, Embedding, Head } from '../../../../src/ml/transformer/layers.ts';
import { LoadedLayers } from '../../../../src/ml/transformer/loaded-layers.ts';
import { layerCount } from '../../../../src/ml/transformer/shape.ts';
import { Transformer } from '../../../../src/ml/transformer/transformer.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { agreementOf, fixtures, logitsOf, referenceOf } from '../../../support/inference/reference-logits.ts';
import { modelFolder, tinyFolder, type Changes } from './model-folders.ts';

const offline = { environment: { HF_HUB_OFFLINE: '1' } };
const tensorsIn = (path: string): readonly NamedTensor[] => readSafetensors(readFileSync(join(fixtures, path))).tensors;

async function packedLayers(folder: string): Promise<string[]> {
  const { shape, weights } = await openModel(folder, offline);
  const piecesOf = await weights('float32');
  return Array.from({ length: layerCount(shape) }, (_, layer) => Buffer.concat(piecesOf(layer)).toString('base64'));
}

describe('logits agree with transformers', () => {
  const recorded = tensorsIn('logits.safetensors');
  const tokens = [...recorded.find(({ name }) => name === 'tokens')!.values];

  it.each(recorded.filter(({ name }) => name !== 'tokens'))('$name', async ({ name, values }) => {
    const rows = await logitsOf(await openModel(modelFolder(name), offline), 'float32', tokens);
    const errors = rows.flatMap((row) => Array.from(row)).map((logit, at) => Math.abs(logit - values[at]!));
    expect(errors).toHaveLength(values.length);
    expect(Math.max(...errors)).toBeLessThan(1e-5);
  });

  it('smollm3 knows its blocks without rotation as a whole model, and on servers of one layer each', async () => {
    const { shape, weights } = await openModel(modelFolder('smollm3'), offline);
    const [piecesOf, blobs] = [await weights('float32'), new BlobStore(sha256Node)];
    const last = recorded.find(({ name }) => name === 'smollm3')!.values.slice(-shape.vocabulary);
    const logits = new Transformer(shape, 'float32', piecesOf).newSequence().feed(tokens);
    expect([...logits]).toEqual(Array.from(last, (logit) => expect.closeTo(logit, 4)));
    const served = (from: number) => {
      const span = {
        shape,
        precision: 'float32',
        from,
        layers: [piecesOf(from).map((piece) => blobs.put(piece))],
      } as const;
      const server = new LoadedLayers({ layerBytesMax: Infinity, layersMax: 1 }, () => {});
      return server.of(span, { read: (ref) => blobs.get(ref) })[0]!.layer;
    };
    let activations = (served(0) as Embedding).embed(tokens, 0);
    for (const block of [1, 2, 3, 4, 5].map(served) as Block[]) {
      activations = block.forward([{ cache: block.newCache(), activations }])[0]!;
    }
    expect((served(6) as Head).logits([activations.subarray(-shape.width)])).toEqual([logits]);
  });

  it('tiny', async () => {
    const [model, reference] = [await openModel('tiny', offline), referenceOf('tiny')];
    expect((await agreementOf(model, 'float32', reference)).largestError).toBeLessThan(1e-4);
    expect((await agreementOf(model, 'int8', reference)).perplexity).toBeCloseTo(reference.perplexity, 2);
  });
});

it('ends the context where a sliding window would begin to slide', async () => {
  const contextOf = async (name: string, keys = {}): Promise<number> =>
    (await openModel(modelFolder(name, { 'config.json': keys }), offline)).shape.contextTokens;
  expect(await contextOf('mistral')).toBe(24);
  expect(await contextOf('mistral', { sliding_window: null })).toBe(131_072);
  expect(await contextOf('qwen2')).toBe(32_768);
  expect(await contextOf('qwen2', { use_sliding_window: true })).toBe(4);
});

it('takes end tokens from both configurations and from the tokenizer, and needs no weights for that', async () => {
  const changes = {
    'config.json': { eos_token_id: 7 },
    'generation_config.json': '{"eos_token_id":[7,9,512]}',
    'model.safetensors': null,
  };
  expect((await openModel(modelFolder('tiny', changes), offline)).endTokens).toEqual([7, 9, 2]);
});

const gpt2 = tensorsIn('gpt2/model.safetensors');
const table = gpt2.find(({ name }) => name === 'transformer.wte.weight')!;
const withTensors = (...tensors: readonly NamedTensor[]): Changes => ({
  'model.safetensors': writeSafetensors(tensors),
});
const withoutTable = gpt2.filter((tensor) => tensor !== table);

it.each([
  ['without the prefix', gpt2.map((tensor) => ({ ...tensor, name: tensor.name.replace('transformer.', '') }))],
  ['with a copy of the tied table', [...gpt2, { ...table, name: 'lm_head.weight' }]],
  ['with the tied table under the name of the head', [...withoutTable, { ...table, name: 'lm_head.weight' }]],
])('reads the same layers from a checkpoint %s', async (_, tensors) => {
  expect(await packedLayers(modelFolder('gpt2', withTensors(...tensors)))).toEqual(
    await packedLayers(modelFolder('gpt2')),
  );
});

it('reads tensors that lie beyond 4 GiB, behind a causal mask that it skips', async () => {
  const [file, maskBytes] = [writeSafetensors(gpt2), 2 ** 32 + 1];
  const header = headerOf(file);
  const moved = Object.entries(header.entries as Record<string, { data_offsets: number[] }>).map(([name, entry]) => [
    name,
    { ...entry, data_offsets: entry.data_offsets.map((offset) => offset + maskBytes) },
  ]);
  const mask = { dtype: 'BOOL', shape: [maskBytes], data_offsets: [0, maskBytes] };
  const text = Buffer.from(JSON.stringify({ 'h.0.attn.bias': mask, ...Object.fromEntries(moved) }));
  const length = Buffer.from(BigUint64Array.of(BigInt(text.length)).buffer);
  const folder = modelFolder('gpt2', { 'model.safetensors': Buffer.concat([length, text]) });
  // The mask is a hole in the file, and takes no space.
  const descriptor = openSync(join(folder, 'model.safetensors'), 'r+');
  writeSync(descriptor, file.subarray(8 + header.bytes), 0, null, 8 + text.length + maskBytes);
  closeSync(descriptor);
  expect(await packedLayers(folder)).toEqual(await packedLayers(modelFolder('gpt2')));
});

const config = (keys: Readonly<Record<string, unknown>>): Changes => ({ 'config.json': keys });
const weights = readFileSync(join(tinyFolder, 'model.safetensors'));
const integers = Buffer.from(weights.toString('latin1').replace('"BF16"', ' "I16"'), 'latin1');
const index = 'model.safetensors.index.json';
const zeros = new Float32Array(table.values.length);

it.each<[string, string, Changes]>([
  [
    'the architecture "mamba" is not supported; these are: gpt2, llama, mistral, qwen2, qwen3, smollm3, bitnet',
    'tiny',
    config({ model_type: 'mamba' }),
  ],
  [
    '"LlamaForSequenceClassification" is not supported',
    'tiny',
    config({ architectures: ['LlamaForSequenceClassification'] }),
  ],
  ['has a quantization_config', 'tiny', config({ quantization_config: { bits: 4 } })],
  ['no_rope_layers has 1 entries for 5 layers', 'smollm3', config({ no_rope_layers: [1] })],
  ['its blocks is 1000000000', 'smollm3', config({ num_hidden_layers: 1e9 })],
  ['has an auto_map', 'tiny', config({ auto_map: { AutoModel: 'own.Model' } })],
  ['hidden_act is "gelu"', 'tiny', config({ hidden_act: 'gelu' })],
  ['partial_rotary_factor is 0.5', 'tiny', config({ rope_parameters: { partial_rotary_factor: 0.5 } })],
  ['rope_type is "yarn"', 'tiny', config({ rope_scaling: { type: 'yarn', factor: 4 } })],
  ['llama3 needs the key low_freq_factor', 'tiny', config({ rope_scaling: { rope_type: 'llama3', factor: 4 } })],
  ['activation_function is "gelu",', 'gpt2', config({ activation_function: 'gelu' })],
  ['scale_attn_by_inverse_layer_idx is true', 'gpt2', config({ scale_attn_by_inverse_layer_idx: true })],
  ['hidden_size', 'tiny', config({ hidden_size: '64' })],
  ['its blocks is 1000000000', 'tiny', config({ num_hidden_layers: 1e9 })],
  ['its headWidth is 2000000000', 'tiny', config({ head_dim: 2e9 })],
  ['4 heads cannot be divided among 3', 'tiny', config({ num_key_value_heads: 3 })],
  ['config.json is not JSON', 'tiny', { 'config.json': '{"model_type":' }],
  ['config.json is no JSON object', 'tiny', { 'config.json': 'null' }],
  ['config.json is not UTF-8', 'tiny', { 'config.json': Buffer.from('\uFEFF{}', 'utf16le') }],
  ['it has no config.json', 'tiny', { 'config.json': null }],
  ['it has no tokenizer.json', 'tiny', { 'tokenizer.json': null }],
  ['tokenizer.json cannot be used', 'tiny', { 'tokenizer.json': { model: { type: 'BPE' } } }],
  ['neither model.safetensors nor', 'tiny', { 'model.safetensors': null }],
  [
    'model.safetensors: the file is cut short: its tensors have',
    'tiny',
    { 'model.safetensors': weights.subarray(0, -1) },
  ],
  [
    'model.safetensors: the file is cut short: its header has',
    'tiny',
    { 'model.safetensors': weights.subarray(0, 100) },
  ],
  ['0 bytes are fewer than', 'tiny', { 'model.safetensors': '' }],
  ['this is a zip archive', 'tiny', { 'model.safetensors': 'PK\u0003\u0004 of torch.save' }],
  ['run "git lfs pull"', 'tiny', { 'model.safetensors': 'version https://git-lfs.github.com/spec/v1\n' }],
  ['holds I16; only F32, F16 and BF16', 'tiny', { 'model.safetensors': integers }],
  ['lack the tensor "layers.6.input_layernorm.weight"', 'tiny', config({ num_hidden_layers: 7 })],
  ['lack the tensor "lm_head.weight"', 'tiny', config({ tie_word_embeddings: false })],
  ['for which config.json has no place', 'llama-biases', config({ mlp_bias: false })],
  ['has the shape [128, 64], and config.json implies [256, 64]', 'tiny', config({ intermediate_size: 256 })],
  ['the tensor "wte.weight" twice', 'gpt2', withTensors(...gpt2, { ...table, name: 'wte.weight' })],
  [
    'set tie_word_embeddings to false',
    'gpt2',
    withTensors(...gpt2, { ...table, name: 'lm_head.weight', values: zeros }),
  ],
  ['holds NaN', 'gpt2', withTensors(...withoutTable, { ...table, values: zeros.with(3, NaN) })],
  ['other.safetensors is missing', 'llama-shards', { [index]: { weight_map: { a: 'other.safetensors' } } }],
  ['not a safetensors file beside it', 'llama-shards', { [index]: { weight_map: { a: '../model.safetensors' } } }],
])('refuses: %s', async (words, name, changes) => {
  const folder = modelFolder(name, changes);
  const error: unknown = await packedLayers(folder).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(LanguageModelRefused);
  expect((error as Error).message).toContain(`the model ${folder} cannot be used: `);
  expect((error as Error).message).toContain(words);
});

it('says what a model is when the name is a file or nothing', async () => {
  await expect(openModel('config.json', { ...offline, base: tinyFolder })).rejects.toThrow(
    'it is a file: name the folder',
  );
  await expect(openModel('../no/where', offline)).rejects.toThrow(
    'there is no such folder; a model is "tiny", a folder, or',
  );
});

it('ends a tokenizer whose regular expression backtracks without end', async () => {
  const split = { type: 'Split', pattern: { Regex: '(a+)+b' }, behavior: 'Isolated', invert: false };
  const pretokenizers = [split, { type: 'ByteLevel', add_prefix_space: false }];
  const folder = modelFolder('tiny', { 'tokenizer.json': { pre_tokenizer: { type: 'Sequence', pretokenizers } } });
  const opening = openModel(folder, { ...offline, tokenizerMsMax: 100 });
  await expect(opening.then(({ tokenizer }) => tokenizer.encode('a'.repeat(60)))).rejects.toThrow(
    'took more than 0.1 s',
  );
});
