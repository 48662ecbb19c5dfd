/** What a block of Simplex costs in messages and in virtual time, and how long a large chain takes to simulate. */
import type { Observation } from '../../src/kernel/properties.ts';
import type { Figure } from './figure.ts';
import { inputCounts, observedRun } from './scenario-runs.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const small = new URL('./scenarios/consensus.yaml', import.meta.url);
const large = new URL('./scenarios/large-chain.yaml', import.meta.url);

const ofKind = (observations: readonly Observation[], wanted: string): readonly Observation[] =>
  observations.filter(({ kind }) => kind === wanted);

/**
 * In hops: from one proposal to the next, and from the leader's entry into its view until a validator has the final
 * block on its disk. The first blocks, which wait for connections, are left out.
 */
export async function hopsOfBlocks(
  validators: number,
  latencyMs: number,
): Promise<{ interval: number[]; finality: number[] }> {
  const set = [
    `nodes.validator=${validators}`,
    `network.latency=${latencyMs}ms`,
    `limits.virtualTime=${1_000 + 80 * latencyMs}ms`,
  ];
  const { observations } = await observedRun(small, set);
  const entries = ofKind(observations, 'view-entered').filter(({ node, data }) => node === data['leader']);
  const begun = new Map(entries.map(({ data, at }) => [data['view'], at]));
  const proposed = ofKind(observations, 'block-proposed')
    .slice(3)
    .map(({ at }) => at);
  const finalized = ofKind(observations, 'block-finalized').filter(({ data }) => (data['height'] as number) > 3);
  const hops = (us: number): number => us / 1_000 / latencyMs;
  return {
    interval: proposed.slice(1).map((at, index) => hops(at - proposed[index]!)),
    finality: finalized.map(({ at, data }) => hops(at - begun.get(data['view'])!)),
  };
}

/** Messages that arrived for each proposal. Those of the last view that are still under way are missing. */
export async function messagesOfBlock(validators: number): Promise<{ votes: number; certificates: number }> {
  const counts = await inputCounts(small, [`nodes.validator=${validators}`, 'limits.virtualTime=4s']);
  const of = (kind: string): number => counts.get(kind) ?? 0;
  const blocks = of('BlockProposed') / (validators - 1);
  return { votes: (of('BlockProposed') + of('VoteCast')) / blocks, certificates: of('Certified') / blocks };
}

/** All of it is virtual, so one run is enough; the spread is over blocks. */
export async function consensusFigures(): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  const add = (what: string, unit: string, values: readonly number[]): void =>
    void figures.push({ name: 'consensus', what, unit, digits: 2, spread: spreadOf(values) });
  for (const n of firstIfTiny([4, 16, 31])) {
    const { votes, certificates } = await messagesOfBlock(n);
    add(`${n} validators, proposals and votes a block, of ${(n - 1) * (2 * n + 1)} allowed`, 'messages', [votes]);
    add(`${n} validators, certificates a block, of ${2 * n * (n - 1)} allowed`, 'messages', [certificates]);
    for (const latencyMs of [20, 100]) {
      const { interval, finality } = await hopsOfBlocks(n, latencyMs);
      add(`${n} validators, links of ${latencyMs} ms, from block to block`, 'hops', interval);
      add(`${n} validators, links of ${latencyMs} ms, until a block is final`, 'hops', finality);
    }
  }
  return figures;
}

export async function largeChainFigures(repeat: number): Promise<readonly Figure[]> {
  const { validators, clients, blocks } = bySize(
    { validators: 100, clients: 1_000, blocks: 100 },
    { validators: 4, clients: 2, blocks: 3 },
  );
  const overrides = bySize(
    [],
    [`nodes={ validator: ${validators}, light-client: ${clients} }`, 'limits.virtualTime=3s'],
  );
  const seconds: number[] = [];
  for (let run = 0; run < repeat; run += 1) {
    const start = performance.now();
    const { observations } = await observedRun(large, overrides);
    seconds.push((performance.now() - start) / 1_000);
    const reached = (kind: string): number =>
      new Set(
        ofKind(observations, kind)
          .filter(({ data }) => (data['height'] as number) >= blocks)
          .map(({ node }) => node),
      ).size;
    if (reached('block-finalized') !== validators || reached('head-verified') !== clients) {
      throw new Error(
        `only ${reached('block-finalized')} validators and ${reached('head-verified')} light clients reached block ${blocks}`,
      );
    }
  }
  const name = 'large-chain';
  return [
    {
      name,
      what: '100 validators and 1,000 light clients, 100 blocks',
      unit: 's',
      digits: 0,
      spread: spreadOf(seconds),
    },
    { name, what: 'peak memory', unit: 'MiB', digits: 0, spread: spreadOf([process.resourceUsage().maxRSS / 1_024]) },
  ];
}
