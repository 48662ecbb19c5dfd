/** What a requester owes to a job on several providers. The ledger's events are the evidence, and not its own words. */
import {
  irrelevant,
  observing,
  satisfied,
  violated,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { MarketEvents } from '../events.ts';
import { short } from '../invariants/history.ts';
import type { MarketData } from '../observations.ts';

const { property } = observing<MarketData & MarketEvents>();

type Memory = {
  /** By ledger job: its first state, and its result once it is settled. */
  readonly firsts: { [piece: string]: string };
  readonly results: { [piece: string]: string };
  /** By sharded job and round. */
  readonly means: { [round: string]: string };
};

function judgeRound({ firsts, results, means }: Memory, averaged: MarketData['round-averaged']): PropertyOutcome {
  const { job, round, shards, pieces, states, state } = averaged;
  const fault = (words: string): PropertyOutcome => violated(`round ${round} of job ${short(job)} ${words}`);
  if (new Set(pieces).size !== shards) return fault(`averages ${new Set(pieces).size} of ${shards} shards`);

  const unsettled = pieces.find((piece, shard) => results[piece] !== states[shard]);
  if (unsettled !== undefined) return fault(`averages a state with which ${short(unsettled)} did not settle`);

  const first = round === 0 ? firsts[pieces[0]!] : means[`${job} ${round - 1}`];
  const stale = pieces.find((piece) => firsts[piece] !== first);
  if (stale !== undefined) return fault(`averages ${short(stale)}, which began with another state`);

  means[`${job} ${round}`] = state;
  return satisfied;
}

/** Each round averages one settled result for each shard, and all of them began with the mean of the round before. */
export const roundsAverageSettledPieces: Property<Memory> = property({
  name: 'every round averages the settled pieces of all shards',
  kind: 'always',
  watches: ['job-drafted', 'job-closed', 'round-averaged'],
  start: () => ({ firsts: {}, results: {}, means: {} }),
  observe(memory, { kind, data }) {
    if (kind === 'round-averaged') return judgeRound(memory, data);
    if (kind === 'job-drafted') memory.firsts[data.job] = data.artifact;
    else if (data.status === 'settled') memory.results[data.job] = data.artifact;
    return irrelevant;
  },
});
