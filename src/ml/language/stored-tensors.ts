/**
 * The tensors of a checkpoint of `transformers`: their names, their shapes, and their conversion to what `packLayer`
 * takes.
 */
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { floatsOfTensor, quotedName, type PlacedTensor, type TensorTypes } from '../models/safetensors-reader.ts';
import type { TensorName, TensorSource, TernaryMatrix } from '../transformer/packing.ts';
import { layerCount, sectionsOf, type Part } from '../transformer/shape.ts';
import type { ModelConfig, TernaryForm } from './config.ts';
import { refuse } from './refused.ts';
import { digitsOfFloats, roundMasterWeights, rowsPerByte, unpackDigits } from './ternary-weights.ts';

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
  bytesOf: (type, name) => (type === 'U8' || (type === 'BOOL' && isBuffer(name)) ? 1 : floatBytes.get(type)),
  advice: "only F32, F16 and BF16 are read, and the packed U8 of BitNet, so use the model's unquantised weights",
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
  attentionSubNorm: 'self_attn.attn_sub_norm',
  output: 'self_attn.o_proj',
  feedForwardNorm: 'post_attention_layernorm',
  gate: 'mlp.gate_proj',
  up: 'mlp.up_proj',
  feedForwardSubNorm: 'mlp.ffn_sub_norm',
  down: 'mlp.down_proj',
};

/** The tensors of a checkpoint, each of which the configuration must claim. */
class Checkpoint {
  readonly #stored: ReadonlyMap<string, StoredTensor>;
  readonly #unclaimed: Set<string>;

  constructor(stored: ReadonlyMap<string, StoredTensor>) {
    this.#stored = stored;
    this.#unclaimed = new Set(stored.keys());
  }

  isPacked(name: string): boolean {
    return this.#stored.get(name)?.type === 'U8';
  }

  /** Refuses unless the tensor exists, and has this kind of elements and this shape. */
  claim(name: string, shape: readonly number[], elements: 'floats' | 'packed U8' = 'floats'): StoredTensor {
    const found =
      this.#stored.get(name) ?? refuse(`the weights lack the tensor ${quotedName(name)}, which config.json implies`);
    if (this.isPacked(name) !== (elements === 'packed U8')) {
      refuse(`the tensor ${quotedName(found.name)} holds ${found.type}, and config.json implies ${elements}`);
    }
    // A single number may be stored without a dimension.
    const is = found.shape.length === 0 ? '1' : found.shape.slice(0, 8).join(', ');
    const wanted = shape.join(', ');
    if (is !== wanted) {
      refuse(`the tensor ${quotedName(found.name)} has the shape [${is}], and config.json implies [${wanted}]`);
    }
    this.#unclaimed.delete(name);
    return found;
  }

  requireAllClaimed(): void {
    for (const name of this.#unclaimed) {
      refuse(`the weights have the tensor ${quotedName(name)}, for which config.json has no place`);
    }
  }
}

type TensorReader = () => Float32Array | TernaryMatrix;

/** A module of PyTorch, such as `layers.0.mlp.up_proj`, and the part of a layer that it holds. */
interface Module {
  readonly name: string;
  readonly part: Part;
  readonly hasBias: boolean;
}

interface ModuleReaders {
  readonly weight: TensorReader;
  readonly bias: TensorReader | undefined;
}

/** Claims the tensors of a layer, and gives a function for each that reads and converts it. */
function claimLayer(
  checkpoint: Checkpoint,
  config: ModelConfig,
  layer: number,
): Map<TensorName, TensorReader | undefined> {
  const { shape, biased, ternaryForm } = config;
  const isGpt2 = shape.family === 'gpt2';
  const isBlock = layer >= 1 && layer <= shape.blocks;
  const prefix = isBlock ? `${isGpt2 ? 'h' : 'layers'}.${layer - 1}.` : '';
  const claimModule = (module: Module): ModuleReaders => {
    const { columns } = module.part;
    if (!isBlock || columns === null) return claimFloats(checkpoint, module);
    if (isGpt2) return claimTransposed(checkpoint, module, columns);
    if (ternaryForm !== undefined) return claimTernary(checkpoint, module, columns, ternaryForm);
    return claimFloats(checkpoint, module);
  };
  const readers = new Map<TensorName, TensorReader | undefined>();
  for (const part of sectionsOf(shape, 'float32', layer).flat()) {
    const name = `${prefix}${(isGpt2 ? gpt2Names : llamaNames)[part.name]}`;
    const hasBias = part.columns === null ? isGpt2 : biased.includes(part.name);
    const { weight, bias } = claimModule({ name, part, hasBias });
    readers.set(`${part.name}.weight`, weight);
    readers.set(`${part.name}.bias`, bias);
  }
  return readers;
}

