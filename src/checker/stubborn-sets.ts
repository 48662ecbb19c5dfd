/**
 * Chooses which actions of a state suffice: strong stubborn sets over the model's groups of actions.
 *
 * A set of groups T is closed when (1) with a group that can do something in this state it has every
 * group in conflict with it, and (2) with every group those that could make more of its actions
 * possible. The actions of T then stay possible under all actions of the others and come to the same
 * before or after them, so that T's first action on any path may be taken at once. Two kinds of
 * closed sets do:
 * - aimed: T holds, for each property still open, all groups that could change what it awaits. A path
 *   to a state that decides the property has an action of T, and taking it at once leaves a path that
 *   is one step shorter: nothing is postponed, and shortest paths stay as short (Schmidt, "Stubborn sets
 *   for standard properties", 1999; Kristensen and Valmari 2000).
 * - unseen: T holds no visible group that can do something, or all visible groups (C2). Its actions
 *   may be taken before those that matter, and an explorer must see to it that they do not put the
 *   others off forever (C3): at least one has to lead to a state that is not expanded yet (Valmari,
 *   "The state explosion problem", 1998, §5 and §7; Bošnački, Leue, Lluch-Lafuente 2009).
 * Either kind has an action wherever there is one (C0), so that states without successors are kept.
 * `eventually` speaks of whole paths, and is refused together with it (refusals.ts).
 */
import { present } from '../kernel/assert.ts';
import type { ActionGroup, Model, ModelProperty, Reduction } from './model.ts';

/** Actions that suffice in a state. */
export interface StubbornSet {
  /** Their positions among those of the state, ascending. */
  readonly positions: readonly number[];
  /** Whether one of them must lead to a state that is not expanded yet. */
  readonly mayPutOff: boolean;
}

export class StubbornSets<State, Action> {
  readonly #reduction: Reduction<State, Action>;
  /** For each group, those in conflict with it. */
  readonly #conflicts: readonly (readonly number[])[];
  /** For each variable, the groups that write it or add to it. */
  readonly #changers: ReadonlyMap<string, readonly number[]>;
  /** How many actions each group has in the present state. */
  readonly #offered: Int32Array;
  readonly #isInSet: Uint8Array;
  readonly #set: number[] = [];
  #open: readonly ModelProperty<State>[] = [];
  #visibleGroups: readonly number[] = [];
  readonly #isVisible: Uint8Array;

  constructor(model: Model<State, Action>) {
    this.#reduction = present(model.reduction, 'the reduction of a model that is explored with reduction');
    const { groups } = this.#reduction;
    this.#conflicts = groups.map((group, index) =>
      groups.flatMap((other, at) => (at !== index && conflict(group, other) ? [at] : [])),
    );
    this.#changers = changersOf(groups);
    this.#offered = new Int32Array(groups.length);
    this.#isInSet = new Uint8Array(groups.length);
    this.#isVisible = new Uint8Array(groups.length);
  }

  /** Sets of fewer than all actions, each of which suffices to decide the `open` properties; the smallest first. */
  of(state: State, actions: readonly Action[], open: readonly ModelProperty<State>[]): readonly StubbornSet[] {
    if (actions.length < 2) return [];
    if (open !== this.#open) this.#see(open);
    const groupsOfActions = actions.map((action) => this.#reduction.groupOf(action));
    this.#offered.fill(0);
    for (const group of groupsOfActions) this.#offered[group] = this.#offered[group]! + 1;
    const sets: StubbornSet[] = [];
    const note = (mayPutOff: boolean): number => {
      const positions = [...groupsOfActions.keys()].filter((index) => this.#isInSet[groupsOfActions[index]!] === 1);
      if (positions.length > 0 && positions.length < actions.length) sets.push({ positions, mayPutOff });
      return positions.length;
    };
    this.#beginAimed(state);
    this.#close(state, false);
    const aimed = note(false);
    if (aimed === 1) return sets;
    for (const seed of new Set(groupsOfActions)) {
      // Where nothing can decide a property any more, any closed set with an action will do.
      if (aimed > 0) this.#begin();
      else this.#beginAimed(state);
      this.#add(seed);
      this.#close(state, aimed > 0);
      note(aimed > 0);
    }
    return sets.sort((a, b) => a.positions.length - b.positions.length || Number(a.mayPutOff) - Number(b.mayPutOff));
  }

  /** Takes note of the properties that are still open. */
  #see(open: readonly ModelProperty<State>[]): void {
    const { groups } = this.#reduction;
    this.#open = open;
    this.#visibleGroups = groups.flatMap((group, index) => (isVisible(group, open) ? [index] : []));
    this.#isVisible.fill(0);
    for (const group of this.#visibleGroups) this.#isVisible[group] = 1;
  }

  #begin(): void {
    this.#isInSet.fill(0);
    this.#set.length = 0;
  }

  /** Begins with the groups that could decide an open property; with all when one says nothing of variables. */
  #beginAimed(state: State): void {
    this.#begin();
    for (const property of this.#open) {
      const awaited = property.awaits?.(state) ?? property.reads;
      if (awaited === undefined) for (const group of this.#reduction.groups.keys()) this.#add(group);
      else for (const variable of awaited) this.#addChangers(variable);
    }
  }

  /** Closes the set; with `unseen`, a visible group that can do something brings all visible ones. */
  #close(state: State, unseen: boolean): void {
    for (let next = 0; next < this.#set.length; next += 1) {
      const group = this.#set[next]!;
      if (this.#offered[group]! > 0) {
        for (const other of this.#conflicts[group]!) this.#add(other);
        if (unseen && this.#isVisible[group] === 1) for (const other of this.#visibleGroups) this.#add(other);
      }
      for (const variable of this.#reduction.awaits(state, group)) this.#addChangers(variable);
    }
  }

  #addChangers(variable: string): void {
    for (const group of this.#changers.get(variable) ?? []) this.#add(group);
  }

  #add(group: number): void {
    if (this.#isInSet[group] === 1) return;
    this.#isInSet[group] = 1;
    this.#set.push(group);
  }
}

/** Whether actions of two groups may fail to commute. */
export function conflict(a: ActionGroup, b: ActionGroup): boolean {
  return disturbs(a, b) || disturbs(b, a);
}

/** Whether what `writer` changes matters to `group`. */
function disturbs(writer: ActionGroup, group: ActionGroup): boolean {
  const added = group.adds ?? [];
  return (
    writer.writes.some((name) => group.reads.includes(name) || group.writes.includes(name) || added.includes(name)) ||
    (writer.adds ?? []).some((name) => group.reads.includes(name))
  );
}

/** The variables that an action of the group may change. */
export function changedBy(group: ActionGroup): readonly string[] {
  return group.adds === undefined ? group.writes : [...group.writes, ...group.adds];
}

/** Whether a property may hold before an action of the group and not after, or the other way about. */
function isVisible(group: ActionGroup, properties: readonly ModelProperty<never>[]): boolean {
  const changed = changedBy(group);
  return properties.some(({ reads }) => reads === undefined || changed.some((name) => reads.includes(name)));
}

function changersOf(groups: readonly ActionGroup[]): ReadonlyMap<string, readonly number[]> {
  const changers = new Map<string, number[]>();
  for (const [index, group] of groups.entries()) {
    for (const name of new Set(changedBy(group))) {
      const known = changers.get(name);
      if (known === undefined) changers.set(name, [index]);
      else known.push(index);
    }
  }
  return changers;
}
