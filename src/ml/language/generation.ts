/** Generates tokens with a whole model in one process. */
import { sampleToken, type Sampling } from '../transformer/sampling.ts';
import type { Transformer } from '../transformer/transformer.ts';

export interface LocalGeneration {
  /** At least one token. The prompt and `tokensMax` fit into the context. */
  readonly prompt: readonly number[];
  readonly tokensMax: number;
  readonly sampling: Sampling;
  readonly endTokens: readonly number[];
}

const promptChunkTokens = 64;

/**
 * Yields the tokens that follow a prompt, up to `tokensMax` or an end token, which it leaves out. Before them it yields
 * null after each chunk of the prompt, so that the caller can attend to other things. Throws `ModelRefused`.
 */
export function* generate(
  model: Transformer,
  { prompt, tokensMax, sampling, endTokens }: LocalGeneration,
): Generator<number | null> {
  const sequence = model.newSequence();
  try {
    let logits: Float32Array = new Float32Array(0);
    for (let first = 0; first < prompt.length; first += promptChunkTokens) {
      logits = sequence.feed(prompt.slice(first, first + promptChunkTokens));
      yield null;
    }
    for (let count = 1; count <= tokensMax; count += 1) {
      const token = sampleToken(logits, sampling, sequence.length);
      if (endTokens.includes(token)) return;
      yield token;
      if (count < tokensMax) logits = sequence.feed([token]);
    }
  } finally {
    sequence.release();
  }
}
