import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openModel } from '../../../../src/apps/inference/language-models/open-model.ts';
import { LanguageModelRefused } from '../../../../src/ml/language/refused.ts';
import { headerOf } from '../../../../src/ml/models/safetensors-reader.ts';
import { layerBytes, layerCount, type Precision } from '../../../../src/ml/transformer/shape.ts';
import { fixtures } from '../../../support/inference/reference-logits.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { bitnetVariants, errorsOfTexts, misreadings } from './bitnet-logits.ts';
import { modelFolder, type Changes } from './model-folders.ts';

const recorded = join(fixtures, 'bitnet');
const open = (variant: string, changes: Changes) =>
  openModel(modelFolder(`bitnet/${variant}`, changes), { environment: {} });
const config = (keys: Record<string, unknown>): Changes => ({ 'config.json': keys });
const quantization = (keys: Record<string, unknown>): Changes =>
  config({ quantization_config: { quant_method: 'bitnet', ...keys } });

describe('the logits that transformers recorded', () => {
  it.each(bitnetVariants)('agree for %s', async (variant) => {
    expect(await errorsOfTexts(recorded, variant)).toEqual([expect.closeTo(0, 4)]);
  });

  it.each(misreadings)('disagree if %s', async (_, variant, keys) => {
    expect((await errorsOfTexts(recorded, variant, config(keys)))[0]).toBeGreaterThan(0.1);
  });

  it('agree if bitlinear is called online, which transformers ignores', async () => {
    const changes = quantization({ quantization_mode: 'online' });
    expect(await errorsOfTexts(recorded, 'bitlinear', changes)).toEqual([expect.closeTo(0, 4)]);
  });
});

it('rounds only the tables in a lower precision', async () => {
  const { weights } = await open('autobitlinear', {});
  const exact = await weights('float32');
  const int8 = await weights('int8');
  const ternary = await weights('ternary');
  expect(int8(1)).toEqual(exact(1));
  expect(int8(0)[0]!.length).toBeLessThan(exact(0)[0]!.length / 3);
  expect([0, 1, 2, 3].map(ternary)).toEqual([0, 1, 2, 3].map(int8));
});

describe('a model with the sizes and the chat template of microsoft/bitnet-b1.58-2B-4T', () => {
  const sizes = {
    hidden_size: 2_560,
    intermediate_size: 6_912,
    num_attention_heads: 20,
    num_key_value_heads: 5,
    num_hidden_layers: 30,
    vocab_size: 128_256,
  };
  const template =
    '{% set loop_messages = messages %}{% for message in loop_messages %}' +
    "{% set content = message['role'] | capitalize + ': '+ message['content'] | trim + '<|eot_id|>' %}" +
    "{{ content }}{% endfor %}{% if add_generation_prompt %}{{ 'Assistant: ' }}{% endif %}";
  const changes = { ...config(sizes), 'chat_template.jinja': template };

  it('needs the memory that the manual states', async () => {
    const { shape } = await open('autobitlinear', changes);
    const layers = Array.from({ length: layerCount(shape) }, (_, layer) => layer);
    const gigabytes = (precision: Precision) =>
      (layers.reduce((sum, layer) => sum + layerBytes(shape, precision, layer), 0) / 1e9).toFixed(1);
    expect([gigabytes('float32'), gigabytes('int8')]).toEqual(['3.2', '1.2']);
  });

  it('writes a chat as the model was trained on it', async () => {
    const { tokenizer } = await open('autobitlinear', changes);
    expect(tokenizer.encodeChat([{ role: 'user', content: ' Why is Mars red?\n' }])).toEqual(
      tokenizer.encode('User: Why is Mars red?<|eot_id|>Assistant: '),
    );
  });
});

/** Overwrites the first bytes of a tensor of the first block. */
function withBytes(variant: string, tensor: string, bytes: readonly number[]): Changes {
  const file = readFileSync(join(recorded, variant, 'model.safetensors'));
  const header = headerOf(file);
  const entry = header.entries[`model.layers.0.mlp.${tensor}`] as { data_offsets: number[] };
  file.set(bytes, 8 + header.bytes + entry.data_offsets[0]!);
  return { 'model.safetensors': file };
}

/** Little-endian BF16. */
const zero = [0, 0];
const half = [0, 0x3f];
const infinity = [0x80, 0x7f];
const notANumber = [0xc0, 0x7f];

