/**
 * Tracks how much each site has contributed to a gossiped model. Each model is sent with these contributions, and a mix
 * combines them as it combines the models.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { learnersOf } from '../../learning/learner/options.ts';
import { findContribution, type Contributions } from '../../learning/training/contributions.ts';
import type { Learner } from './learner.ts';
import { sharesByRows, type Mixed, type MixInput } from './mixing.ts';

/** Adds the site's own update to the contributions of its model. */
export function countOwnUpdate(learner: Learner): Learner {
  const { self, site, update, options } = learner;
  const previousContributions = site?.contributions;
  if (previousContributions === undefined || update === null) return learner;

  const contributions = learnersOf(options)
    .map((node) => findContribution(previousContributions, node))
    .map((entry) => (entry.site === self ? { ...entry, rounds: entry.rounds + 1, weight: entry.weight + 1 } : entry));
  return { ...learner, site: { ...site!, contributions } };
}

/** Notes the contributions of the models that enter a mix, because newer models may arrive during the mix. */
export function holdCounts(learner: Learner): Learner {
  const { site, links } = learner;
  if (site?.contributions === undefined) return learner;
  const countsInMix = Object.fromEntries(links.map(({ node, contributions = [] }) => [node, contributions]));
  return { ...learner, site: { ...site, countsInMix } };
}

/** Each neighbour's share in a mix. A median or a robust rule has no shares, and is treated as a plain mean here. */
function listShares({ rows, adopts, mixing }: MixInput, nodes: readonly NodeId[]): number[] {
  if (adopts) return nodes.map(() => 1 / nodes.length);
  const shares = rows === undefined ? nodes.map(() => 1 / (nodes.length + 1)) : sharesByRows(rows, nodes);
  return shares.map((share) => mixing * share);
}

/** Updates the contributions after the mix that has just ended. */
export function mixCounts(learner: Learner, { copies, skipped }: Mixed): Learner {
  const { site, task, options } = learner;
  const ownContributions = site?.contributions;
  if (ownContributions === undefined || skipped !== null) return learner;

  const input = task!.input as unknown as MixInput;
  const acceptedNeighbours = input.neighbours.filter(
    ({ counts }, place) => counts && typeof copies[place] !== 'string',
  );
  const nodes = acceptedNeighbours.map(({ node }) => node);
  const shares = listShares(input, nodes);
  const contributions: Contributions = learnersOf(options).map((contributor) => {
    const ownEntry = findContribution(ownContributions, contributor);
    let { rounds, weight } = ownEntry;
    for (const [place, node] of nodes.entries()) {
      const neighbourEntry = findContribution(site!.countsInMix![node]!, contributor);
      if (shares[place]! > 0) rounds = Math.max(rounds, neighbourEntry.rounds);
      weight += shares[place]! * (Math.min(neighbourEntry.weight, options.rounds) - ownEntry.weight);
    }
    return { site: contributor, rounds: Math.min(rounds, input.round), weight: Math.max(0, weight) };
  });
  return { ...learner, site: { ...site!, contributions } };
}
