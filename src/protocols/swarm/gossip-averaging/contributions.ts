/**
 * Tracks how much each site has contributed to a gossiped model. Each model is sent with these contributions, and a mix
 * combines them as it combines the models.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { learnersOf } from '../../learning/learner/options.ts';
import { findContribution, type Contributions } from '../../learning/training/contributions.ts';
import type { Learner } from './learner.ts';
import { sharesByRows, type Mixed, type MixInput } from './mixing.ts';

/** Adds the site's own update to its count. */
export function countOwnUpdate(learner: Learner): Learner {
  const { self, site, update, options } = learner;
  const before = site?.contributions;
  if (before === undefined || update === null) return learner;

  const contributions = learnersOf(options)
    .map((node) => findContribution(before, node))
    .map((entry) => (entry.site === self ? { ...entry, rounds: entry.rounds + 1, weight: entry.weight + 1 } : entry));
  return { ...learner, site: { ...site!, contributions } };
}

/** Notes the counts of the models that enter a mix, because newer ones may arrive during it. */
export function holdCounts(learner: Learner): Learner {
  const { site, links } = learner;
  if (site?.contributions === undefined) return learner;
  const countsInMix = Object.fromEntries(links.map(({ node, contributions = [] }) => [node, contributions]));
  return { ...learner, site: { ...site, countsInMix } };
}

/** A median or a robust rule has no shares, and is taken for a plain mean here. */
function listShares({ rows, adopts, mixing }: MixInput, nodes: readonly NodeId[]): number[] {
  if (adopts) return nodes.map(() => 1 / nodes.length);
  const shares = rows === undefined ? nodes.map(() => 1 / (nodes.length + 1)) : sharesByRows(rows, nodes);
  return shares.map((share) => mixing * share);
}

/** The count after the mix that has just ended. */
export function mixCounts(learner: Learner, { copies, skipped }: Mixed): Learner {
  const { site, task, options } = learner;
  const own = site?.contributions;
  if (own === undefined || skipped !== null) return learner;

  const input = task!.input as unknown as MixInput;
  const accepted = input.neighbours.filter(({ counts }, place) => counts && typeof copies[place] !== 'string');
  const nodes = accepted.map(({ node }) => node);
  const shares = listShares(input, nodes);
  const contributions: Contributions = learnersOf(options).map((counted) => {
    const before = findContribution(own, counted);
    let { rounds, weight } = before;
    for (const [place, node] of nodes.entries()) {
      const heard = findContribution(site!.countsInMix![node]!, counted);
      if (shares[place]! > 0) rounds = Math.max(rounds, heard.rounds);
      weight += shares[place]! * (Math.min(heard.weight, options.rounds) - before.weight);
    }
    return { site: counted, rounds: Math.min(rounds, input.round), weight: Math.max(0, weight) };
  });
  return { ...learner, site: { ...site!, contributions } };
}
