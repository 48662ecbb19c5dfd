/**
 * The node selections in a fault's effect.
 *
 * Shrinking removes members from each selection separately, and removes a node of the scenario from all of them. An
 * effect that would be left without nodes is removed.
 */
import { selectionsOf, withSelections } from '../../faults/effects.ts';
import type { FaultEffect, Selection } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { isObserver } from '../../faults/selector-words.ts';
import type { NodeId } from '../../kernel/ids.ts';

/**
 * One selection of an effect, with a function that replaces it; that returns undefined if nothing of the effect would
 * remain.
 */
export interface SelectionPlace {
  readonly selection: Selection;
  readonly put: (selection: Selection) => FaultEffect | undefined;
}

/** The selections of an effect. */
export function selectionPlaces(effect: FaultEffect): readonly SelectionPlace[] {
  const selections = selectionsOf(effect);
  return selections.map((selection, place) => ({
    selection,
    put: (changed) => withSelections(effect, selections.with(place, changed)),
  }));
}

/** A selection without some nodes; one by state stays unless no node of its role is left. */
export function selectionWithout(
  selection: Selection,
  removed: ReadonlySet<NodeId>,
  roles: ReadonlySet<string>,
): Selection {
  if (isObserver(selection)) return selection;
  if (selection.kind === 'state') return roles.has(selection.role) ? selection : { kind: 'nodes', nodes: [] };
  return { kind: 'nodes', nodes: selection.nodes.filter((node) => !removed.has(node)) };
}

/** An effect without some nodes; undefined when nothing of it is left. `roles` are those that still have nodes. */
export function effectWithout(
  effect: FaultEffect,
  removed: ReadonlySet<NodeId>,
  roles: ReadonlySet<string>,
): FaultEffect | undefined {
  const names = faultKindOf(effect).names?.(effect) ?? [];
  if (names.some((node) => removed.has(node))) return undefined;
  return withSelections(
    effect,
    selectionsOf(effect).map((selection) => selectionWithout(selection, removed, roles)),
  );
}
