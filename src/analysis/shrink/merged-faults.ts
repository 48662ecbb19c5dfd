/** Replaces two faults of one kind by a single fault that covers the times, nodes and kinds of messages of both. */
import { selectionsOf, withSelections } from '../../faults/effects.ts';
import type { Fault, FaultEffect, Selection } from '../../faults/faults.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import type { Smallest } from './smallest.ts';
import { lengthOf, spanning, startOf } from './spans.ts';

/** The most later faults with which merging one fault is tried. */
const neighboursMax = 3;

/** The pass that tries to merge each fault with a later fault, and keeps the first merger that still fails. */
export async function mergeFaults(smallest: Smallest): Promise<void> {
  for (const { id } of smallest.scenario.faults) {
    for (const faults of mergersOf(smallest.scenario.faults, id)) {
      if (await smallest.offerFaults(faults)) break;
    }
  }
}

/** The lists of faults in which the fault `id` has been merged into a later fault. */
export function mergersOf(faults: readonly Fault[], id: string): Fault[][] {
  const place = faults.findIndex((fault) => fault.id === id);
  const mergers = faults.slice(place + 1).flatMap((other) => mergeTwoFaults(other, faults[place]!) ?? []);
  const rest = faults.toSpliced(place, 1);
  return mergers
    .slice(0, neighboursMax)
    .map((merger) => rest.map((fault) => (fault.id === merger.id ? merger : fault)));
}

function mergeTwoFaults(kept: Fault, other: Fault): Fault | undefined {
  const effect = mergedEffect(kept.effect, other.effect);
  return effect && covering({ ...kept, effect }, other);
}

/** Extends `kept` so that it also covers the time of `other`; undefined unless both have a start and an end. */
export function covering(kept: Fault, other: Fault): Fault | undefined {
  const keptUs = startOf(kept);
  const otherUs = startOf(other);
  if (keptUs === undefined || otherUs === undefined) return undefined;
  const toUs = Math.max(keptUs + (lengthOf(kept) ?? Infinity), otherUs + (lengthOf(other) ?? Infinity));
  return toUs === Infinity ? undefined : spanning(kept, Math.min(keptUs, otherUs), toUs);
}

/**
 * Only link faults unite their nodes. Other faults must have the same nodes, so that no more nodes are struck at once.
 */
function mergedEffect(kept: FaultEffect, other: FaultEffect): FaultEffect | undefined {
  if (kept.kind !== 'link' || other.kind !== 'link') {
    const hasSameNodes = JSON.stringify(selectionsOf(kept)) === JSON.stringify(selectionsOf(other));
    return kept.kind === other.kind && hasSameNodes ? kept : undefined;
  }
  if (Object.keys(kept.link).join() !== Object.keys(other.link).join()) return undefined;
  const { messages, ...withoutMessages } = kept;
  const kinds = messages && other.messages && { messages: [...new Set([...messages, ...other.messages])].sort() };
  return withSelections({ ...withoutMessages, ...kinds }, [
    joinSelections(kept.from, other.from),
    joinSelections(kept.to, other.to),
  ]);
}

function joinSelections(kept: Selection, other: Selection): Selection {
  if (kept.kind === 'state' || other.kind === 'state') return kept;
  return { kind: 'nodes', nodes: inIdOrder([...new Set([...kept.nodes, ...other.nodes])]) };
}
