/** Each way of training with default time-outs, and how a run shows that all its sites have counted. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { networks, type Network } from '../pairs/networks.ts';
import { plain, scenarioFor } from '../pairs/scenario.ts';

type Observations = readonly Observation[];

export const dataOf = (observations: Observations, wanted: string): ValueMap[] =>
  observations.filter(({ kind }) => kind === wanted).map(({ data }) => data);

const valuesOf = (kind: string, field: string) => (run: Observations) => dataOf(run, kind).map((data) => data[field]);

interface Way {
  readonly network: Network;
  /** Where nodes run for ever: the observation that ends the work, in round 2 if it has one. */
  readonly endsWith?: string;
  /** What `count` gives if no site was passed over. */
  readonly whole: unknown;
  readonly count: (run: Observations) => unknown;
}

/** A model of 100 kB, which takes 8 s at 100 kbit/s. With four sites, the default quorum could do without one. */
const ofSites = {
  dataset: 'sites',
  label: 'outcome',
  sites: {
    folder: 'four-sites',
    classes: ['well', 'ill'],
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } },
  },
  model: 'mlp',
  hidden: 5_000,
  rate: 0.001,
  rounds: 2,
};
const ofLearners = { ...ofSites, localSteps: 1, batch: 4 };
const madeUp = { model: 'bowl', dimensions: 25_000, rounds: 2 };

const withFour = (network: Network, words: Network['words']): Network => ({
  ...network,
  nodes: { ...network.nodes, [network.sites]: 4 },
  words,
});

const inRounds = (network: Network, training: object): Way => ({
  network: withFour(network, { training: { ...training, localEpochs: 1 } }),
  whole: [4, 4],
  count: (run) => [
    ...new Map(dataOf(run, 'round-closed').map(({ round, attendance }) => [round, attendance])).values(),
  ],
});

const byGossip = (words: object): Way => ({
  network: withFour(networks['gossip averaging'], { 'gossip-averaging': words }),
  whole: [8, 0, 0],
  count: (run) =>
    ['round-finished', 'gossip-neighbour-late', 'gossip-neighbours-changed'].map((kind) => dataOf(run, kind).length),
});

export const ways = {
  rounds: inRounds(networks.rounds, ofSites),
  'rounds without sites': inRounds(networks.rounds, madeUp),
  'rounds with masks': inRounds(networks.rounds, { ...ofSites, secureAggregation: true, siteMetrics: 'shared' }),
  'rounds with a committee': inRounds(networks['rounds with a committee'], ofSites),
  FedBuff: {
    network: withFour(networks.asynchronous, { asynchronous: { ...ofLearners, buffer: 4 } }),
    whole: { steps: 2, sites: 4, models: 5 },
    count(run) {
      const buffers = valuesOf('buffer-applied', 'updates')(run) as { worker: string }[][];
      const sites = new Set(buffers.flat().map(({ worker }) => worker)).size;
      return { steps: buffers.length, sites, models: dataOf(run, 'model-received').length };
    },
  },
  swarm: {
    network: withFour(networks.swarm, { swarm: ofLearners }),
    whole: { wholeSteps: 8, groups: 2, silent: [], finished: 4 },
    count: (run) => ({
      wholeSteps: valuesOf('swarm-stepped', 'isWhole')(run).filter(Boolean).length,
      groups: new Set(valuesOf('swarm-stepped', 'group')(run)).size,
      silent: valuesOf('all-reduce-ended', 'silent')(run).flat(),
      finished: dataOf(run, 'swarm-finished').length,
    }),
  },
  gossip: byGossip(ofLearners),
  'gossip without sites': byGossip(madeUp),
  "peers' work": {
    network: networks["peers' training"],
    endsWith: 'peer-round-closed',
    whole: [3, 3],
    count: valuesOf('peer-round-closed', 'updates'),
  },
  'a job on the chain': {
    network: { ...networks['training on the chain'], words: { chainTraining: madeUp } },
    endsWith: 'job-ended',
    whole: [2, 2],
    count: valuesOf('job-round-closed', 'contributors'),
  },
  'a job of the market': {
    network: networks['jobs of the market'],
    endsWith: 'job-closed',
    whole: ['paid'],
    count: valuesOf('lease-ended', 'outcome'),
  },
  'a lease of data': {
    network: networks['data leases'],
    endsWith: 'data-lease-ended',
    whole: [1, 2],
    count: valuesOf('data-round-paid', 'round'),
  },
} satisfies Record<string, Way>;

/** Time-outs do not follow from faults, so these nodes know as little of their line as deployed ones. */
const unknown = (harm: object) => ({
  network: { assumeSlow: true },
  faults: [{ id: 'line', at: '0s', link: { from: 'all', to: 'all', ...harm } }],
});

export const lines = {
  'a slow line': { network: { bandwidth: '100kbit/s' } },
  'a far line': { network: { latency: '600ms' } },
  'an unknown slow line': unknown({ bandwidth: '100kbit/s' }),
  'an unknown far line': unknown({ delay: '560ms' }),
};

export function scenarioOfWay(
  way: keyof typeof ways,
  carrier: 'none' | 'tunnels',
  words: object,
): Record<string, unknown> {
  // Through a tunnel, the nodes of the coordinator share the machine of its server.
  const machines = carrier === 'none' || Object.keys(ways[way].network.nodes).length <= 2 ? 'apart' : 'some shared';
  const scenario = scenarioFor({ ...plain('rounds'), carrier, machines }, ways[way].network);
  return { ...scenario, limits: { virtualTime: '10m' }, ...words };
}

/** Gives the observations of a run in which nothing was found. */
export async function runWay(...given: Parameters<typeof scenarioOfWay>): Promise<Observations> {
  const folder = temporaryFolder();
  cpSync(join(import.meta.dirname, '../../guide-hunts/four-sites'), join(folder, 'four-sites'), { recursive: true });
  writeFileSync(join(folder, 'way.yaml'), JSON.stringify(scenarioOfWay(...given)));

  const { endsWith }: Way = ways[given[0]];
  const observations: Observation[] = [];
  const until = (observation: Observation): boolean => {
    observations.push(observation);
    return observation.kind === endsWith && (observation.data['round'] ?? 2) === 2;
  };
  const result = await runInWorld(join(folder, 'way.yaml'), { world: 'sim', pack: 1, until });
  expect(endOf(result)).toMatch(/^(?:pass|interrupted)/u);
  return observations;
}
