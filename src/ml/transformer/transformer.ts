/** All layers of a model in one process. */
import { ModelRefused } from '../models/model-refused.ts';
import { Block, Embedding, Head } from './layers.ts';
import type { Precision, TransformerShape } from './shape.ts';

/** A text that grows, with its caches. */
export interface Sequence {
  /** The tokens so far. */
  readonly length: number;
  /** Appends tokens, and returns the logits of the one that follows them. Throws `ModelRefused`. */
  feed(tokens: readonly number[]): Float32Array;
  /** Gives the memory of its caches back to the model. */
  release(): void;
}

export class Transformer {
  readonly shape: TransformerShape;
  readonly #embedding: Embedding;
  readonly #blocks: readonly Block[];
  readonly #head: Head;

  /** Asks for each layer once, in order, and keeps only the embedding's pieces. */
  constructor(shape: TransformerShape, precision: Precision, piecesOf: (layer: number) => readonly Uint8Array[]) {
    this.shape = shape;
    this.#embedding = new Embedding(shape, precision, piecesOf(0));
    this.#blocks = Array.from(
      { length: shape.blocks },
      (_, at) => new Block(shape, precision, piecesOf(at + 1), at + 1),
    );
    this.#head = new Head(shape, precision, piecesOf(shape.blocks + 1));
  }

  newSequence(): Sequence {
    const caches = this.#blocks.map((block) => block.newCache());
    return {
      get length() {
        return caches[0]!.length;
      },
      feed: (tokens) => {
        if (tokens.length === 0) throw new ModelRefused('a model needs at least one token to continue');
        let activations = this.#embedding.embed(tokens, caches[0]!.length);
        for (const cache of caches) cache.reserve(tokens.length);
        for (const [at, block] of this.#blocks.slice(0, -1).entries()) {
          activations = block.forward([{ cache: caches[at]!, activations }])[0]!;
        }
        const last = this.#blocks.at(-1)!.forwardLast({ cache: caches.at(-1)!, activations });
        return this.#head.logits([last])[0]!;
      },
      release: () => caches.forEach((cache) => cache.release()),
    };
  }
}
