/**
 * Reads config.json as `transformers` does, with the defaults of its classes, such as LlamaConfig. A key that would
 * change the arithmetic in a way that the kernels lack is refused by name.
 */
import * as Schema from 'effect/Schema';
import { pow } from '../../kernel/arithmetic.ts';
import { quotedName } from '../models/safetensors-reader.ts';
import { shapeProblem, type MatrixName, type TransformerShape } from '../transformer/shape.ts';
import { decodeJson, maybe, parseJsonObject, type JsonObject } from './json-files.ts';
import { refuse } from './refused.ts';
import { rowsPerByte } from './ternary-weights.ts';

/**
 * How a BitNet checkpoint stores the matrices of its blocks.
 *
 * - `bitlinear`: −1, 0 and 1, packed into bytes. Their products are divided by `weight_scale`.
 * - `autobitlinear`: the same, packed or as floats. Their products and the bias are multiplied by `weight_scale`.
 * - `master`: the floats that training kept, which are rounded as they are loaded.
 */
export type TernaryForm = 'bitlinear' | 'autobitlinear' | 'master';

export interface ModelConfig {
  readonly shape: TransformerShape;
  /** The matrices of a block that have a bias. */
  readonly biased: readonly MatrixName[];
  /** Present if the shape has ternary blocks. */
  readonly ternaryForm?: TernaryForm;
}

const file = 'config.json';
const Count = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 0x7fff_ffff }));
const Positive = Schema.Finite.check(Schema.isGreaterThan(0));
const Flag = maybe(Schema.Boolean);

const Common = Schema.Struct({ model_type: Schema.String, architectures: maybe(Schema.Array(Schema.String)) });
const Gpt2 = Schema.Struct({
  n_layer: Count,
  n_embd: Count,
  n_head: Count,
  n_inner: maybe(Count),
  n_positions: maybe(Count),
  vocab_size: Count,
  layer_norm_epsilon: maybe(Positive),
  tie_word_embeddings: Flag,
});
const Rope = Schema.Struct({
  rope_type: maybe(Schema.String),
  type: maybe(Schema.String),
  rope_theta: maybe(Positive),
  partial_rotary_factor: maybe(Positive),
  factor: maybe(Positive),
  low_freq_factor: maybe(Positive),
  high_freq_factor: maybe(Positive),
  original_max_position_embeddings: maybe(Count),
});
const Llama = Schema.Struct({
  hidden_act: maybe(Schema.String),
  num_hidden_layers: Count,
  hidden_size: Count,
  intermediate_size: Count,
  num_attention_heads: Count,
  vocab_size: Count,
  num_key_value_heads: maybe(Count),
  head_dim: maybe(Count),
  max_position_embeddings: maybe(Count),
  rms_norm_eps: maybe(Positive),
  tie_word_embeddings: Flag,
  attention_bias: Flag,
  mlp_bias: Flag,
  sliding_window: maybe(Schema.Int),
  use_sliding_window: Flag,
  rope_theta: maybe(Positive),
  rope_scaling: maybe(Rope),
  rope_parameters: maybe(Rope),
  layer_types: maybe(Schema.Array(Schema.String)),
  no_rope_layers: maybe(Schema.Array(Schema.Literals([0, 1, false, true]))),
  no_rope_layer_interval: maybe(Count),
});
type Llama = typeof Llama.Type;
const Quantized = Schema.Struct({ quantization_config: maybe(Schema.Record(Schema.String, Schema.Unknown)) });
const Unconverted = Schema.Struct({ modules_to_not_convert: maybe(Schema.Array(Schema.String)) });

const architectures: ReadonlyMap<string, string> = new Map([
  ['gpt2', 'GPT2LMHeadModel'],
  ['llama', 'LlamaForCausalLM'],
  ['mistral', 'MistralForCausalLM'],
  ['qwen2', 'Qwen2ForCausalLM'],
  ['qwen3', 'Qwen3ForCausalLM'],
  ['smollm3', 'SmolLM3ForCausalLM'],
  ['bitnet', 'BitNetForCausalLM'],
]);