it.each<[string, string, Changes]>([
  ['the quant_method "gptq", and only bitnet', 'llama', quantization({ quant_method: 'gptq' })],
  ['linear_class is "other"', 'bitlinear', quantization({ linear_class: 'other' })],
  ['quantization_mode is "later"', 'bitlinear', quantization({ quantization_mode: 'later' })],
  ['use_rms_norm is true', 'llama', quantization({ use_rms_norm: true })],
  ['offline_quantization is true', 'autobitlinear', quantization({ offline_quantization: true })],
  ['online_quantization is true', 'master', quantization({ online_quantization: true })],
  ['modules_to_not_convert must be', 'llama', quantization({ modules_to_not_convert: [] })],
  ['modules_to_not_convert must be', 'llama', quantization({ modules_to_not_convert: ['lm_head', 'down_proj'] })],
  ['quantization_config', 'llama', config({ quantization_config: 'bitnet' })],
  ['bitnet is not supported for gpt2', 'llama', config({ model_type: 'gpt2' })],
  ['has an auto_map', 'autobitlinear', config({ auto_map: { AutoModelForCausalLM: 'own.BitNetForCausalLM' } })],
  ['has an auto_map', 'autobitlinear', config({ model_type: 'llama', architectures: null })],
  ['"BitnetForCausalLM" is not supported', 'llama', config({ architectures: ['BitnetForCausalLM'] })],
  ['holds U8, and config.json implies floats', 'llama', config({ quantization_config: null })],
  ['holds BF16, and config.json implies packed U8', 'master', quantization({})],
  [
    'lack the tensor "layers.0.self_attn.q_proj.weight_scale"',
    'master',
    quantization({ linear_class: 'autobitlinear' }),
  ],
  ['has the shape [6, 16], and config.json implies [8, 16]', 'llama', config({ intermediate_size: 32 })],
  ['intermediate_size is 26, and packed weights need a multiple of 4', 'llama', config({ intermediate_size: 26 })],
  ...[3, 12, 48, 192].map((byte): [string, string, Changes] => [
    'up_proj.weight" holds the weight 2',
    'bitlinear',
    withBytes('bitlinear', 'up_proj.weight', [byte]),
  ]),
  ['holds the weight 0.5', 'autobitlinear-unpacked', withBytes('autobitlinear-unpacked', 'up_proj.weight', half)],
  ['weight_scale" holds 0,', 'bitlinear', withBytes('bitlinear', 'up_proj.weight_scale', zero)],
  ['weight_scale" holds Infinity', 'bitlinear', withBytes('bitlinear', 'up_proj.weight_scale', infinity)],
  ['weight_scale" holds NaN', 'autobitlinear', withBytes('autobitlinear', 'up_proj.weight_scale', notANumber)],
  ['up_proj.weight" holds NaN', 'master', withBytes('master', 'up_proj.weight', notANumber)],
])('refuses: %s', async (words, variant, changes) => {
  const error: unknown = await open(variant, changes)
    .then(async ({ weights }) => (await weights('float32'))(1))
    .catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(LanguageModelRefused);
  expect((error as Error).message).toContain(words);
});

describe('the first token of a chat', () => {
  const first = '<|im_start|>';
  const single = [{ SpecialToken: { id: first, type_id: 0 } }, { Sequence: { id: 'A', type_id: 0 } }];
  const special_tokens = { [first]: { id: first, ids: [1], tokens: [first] } };
  const post_processor = { type: 'TemplateProcessing', single, pair: single, special_tokens };
  const folderOf = (model: string, opening: string, addsFirst: boolean): string =>
    modelFolder(model, {
      ...(addsFirst && { 'tokenizer.json': { post_processor } }),
      'tokenizer_config.json': JSON.stringify({ chat_template: `${opening}User: {{ messages[0].content }}` }),
    });

  it.each([
    ['is added for BitNet', 'bitnet/autobitlinear', '', true, [1]],
    ['is not doubled', 'bitnet/autobitlinear', first, true, [1]],
    ['is not invented', 'bitnet/autobitlinear', '', false, []],
    ['is left to the template of another model, as in transformers', 'tiny', '', true, []],
  ])('%s', async (_about, model, opening, addsFirst, expected) => {
    const { tokenizer } = await openModel(folderOf(model, opening, addsFirst), { environment: {} });
    const text = tokenizer.encode('User: Hi').slice(addsFirst ? 1 : 0);
    expect(tokenizer.encodeChat([{ role: 'user', content: 'Hi' }])).toEqual([...expected, ...text]);
  });

  it("is the same in a scenario's request", async () => {
    const folder = folderOf('bitnet/autobitlinear', '', true);
    const { tokenizer, shape } = await openModel(folder, { environment: {} });
    // The refusal of a request that is too long states the length of its prompt.
    const requests = [{ prompt: 'Hi', chat: true, at: '1s', tokensMax: shape.contextTokens }];
    const nodes = { 'layer-server': 1, 'inference-client': 1 };
    const scenario = {
      name: 'chat',
      nodes,
      inference: { model: folder, requests },
      expect: [{ sometimes: 'a dead server was replaced' }],
    };
    writeFileSync(join(folder, 'chat.yaml'), JSON.stringify(scenario));
    const { stderr } = await orreryHere(['run', 'chat.yaml'], { folder });
    expect(stderr).toContain(`its prompt of ${tokenizer.encode('User: Hi').length} tokens`);
  });
});
