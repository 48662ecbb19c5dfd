/** The inputs and results of the tasks of inference. */
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { SpanWeights } from './manifest.ts';
import type { Sampling } from './sampling.ts';
import type { Precision, TransformerShape } from './shape.ts';

/** Rows of `shape.width` float32 numbers, one for each token, cut anywhere into inline byte strings and blobs. */
export type Activations = readonly (Uint8Array | BlobRef)[];

/**
 * The inputs that a span of layers has received for one request so far. A role keeps this between steps, and does not
 * read `inputs`.
 */
export type Past = {
  /** The digest of the tokens. */
  readonly prefix: string;
  readonly tokens: number;
  /**
   * The inputs of these tokens. There is one blob for each binary digit of the number of tokens, however the steps were
   * cut.
   */
  readonly inputs: readonly BlobRef[];
  /** The range of layers that has processed these tokens. Other layers must catch up, which counts as work. */
  readonly from: number;
  readonly to: number;
};

export type StepRequest = {
  /** The `past` from the result of the request's previous step; null for its first step on this server. */
  readonly past: Past | null;
  /** The position of the first new token. It is `past.tokens`, or less to roll back. */
  readonly position: number;
  /** The digest of all tokens, including the new tokens. */
  readonly prefix: string;
  /** Tokens if the span begins with the embedding, and activations otherwise. */
  readonly input: { readonly tokens: readonly number[] } | { readonly activations: Activations };
  /**
   * For a span that ends with the head: draw the token that follows each of the `last` new positions. By default no
   * token is drawn.
   */
  readonly draw?: { readonly sampling: Sampling; readonly last: number };
  /** Whether the result has `digests`. */
  readonly digests?: boolean;
};

/** `inference/forward`: one step of each request of a batch. */
export type ForwardInput = {
  readonly span: SpanWeights;
  readonly requests: readonly StepRequest[];
  /** A request's activations come back as inline strings of at most 1 KiB up to this size, and as blobs above it. */
  readonly inlineBytesMax: number;
};

export type StepResult = {
  readonly past: Past;
  /** One row for each new token; empty if the span ends with the head. */
  readonly activations: Activations;
  /** The drawn tokens; empty unless the span ends with the head. */
  readonly tokens: readonly number[];
  /** On request, the SHA-256 of each new token's row as it leaves the span, or as it enters the head. */
  readonly digests: readonly string[];
};

/** A bad request is refused alone, and the rest of its batch is served. */
export type StepRefusal = {
  readonly refused: 'contextTooLong' | 'badPosition' | 'badToken' | 'badActivations';
  readonly words: string;
};

/** One result for each request, in their order. The task as a whole fails only for bad weights or lack of memory. */
export type ForwardResult = { readonly steps: readonly (StepResult | StepRefusal)[] };

/**
 * `inference/load`: loads the layers that a server now holds, and frees its other layers. An empty span frees all
 * layers. The result is null.
 */
export type LoadInput = {
  readonly span: SpanWeights;
  /** The tokens, of all requests together, whose keys and values a live server keeps in each block. */
  readonly cacheTokens?: number;
};

/**
 * `inference/measure`: takes `tokens` steps through one block of zeros. The caller times it; the first call also starts
 * the thread.
 */
export type MeasureInput = { readonly shape: TransformerShape; readonly precision: Precision; readonly tokens: number };
export type MeasureResult = { readonly flops: number };

/**
 * `inference/decode`: the text that each token from index `from` on adds. A token that ends inside a character adds no
 * text.
 */
export type DecodeInput = { readonly tokenizer: BlobRef; readonly tokens: readonly number[]; readonly from: number };
export type DecodeResult = { readonly texts: readonly string[] };
