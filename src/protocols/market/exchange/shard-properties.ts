/**
 * What a requester must do for a job on several providers. The evidence is the ledger's events, not the requester's
 * claims.
 */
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
  /** For each ledger job: its first state, and its result once it is settled. */
  readonly firsts: { [piece: string]: string };
  readonly results: { [piece: string]: string };
  /** The averaged state of each sharded job and round. */
  readonly means: { [round: string]: string };
};

function judgeRound({ firsts, results, means }: Memory, averaged: MarketData['round-averaged']): PropertyOutcome {
  const { job, round, shards, pieces, states, state } = averaged;
  const fault = (words: string): PropertyOutcome => violated(`round ${round} of job ${short(job)} ${words}`);
  if (new Set(pieces).size !== shards) return fault(`averages ${new Set(pieces).size} of ${shards} shards`);

  const unsettledPiece = pieces.find((piece, shard) => results[piece] !== states[shard]);
  if (unsettledPiece !== undefined) return fault(`averages a state with which ${short(unsettledPiece)} did not settle`);

  const expectedFirstState = round === 0 ? firsts[pieces[0]!] : means[`${job} ${round - 1}`];
  const stalePiece = pieces.find((piece) => firsts[piece] !== expectedFirstState);
  if (stalePiece !== undefined) return fault(`averages ${short(stalePiece)}, which began with another state`);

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
