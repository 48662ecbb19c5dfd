/**
 * The three kinds of layer, loaded from their blobs. Activations are float32, `width` for each token.
 *
 * A token's result has the same bits on every machine, whichever other tokens are computed with it. All throw
 * `ModelRefused`.
 */
import { cos, sin } from '../../kernel/arithmetic.ts';
import { assert } from '../../kernel/assert.ts';
import { ModelRefused } from '../models/model-refused.ts';
import { KeyValueCache, pageTokens, type PagePool } from './key-value-cache.ts';
import { LayerMemory, requirePieces } from './layer-memory.ts';
import { addRow } from './packing.ts';
import {
  cacheBytesPerToken,
  padded,
  pieceLengths,
  sectionsOf,
  type MatrixPart,
  type Precision,
  type TransformerShape,
} from './shape.ts';

function requireContext({ contextTokens }: TransformerShape, tokens: number): void {
  if (tokens > contextTokens) {
    throw new ModelRefused(`${tokens} tokens are more than the model's context of ${contextTokens}`);
  }
}

export class Embedding {
  readonly #shape: TransformerShape;
  readonly #table: { readonly part: MatrixPart; readonly pieces: readonly DataView[] };
  readonly #positions: { readonly part: MatrixPart; readonly pieces: readonly DataView[] } | undefined;

  constructor(shape: TransformerShape, precision: Precision, pieces: readonly Uint8Array[]) {
    requirePieces(shape, precision, 0, pieces);
    const [table, positions] = sectionsOf(shape, precision, 0).flat() as MatrixPart[];
    const views = pieces.map((piece) => new DataView(piece.buffer, piece.byteOffset, piece.length));
    // The head has a table of the same size, and one more piece.
    const tablePieces = pieceLengths(shape, precision, shape.blocks + 1).length - 1;
    this.#shape = shape;
    this.#table = { part: table!, pieces: views };
    this.#positions = positions && { part: positions, pieces: views.slice(tablePieces) };
  }

