/**
 * One path through a model, drawn from a seed.
 *
 * Each step is a keyed draw of its own (kernel/draws), so a walk is the same on every machine and a
 * longer one begins with the shorter one. Actions that change nothing or lead outside of the model's
 * bounds are not drawn.
 */
import { assert } from '../kernel/assert.ts';
import { drawUniform, numberedKey, purposes, seedKey } from '../kernel/draws.ts';
import type { Model, ModelPath, ModelStep } from './model.ts';

/** The salt of walks, so that a run of a scenario with the same seed draws other numbers. */
const walkSalt = 0x77616c6b;

/** A walk of at most `stepsMax` steps; it ends earlier where nothing can happen any more. */
export function randomWalk<State, Action>(
  model: Model<State, Action>,
  seed: number,
  stepsMax: number,
): ModelPath<State, Action> {
  const key = seedKey(seed, walkSalt);
  const pick = (step: number, count: number): number =>
    Math.floor(drawUniform(numberedKey(key, step), purposes.selection) * count);
  const firstStates = model.init();
  const within = firstStates.flatMap((state, index) => ((model.within?.(state) ?? true) ? [index] : []));
  assert(within.length > 0, `${model.name} has no initial state within its bounds`);
  const firstIndex = within[pick(0, within.length)]!;
  const first = firstStates[firstIndex] as State;
  const steps: ModelStep<State, Action>[] = [];
  let state: State = first;
  while (steps.length < stepsMax) {
    const possible = stepsFrom(model, state);
    if (possible.length === 0) break;
    const step = possible[pick(steps.length + 1, possible.length)]!;
    steps.push(step);
    state = step.state;
  }
  return { first, firstIndex, steps };
}

/** The actions of a state that have a successor. */
export function stepsFrom<State, Action>(
  model: Model<State, Action>,
  state: State,
): readonly ModelStep<State, Action>[] {
  return model.actions(state).flatMap((action, actionIndex) => {
    const next = model.next(state, action);
    const leadsOn = next !== null && (model.within === undefined || model.within(next));
    return leadsOn ? [{ action, actionIndex, state: next }] : [];
  });
}
