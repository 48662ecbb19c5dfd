import { expect, it } from 'vitest';
import { readConfig } from '../../../src/ml/language/config.ts';
import { tensorSources } from '../../../src/ml/language/stored-tensors.ts';

/** IEEE 754, §3.4. */
function valueOfHalf(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 === 1 ? -1 : 1, (bits >> 10) & 31, (bits & 0x3ff) / 1_024];
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN;
  return sign * (exponent === 0 ? fraction * 2 ** -14 : (1 + fraction) * 2 ** (exponent - 15));
}

it('widens every F16 number exactly', () => {
  const sizes = {
    num_hidden_layers: 1,
    hidden_size: 4,
    intermediate_size: 4,
    num_attention_heads: 1,
    vocab_size: 16_384,
  };
  const config = readConfig(JSON.stringify({ model_type: 'llama', tie_word_embeddings: true, ...sizes }));
  const halves = Uint16Array.from({ length: 65_536 }, (_, bits) => bits);
  const read = (): Uint8Array => new Uint8Array(halves.buffer);
  const tensor = (name: string, ...shape: number[]) => ({ name: `${name}.weight`, type: 'F16', shape, read });
  const values = tensorSources(config, [
    tensor('embed_tokens', 16_384, 4),
    ...['norm', 'layers.0.input_layernorm', 'layers.0.post_attention_layernorm'].map((name) => tensor(name, 4)),
    ...['q', 'k', 'v', 'o'].map((name) => tensor(`layers.0.self_attn.${name}_proj`, 4, 4)),
    ...['gate', 'up', 'down'].map((name) => tensor(`layers.0.mlp.${name}_proj`, 4, 4)),
  ])(0)('embedding.weight')!;
  expect([...halves].filter((bits) => !Object.is(values[bits], valueOfHalf(bits)))).toEqual([]);
});
