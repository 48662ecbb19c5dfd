/**
 * Writes a model in llama.cpp's format, in float32 and with made-up tokens (ggml-org/ggml, docs/gguf.md, version 3).
 */
import { writeFileSync } from 'node:fs';
import { bytesOfFloats } from '../../src/ml/floats.ts';
import type { TensorName } from '../../src/ml/transformer/packing.ts';
import { layerCount, type TransformerShape } from '../../src/ml/transformer/shape.ts';

type Tensors = ReadonlyMap<TensorName, Float32Array>;

interface Tensor {
  readonly name: string;
  readonly sides: readonly number[];
  readonly values: Float32Array;
}

const names: Readonly<Record<string, string>> = {
  embedding: 'token_embd',
  positions: 'position_embd',
  finalNorm: 'output_norm',
  attentionNorm: 'attn_norm',
  feedForwardNorm: 'ffn_norm',
  query: 'attn_q',
  key: 'attn_k',
  value: 'attn_v',
  output: 'attn_output',
  gate: 'ffn_gate',
  up: 'ffn_up',
  down: 'ffn_down',
};

const u32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer);
const u64 = (value: number): Buffer => Buffer.from(BigUint64Array.of(BigInt(value)).buffer);
const text = (value: string): Buffer => Buffer.concat([u64(value.length), Buffer.from(value)]);

type Setting = string | number | readonly string[];

function typed(value: Setting): Buffer[] {
  if (typeof value === 'object') return [u32(9), u32(8), u64(value.length), Buffer.concat(value.map(text))];
  if (typeof value === 'string') return [u32(8), text(value)];
  return Number.isInteger(value) ? [u32(4), u32(value)] : [u32(6), Buffer.from(Float32Array.of(value).buffer)];
}

function tensorsOf(shape: TransformerShape, layer: number, given: Tensors): Tensor[] {
  const isGpt2 = shape.family === 'gpt2';
  return [...given].flatMap(([own, found]): Tensor[] => {
    const [part, kind] = own.split('.') as [string, 'weight' | 'bias'];
    const isJoined = isGpt2 && ['query', 'key', 'value'].includes(part);
    if ((kind === 'bias' && !isGpt2) || (part === 'embedding' && layer > 0) || (isJoined && part !== 'query')) {
      return [];
    }
    const values = isJoined ? new Float32Array(3 * found.length) : found;
    if (isJoined) {
      (['query', 'key', 'value'] as const).forEach((one, at) =>
        values.set(given.get(`${one}.${kind}`)!, at * found.length),
      );
    }
    const columns = part === 'down' ? shape.hiddenWidth : shape.width;
    const sides = kind === 'bias' || part.endsWith('Norm') ? [values.length] : [columns, values.length / columns];
    const prefix = layer > 0 && layer <= shape.blocks ? `blk.${layer - 1}.` : '';
    return [{ name: `${prefix}${isJoined ? 'attn_qkv' : names[part]}.${kind}`, sides, values }];
  });
}

/** For a tied head and tensors whose bytes are multiples of 32, which the format aligns to. */
export function writeGguf(file: string, shape: TransformerShape, tensorsAt: (layer: number) => Tensors): void {
  const { family } = shape;
  const settings = {
    block_count: shape.blocks,
    context_length: shape.contextTokens,
    embedding_length: shape.width,
    vocab_size: shape.vocabulary,
    feed_forward_length: shape.hiddenWidth,
    'attention.head_count': shape.heads,
    'attention.head_count_kv': shape.keyValueHeads,
    [`attention.layer_norm_${family === 'llama' ? 'rms_' : ''}epsilon`]: shape.normEpsilon,
  };
  const tokens = Array.from(
    { length: shape.vocabulary },
    (_, at) => `<0x${at.toString(16).toUpperCase().padStart(2, '0')}>`,
  );
  const entries: (readonly [string, Setting])[] = [
    ['general.architecture', family],
    ['tokenizer.ggml.model', 'llama'],
    ['tokenizer.ggml.tokens', tokens],
    ...Object.entries(settings).map(([key, value]) => [`${family}.${key}`, value] as const),
  ];
  const tensors = Array.from({ length: layerCount(shape) }, (_, layer) =>
    tensorsOf(shape, layer, tensorsAt(layer)),
  ).flat();
  const header = [Buffer.from('GGUF'), u32(3), u64(tensors.length), u64(entries.length)];
  for (const [key, value] of entries) header.push(text(key), ...typed(value));
  let offset = 0;
  for (const { name, sides, values } of tensors) {
    header.push(text(name), u32(sides.length), ...sides.map(u64), u32(0), u64(offset));
    offset += values.byteLength;
  }
  const joined = Buffer.concat(header);
  writeFileSync(file, Buffer.concat([joined], Math.ceil(joined.length / 32) * 32));
  for (const { values } of tensors) writeFileSync(file, bytesOfFloats(values), { flag: 'a' });
}
