/**
 * For each packet that reaches a client, the probability that each client sent it. The entropy of this distribution
 * measures anonymity (Serjantov and Danezis, PET 2002; Díaz, Seys, Claessens and Preneel, PET 2002).
 *
 * Exponential delays have no memory, so each packet in a mix is equally likely to leave next (Loopix, §4.1.3). A mix is
 * therefore one vector, the expected number of its packets from each origin, and a packet costs time in proportion to
 * the number of nodes. The model neglects correlations between packets, and takes a lost packet to be still in its mix.
 */
import { log } from '../../../kernel/arithmetic.ts';
import type { View } from './view.ts';

const sumOf = (values: Float64Array): number => values.reduce((sum, value) => sum + value, 0);

const logOfTwo = log(2);
export const bitsOf = (probability: number): number => -log(probability) / logOfTwo;

export const entropyOf = (chances: Float64Array): number =>
  chances.reduce((sum, p) => (p > 0 ? sum + p * bitsOf(p) : sum), 0);

/** Takes the next departure out of a mix's `pool`. It is the mix's own loop with the odds of the two rates. */
function depart(pool: Float64Array, own: number, { meanDelay, mixLoopEvery }: View): Float64Array {
  const held = sumOf(pool);
  const loopRate = mixLoopEvery === null ? 0 : meanDelay / mixLoopEvery;
  // The chance of each held packet to be this one.
  const chance = 1 / Math.max(1, held + loopRate);
  const packet = pool.map((weight) => weight * chance);
  for (let origin = 0; origin < pool.length; origin += 1) pool[origin]! -= packet[origin]!;
  packet[own] = Math.max(0, 1 - held * chance);
  return packet;
}

/** Departures and arrivals by time. At one moment arrivals come first, because a mix may forward at once. */
function eventsOf({ crossings }: View): { readonly at: number; readonly index: number; readonly leaves: boolean }[] {
  return crossings
    .flatMap(({ sentAt, arrivedAt }, index) => [
      { at: sentAt, index, leaves: true },
      { at: Math.max(arrivedAt, sentAt + 0.5), index, leaves: false },
    ])
    .sort((a, b) => a.at - b.at || Number(a.leaves) - Number(b.leaves));
}

/**
 * Calls `reached` with the index of each crossing that ends at a client, and the chances of `view.clients` to have sent
 * it.
 */
export function traceSenders(view: View, reached: (crossing: number, chances: Float64Array) => void): void {
  const { clients, mixes, crossings, disclosed, corrupt } = view;
  const origins = new Map([...clients, ...mixes].map((node, index) => [node, index]));
  const pools = new Map(mixes.map((mix) => [mix, new Float64Array(origins.size)]));
  /** The packets on links and in corrupt mixes. */
  const apart = new Map<number, Float64Array>();
  const take = (index: number): Float64Array | undefined => {
    const packet = apart.get(index);
    apart.delete(index);
    return packet;
  };
  for (const { index, leaves } of eventsOf(view)) {
    const { from, to } = crossings[index]!;
    if (leaves) {
      const pool = corrupt.has(from) ? undefined : pools.get(from);
      const own = origins.get(from)!;
      const known = pool === undefined ? take(disclosed.get(index) ?? -1) : depart(pool, own, view);
      apart.set(index, known ?? new Float64Array(origins.size).fill(1, own, own + 1));
    } else if (!corrupt.has(to)) {
      const packet = take(index)!;
      const pool = pools.get(to);
      if (pool === undefined) {
        reached(index, normaliseWeights(packet.subarray(0, clients.length)));
        continue;
      }
      // A mix's own loop ends here.
      packet[origins.get(to)!] = 0;
      for (let origin = 0; origin < pool.length; origin += 1) pool[origin]! += packet[origin]!;
    }
  }
}

/**
 * Scales the weights of the clients, who are the only possible senders, to add up to 1. Where the view allows none of
 * them, all are equally likely.
 */
function normaliseWeights(weights: Float64Array): Float64Array {
  const sum = sumOf(weights);
  return weights.map((weight) => (sum > 0 ? weight / sum : 1 / weights.length));
}