/** Parses a language model's configuration. Throws `LanguageModelRefused` for a model that is not supported. */
export function readConfig(text: string): ModelConfig {
  const json = parseJsonObject(file, text);
  const { model_type: type, architectures: named } = decodeJson(file, Common, json);
  const wanted =
    architectures.get(type) ??
    refuse(
      `${file}: the architecture ${quotedName(type)} is not supported; these are: ${[...architectures.keys()].join(', ')}`,
    );
  // The first conversions of Llama spell it "LLaMA".
  const other = named?.find((name) => name.toLowerCase() !== wanted.toLowerCase());
  if (other !== undefined) refuse(`${file}: the architecture ${quotedName(other)} is not supported; ${wanted} is`);
  const ternaryForm = ternaryFormOf(type, json);
  if (needsOwnCode(type, json)) {
    refuse(`${file} has an auto_map: the model needs code of its own, which Orrery does not run`);
  }
  const config = type === 'gpt2' ? gpt2Config(json) : llamaConfig(type, json, ternaryForm);
  // No precision needs less memory than this one.
  const problem = shapeProblem(config.shape, 'ternary');
  return problem === null ? config : refuse(`${file}: the model is not supported, because ${problem}`);
}

/** Microsoft's checkpoints name these classes in `auto_map`, but lack the files: `transformers` has the classes. */
const bitnetClasses: ReadonlySet<unknown> = new Set([
  'configuration_bitnet.BitNetConfig',
  'modeling_bitnet.BitNetForCausalLM',
]);

function needsOwnCode(type: string, json: JsonObject): boolean {
  const classes = json['auto_map'] ?? null;
  if (classes === null) return false;
  return type !== 'bitnet' || !Object.values(classes).every((name) => bitnetClasses.has(name));
}

/** Reads `quantization_config` as BitNetQuantConfig does. Undefined for a checkpoint that is not quantised. */
function ternaryFormOf(type: string, json: JsonObject): TernaryForm | undefined {
  const keys = decodeJson(file, Quantized, json).quantization_config ?? null;
  if (keys === null) return undefined;
  const method = keys['quant_method'];
  if (method !== 'bitnet') {
    const named = typeof method === 'string' ? `the quant_method ${quotedName(method)}` : 'no quant_method';
    refuse(
      `${file} has a quantization_config with ${named}, and only bitnet is supported: use the model's unquantised weights`,
    );
  }
  if (type === 'gpt2') refuse(`${file}: the quant_method bitnet is not supported for gpt2`);
  requireValues(keys, {
    linear_class: ['bitlinear', 'autobitlinear'],
    quantization_mode: ['offline', 'online'],
    use_rms_norm: [false],
    // Drafts of the format had these two keys. `transformers` ignores them, and then misreads `weight_scale`.
    online_quantization: [false],
    offline_quantization: [false],
  });
  const unconverted = decodeJson(file, Unconverted, keys).modules_to_not_convert ?? ['lm_head'];
  if (unconverted.length !== 1 || unconverted[0] !== 'lm_head') {
    refuse(
      `${file}: modules_to_not_convert must be null or ["lm_head"], because Orrery supports only ternary blocks with a head of floats`,
    );
  }
  // BitLinear has no online mode, and ignores the key.
  if (keys['linear_class'] !== 'autobitlinear') return 'bitlinear';
  return keys['quantization_mode'] === 'online' ? 'master' : 'autobitlinear';
}

/** Each key must be absent or have one of its values. */
function requireValues(
  json: JsonObject,
  supported: Readonly<Record<string, readonly (string | number | boolean)[]>>,
): void {
  for (const [key, values] of Object.entries(supported)) {
    const value = json[key] ?? values[0];
    if (values.some((one) => one === value)) continue;
    const shown =
      typeof value === 'object' ? 'a list or an object' : typeof value === 'string' ? quotedName(value) : String(value);
    refuse(`${file}: ${key} is ${shown}, and Orrery supports only ${values.join(', ')}`);
  }
}

