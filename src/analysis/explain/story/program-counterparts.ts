/**
 * Finds the earlier observations with which a program's violating observation conflicts, its *counterparts*. A property
 * that only returns false names one observation, although it has usually compared that one with an earlier one.
 */
import { parseNodeId } from '../../../kernel/ids.ts';
import { applyProperty, PropertyFailed, type Observation, type Property } from '../../../kernel/properties.ts';
import { separateLoggerFields } from '../../../kernel/user-code/program-lines.ts';
import type { Activity } from '../../../programs/causes/activity.ts';
import { leavesOf, sketchOf } from './sketches.ts';

interface Printed {
  readonly activity: Activity;
  readonly observation: Observation;
}

/** The latest `comparedMax` observations are compared, and the story tells those of at most `nodesMax` nodes. */
const comparedMax = 2_000;
const nodesMax = 3;

function printedBy(activity: Activity, { watches }: Property): Printed[] {
  const { sequence, at, node, deeds } = activity;
  const place = { sequence, at, node, role: parseNodeId(node)?.role ?? '', honest: true };
  return deeds.flatMap((deed) =>
    deed.type === 'record' && watches.includes(deed.kind)
      ? { activity, observation: { ...place, kind: deed.kind, data: deed.data } }
      : [],
  );
}

/** Whether the last observation violates a property that has seen no others than these. */
function isViolatedBy(property: Property, ...all: readonly Printed[]): boolean {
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

function valuesOf({ observation }: Printed): Set<string> {
  const leaves = leavesOf(sketchOf(separateLoggerFields(observation.data).own));
  return new Set(leaves.map(({ name, value }) => (typeof value === 'string' ? `"${value}"` : `${name}=${value}`)));
}

/** How much each earlier observation has in common with the last. A value counts the less, the more of them have it. */
function likenesses(earlier: readonly Printed[], last: Printed): Map<Printed, number> {
  const wanted = valuesOf(last);
  const shared = earlier.flatMap((one) =>
    [...valuesOf(one)].flatMap((value) => (wanted.has(value) ? { one, value } : [])),
  );
  const found = new Map<Printed, number>();
  for (const sharers of Map.groupBy(shared, ({ value }) => value).values()) {
    for (const { one } of sharers) found.set(one, (found.get(one) ?? 0) + 1 / sharers.length);
  }
  return found;
}

/** The earlier observations that violate the property together with one of `suspects`, which does not do so alone. */
function conflictsOf(property: Property, all: readonly Printed[], suspects: readonly Printed[]): Printed[] {
  for (const suspect of suspects) {
    if (isViolatedBy(property, suspect)) continue;
    const conflicts = all.slice(0, all.indexOf(suspect)).filter((one) => isViolatedBy(property, one, suspect));
    if (conflicts.length > 0) return conflicts;
  }
  return [];
}

function mostAlike(all: readonly Printed[], last: Printed): Printed[] {
  const earlier = all.slice(0, all.indexOf(last));
  const likeness = likenesses(earlier, last);
  const most = Math.max(...likeness.values());
  return earlier.filter((one) => likeness.get(one) === most);
}

/**
 * The activities whose observations conflict with those of `facts`, the latest of each node. Where no two observations
 * violate the property by themselves, they are those that share the rarest values.
 */
export function counterpartsOf(
  property: Property,
  facts: readonly Activity[],
  activities: readonly Activity[],
): Activity[] {
  const upToFacts = activities.slice(0, activities.findLastIndex((one) => facts.includes(one)) + 1);
  const all = upToFacts.flatMap((activity) => printedBy(activity, property)).slice(-comparedMax);
  const suspects = all.filter(({ activity }) => facts.includes(activity));
  if (suspects.length === 0) return [];
  const conflicts = conflictsOf(property, all, suspects);
  const found = conflicts.length > 0 ? conflicts : mostAlike(all, suspects.at(-1)!);
  return [...new Map(found.map(({ activity }) => [activity.node, activity])).values()].slice(-nodesMax);
}
