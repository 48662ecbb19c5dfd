/**
 * The tensors of a checkpoint of `transformers`: their names, their shapes, and their conversion to what `packLayer`
 * takes.
 */
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { floatsOfBytes } from '../floats.ts';
import { quotedName, type PlacedTensor, type TensorTypes } from '../models/safetensors-reader.ts';
import type { TensorName, TensorSource } from '../transformer/packing.ts';
import { layerCount, sectionsOf, type Part } from '../transformer/shape.ts';
import type { ModelConfig } from './config.ts';
import { refuse } from './refused.ts';

export interface StoredTensor extends Pick<PlacedTensor, 'name' | 'type' | 'shape'> {
  /** Gives bytes that begin at an even address. */
  readonly read: () => Uint8Array;
}

/** Older checkpoints hold the causal mask and the rotary frequencies, which follow from the configuration. */
const isBuffer = (name: string): boolean => /\.(?:attn\.(?:masked_)?bias|rotary_emb\.inv_freq)$/u.test(name);

const floatBytes: ReadonlyMap<string, number> = new Map([
  ['F32', 4],
  ['F16', 2],
  ['BF16', 2],
]);

export const checkpointTypes: TensorTypes = {
  bytesOf: (type, name) => (isBuffer(name) && (type === 'BOOL' || type === 'U8') ? 1 : floatBytes.get(type)),
  advice: "only F32, F16 and BF16 are read, so use the model's unquantised weights",
};

type Names = Readonly<Partial<Record<Part['name'], string>>>;

const gpt2Names: Names = {
  embedding: 'wte',
  positions: 'wpe',
  finalNorm: 'ln_f',
  head: 'lm_head',
  attentionNorm: 'ln_1',
  query: 'attn.c_attn',
  key: 'attn.c_attn',
  value: 'attn.c_attn',
  output: 'attn.c_proj',
  feedForwardNorm: 'ln_2',
  up: 'mlp.c_fc',
  down: 'mlp.c_proj',
};
const llamaNames: Names = {
  embedding: 'embed_tokens',
  finalNorm: 'norm',
  head: 'lm_head',
  attentionNorm: 'input_layernorm',
  query: 'self_attn.q_proj',
  key: 'self_attn.k_proj',
  value: 'self_attn.v_proj',
  queryNorm: 'self_attn.q_norm',
  keyNorm: 'self_attn.k_norm',
  output: 'self_attn.o_proj',
  feedForwardNorm: 'post_attention_layernorm',
  gate: 'mlp.gate_proj',
  up: 'mlp.up_proj',
  down: 'mlp.down_proj',
};

/** Where a checkpoint has one tensor of a layer. */
interface Place {
  readonly name: string;
  readonly shape: readonly number[];
  readonly convert: (stored: Float32Array) => Float32Array;
}

/** GPT-2's blocks store a column for each output, and the queries, keys and values side by side in one matrix. */
function placesOf({ shape, biased }: ModelConfig, layer: number): Map<TensorName, Place> {
  const isGpt2 = shape.family === 'gpt2';
  const isBlock = layer >= 1 && layer <= shape.blocks;
  const places = new Map<TensorName, Place>();
  for (const { name: part, rows, columns } of sectionsOf(shape, 'float32', layer).flat()) {
    const name = `${isBlock ? `${isGpt2 ? 'h' : 'layers'}.${layer - 1}.` : ''}${(isGpt2 ? gpt2Names : llamaNames)[part]}`;
    const third = isGpt2 ? ['query', 'key', 'value'].indexOf(part) : -1;
    const [outputs, first] = third < 0 ? [rows, 0] : [3 * rows, third * rows];
    const weight =
      isGpt2 && isBlock && columns !== null
        ? { shape: [columns, outputs], convert: (stored: Float32Array) => transposed(stored, outputs, first, rows) }
        : { shape: columns === null ? [rows] : [rows, columns], convert: (stored: Float32Array) => stored };
    places.set(`${part}.weight`, { name: `${name}.weight`, ...weight });
    if (columns === null ? isGpt2 : biased.includes(part)) {
      places.set(`${part}.bias`, {
        name: `${name}.bias`,
        shape: [outputs],
        convert: (stored) => stored.subarray(first, first + rows),
      });
    }
  }
  return places;
}

