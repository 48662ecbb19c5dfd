/**
 * Two published attacks that guess with whom each client corresponds, from the times at which packets enter and leave
 * the mixnet. Both compare a packet only with those that entered within the longest likely transit, so their cost is
 * linear in the length of a run.
 */
import { exp, log } from '../../../kernel/arithmetic.ts';
import type { View } from './view.ts';

/** `scores[sender][receiver]`, by the indices of `view.clients`. The highest of a row is the guess. */
export type Scores = readonly Float64Array[];

type End = { readonly client: number; readonly at: number };

interface Edges {
  /** Arrivals at the first layer, and departures from the last, by time. */
  readonly entries: readonly End[];
  readonly exits: readonly End[];
  readonly span: number;
  /** Of the time between the two. */
  readonly mean: number;
  readonly deviation: number;
}

/** The attacker's allowance for the work of a mix, such as saving a tag. */
const workUs = 2_000;

function edgesOf({ clients, crossings, layers, meanDelay }: View): Edges {
  const indices = new Map(clients.map((client, index) => [client, index]));
  const entries: End[] = [];
  const exits: End[] = [];
  const latencies: number[] = [];
  for (const { from, to, sentAt, arrivedAt } of crossings) {
    if (indices.has(from)) entries.push({ client: indices.get(from)!, at: arrivedAt });
    else if (indices.has(to)) exits.push({ client: indices.get(to)!, at: sentAt });
    else latencies.push(arrivedAt - sentAt);
  }
  const meanOf = (values: readonly number[]): number =>
    values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
  const latency = meanOf(latencies);
  const jitter = meanOf(latencies.map((one) => (one - latency) * (one - latency)));
  return {
    entries,
    exits: exits.sort((a, b) => a.at - b.at),
    span: (crossings.at(-1)?.arrivedAt ?? 0) - (crossings[0]?.arrivedAt ?? 0) + 1,
    mean: layers * (meanDelay + workUs) + (layers - 1) * latency,
    deviation: Math.sqrt(layers * (meanDelay * meanDelay + workUs * workUs) + (layers - 1) * jitter),
  };
}

/**
 * Convolves each client's entries with `density`, the distribution of transit times. Calls `weigh` for each exit and
 * sender, with the rate at which the sender's packets should then be leaving, over the sender's mean rate.
 */
function convolve(
  view: View,
  edges: Edges,
  density: (transit: number) => number,
  weigh: (ratio: number) => number,
): Scores {
  const { entries, exits, span, mean, deviation } = edges;
  const scores = view.clients.map(() => new Float64Array(view.clients.length));
  const rates = new Float64Array(scores.length);
  const expected = new Float64Array(scores.length);
  for (const { client } of entries) rates[client]! += 1 / span;
  let oldest = 0;
  for (const { client: receiver, at } of exits) {
    while (oldest < entries.length && entries[oldest]!.at < at - mean - 6 * deviation) oldest += 1;
    expected.fill(0);
    for (let index = oldest; index < entries.length && entries[index]!.at < at; index += 1) {
      expected[entries[index]!.client]! += density(at - entries[index]!.at);
    }
    for (const [sender, rate] of rates.entries()) {
      if (rate > 0) scores[sender]![receiver]! += weigh(expected[sender]! / rate);
    }
  }
  return scores;
}

/** The share of a contact's packets that the attacker expects to come from the sender. */
const assumedShare = 0.25;
const rootOfTwoPi = 2.506_628_274_631;

/**
 * G. Danezis, "The Traffic Analysis of Continuous-Time Mixes", PET 2004: the log-likelihood that a receiver's packets
 * contain the sender's delayed stream, against uniform traffic. The sum of delays and latencies is taken as gamma
 * distributed.
 */
export function correlateFlows(view: View): Scores {
  const edges = edgesOf(view);
  const { mean, deviation } = edges;
  const shape = (mean * mean) / (deviation * deviation);
  // The density at the mean, by Stirling's formula.
  const peak = exp(-1 / (12 * shape)) / (rootOfTwoPi * deviation);
  const density = (transit: number): number =>
    peak * exp((shape - 1) * log(transit / mean) - shape * (transit / mean - 1));
  return convolve(view, edges, density, (ratio) => log(1 - assumedShare + assumedShare * ratio));
}

/**
 * G. Danezis, "Statistical Disclosure Attacks", SEC 2003: the mean number of packets that each receiver gets in a round
 * in which the sender takes part, less the background. A round is the window in which a packet probably leaves. The
 * background is the receiver's own mean rate, as in Mathewson and Dingledine, PET 2004.
 */
export function discloseStatistically(view: View): Scores {
  const edges = edgesOf(view);
  const first = Math.max(0, edges.mean - 1.5 * edges.deviation);
  const last = edges.mean + 1.5 * edges.deviation;
  return convolve(
    view,
    edges,
    (transit) => (transit >= first && transit <= last ? 1 / (last - first) : 0),
    (ratio) => ratio - 1,
  );
}
