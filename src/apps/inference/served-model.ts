/** What the endpoint needs of a model, wherever its layers run. */
import type { Tokenizer } from '../../ml/language/tokenizer.ts';
import type { Sampling } from '../../ml/transformer/sampling.ts';
import type { TransformerShape } from '../../ml/transformer/shape.ts';

export interface Generation {
  readonly prompt: readonly number[];
  /** The prompt and these tokens fit into the context. */
  readonly tokensMax: number;
  readonly sampling: Sampling;
}

/**
 * Yields the tokens that follow a prompt, up to `tokensMax` or an end token, which it leaves out. The work ends when
 * the caller stops reading, or with an error when `signal` aborts. Throws `ApiError`.
 */
export type Generate = (generation: Generation, signal: AbortSignal) => AsyncIterable<number>;

export interface ServedModel {
  /** The value of `model` in requests. */
  readonly name: string;
  /** The context of a network may be shorter than that of its model. */
  readonly shape: Pick<TransformerShape, 'contextTokens' | 'vocabulary'>;
  readonly tokenizer: Tokenizer;
  readonly generate: Generate;
}