/** The `count` columns from `first` on, as rows. */
function transposed(matrix: Float32Array, columns: number, first: number, count: number): Float32Array {
  const rows = matrix.length / columns;
  const result = new Float32Array(count * rows);
  // A band of rows at a time, so that reads and writes both stay in the cache.
  for (let band = 0; band < rows; band += 16) {
    const end = Math.min(rows, band + 16);
    for (let column = 0; column < count; column += 1) {
      for (let row = band; row < end; row += 1) result[column * rows + row] = matrix[row * columns + first + column]!;
    }
  }
  return result;
}

/**
 * Checks that a checkpoint has exactly the tensors that its configuration implies, and gives the source of each layer's
 * tensors. Throws `LanguageModelRefused`.
 */
export function tensorSources(config: ModelConfig, tensors: readonly StoredTensor[]): (layer: number) => TensorSource {
  const stored = new Map<string, StoredTensor>();
  for (const tensor of tensors.filter(({ name }) => !isBuffer(name))) {
    const name = tensor.name.replace(/^(?:transformer|model)\./u, '');
    if (stored.has(name)) refuse(`the weights have the tensor ${quotedName(name)} twice`);
    stored.set(name, tensor);
  }
  if (config.shape.isHeadTied) tieHead(stored, config.shape.family === 'gpt2' ? 'wte.weight' : 'embed_tokens.weight');
  const layers = Array.from({ length: layerCount(config.shape) }, (_, layer) => placesOf(config, layer));
  const unused = new Set(stored.keys());
  for (const { name, shape } of layers.flatMap((places) => Array.from(places.values()))) {
    const found =
      stored.get(name) ?? refuse(`the weights lack the tensor ${quotedName(name)}, which config.json implies`);
    const is = found.shape.slice(0, 8).join(', ');
    const wanted = shape.join(', ');
    if (is !== wanted) {
      refuse(`the tensor ${quotedName(found.name)} has the shape [${is}], and config.json implies [${wanted}]`);
    }
    unused.delete(name);
  }
  for (const name of unused) {
    refuse(`the weights have the tensor ${quotedName(name)}, for which config.json has no place`);
  }
  return (layer) => (name) => {
    const place = layers[layer]?.get(name);
    return place?.convert(valuesOf(stored.get(place.name)!));
  };
}

/** A tied table may be stored under either name, or under both. */
function tieHead(stored: Map<string, StoredTensor>, tableName: string): void {
  const head = stored.get('lm_head.weight');
  const table = stored.get(tableName);
  if (head === undefined) return;
  stored.delete('lm_head.weight');
  const readEqual = (): Uint8Array => {
    const bytes = table!.read();
    const copy = head.read();
    return equalBytes(bytes, copy)
      ? bytes
      : refuse('lm_head.weight is not the embedding: set tie_word_embeddings to false in config.json');
  };
  stored.set(tableName, table === undefined ? head : { ...table, read: readEqual });
}

/** Every F16 and BF16 number is a float32, so nothing is rounded. */
function valuesOf({ type, read }: StoredTensor): Float32Array {
  const bytes = read();
  if (type === 'F32') return floatsOfBytes(bytes);
  const halves = new Uint16Array(bytes.buffer, bytes.byteOffset, bytes.length / 2);
  const words = new Uint32Array(halves.length);
  if (type === 'BF16') for (let at = 0; at < halves.length; at += 1) words[at] = halves[at]! << 16;
  else for (let at = 0; at < halves.length; at += 1) words[at] = widened(halves[at]!);
  return new Float32Array(words.buffer);
}

/** The bits of binary32 for those of binary16 (IEEE 754, §3.4). */
function widened(half: number): number {
  const sign = (half & 0x8000) << 16;
  const exponent = (half >> 10) & 31;
  const fraction = half & 0x3ff;
  if (exponent > 0) return sign | ((exponent === 31 ? 255 : exponent + 112) << 23) | (fraction << 13);
  const shift = Math.clz32(fraction) - 21;
  return fraction === 0 ? sign : sign | ((113 - shift) << 23) | (((fraction << shift) & 0x3ff) << 13);
}
