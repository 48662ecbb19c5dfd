/**
 * The grid of a study: every combination of one value from each axis.
 *
 * Pure. A cell is named by the labels of its values; its changes are applied to the scenario.
 */
import type { Change } from '../../scenario/text/overrides.ts';

/** The name of a value in tables and charts. */
export type Label = string | number;

export interface AxisValue {
  readonly label: Label;
  /** What `$section` stands for in the paths of its cells. */
  readonly section?: string;
  readonly changes: readonly Change[];
}

export interface Axis {
  readonly name: string;
  /** The display title; the name if the file gives no title. */
  readonly title: string;
  readonly values: readonly AxisValue[];
}

/** One combination of values. */
export interface Cell {
  /** Place in the order of the table, from 0; the last axis moves fastest. */
  readonly index: number;
  /** The label of each axis, by its name. */
  readonly labels: Readonly<Record<string, Label>>;
  readonly section?: string;
  readonly changes: readonly Change[];
}

/** The number of cells in the grid. */
export function cellCount(axes: readonly Axis[]): number {
  return axes.reduce((product, { values }) => product * values.length, 1);
}

/** All cells, the last axis moving fastest. */
export function cellsOf(axes: readonly Axis[]): Cell[] {
  let cells: Omit<Cell, 'index'>[] = [{ labels: {}, changes: [] }];
  for (const { name, values } of axes) {
    cells = cells.flatMap((cell) =>
      values.map(({ label, changes, ...section }) => ({
        ...cell,
        ...section,
        labels: { ...cell.labels, [name]: label },
        changes: [...cell.changes, ...changes],
      })),
    );
  }
  return cells.map((cell, index) => ({ index, ...cell }));
}

/** `rule=krum byzantine=8`, for messages and paths to paste. */
export function cellText({ labels }: Pick<Cell, 'labels'>): string {
  return Object.entries(labels)
    .map(([axis, label]) => `${axis}=${label}`)
    .join(' ');
}

/** Cells that differ in one axis alone, as groups in the order of the table. */
export function groupsAlong(axis: string, cells: readonly Cell[]): Cell[][] {
  const groups = new Map<string, Cell[]>();
  for (const cell of cells) {
    const key = JSON.stringify(Object.entries(cell.labels).filter(([name]) => name !== axis));
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [cell]);
    else group.push(cell);
  }
  return [...groups.values()];
}
