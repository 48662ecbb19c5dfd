/**
 * Finds axes that change nothing: parameters that no code reads, or that never mattered.
 *
 * Two runs of one seed behaved identically if their traces are equal except for the headers, which hold the scenario.
 * If that is true of all cells that differ only in one axis, the axis is unread; if it is true wherever another axis
 * has a certain value, the axis is unread for that value. This distinguishes a figure that is robust to a parameter
 * from one that the parameter never reached.
 */
import type { LedgerEntry } from '../results/entry.ts';
import { groupsAlong, type Cell, type Label } from './grid.ts';
import type { StudyPlan } from './plan.ts';

export interface UnreadAxis {
  readonly axis: string;
  /** The value of another axis under which it is unread; undefined where it is unread everywhere. */
  readonly where?: { readonly axis: string; readonly label: Label };
}

/** Unread axes of a study, in the order of its axes. Cells with a run that has no trace never count as equal. */
export function unreadAxes({ axes, cells, runs }: StudyPlan, entries: readonly (LedgerEntry | null)[]): UnreadAxis[] {
  const traces = new Map<Cell, (string | null)[]>(cells.map((cell) => [cell, []]));
  runs.forEach(({ cell }, index) => traces.get(cell)!.push(entries[index]?.traceWithoutHeader ?? null));
  return axes
    .filter(({ values }) => values.length > 1)
    .flatMap(({ name }) => {
      const groups = groupsAlong(name, cells);
      const same = new Map(groups.map((group) => [group, isSame(group.map((cell) => traces.get(cell)!))]));
      if (groups.every((group) => same.get(group))) return [{ axis: name }];
      return axes
        .filter((other) => other.name !== name && other.values.length > 1)
        .flatMap((other) => other.values.map(({ label }) => ({ axis: other.name, label })))
        .filter(({ axis, label }) => groups.every((group) => group[0]!.labels[axis] !== label || same.get(group)))
        .map((where) => ({ axis: name, where }));
    });
}

/** Whether all cells have the same trace for each seed. */
function isSame(traces: readonly (readonly (string | null)[])[]): boolean {
  const [first] = traces;
  return first!.every((trace, seed) => trace !== null && traces.every((cell) => cell[seed] === trace));
}

/** The finding as a sentence. */
export function unreadText({ axis, where }: UnreadAxis): string {
  const what = `${axis} changed nothing in any trace: the setting was never read, or had no effect.`;
  return where === undefined ? what : `Where ${where.axis} is ${where.label}, ${what}`;
}
