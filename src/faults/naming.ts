/** The text that describes a fault to people, and the names of new faults. */
import { parseNodeId } from '../kernel/ids.ts';
import { selectionsOf } from './effects.ts';
import type { Fault, FaultEffect, Selection } from './faults.ts';
import { waitsForWrite } from './kinds/kill.ts';
import { faultKindOf } from './registry.ts';
import { isObserver } from './selector-words.ts';

function selectionWords(selection: Selection): string {
  if (isObserver(selection)) return 'the observer';
  return selection.kind === 'state' ? `the ${selection.role} that is ${selection.state}` : selection.nodes.join(', ');
}

/** What a fault does, shortly: its effect and whom it concerns. */
export function faultWords({ effect }: Fault): string {
  const words = faultKindOf(effect).tell?.(effect, selectionWords);
  const moment = waitsForWrite(effect) ? ['in a write'] : [];
  return words ?? [effect.kind, ...selectionsOf(effect).map(selectionWords), ...moment].join(' ');
}

/** A name that a person would give: what happens, and to whom. */
export function plainName(effect: FaultEffect): string {
  const name = faultKindOf(effect).nameFor?.(effect);
  if (name !== undefined) return name;
  const verb = effect.kind.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
  const [first] = selectionsOf(effect);
  return first === undefined ? verb : `${verb}-${whoIn(first)}`;
}

/** One node by its id, one role's nodes by the role, others as nodes. */
function whoIn(selection: Selection): string {
  if (selection.kind === 'state') return selection.state;
  const { nodes } = selection;
  if (nodes.length === 1) return nodes[0]!;
  const roles = new Set(nodes.map((node) => parseNodeId(node)?.role ?? ''));
  return roles.size === 1 ? `${[...roles][0]!}s` : 'nodes';
}

/** A name that is not taken: the name itself, or with the first number that is free. */
export function freeId(name: string, taken: ReadonlySet<string>): string {
  if (!taken.has(name)) return name;
  let number = 2;
  while (taken.has(`${name}-${number}`)) number += 1;
  return `${name}-${number}`;
}
