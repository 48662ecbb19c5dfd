/** Replaces two faults of one kind by one that covers both: their times, their nodes and their kinds of messages. */
import { selectionsOf, withSelections } from '../../faults/effects.ts';
import type { Fault, FaultEffect, Selection } from '../../faults/faults.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import type { Smallest } from './smallest.ts';
import { lengthOf, spanning, startOf } from './spans.ts';

/** A fault is merged with one of this many that follow it and are like it. */
const neighboursMax = 3;

/** The pass that tries to merge each fault with another one, and keeps the first merger that still fails. */
export async function mergeFaults(smallest: Smallest): Promise<void> {
  for (const { id } of smallest.scenario.faults) {
    for (const faults of mergersOf(smallest.scenario.faults, id)) {
      if (await smallest.offerFaults(faults)) break;
    }
  }
}

/** The lists in which the fault of an id has become part of a later one. */
export function mergersOf(faults: readonly Fault[], id: string): Fault[][] {
  const place = faults.findIndex((fault) => fault.id === id);
  const mergers = faults.slice(place + 1).flatMap((other) => merged(other, faults[place]!) ?? []);
  const rest = faults.toSpliced(place, 1);
  return mergers.slice(0, neighboursMax).map((both) => rest.map((fault) => (fault.id === both.id ? both : fault)));
}

function merged(kept: Fault, other: Fault): Fault | undefined {
  const effect = mergedEffect(kept.effect, other.effect);
  return effect && covering({ ...kept, effect }, other);
}

/** A fault that also lasts through the time of another; undefined unless both have a start and an end. */
export function covering(kept: Fault, other: Fault): Fault | undefined {
  const keptUs = startOf(kept);
  const otherUs = startOf(other);
  if (keptUs === undefined || otherUs === undefined) return undefined;
  const toUs = Math.max(keptUs + (lengthOf(kept) ?? Infinity), otherUs + (lengthOf(other) ?? Infinity));
  return toUs === Infinity ? undefined : spanning(kept, Math.min(keptUs, otherUs), toUs);
}

/** Only links are joined. Other faults must have the same nodes, so that no more nodes are struck at once. */
function mergedEffect(kept: FaultEffect, other: FaultEffect): FaultEffect | undefined {
  if (kept.kind !== 'link' || other.kind !== 'link') {
    const hasSameNodes = JSON.stringify(selectionsOf(kept)) === JSON.stringify(selectionsOf(other));
    return kept.kind === other.kind && hasSameNodes ? kept : undefined;
  }
  if (Object.keys(kept.link).join() !== Object.keys(other.link).join()) return undefined;
  const { messages, ...ofAllKinds } = kept;
  const kinds = messages && other.messages && { messages: [...new Set([...messages, ...other.messages])].sort() };
  return withSelections({ ...ofAllKinds, ...kinds }, [joined(kept.from, other.from), joined(kept.to, other.to)]);
}

function joined(kept: Selection, other: Selection): Selection {
  if (kept.kind === 'state' || other.kind === 'state') return kept;
  return { kind: 'nodes', nodes: inIdOrder([...new Set([...kept.nodes, ...other.nodes])]) };
}