  embed(tokens: readonly number[], firstPosition: number): Float32Array {
    const { width, vocabulary } = this.#shape;
    requireContext(this.#shape, firstPosition + tokens.length);
    const activations = new Float32Array(tokens.length * width);
    for (const [at, token] of tokens.entries()) {
      if (!(Number.isInteger(token) && token >= 0 && token < vocabulary)) {
        throw new ModelRefused(`the token ${token} is not among the model's ${vocabulary}`);
      }
      const row = activations.subarray(at * width, (at + 1) * width);
      addRow(this.#table.part, this.#table.pieces, token, row);
      if (this.#positions !== undefined) addRow(this.#positions.part, this.#positions.pieces, firstPosition + at, row);
    }
    return activations;
  }
}

/** The next tokens of one sequence. */
export interface BlockStep {
  readonly cache: KeyValueCache;
  readonly activations: Float32Array;
}

/** One token of a batch; its activations are replaced by its result. */
interface Token {
  readonly cache: KeyValueCache;
  readonly activations: Float32Array;
}

/** Tokens that pass through the weights together. */
const blockTokensMax = 64;
const headTokensMax = 8;

type Room =
  | 'stream'
  | 'narrow'
  | 'queries'
  | 'keys'
  | 'values'
  | 'attended'
  | 'hidden'
  | 'gate'
  | 'turns'
  | 'pages'
  | 'scores';

export class Block {
  readonly #shape: TransformerShape;
  readonly #memory: LayerMemory;
  readonly #at: Readonly<Record<Room, number>>;
  readonly #pool: PagePool;
  readonly #rotates: boolean;

  constructor(shape: TransformerShape, precision: Precision, pieces: readonly Uint8Array[], layer = 1) {
    const memory = new LayerMemory(shape, precision, layer, pieces, blockTokensMax);
    const lines = (width: number): number => memory.allocate(4 * padded(width) * blockTokensMax);
    const { width, hiddenWidth, headWidth, heads, keyValueHeads, contextTokens } = shape;
    this.#shape = shape;
    this.#memory = memory;
    this.#rotates = shape.family === 'llama' && shape.unrotatedLayers?.includes(layer) !== true;
    this.#at = {
      stream: lines(width),
      narrow: lines(width),
      queries: lines(heads * headWidth),
      attended: lines(heads * headWidth),
      keys: lines(keyValueHeads * headWidth),
      values: lines(keyValueHeads * headWidth),
      hidden: lines(hiddenWidth),
      gate: lines(shape.family === 'llama' ? hiddenWidth : 0),
      turns: memory.allocate(4 * headWidth),
      pages: memory.allocate((4 * padded(contextTokens)) / pageTokens),
      scores: memory.allocate(4 * padded(contextTokens)),
    };
    const free: number[] = [];
    this.#pool = {
      take: () => free.pop() ?? memory.allocate(pageTokens * cacheBytesPerToken(shape)),
      giveBack: (pages) => pages.forEach((page) => free.push(page)),
    };
  }

  /** Weights, room to compute, and the most pages that its caches have held at one time. */
  get memoryBytes(): number {
    return this.#memory.bytes;
  }

  newCache(): KeyValueCache {
    return new KeyValueCache(this.#pool);
  }

  /** The outputs of each step, whose cache grows by its tokens. A refusal leaves all caches as they were. */
  forward(steps: readonly BlockStep[]): Float32Array[] {
    this.#reserve(steps);
    const copies = steps.map(({ cache, activations }) => ({ cache, activations: activations.slice() }));
    for (const tokens of this.#batchesOf(copies)) this.#pass(tokens);
    return copies.map(({ activations }) => activations);
  }

  /** The output of a step's last token, as `forward` gives it. Of the others only keys and values are computed. */
  forwardLast({ cache, activations }: BlockStep): Float32Array {
    const at = this.#at;
    const { width } = this.#shape;
    this.#reserve([{ cache, activations }]);
    for (const tokens of this.#batchesOf([{ cache, activations: activations.subarray(0, -width) }])) {
      this.#loadNormalised(tokens);
      this.#memory.multiply(at.narrow, tokens.length, ['key', at.keys], ['value', at.values]);
      for (const index of tokens.keys()) this.#remember(index, cache);
    }
    return this.forward([{ cache, activations: activations.subarray(-width) }])[0]!;
  }

  /** Checks the steps, and takes the pages that their caches will need. */
  #reserve(steps: readonly BlockStep[]): void {
    const { width } = this.#shape;
    assert(new Set(steps.map(({ cache }) => cache)).size === steps.length, 'each step of a batch has its own cache');
    for (const { cache, activations } of steps) {
      assert(cache.pool === this.#pool, 'a cache belongs to one block');
      if (activations.length % width !== 0) {
        throw new ModelRefused(`${activations.length} activations are no whole tokens of ${width}`);
      }
      requireContext(this.#shape, cache.length + activations.length / width);
      cache.reserve(activations.length / width);
    }
  }

  /** The tokens of the steps, in groups that pass through the weights together. */
  *#batchesOf(steps: readonly BlockStep[]): Generator<readonly Token[]> {
    const { width } = this.#shape;
    const tokens = steps.flatMap(({ cache, activations }) =>
      Array.from({ length: activations.length / width }, (_, at): Token => ({
        cache,
        activations: activations.subarray(at * width, (at + 1) * width),
      })),
    );
    for (let first = 0; first < tokens.length; first += blockTokensMax) {
      yield tokens.slice(first, first + blockTokensMax);
    }
  }

  /** Copies the tokens to `stream`, and normalises them for attention into `narrow`. */
  #loadNormalised(tokens: readonly Token[]): void {
    const memory = this.#memory;
    const at = this.#at;
    const line = padded(this.#shape.width);
    for (const [index, { activations }] of tokens.entries()) {
      memory.floats.set(activations, at.stream / 4 + index * line);
    }
    memory.normalise('attentionNorm', at.stream, tokens.length, at.narrow);
  }

  #pass(tokens: readonly Token[]): void {
    const memory = this.#memory;
    const at = this.#at;
    const count = tokens.length;
    const { kernels, floats } = memory;
    const { width, hiddenWidth, family, hasSubNorms, hasSquaredRelu } = this.#shape;
    const line = padded(width);
    const hiddenCount = count * padded(hiddenWidth);

    this.#loadNormalised(tokens);
    memory.multiply(at.narrow, count, ['query', at.queries], ['key', at.keys], ['value', at.values]);
    for (const [index, { cache }] of tokens.entries()) this.#attend(index, cache);
    if (hasSubNorms === true) memory.normalise('attentionSubNorm', at.attended, count, at.attended);
    this.#addToStream('output', at.attended, count);

    memory.normalise('feedForwardNorm', at.stream, count, at.narrow);
    if (family === 'llama') {
      memory.multiply(at.narrow, count, ['up', at.hidden], ['gate', at.gate]);
      if (hasSquaredRelu === true) kernels.squaredReglu(at.hidden, at.gate, hiddenCount);
      else kernels.swiglu(at.hidden, at.gate, hiddenCount);
    } else {
      memory.multiply(at.narrow, count, ['up', at.hidden]);
      kernels.gelu(at.hidden, hiddenCount);
    }
    if (hasSubNorms === true) memory.normalise('feedForwardSubNorm', at.hidden, count, at.hidden);
    this.#addToStream('down', at.hidden, count);

    for (const [index, { activations }] of tokens.entries()) {
      const first = at.stream / 4 + index * line;
      activations.set(floats.subarray(first, first + width));
    }
  }

  #addToStream(matrix: 'output' | 'down', from: number, count: number): void {
    const memory = this.#memory;
    const { stream, narrow } = this.#at;
    const { width } = this.#shape;
    memory.multiply(from, count, [matrix, narrow]);
    memory.kernels.add(stream, narrow, count * padded(width));
    // An infinite input leaves NaN in the padding, which the next product would pass on to another token.
    if (padded(width) === width) return;
    for (let end = narrow / 4, index = 0; index < Math.ceil(count / 4) * 4; index += 1) {
      end += padded(width);
      memory.floats.fill(0, end - padded(width) + width, end);
    }
  }

  /** Normalises and rotates the queries or keys of one token in place, as far as the model does so. */
  #encodeHeads(norm: 'queryNorm' | 'keyNorm', address: number, heads: number, position: number): void {
    const memory = this.#memory;
    const { turns } = this.#at;
    const shape = this.#shape;
    if (shape.normalisesHeads === true) memory.normaliseHeads(norm, address, heads);
    if (!this.#rotates) return;
    memory.floats.set(turnsAt(shape.rotaryFrequencies, position), turns / 4);
    memory.kernels.rotate(address, heads, shape.headWidth, turns);
  }

  /** Appends the keys and values of a token to its cache, and returns its position. */
  #remember(index: number, cache: KeyValueCache): number {
    const { kernels } = this.#memory;
    const at = this.#at;
    const { keyValueHeads, headWidth } = this.#shape;
    const offset = 4 * index * padded(keyValueHeads * headWidth);
    const position = cache.advance();
    this.#encodeHeads('keyNorm', at.keys + offset, keyValueHeads, position);
    const page = cache.pages[Math.floor(position / pageTokens)]!;
    kernels.remember(at.keys + offset, at.values + offset, keyValueHeads, headWidth, page, position % pageTokens);
    return position;
  }