function gpt2Config(json: JsonObject): ModelConfig {
  requireValues(json, {
    activation_function: ['gelu_new', 'gelu_pytorch_tanh', 'gelu_fast'],
    scale_attn_weights: [true],
    scale_attn_by_inverse_layer_idx: [false],
    add_cross_attention: [false],
  });
  const keys = decodeJson(file, Gpt2, json);
  const shape: TransformerShape = {
    family: 'gpt2',
    blocks: keys.n_layer,
    width: keys.n_embd,
    heads: keys.n_head,
    keyValueHeads: keys.n_head,
    headWidth: keys.n_embd / keys.n_head,
    hiddenWidth: keys.n_inner ?? 4 * keys.n_embd,
    vocabulary: keys.vocab_size,
    contextTokens: keys.n_positions ?? 1_024,
    normEpsilon: keys.layer_norm_epsilon ?? 1e-5,
    rotaryFrequencies: [],
    isHeadTied: keys.tie_word_embeddings ?? true,
  };
  return { shape, biased: ['query', 'key', 'value', 'output', 'up', 'down'] };
}

const defaults: Readonly<Record<string, Partial<Llama>>> = {
  mistral: { num_key_value_heads: 8, max_position_embeddings: 131_072, sliding_window: 4_096 },
  qwen2: { num_key_value_heads: 32, max_position_embeddings: 32_768, sliding_window: 4_096 },
  qwen3: { num_key_value_heads: 32, max_position_embeddings: 32_768, sliding_window: 4_096, head_dim: 128 },
  smollm3: { num_key_value_heads: 4, max_position_embeddings: 32_768, rope_theta: 2e6, tie_word_embeddings: true },
  bitnet: { num_key_value_heads: 5, rope_theta: 5e5, rms_norm_eps: 1e-5, hidden_act: 'relu2' },
};

function llamaConfig(type: string, json: JsonObject, ternaryForm: TernaryForm | undefined): ModelConfig {
  requireValues(json, {
    hidden_act: ['silu', 'swish', 'relu2'],
    partial_rotary_factor: [1],
    rope_interleaved: [false],
  });
  const keys = { ...defaults[type], ...decodeJson(file, Llama, json) };
  if (ternaryForm !== undefined && ternaryForm !== 'master' && keys.intermediate_size % rowsPerByte !== 0) {
    refuse(
      `${file}: intermediate_size is ${keys.intermediate_size}, and packed weights need a multiple of ${rowsPerByte}`,
    );
  }
  const headWidth = keys.head_dim ?? keys.hidden_size / keys.num_attention_heads;
  // Attention in a sliding window equals full attention as long as the text fits into the window.
  const slides = hasSlidingWindow(type, keys);
  const contextTokens = keys.max_position_embeddings ?? 2_048;
  const shape: TransformerShape = {
    family: 'llama',
    blocks: keys.num_hidden_layers,
    width: keys.hidden_size,
    heads: keys.num_attention_heads,
    keyValueHeads: keys.num_key_value_heads ?? keys.num_attention_heads,
    headWidth,
    hiddenWidth: keys.intermediate_size,
    vocabulary: keys.vocab_size,
    contextTokens: slides ? Math.min(contextTokens, keys.sliding_window ?? Infinity) : contextTokens,
    normEpsilon: keys.rms_norm_eps ?? 1e-6,
    rotaryFrequencies: rotaryFrequencies(keys, headWidth),
    isHeadTied: keys.tie_word_embeddings ?? false,
    ...(type === 'qwen3' && { normalisesHeads: true }),
    ...(type === 'smollm3' && { unrotatedLayers: unrotatedLayersOf(keys) }),
    ...(type === 'bitnet' && { hasSubNorms: true }),
    ...(keys.hidden_act === 'relu2' && { hasSquaredRelu: true }),
    ...(ternaryForm !== undefined && { hasTernaryBlocks: true }),
  };
  return { shape, biased: biasedMatrices(type, keys), ...(ternaryForm !== undefined && { ternaryForm }) };
}

