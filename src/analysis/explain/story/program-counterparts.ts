/**
 * Finds the earlier observations with which a program's violating observation conflicts, its *counterparts*. A property
 * that only returns false names a single observation, although it has usually compared it with an earlier one.
 */
import { parseNodeId } from '../../../kernel/ids.ts';
import { applyProperty, PropertyFailed, type Observation, type Property } from '../../../kernel/properties.ts';
import { separateLoggerFields } from '../../../kernel/user-code/program-lines.ts';
import type { Activity } from '../../../programs/causes/activity.ts';
import { leavesOf, sketchOf } from './sketches.ts';

/** An observation that a program has printed, and the activity in which it did so. */
interface PrintedObservation {
  readonly activity: Activity;
  readonly observation: Observation;
}

/**
 * The latest `comparedMax` observations are compared, and the story shows counterparts from at most `nodesMax` nodes.
 */
const comparedMax = 2_000;
const nodesMax = 3;

function printedBy(activity: Activity, { watches }: Property): PrintedObservation[] {
  const { sequence, at, node, deeds } = activity;
  const place = { sequence, at, node, role: parseNodeId(node)?.role ?? '', honest: true };
  return deeds.flatMap((deed) =>
    deed.type === 'record' && watches.includes(deed.kind)
      ? { activity, observation: { ...place, kind: deed.kind, data: deed.data } }
      : [],
  );
}

/** Whether the last of `all` violates the property when the property sees only these observations. */
function isViolatedBy(property: Property, ...all: readonly PrintedObservation[]): boolean {
  const state = property.start();
  try {
    const { applies, holds } = all.map(({ observation }) => applyProperty(property, state, observation)).at(-1)!;
    return applies && !holds;
  } catch (error) {
    // A handler may rely on an observation that is left out here.
    if (error instanceof PropertyFailed) return false;
    throw error;
  }
}

function valuesOf({ observation }: PrintedObservation): Set<string> {
  const leaves = leavesOf(sketchOf(separateLoggerFields(observation.data).own));
  return new Set(leaves.map(({ name, value }) => (typeof value === 'string' ? `"${value}"` : `${name}=${value}`)));
}

/** Scores how much each earlier observation has in common with `last`. A value that n of them share counts 1/n. */
function likenesses(earlier: readonly PrintedObservation[], last: PrintedObservation): Map<PrintedObservation, number> {
  const lastValues = valuesOf(last);
  const shared = earlier.flatMap((candidate) =>
    [...valuesOf(candidate)].flatMap((value) => (lastValues.has(value) ? { candidate, value } : [])),
  );
  const scores = new Map<PrintedObservation, number>();
  for (const sharers of Map.groupBy(shared, ({ value }) => value).values()) {
    for (const { candidate } of sharers) scores.set(candidate, (scores.get(candidate) ?? 0) + 1 / sharers.length);
  }
  return scores;
}

/**
 * Finds the first of `suspects` that violates the property only together with an earlier observation, and returns all
 * such earlier observations.
 */
function conflictsOf(
  property: Property,
  all: readonly PrintedObservation[],
  suspects: readonly PrintedObservation[],
): PrintedObservation[] {
  for (const suspect of suspects) {
    if (isViolatedBy(property, suspect)) continue;
    const conflicts = all
      .slice(0, all.indexOf(suspect))
      .filter((candidate) => isViolatedBy(property, candidate, suspect));
    if (conflicts.length > 0) return conflicts;
  }
  return [];
}

function mostAlike(all: readonly PrintedObservation[], last: PrintedObservation): PrintedObservation[] {
  const earlier = all.slice(0, all.indexOf(last));
  const likeness = likenesses(earlier, last);
  const highestScore = Math.max(...likeness.values());
  return earlier.filter((candidate) => likeness.get(candidate) === highestScore);
}

/**
 * The activities whose observations conflict with the observations of `facts`, at most one for each node. If no pair of
 * observations violates the property, it returns the activities that share the rarest values with the last fact.
 */
export function counterpartsOf(
  property: Property,
  facts: readonly Activity[],
  activities: readonly Activity[],
): Activity[] {
  const upToFacts = activities.slice(0, activities.findLastIndex((activity) => facts.includes(activity)) + 1);
  const all = upToFacts.flatMap((activity) => printedBy(activity, property)).slice(-comparedMax);
  const suspects = all.filter(({ activity }) => facts.includes(activity));
  if (suspects.length === 0) return [];
  const conflicts = conflictsOf(property, all, suspects);
  const counterparts = conflicts.length > 0 ? conflicts : mostAlike(all, suspects.at(-1)!);
  return [...new Map(counterparts.map(({ activity }) => [activity.node, activity])).values()].slice(-nodesMax);
}
