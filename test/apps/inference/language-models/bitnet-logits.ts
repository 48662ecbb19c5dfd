/** Compares the models that bitnet_models.py wrote into a folder with the logits that `transformers` gave for them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { openModel } from '../../../../src/apps/inference/language-models/open-model.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import type { Precision } from '../../../../src/ml/transformer/shape.ts';
import { logitsOf } from '../../../support/inference/reference-logits.ts';
import { modelFolder, type Changes } from './model-folders.ts';

export const bitnetVariants = [
  'autobitlinear',
  'autobitlinear-unpacked',
  'bitlinear',
  'master',
  'unquantised',
  'llama',
  'qwen3',
];

/** Changes of config.json after which the same tensors mean another model, so that a comparison must fail. */
export const misreadings: readonly (readonly [about: string, variant: string, keys: Record<string, unknown>])[] = [
  ['weight_scale is taken as a divisor', 'autobitlinear', { quantization_config: { quant_method: 'bitnet' } }],
  ['the gate is SiLU', 'autobitlinear', { hidden_act: 'silu' }],
  ['master weights are not rounded', 'master', { quantization_config: null }],
];

/** The largest error of a logit in each of the texts. */
export async function errorsOfTexts(
  folder: string,
  variant: string,
  changes: Changes = {},
  precision: Precision = 'float32',
): Promise<number[]> {
  const { tensors } = readSafetensors(readFileSync(join(folder, 'logits.safetensors')));
  const tokens = tensors.find(({ name }) => name === 'tokens')!.values;
  const { shape, values: wanted } = tensors.find(({ name }) => name === variant)!;
  const [texts, length, kept] = shape as [number, number, number];
  const model = await openModel(modelFolder(join(folder, variant), changes), { environment: {} });
  const errors: number[] = [];
  for (let text = 0; text < texts; text += 1) {
    const rows = await logitsOf(model, precision, [...tokens.subarray(text * length, (text + 1) * length)]);
    const logits = rows.flatMap((row) => [...row.subarray(0, kept)]);
    errors.push(Math.max(...logits.map((logit, at) => Math.abs(logit - wanted[text * length * kept + at]!))));
  }
  return errors;
}
