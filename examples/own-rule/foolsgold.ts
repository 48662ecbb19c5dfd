/**
 * FoolsGold: C. Fung, C. J. M. Yoon and I. Beschastnikh, "The Limitations of Federated Learning in Sybil Settings", RAID
 * 2020. Sybils pursue one goal, so the sums of their updates over all rounds point the same way. The rule takes weight
 * from a worker whose sum resembles another's. It needs no `byzantine`, but honest workers must have different data.
 *
 * Unlike in the paper, all coordinates count alike, and the weighted updates are averaged and not added.
 */
import type { ServerRule } from 'orrery/ml';

const dot = (a: Float64Array, b: Float64Array): number => a.reduce((sum, value, at) => sum + value * b[at]!, 0);
const clamp = (value: number): number => Math.min(1, Math.max(0, value));

export const aggregate: ServerRule<Record<string, Float64Array>> = (updates, { memory, senders, weights }) => {
  if (senders.length === 0) throw new Error('FoolsGold must know the sender of each update: remove bucketing');
  const sums = updates.map((update, i) => {
    const sum = (memory[senders[i]!.worker] ??= new Float64Array(update.length));
    for (const [at, value] of update.entries()) sum[at]! += value;
    return sum;
  });
  const lengths = sums.map((sum) => Math.sqrt(dot(sum, sum)) || 1);
  const cosines = sums.map((a, i) => sums.map((b, j) => (i === j ? 0 : dot(a, b) / (lengths[i]! * lengths[j]!))));

  // An honest worker may resemble a sybil by chance. It is pardoned as far as the sybil resembles another one more.
  const nearest = cosines.map((row) => Math.max(...row));
  const pardon = (i: number, j: number): number => (nearest[i]! < nearest[j]! ? nearest[i]! / nearest[j]! : 1);
  const trusts = cosines.map((row, i) => clamp(1 - Math.max(...row.map((cosine, j) => cosine * pardon(i, j)))));

  // The logit moves the shares apart, towards 0 and 1.
  const highest = Math.max(...trusts) || 1;
  const shares = trusts.map((trust) => clamp(Math.log(trust / (highest - trust)) + 0.5));
  const total = shares.reduce((sum, share) => sum + share, 0) || 1;
  return weights.map((_, at) => updates.reduce((sum, update, i) => sum + shares[i]! * update[at]!, 0) / total);
};
