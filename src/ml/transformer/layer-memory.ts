/**
 * The WebAssembly memory of one layer: its weights, room to compute, and then pages of caches. It is freed with the
 * layer.
 */
import { assert, present } from '../../kernel/assert.ts';
import { compileWideWasm, loadWasm } from '../../kernel/compiling/web-assembly.ts';
import { ModelRefused } from '../models/model-refused.ts';
import {
  layerMemoryBytesMax,
  padded,
  partBytes,
  pieceLengths,
  sectionsOf,
  type MatrixName,
  type MatrixPart,
  type NormName,
  type Part,
  type Precision,
  type TransformerShape,
} from './shape.ts';
import { transformerKernels } from './transformer-kernels.ts';

type Product = (
  w: number,
  rows: number,
  columns: number,
  x: number,
  notes: number,
  tokens: number,
  y: number,
  spread: number,
) => void;

/** The exports of tools/assembly/transformer.ts. Addresses and lines count bytes. */
type Kernels = {
  prepare(x: number, columns: number, tokens: number, levels: number, into: number, notes: number): void;
  multiplyFloats: Product;
  multiplyInt8: Product;
  multiplyTernary: Product;
  normalise(
    x: number,
    width: number,
    line: number,
    tokens: number,
    w: number,
    epsilon: number,
    isCentred: boolean,
    y: number,
  ): void;
  gelu(x: number, count: number): void;
  swiglu(x: number, gate: number, count: number): void;
  squaredReglu(x: number, gate: number, count: number): void;
  add(x: number, y: number, count: number): void;
  rotate(x: number, heads: number, headWidth: number, turns: number): void;
  remember(keys: number, values: number, heads: number, headWidth: number, page: number, slot: number): void;
  attend(
    query: number,
    heads: number,
    perKey: number,
    headWidth: number,
    pages: number,
    count: number,
    scores: number,
    y: number,
  ): void;
};

/**
 * Inputs of int8 weights keep 16 bits, which cost the kernel nothing and keep the outliers of trained models (Dettmers
 * et al. 2022). Inputs of ternary weights have 8 bits, as in BitNet b1.58.
 */
const products = {
  float32: { kernel: 'multiplyFloats', inputLevels: 0 },
  int8: { kernel: 'multiplyInt8', inputLevels: 32_767 },
  ternary: { kernel: 'multiplyTernary', inputLevels: 127 },
} as const;

const wasmPageBytes = 65_536;
let compiled: WebAssembly.Module | undefined;

/** Throws `ModelRefused` unless the pieces have the lengths of this layer. */
export function requirePieces(
  shape: TransformerShape,
  precision: Precision,
  layer: number,
  pieces: readonly Uint8Array[],
): void {
  const wanted = pieceLengths(shape, precision, layer).join(' + ');
  const given = pieces.map(({ length }) => length).join(' + ');
  if (wanted !== given) {
    throw new ModelRefused(`the weights of a layer have ${given || 0} bytes, and should have ${wanted}`);
  }
}

export class LayerMemory {
  readonly kernels: Kernels;
  /** A view of the whole memory, replaced when it grows. */
  floats: Float32Array;
  words: Uint32Array;
  readonly #shape: TransformerShape;
  readonly #memory: WebAssembly.Memory;
  readonly #parts = new Map<string, { readonly part: Part; readonly address: number }>();
  readonly #prepared: number;
  readonly #notes: number;
  readonly #spread: number;
  #end = 0;

  /** `tokensMax`, a multiple of 4, is how many tokens a product takes at once. */
  constructor(
    shape: TransformerShape,
    precision: Precision,
    layer: number,
    pieces: readonly Uint8Array[],
    tokensMax: number,
  ) {
    requirePieces(shape, precision, layer, pieces);
    this.#shape = shape;
    this.#memory = orRefused(
      wasmPageBytes,
      () => new WebAssembly.Memory({ initial: 1, maximum: layerMemoryBytesMax / wasmPageBytes }),
    );
    this.floats = new Float32Array(this.#memory.buffer);
    this.words = new Uint32Array(this.#memory.buffer);
    compiled ??= compileWideWasm(transformerKernels);
    this.kernels = loadWasm<Kernels>(compiled, this.#memory);
    const parts = sectionsOf(shape, precision, layer).flat();
    for (const part of parts) this.#parts.set(part.name, { part, address: this.allocate(partBytes(part)) });
    const bytes = new Uint8Array(this.#memory.buffer);
    let at = 0;
    for (const piece of pieces) {
      bytes.set(piece, at);
      at += piece.length;
    }
    assert(at === this.#end, 'the parts of a layer lie one after another');
    const columnsMax = padded(Math.max(...parts.map(({ columns }) => columns ?? 0)));
    this.#prepared = this.allocate(4 * columnsMax * tokensMax);
    this.#notes = this.allocate(8 * tokensMax);
    this.#spread = this.allocate(32 * columnsMax);
  }

  /** The bytes in use. */
  get bytes(): number {
    return this.#end;
  }

  /**
   * The address of zeroed room that begins at a cache line. Throws `ModelRefused` when the machine has no memory left.
   */
  allocate(bytes: number): number {
    const address = this.#end;
    const end = address + Math.ceil(bytes / 64) * 64;
    if (end > this.floats.byteLength) {
      // V8 counts each growth as an allocation of the whole memory, and soon collects all garbage. Untouched pages cost
      // nothing.
      const wanted = Math.max(end, Math.min(1.5 * end, layerMemoryBytesMax));
      orRefused(end, () => this.#memory.grow(Math.ceil((wanted - this.floats.byteLength) / wasmPageBytes)));
      this.floats = new Float32Array(this.#memory.buffer);
      this.words = new Uint32Array(this.#memory.buffer);
    }
    this.#end = end;
    return address;
  }

  /** Tokens lie in lines of the padded width of the norm. */
  normalise(name: NormName, x: number, tokens: number, y: number): void {
    const { normEpsilon, family } = this.#shape;
    const { part, address } = this.#placed(name);
    this.kernels.normalise(x, part.rows, 4 * padded(part.rows), tokens, address, normEpsilon, family === 'gpt2', y);
  }

  /** Normalises the heads of one token in place. They lie side by side without padding, so each takes a call. */
  normaliseHeads(name: NormName, x: number, heads: number): void {
    const { headWidth, normEpsilon } = this.#shape;
    const { address } = this.#placed(name);
    for (let head = 0; head < heads; head += 1) {
      const at = x + 4 * head * headWidth;
      this.kernels.normalise(at, headWidth, 4 * padded(headWidth), 1, address, normEpsilon, false, at);
    }
  }

  /** Multiplies the tokens at `x` by matrices that have the same columns, each into its own address. */
  multiply(x: number, tokens: number, ...outputs: readonly (readonly [MatrixName, number])[]): void {
    for (const [at, [name, y]] of outputs.entries()) {
      const { part, address } = this.#placed(name);
      const { rows, columns, precision } = part as MatrixPart;
      const { kernel, inputLevels } = products[precision];
      if (at === 0) this.kernels.prepare(x, padded(columns), tokens, inputLevels, this.#prepared, this.#notes);
      this.kernels[kernel](
        address,
        padded(rows),
        padded(columns),
        this.#prepared,
        this.#notes,
        tokens,
        y,
        this.#spread,
      );
    }
  }

  #placed(name: string): { readonly part: Part; readonly address: number } {
    return present(this.#parts.get(name), 'a part of this layer');
  }
}

function orRefused<T>(bytes: number, make: () => T): T {
  try {
    return make();
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new ModelRefused(`there is no memory for a layer that needs ${bytes} bytes with its caches`);
  }
}