function hasSlidingWindow(type: string, keys: Llama): boolean {
  if (type === 'llama' || type === 'bitnet') return false;
  if (type === 'smollm3' && keys.layer_types?.includes('sliding_attention') === true) return true;
  return type === 'mistral' || keys.use_sliding_window === true;
}

function biasedMatrices(type: string, keys: Llama): MatrixName[] {
  if (type === 'mistral') return [];
  if (type === 'qwen2') return ['query', 'key', 'value'];
  const inAttention: MatrixName[] = keys.attention_bias === true ? ['query', 'key', 'value', 'output'] : [];
  const readsMlpBias = type !== 'qwen3' && type !== 'bitnet';
  return keys.mlp_bias === true && readsMlpBias ? [...inAttention, 'gate', 'up', 'down'] : inAttention;
}

/** `shapeProblem` refuses a model long before it has this many blocks. */
const listedBlocksMax = 4_096;

/** Despite its name, `no_rope_layers` has a 1 for each block that does rotate. */
function unrotatedLayersOf(keys: Llama): number[] {
  const { num_hidden_layers: blocks, no_rope_layers: rotates } = keys;
  const layers = Array.from({ length: Math.min(blocks, listedBlocksMax) }, (_, block) => block + 1);
  if (!rotates) return layers.filter((layer) => layer % (keys.no_rope_layer_interval ?? 4) === 0);
  if (rotates.length < blocks) refuse(`${file}: no_rope_layers has ${rotates.length} entries for ${blocks} layers`);
  return layers.filter((layer) => !rotates[layer - 1]);
}

/** `shapeProblem` refuses heads long before they have this many frequencies. */
const frequenciesMax = 4_096;
const twoPi = 6.283185307179586;

/** Su et al. 2021, §3.3. They are rounded to float32 where `transformers` rounds them. */
function rotaryFrequencies(keys: Llama, headWidth: number): number[] {
  const rope = keys.rope_scaling ?? keys.rope_parameters ?? {};
  requireValues(rope, { partial_rotary_factor: [1] });
  const base = rope.rope_theta ?? keys.rope_theta ?? 10_000;
  const scaled = scalingOf(rope);
  return Array.from({ length: Math.min(headWidth / 2, frequenciesMax) }, (_, index) => {
    return Math.fround(scaled(Math.fround(1 / Math.fround(pow(base, Math.fround((2 * index) / headWidth))))));
  });
}

/** `linear`: Chen et al. 2023. `llama3` slows the long waves, keeps the short ones, and blends those between. */
function scalingOf(rope: typeof Rope.Type): (frequency: number) => number {
  const type = rope.rope_type ?? rope.type ?? 'default';
  requireValues({ rope_type: type }, { rope_type: ['default', 'linear', 'llama3'] });
  if (type === 'default') return (frequency) => frequency;
  const needed = (
    key: 'factor' | 'low_freq_factor' | 'high_freq_factor' | 'original_max_position_embeddings',
  ): number => rope[key] ?? refuse(`${file}: rope scaling of the type ${type} needs the key ${key}`);
  const factor = needed('factor');
  if (type === 'linear') return (frequency) => frequency / factor;
  const low = needed('low_freq_factor');
  const high = needed('high_freq_factor');
  const trainedTokens = needed('original_max_position_embeddings');
  return (frequency) => {
    const turns = (trainedTokens * frequency) / twoPi;
    const kept = Math.min(1, Math.max(0, (turns - low) / (high - low)));
    return ((1 - kept) * frequency) / factor + kept * frequency;
  };
}

const Ends = Schema.Struct({ eos_token_id: maybe(Schema.Union([Schema.Int, Schema.Array(Schema.Int)])) });

/** The tokens that end a text according to config.json or generation_config.json. */
export function endTokensIn(name: string, text: string): readonly number[] {
  return [decodeJson(name, Ends, parseJsonObject(name, text)).eos_token_id ?? []].flat();
}