function claimFloats(checkpoint: Checkpoint, { name, part: { rows, columns }, hasBias }: Module): ModuleReaders {
  const weight = checkpoint.claim(`${name}.weight`, columns === null ? [rows] : [rows, columns]);
  const bias = hasBias ? checkpoint.claim(`${name}.bias`, [rows]) : undefined;
  return { weight: () => valuesOf(weight), bias: bias && (() => valuesOf(bias)) };
}

/** GPT-2's blocks store a column for each output, and the queries, keys and values side by side in one matrix. */
function claimTransposed(checkpoint: Checkpoint, { name, part, hasBias }: Module, columns: number): ModuleReaders {
  const { rows } = part;
  const third = ['query', 'key', 'value'].indexOf(part.name);
  const outputs = third < 0 ? rows : 3 * rows;
  const first = third < 0 ? 0 : third * rows;
  const weight = checkpoint.claim(`${name}.weight`, [columns, outputs]);
  const bias = hasBias ? checkpoint.claim(`${name}.bias`, [outputs]) : undefined;
  return {
    weight: () => transposeColumns(valuesOf(weight), outputs, first, rows),
    bias: bias && (() => valuesOf(bias).subarray(first, first + rows)),
  };
}

function claimTernary(
  checkpoint: Checkpoint,
  { name, part: { rows }, hasBias }: Module,
  columns: number,
  form: TernaryForm,
): ModuleReaders {
  const isPacked = form === 'bitlinear' || (form === 'autobitlinear' && checkpoint.isPacked(`${name}.weight`));
  const weight = isPacked
    ? checkpoint.claim(`${name}.weight`, [rows / rowsPerByte, columns], 'packed U8')
    : checkpoint.claim(`${name}.weight`, [rows, columns]);
  const bias = hasBias ? checkpoint.claim(`${name}.bias`, [rows]) : undefined;
  if (form === 'master') {
    return { weight: () => roundMasterWeights(weight.name, valuesOf(weight)), bias: bias && (() => valuesOf(bias)) };
  }
  const weightScale = checkpoint.claim(`${name}.weight_scale`, [1]);
  const readScale = (): number => {
    const stored = valuesOf(weightScale)[0]!;
    const scale = Math.fround(form === 'bitlinear' ? 1 / stored : stored);
    if (!Number.isFinite(stored * scale)) {
      refuse(`the tensor ${quotedName(weightScale.name)} holds ${stored}, which gives no finite weights`);
    }
    return scale;
  };
  const readDigits = (): Uint8Array =>
    isPacked ? unpackDigits(weight.name, weight.read()) : digitsOfFloats(weight.name, valuesOf(weight));
  const readBias = (stored: StoredTensor): Float32Array => {
    const factor = form === 'autobitlinear' ? readScale() : 1;
    return valuesOf(stored).map((value) => value * factor);
  };
  return { weight: () => ({ digits: readDigits(), scale: readScale() }), bias: bias && (() => readBias(bias)) };
}

/** The `count` columns from `first` on, as rows. */
function transposeColumns(matrix: Float32Array, columns: number, first: number, count: number): Float32Array {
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
  const checkpoint = new Checkpoint(stored);
  const layers = Array.from({ length: layerCount(config.shape) }, (_, layer) => claimLayer(checkpoint, config, layer));
  checkpoint.requireAllClaimed();
  return (layer) => (name) => layers[layer]?.get(name)?.();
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

const valuesOf = (tensor: StoredTensor): Float32Array => floatsOfTensor(tensor, tensor.read());
