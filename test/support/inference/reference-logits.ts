/**
 * Compares models with what `transformers` computed for them, as test/apps/inference/language-models/make-fixtures.py
 * recorded it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LanguageModel } from '../../../src/apps/inference/language-models/open-model.ts';
import type { ChatMessage } from '../../../src/ml/language/tokenizer.ts';
import { Block, Embedding, Head } from '../../../src/ml/transformer/layers.ts';
import type { Precision } from '../../../src/ml/transformer/shape.ts';

export const fixtures = join(import.meta.dirname, '../../apps/inference/language-models/fixtures');

/** The names of their folders in ORRERY_TEST_MODELS. */
export const realModels = ['distilgpt2', 'SmolLM2-135M-Instruct'] as const;

export interface Reference {
  readonly texts: readonly (readonly [text: string, tokens: readonly number[]])[];
  readonly chat: readonly [messages: readonly ChatMessage[], tokens: readonly number[]] | null;
  readonly greedy: readonly [prompt: readonly number[], generated: readonly number[]];
  readonly tokens: readonly number[];
  /** Some logits after each of the tokens but the last. */
  readonly logits: readonly (readonly (readonly [token: number, logit: number])[])[];
  readonly perplexity: number;
}

export function referenceOf(name: string): Reference {
  return JSON.parse(readFileSync(join(fixtures, `${name.toLowerCase()}.reference.json`), 'utf8'));
}

/** The logits after each token. */
export async function logitsOf(
  model: LanguageModel,
  precision: Precision,
  tokens: readonly number[],
): Promise<Float32Array[]> {
  const { shape } = model;
  const piecesOf = await model.weights(precision);
  let activations = new Embedding(shape, precision, piecesOf(0)).embed(tokens, 0);
  for (let layer = 1; layer <= shape.blocks; layer += 1) {
    const block = new Block(shape, precision, piecesOf(layer), layer);
    activations = block.forward([{ cache: block.newCache(), activations }])[0]!;
  }
  const rows = tokens.map((_, at) => activations.subarray(at * shape.width, (at + 1) * shape.width));
  return new Head(shape, precision, piecesOf(shape.blocks + 1)).logits(rows);
}

export interface Agreement {
  readonly largestError: number;
  readonly perplexity: number;
}

export async function agreementOf(
  model: LanguageModel,
  precision: Precision,
  { tokens, logits }: Reference,
): Promise<Agreement> {
  const rows = await logitsOf(model, precision, tokens.slice(0, -1));
  const errors = rows.flatMap((row, at) => logits[at]!.map(([token, logit]) => Math.abs(row[token]! - logit)));
  const losses = rows.map((row, at) =>
    Math.log(row.reduce((sum, logit) => sum + Math.exp(logit - row[tokens[at + 1]!]!), 0)),
  );
  return { largestError: Math.max(...errors), perplexity: Math.exp(losses.reduce((a, b) => a + b) / losses.length) };
}
