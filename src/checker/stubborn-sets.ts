/**
 * Partial-order reduction by strong stubborn sets: chooses a subset of a state's actions that suffices for the check.
 *
 * The sets consist of the model's groups of actions. A set T is *closed* if (1) for each of its groups with an enabled
 * action it contains all conflicting groups, and (2) for each of its groups it contains the groups that could enable
 * more of that group's actions. The actions of T then stay enabled under all actions outside T and commute with them.
 * So the first action of T on any path may be taken at once. Two kinds of closed set suffice:
 *
 * - *Aimed*: for each undecided property, T contains all groups that could change a variable that the property
 *   awaits. A path to a state that decides the property has an action of T, and taking that action at once leaves a
 *   path that is one step shorter. Nothing is postponed, and shortest paths keep their length (Schmidt, "Stubborn sets
 *   for standard properties", 1999; Kristensen and Valmari 2000).
 * - *Unseen*: T contains either no visible group with an enabled action, or all visible groups (C2). The explorer
 *   must ensure that such sets do not postpone the other actions forever (C3): at least one action of T has to lead to
 *   a state that is not expanded yet (Valmari, "The state explosion problem", 1998, §5 and §7; Bošnački, Leue,
 *   Lluch-Lafuente 2009).
 *
 * Either kind has an action whenever the state has any (C0), so that states without successors are preserved.
 * `eventually` concerns whole paths, and is refused together with this reduction (refusals.ts).
 */
import { present } from '../kernel/assert.ts';
import type { ActionGroup, Model, ModelProperty, Reduction } from './model.ts';

/** Actions that suffice in a state. */
export interface StubbornSet {
  /** The positions of the set's actions among the state's actions, in ascending order. */
  readonly positions: readonly number[];
  /** Whether the set could postpone other actions forever. One of its actions must then lead to an unexpanded state. */
  readonly mayPutOff: boolean;
}

export class StubbornSets<State, Action> {
  readonly #reduction: Reduction<State, Action>;
  /** For each group, the groups that conflict with it. */
  readonly #conflicts: readonly (readonly number[])[];
  /** For each variable, the groups that write it or add to it. */
  readonly #changers: ReadonlyMap<string, readonly number[]>;
  /** How many actions each group has in the present state. */
  readonly #actionCounts: Int32Array;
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
    this.#actionCounts = new Int32Array(groups.length);
    this.#isInSet = new Uint8Array(groups.length);
    this.#isVisible = new Uint8Array(groups.length);
  }

  /**
   * The stubborn sets that leave out at least one action, the smallest first. Each suffices to decide the `open`
   * properties.
   */
  of(state: State, actions: readonly Action[], open: readonly ModelProperty<State>[]): readonly StubbornSet[] {
    if (actions.length < 2) return [];
    if (open !== this.#open) this.#setOpenProperties(open);
    const groupsOfActions = actions.map((action) => this.#reduction.groupOf(action));
    this.#actionCounts.fill(0);
    for (const group of groupsOfActions) this.#actionCounts[group] = this.#actionCounts[group]! + 1;
    const sets: StubbornSet[] = [];
    const recordSet = (mayPutOff: boolean): number => {
      const positions = [...groupsOfActions.keys()].filter((index) => this.#isInSet[groupsOfActions[index]!] === 1);
      if (positions.length > 0 && positions.length < actions.length) sets.push({ positions, mayPutOff });
      return positions.length;
    };
    this.#startAimedSet(state);
    this.#close(state, false);
    const aimedActionCount = recordSet(false);
    if (aimedActionCount === 1) return sets;
    for (const seed of new Set(groupsOfActions)) {
      // If no action can decide a property any more, any closed set with an action suffices.
      if (aimedActionCount > 0) this.#clearSet();
      else this.#startAimedSet(state);
      this.#add(seed);
      this.#close(state, aimedActionCount > 0);
      recordSet(aimedActionCount > 0);
    }
    return sets.sort((a, b) => a.positions.length - b.positions.length || Number(a.mayPutOff) - Number(b.mayPutOff));
  }

  /** Stores the undecided properties, and finds the groups that are visible to them. */
  #setOpenProperties(open: readonly ModelProperty<State>[]): void {
    const { groups } = this.#reduction;
    this.#open = open;
    this.#visibleGroups = groups.flatMap((group, index) => (isVisible(group, open) ? [index] : []));
    this.#isVisible.fill(0);
    for (const group of this.#visibleGroups) this.#isVisible[group] = 1;
  }

  #clearSet(): void {
    this.#isInSet.fill(0);
    this.#set.length = 0;
  }

  /**
   * Starts a set with the groups that could decide an open property. A property that declares no variables adds all
   * groups.
   */
  #startAimedSet(state: State): void {
    this.#clearSet();
    for (const property of this.#open) {
      const awaited = property.awaits?.(state) ?? property.reads;
      if (awaited === undefined) for (const group of this.#reduction.groups.keys()) this.#add(group);
      else for (const variable of awaited) this.#addChangers(variable);
    }
  }

  /** Closes the set. With `unseen`, a visible group with an enabled action adds all visible groups. */
  #close(state: State, unseen: boolean): void {
    for (let next = 0; next < this.#set.length; next += 1) {
      const group = this.#set[next]!;
      if (this.#actionCounts[group]! > 0) {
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

/** Whether `writer` changes a variable in a way that conflicts with `group`. */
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

/** Whether an action of the group may change the truth of one of the properties. */
function isVisible(group: ActionGroup, properties: readonly ModelProperty<never>[]): boolean {
  const changed = changedBy(group);
  return properties.some(({ reads }) => reads === undefined || changed.some((name) => reads.includes(name)));
}

function changersOf(groups: readonly ActionGroup[]): ReadonlyMap<string, readonly number[]> {
  const changers = new Map<string, number[]>();
  for (const [index, group] of groups.entries()) {
    for (const name of new Set(changedBy(group))) {
      const groupIndices = changers.get(name);
      if (groupIndices === undefined) changers.set(name, [index]);
      else groupIndices.push(index);
    }
  }
  return changers;
}
