/**
 * Tests the declarations of a model's partial-order reduction on sampled states.
 *
 * Two actions of groups that are not in conflict must not disable each other, and both of their orders must lead to the
 * same state. An action that changes nothing that a group awaits must not enable more actions of that group. Likewise,
 * an action that changes nothing that a property awaits must not change that property's value.
 *
 * A mistake is returned as text. Finding none proves nothing.
 */
import { present } from '../kernel/assert.ts';
import { Fingerprints } from './fingerprint.ts';
import type { ActionGroup, Model, ModelStep, Reduction } from './model.ts';
import { randomWalk, stepsFrom } from './random-walk.ts';
import { changedBy, conflict } from './stubborn-sets.ts';
import type { SampleSize } from './symmetry-check.ts';

/** What is wrong with the reduction, in one sentence; null when nothing was found. */
export function reductionMistake<State, Action>(
  model: Model<State, Action>,
  { walks, stepsMax, seed }: SampleSize,
): string | null {
  const samples = new ReductionSamples(model);
  for (let walk = 0; walk < walks; walk += 1) {
    const path = randomWalk(model, seed + walk, stepsMax);
    for (const [step, state] of [path.first, ...path.steps.map((taken) => taken.state)].entries()) {
      const mistake = samples.mistakeAt(state);
      if (mistake !== null) return `${mistake}, after ${step} steps of the walk with seed ${seed + walk}`;
    }
  }
  return null;
}

class ReductionSamples<State, Action> {
  readonly #model: Model<State, Action>;
  readonly #reduction: Reduction<State, Action>;
  readonly #fingerprints: Fingerprints<State>;

  constructor(model: Model<State, Action>) {
    this.#model = model;
    this.#reduction = present(model.reduction, 'the reduction of a model whose reduction is tried');
    this.#fingerprints = new Fingerprints(model);
  }

  mistakeAt(state: State): string | null {
    const steps = stepsFrom(this.#model, state);
    for (const first of steps) {
      const mistake = this.#propertyMistake(state, first) ?? this.#awaitsMistake(state, first);
      if (mistake !== null) return mistake;
      for (const second of steps) {
        const orderMistake = this.#orderMistake(first, second);
        if (orderMistake !== null) return orderMistake;
      }
    }
    return null;
  }

  #groupOf(action: Action): ActionGroup {
    return present(this.#reduction.groups[this.#reduction.groupOf(action)], 'the group of an action');
  }

  #text(action: Action): string {
    return `"${this.#model.actionText(action)}"`;
  }

  #propertyMistake(state: State, step: ModelStep<State, Action>): string | null {
    const changed = changedBy(this.#groupOf(step.action));
    for (const property of this.#model.properties) {
      const awaited = property.awaits?.(state) ?? property.reads;
      if (awaited === undefined || changed.some((name) => awaited.includes(name))) continue;
      if (property.holds(state) !== property.holds(step.state)) {
        return `${this.#text(step.action)} changes nothing that "${property.name}" awaits, but changes whether it holds`;
      }
    }
    return null;
  }

  #awaitsMistake(state: State, step: ModelStep<State, Action>): string | null {
    const changed = changedBy(this.#groupOf(step.action));
    const byItself = this.#reduction.groupOf(step.action);
    const before = this.#texts(state);
    for (const action of stepsFrom(this.#model, step.state).map((later) => later.action)) {
      const group = this.#reduction.groupOf(action);
      if (group === byItself || before.has(this.#model.actionText(action))) continue;
      if (this.#reduction.awaits(state, group).some((name) => changed.includes(name))) continue;
      return `${this.#text(step.action)} makes ${this.#text(action)} possible, and changes nothing that its group awaits`;
    }
    return null;
  }

  #texts(state: State): ReadonlySet<string> {
    return new Set(stepsFrom(this.#model, state).map((step) => this.#model.actionText(step.action)));
  }

  #orderMistake(first: ModelStep<State, Action>, second: ModelStep<State, Action>): string | null {
    if (this.#reduction.groupOf(first.action) === this.#reduction.groupOf(second.action)) return null;
    if (conflict(this.#groupOf(first.action), this.#groupOf(second.action))) return null;
    const oneWay = this.#afterBoth(first, second);
    const otherWay = this.#afterBoth(second, first);
    if (oneWay !== null && oneWay === otherWay) return null;
    const both = `${this.#text(first.action)} and ${this.#text(second.action)}`;
    return oneWay === null || otherWay === null
      ? `of ${both} one disables the other, though their groups are not in conflict`
      : `${both} lead to different states in different order, though their groups are not in conflict`;
  }

  /** The fingerprint after both steps; null when the second is not possible after the first. */
  #afterBoth(first: ModelStep<State, Action>, second: ModelStep<State, Action>): string | null {
    const text = this.#model.actionText(second.action);
    const after = stepsFrom(this.#model, first.state).find((step) => this.#model.actionText(step.action) === text);
    if (after === undefined) return null;
    this.#fingerprints.take(after.state);
    return `${this.#fingerprints.high},${this.#fingerprints.low}`;
  }
}
