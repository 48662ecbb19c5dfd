/** Builds effects of any kind and finds their target nodes. */
import type { Micros } from '../kernel/time.ts';
import type { BasicEffect } from './define.ts';
import type { Selection } from './faults.ts';
import { waitsForWrite } from './kinds/kill.ts';
import { faultKindOf, type AnyFaultKind, type FaultEffect } from './registry.ts';

type Fields = Readonly<Record<string, Selection | readonly Selection[]>>;

/** The fields that hold selections; their definition has checked that they do. */
function fieldsOf(effect: FaultEffect): [string, Selection | readonly Selection[]][] {
  return faultKindOf(effect).concerns.map((field) => [field, (effect as unknown as Fields)[field]!]);
}

const isEmpty = (selection: Selection): boolean => selection.kind === 'nodes' && selection.nodes.length === 0;

/** All selections of an effect. */
export function selectionsOf(effect: FaultEffect): readonly Selection[] {
  return fieldsOf(effect).flatMap(([, value]) => value);
}

/**
 * The effect with other selections in the places of its own. Undefined where that leaves nothing of it: a selection
 * without nodes, or fewer than two sides with nodes.
 */
export function withSelections(effect: FaultEffect, selections: readonly Selection[]): FaultEffect | undefined {
  const left = [...selections];
  const changed: Record<string, Selection | readonly Selection[]> = {};
  for (const [field, value] of fieldsOf(effect)) {
    if ('kind' in value) {
      const [selection] = left.splice(0, 1);
      if (selection === undefined || isEmpty(selection)) return undefined;
      changed[field] = selection;
    } else {
      const sides = left.splice(0, value.length).filter((side) => !isEmpty(side));
      if (sides.length < 2) return undefined;
      changed[field] = sides;
    }
  }
  return { ...effect, ...changed };
}

/** The nodes that an effect targets. In a partition, these are the nodes selected by state. */
export function victimsOf(effect: FaultEffect): readonly Selection[] {
  const concerned = selectionsOf(effect);
  return faultKindOf(effect).frames === undefined ? concerned : concerned.filter(({ kind }) => kind === 'state');
}

/** An effect from the fields that are its own, and how long it lasts. */
export function effectOf(
  { name }: AnyFaultKind,
  fields: object,
  lasting: Pick<BasicEffect, 'forUs' | 'restartAfterUs'>,
): FaultEffect {
  return { kind: name, ...fields, ...lasting } as FaultEffect;
}

/** Whether an effect is over once it has struck; other effects last for their `forUs`, or until the end of the run. */
export function isOverAtOnce(effect: FaultEffect): boolean {
  const { lasts, isOver } = faultKindOf(effect);
  return lasts === 'none' || lasts === 'restart' || isOver?.(effect) === true;
}

/** The effect, cut so that it ends and its nodes restart within a span. Nodes that never restart stay down. */
export function endingWithin(effect: FaultEffect, spanUs: Micros): FaultEffect {
  const { forUs = Infinity, restartAfterUs = 0 }: BasicEffect = effect;
  // The restart of a kill that waits is cut when the kill falls, and takes at least a microsecond.
  if (waitsForWrite(effect)) return { ...effect, forUs: Math.min(forUs, spanUs - 1) };
  if (restartAfterUs > spanUs) return effectOf(faultKindOf(effect), effect, { restartAfterUs: spanUs });
  const lasts = faultKindOf(effect).frames !== undefined || !isOverAtOnce(effect);
  return lasts && forUs > spanUs ? effectOf(faultKindOf(effect), effect, { forUs: spanUs }) : effect;
}
