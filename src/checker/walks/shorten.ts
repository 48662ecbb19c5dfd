/**
 * Shortens the trail of a walk: leaves out steps, follows the rest as far as they can still happen, and keeps the
 * result if it decides the property in the same way. Steps that depended on a removed one drop out by themselves.
 */
import type { ModelProperty } from '../model.ts';
import { opportunitiesOf } from './opportunities.ts';
import { isAlike, isMarked, markOf, successorOf, type Instances, type Mark, type Trail } from './trail.ts';

/** Whether a state violates an `always`, or satisfies a property of another kind. */
export const decides = (property: ModelProperty<unknown>, state: unknown): boolean =>
  property.holds(state) !== (property.kind === 'always');

/** Steps that are often needless together. */
const groupings: readonly ((mark: Mark) => string)[] = [
  ({ kind }) => kind,
  ({ node }) => String(node),
  ({ kind, node, label }) => `${kind} ${node} ${label}`,
];

export class Shortening {
  /** The shortest trail so far. */
  trail: Trail;
  readonly #instances: Instances;
  readonly #property: number;
  /** How often a similar step has stood for a marked one. */
  #substitutions = 0;

  /** `property` is a position among the model's properties. */
  constructor(instances: Instances, property: number, trail: Trail) {
    this.#instances = instances;
    this.#property = property;
    this.trail = trail;
  }

  /** Yields after each attempt, and ends when no single step can be left out. */
  *attempts(): Generator<void> {
    for (let before = Infinity; this.trail.marks.length < before;) {
      before = this.trail.marks.length;
      for (const groupOf of groupings) {
        for (const group of new Set(this.trail.marks.map(groupOf))) {
          yield this.#attempt(this.trail.marks.filter((mark) => groupOf(mark) !== group));
        }
      }
      for (let size = Math.ceil(this.trail.marks.length / 2); size >= 1; size = Math.floor(size / 2)) {
        for (let end = this.trail.marks.length; end >= size; end = Math.min(end - size, this.trail.marks.length)) {
          yield this.#attempt(this.trail.marks.toSpliced(end - size, size));
        }
      }
    }
  }

  #attempt(marks: readonly Mark[]): void {
    if (marks.length === this.trail.marks.length) return;
    const substitutions = this.#substitutions;
    let taken = this.#follow(marks, { isLoose: true });
    if (this.#substitutions > substitutions) taken ??= this.#follow(marks, { isLoose: false });
    if (taken !== undefined) this.trail = { ...this.trail, marks: taken };
  }

  /** With `isLoose`, a message stands for one of its kind whose terms or counters have changed. */
  #follow(marks: readonly Mark[], { isLoose }: { readonly isLoose: boolean }): Mark[] | undefined {
    const { model, firstStates } = this.#instances.take();
    const property = model.properties[this.#property]!;
    const taken: Mark[] = [];
    let state = firstStates[this.trail.firstIndex];
    let possible = opportunitiesOf(model, state);
    for (const mark of marks) {
      const exact = possible.find((other) => isMarked(mark, other));
      const opportunity = exact ?? (isLoose ? possible.find((other) => isAlike(mark, other)) : undefined);
      const actions = opportunity?.actions() ?? [];
      if (opportunity === undefined || actions.length === 0) continue;
      const outcome = Math.min(mark.outcome, actions.length - 1);
      const next = successorOf(model, state, actions[outcome]);
      if (next === null) continue;
      this.#instances.steps += 1;
      if (exact === undefined) this.#substitutions += 1;
      state = next;
      taken.push(markOf(opportunity, outcome));
      if (decides(property, state)) return taken;
      possible = opportunitiesOf(model, state);
    }
    return undefined;
  }
}
