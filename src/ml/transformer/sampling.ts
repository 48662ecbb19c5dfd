/**
 * Chooses the next token. The draw is keyed by seed and position, so every node that computes a step chooses the same
 * token.
 */
import { exp } from '../../kernel/arithmetic.ts';
import { drawUniform, numberedKey, seedKey } from '../../kernel/draws.ts';
import { ModelRefused } from '../models/model-refused.ts';

export type Sampling = {
  /** 0 takes the most likely token. */
  readonly temperature: number;
  /** Keeps this many of the most likely tokens (Fan et al. 2018); 0 keeps all. */
  readonly topK: number;
  /**
   * Among the tokens that `topK` leaves, keeps the fewest whose probabilities reach this share (Holtzman et al. 2020);
   * 1 keeps all.
   */
  readonly topP: number;
  /** From 0 to 2^53 − 1. */
  readonly seed: number;
};

export const greedy: Sampling = { temperature: 0, topK: 0, topP: 1, seed: 0 };

/** Tokens that are less likely than e^−30 times the best are left out; a million of them weigh less than 10^−7. */
const leastLogWeight = -30;

/**
 * Draws the next token. If two logits are equal, the lower token counts as the more likely. Throws `ModelRefused` if a
 * logit is not finite.
 */
export function sampleToken(
  logits: Float32Array,
  { temperature, topK, topP, seed }: Sampling,
  position: number,
): number {
  const best = mostLikely(logits);
  if (temperature === 0) return best;
  const weights = new Float64Array(logits.length);
  let tokens: number[] = [];
  for (let token = 0; token < logits.length; token += 1) {
    const logWeight = (logits[token]! - logits[best]!) / temperature;
    if (logWeight < leastLogWeight) continue;
    weights[token] = exp(logWeight);
    tokens.push(token);
  }
  const totalOf = (some: readonly number[]): number => some.reduce((sum, token) => sum + weights[token]!, 0);
  if (topK > 0 && topK < tokens.length) tokens = takeLeadingTokens(tokens, weights, (count) => count >= topK);
  if (topP < 1) {
    const wanted = topP * totalOf(tokens);
    tokens = takeLeadingTokens(tokens, weights, (_, sum) => sum >= wanted);
  }
  let left = drawUniform(numberedKey(seedKey(seed, 0), position), 0) * totalOf(tokens);
  return tokens.find((token) => (left -= weights[token]!) < 0) ?? best;
}

function mostLikely(logits: Float32Array): number {
  let best = 0;
  let most = -Infinity;
  let sum = 0;
  for (let token = 0; token < logits.length; token += 1) {
    const logit = logits[token]!;
    sum += logit;
    if (logit > most) [best, most] = [token, logit];
  }
  if (!Number.isFinite(sum)) throw new ModelRefused('the logits are not finite numbers');
  return best;
}

/**
 * The most likely tokens, until they are enough. It sorts those above a falling bound, as sorting all takes as long as
 * a small model.
 */
function takeLeadingTokens(
  tokens: readonly number[],
  weights: Float64Array,
  isEnough: (count: number, sum: number) => boolean,
): number[] {
  const taken: number[] = [];
  let sum = 0;
  for (let above = Infinity, bound = 1 / 64; taken.length < tokens.length; above = bound, bound /= 8) {
    const band = tokens.filter((token) => weights[token]! >= bound && weights[token]! < above);
    for (const token of band.sort((a, b) => weights[b]! - weights[a]! || a - b)) {
      taken.push(token);
      sum += weights[token]!;
      if (isEnough(taken.length, sum)) return taken;
    }
  }
  return taken;
}
