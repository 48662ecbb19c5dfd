/**
 * A *trail* records the steps of a path by what they do, with one *mark* for each step. Unlike a list of positions
 * among actions, it stays meaningful when steps are removed, and in another instance of the model.
 */
import { assert } from '../../kernel/assert.ts';
import { Fingerprints } from '../fingerprint.ts';
import type { Model, ModelPath, ModelStep } from '../model.ts';
import { hasOpportunities, opportunitiesOf, type Opportunity } from './opportunities.ts';

export type AnyModel = Model<unknown, unknown>;
export type AnyPath = ModelPath<unknown, unknown>;
export type AnyOpportunity = Opportunity<unknown>;

/** An opportunity that was taken, and the position of the action among its outcomes. */
export type Mark = Omit<AnyOpportunity, 'actions' | 'timer'> & { readonly outcome: number };

export interface Trail {
  readonly firstIndex: number;
  readonly marks: readonly Mark[];
}

export function markOf({ kind, node, from, label, identity }: AnyOpportunity, outcome: number): Mark {
  return { kind, node, from, label, identity, outcome };
}

/** Whether an opportunity has the kind, node, sender and label of a mark, whatever its identity. */
export const isAlike = (mark: Mark, { kind, node, from, label }: AnyOpportunity): boolean =>
  mark.kind === kind && mark.node === node && mark.from === from && mark.label === label;

/** Whether an opportunity is exactly the one that a mark records. */
export const isMarked = (mark: Mark, opportunity: AnyOpportunity): boolean =>
  mark.identity === opportunity.identity && isAlike(mark, opportunity);

/** The state after an action; null if it changes nothing, or leaves the model's bounds. */
export function successorOf(model: AnyModel, state: unknown, action: unknown): unknown {
  const next = model.next(state, action);
  return next !== null && model.within?.(next) !== false ? next : null;
}

/** Whether two actions of a model of actors, which may be different objects, do the same in a state. */
function isSameAction(model: AnyModel, state: unknown, a: unknown, b: unknown): boolean {
  if (model.actionText(a) !== model.actionText(b)) return false;
  const fingerprints = new Fingerprints(model);
  const [first, second] = [a, b].map((action) => {
    const next = model.next(state, action);
    if (next === null) return '';
    fingerprints.take(next);
    return `${fingerprints.low} ${fingerprints.high}`;
  });
  return first === second;
}

function positionOf(model: AnyModel, state: unknown, actions: readonly unknown[], mark: Mark): number {
  if (!hasOpportunities(model)) {
    const positions = [...actions.keys()].filter((index) => String(model.actionText(actions[index])) === mark.identity);
    return positions[mark.outcome] ?? -1;
  }
  const marked = opportunitiesOf(model, state).find((opportunity) => isMarked(mark, opportunity));
  const wanted = marked?.actions()[mark.outcome];
  if (wanted === undefined) return -1;
  return actions.includes(wanted)
    ? actions.indexOf(wanted)
    : actions.findIndex((action) => isSameAction(model, state, action, wanted));
}

/**
 * The path of a trail. A model of actors orders frames by when it first saw them, so only a new instance gives the
 * positions that `orrery run --path` will find.
 */
export function pathOfTrail(model: AnyModel, { firstIndex, marks }: Trail): AnyPath {
  const first = model.init()[firstIndex];
  const steps: ModelStep<unknown, unknown>[] = [];
  let state = first;
  for (const mark of marks) {
    const actions = model.actions(state);
    const actionIndex = positionOf(model, state, actions, mark);
    assert(actionIndex >= 0, () => `${model.name} is not deterministic: step ${steps.length + 1} cannot be repeated`);
    state = model.next(state, actions[actionIndex]);
    steps.push({ action: actions[actionIndex], actionIndex, state });
  }
  return { first, firstIndex, steps };
}

/** The trail of a path through a model of actors. */
export function trailOfPath(model: AnyModel, { first, firstIndex, steps }: AnyPath): Trail {
  const marks = steps.map(({ action }, index) => {
    const state = index === 0 ? first : steps[index - 1]!.state;
    const candidates = opportunitiesOf(model, state).map((opportunity) =>
      markOf(
        opportunity,
        opportunity.actions().findIndex((other) => isSameAction(model, state, other, action)),
      ),
    );
    return candidates.find(({ outcome }) => outcome >= 0)!;
  });
  return { firstIndex, marks };
}

/** An instance serves for this many steps. */
const stepsPerInstanceMax = 10_000;

/** A model of actors keeps every part of a state that it has seen. Replacing it from time to time bounds the memory. */
export class Instances {
  /** The steps that were taken in all instances. Their users count them. */
  steps = 0;
  readonly #build: () => AnyModel;
  #current:
    | { readonly model: AnyModel; readonly firstStates: readonly unknown[]; readonly untilStep: number }
    | undefined;

  constructor(build: () => AnyModel) {
    this.#build = build;
  }

  /** The instance for one path. */
  take(): { readonly model: AnyModel; readonly firstStates: readonly unknown[] } {
    if (this.#current === undefined || this.steps >= this.#current.untilStep) {
      const model = this.#build();
      this.#current = { model, firstStates: model.init(), untilStep: this.steps + stepsPerInstanceMax };
    }
    return this.#current;
  }
}
