/** Counts the rounds and the share of each peer in a coordinator's model. */
import { truncated } from '../../../kernel/text/plain-words.ts';
import { addReasons, countRound, type WeighedSite } from '../../../protocols/learning/training/contributions.ts';
import type { TalliedModel, Tally } from '../../../protocols/peers/training/result.ts';
import type { Evaluated } from '../../../protocols/peers/training/tasks.ts';
import { entriesOf, nameOf, type WorkTable, type Training, type WorkNode } from './state.ts';

const reasonLengthMax = 200;

/** The tally of a new model. Its sites are the keys of the peers with a shard. */
export function beginTally({ state }: WorkNode, first: string): Tally {
  const { test, shards } = state.dataset!;
  return { test, first, sites: shards.map(({ key }) => ({ site: key, rounds: 0, weight: 0 })) };
}

/**
 * Adds a round, and why workers were absent from it. A worker that `failed` in the round may have answered a probe
 * since.
 */
export function addRound(
  node: WorkNode,
  tally: Tally,
  updates: readonly WeighedSite[],
  failed: WorkTable<string>,
): Tally {
  const reasons = entriesOf({ ...failed, ...node.state.absent }).map(([key, words]) => {
    const reason = words.replace(`${nameOf(node, key)}: `, '');
    return [key, truncated(reason, reasonLengthMax)] as const;
  });
  const { sites } = addReasons({ hasMoved: true, sites: countRound(tally.sites, updates) }, reasons);
  return { ...tally, sites };
}

/** Notes the scores of a named model. */
export function withScores(training: Training, { accuracy, loss }: Evaluated): Training {
  const { tally, settings } = training;
  return tally && settings.named ? { ...training, tally: { ...tally, scores: { accuracy, loss } } } : training;
}

/** The model with the names of its peers. Undefined if it has no tally. */
export function nameTally(node: WorkNode, training: Training | null): TalliedModel | undefined {
  if (training?.tally === undefined) return undefined;
  const { settings, round, rounds, weights, description, tally } = training;
  const sites = tally.sites?.map((one) => ({ ...one, site: nameOf(node, one.site) })) ?? null;
  return { settings, round, rounds, weights, description, tally: { ...tally, sites } };
}