  #attend(index: number, cache: KeyValueCache): void {
    const { kernels, words } = this.#memory;
    const at = this.#at;
    const { heads, keyValueHeads, headWidth } = this.#shape;
    const wide = 4 * index * padded(heads * headWidth);
    const position = this.#remember(index, cache);
    this.#encodeHeads('queryNorm', at.queries + wide, heads, position);
    words.set(cache.pages, at.pages / 4);
    kernels.attend(
      at.queries + wide,
      heads,
      heads / keyValueHeads,
      headWidth,
      at.pages,
      position + 1,
      at.scores,
      at.attended + wide,
    );
  }
}

const knownTurns = new WeakMap<readonly number[], Map<number, Float32Array>>();
const knownTurnsMax = 4_096;

/** Cosines and then sines, which all blocks share. The angle is rounded to float32, as in `transformers`. */
function turnsAt(frequencies: readonly number[], position: number): Float32Array {
  let known = knownTurns.get(frequencies);
  if (known === undefined || known.size > knownTurnsMax) knownTurns.set(frequencies, (known = new Map()));
  let turns = known.get(position);
  if (turns === undefined) {
    const angles = frequencies.map((frequency) => Math.fround(position * Math.fround(frequency)));
    known.set(position, (turns = Float32Array.from([...angles.map(cos), ...angles.map(sin)])));
  }
  return turns;
}

export class Head {
  readonly #shape: TransformerShape;
  readonly #memory: LayerMemory;
  readonly #inputs: number;
  readonly #logits: number;

  constructor(shape: TransformerShape, precision: Precision, pieces: readonly Uint8Array[]) {
    this.#shape = shape;
    this.#memory = new LayerMemory(shape, precision, shape.blocks + 1, pieces, headTokensMax);
    this.#inputs = this.#memory.allocate(4 * padded(shape.width) * headTokensMax);
    this.#logits = this.#memory.allocate(4 * padded(shape.vocabulary) * headTokensMax);
  }

  get memoryBytes(): number {
    return this.#memory.bytes;
  }

  /** The logits of the token that follows each of `rows`, which are the activations of one token each. */
  logits(rows: readonly Float32Array[]): Float32Array[] {
    const memory = this.#memory;
    const { width, vocabulary, isHeadTied } = this.#shape;
    const logits: Float32Array[] = [];
    for (let first = 0; first < rows.length; first += headTokensMax) {
      const some = rows.slice(first, first + headTokensMax);
      for (const [index, row] of some.entries()) {
        if (row.length !== width) throw new ModelRefused(`${row.length} activations are not one token of ${width}`);
        memory.floats.set(row, this.#inputs / 4 + index * padded(width));
      }
      memory.normalise('finalNorm', this.#inputs, some.length, this.#inputs);
      memory.multiply(this.#inputs, some.length, [isHeadTied ? 'embedding' : 'head', this.#logits]);
      for (const index of some.keys()) {
        const begin = this.#logits / 4 + index * padded(vocabulary);
        logits.push(memory.floats.slice(begin, begin + vocabulary));
      }
    }
    return logits;
  }
}
