/**
 * Paths: remade from links by taking the actions again, and written as numbers.
 *
 * A path as text is `0/3/1`: which initial state, then the position of each action among those of the
 * state before it. It means the same as long as the model does; nothing else has to be kept.
 */
import { assert } from '../kernel/assert.ts';
import type { Model, ModelPath, ModelStep } from './model.ts';
import { contentsOf } from './state-words.ts';
import type { VisitedStates } from './visited-states.ts';

/** The path along which the state of this number was first reached. */
export function pathTo<State, Action>(
  model: Model<State, Action>,
  visited: VisitedStates,
  number: number,
): ModelPath<State, Action> {
  const actions: number[] = [];
  let at = number;
  for (; visited.parentOf(at) >= 0; at = visited.parentOf(at)) actions.push(visited.actionOf(at));
  const followed = followPath(model, [-1 - visited.parentOf(at), ...actions.toReversed()]);
  assert(!('refused' in followed), () => `${model.name} is not deterministic: ${refusalOf(followed)}`);
  return followed;
}

function refusalOf(followed: ModelPath<unknown, unknown> | { readonly refused: string }): string {
  return 'refused' in followed ? followed.refused : '';
}

/** The path with these numbers, or why there is none. */
export function followPath<State, Action>(
  model: Model<State, Action>,
  numbers: readonly number[],
): ModelPath<State, Action> | { readonly refused: string } {
  const firstStates = model.init();
  const firstIndex = numbers[0] ?? 0;
  if (firstIndex >= firstStates.length) {
    return { refused: `there is no initial state ${firstIndex}: ${model.name} has ${firstStates.length}` };
  }
  const first = firstStates[firstIndex] as State;
  const steps: ModelStep<State, Action>[] = [];
  let state: State = first;
  for (const [place, actionIndex] of numbers.slice(1).entries()) {
    const actions = model.actions(state);
    if (actionIndex >= actions.length) {
      return { refused: `there is no action ${actionIndex} at step ${place + 1}: the state has ${actions.length}` };
    }
    const action = actions[actionIndex]!;
    const next = model.next(state, action);
    if (next === null) return { refused: `"${model.actionText(action)}" changes nothing at step ${place + 1}` };
    steps.push({ action, actionIndex, state: next });
    state = next;
  }
  return { first, firstIndex, steps };
}

/** The state at the end of a path. */
export function lastStateOf<State>(path: ModelPath<State, unknown>): State {
  return path.steps.at(-1)?.state ?? path.first;
}

/** A path as `0/3/1`. */
export function pathText(path: ModelPath<unknown, unknown>): string {
  return [path.firstIndex, ...path.steps.map((step) => step.actionIndex)].join('/');
}

/** The numbers of `0/3/1`, with or without a slash at either end; null when the text is not a path. */
export function pathNumbers(text: string): readonly number[] | null {
  const trimmed = text.replace(/^\/|\/$/gu, '');
  if (trimmed === '') return [];
  const parts = trimmed.split('/');
  return parts.every((part) => /^\d{1,9}$/u.test(part)) ? parts.map(Number) : null;
}

/** A state as named parts: the model's own words, or its fields. */
export function describeState<State>(model: Model<State, unknown>, state: State): Readonly<Record<string, string>> {
  if (model.describe !== undefined) return model.describe(state);
  if (typeof state !== 'object' || state === null || Array.isArray(state)) return { state: contentsOf(state) };
  return Object.fromEntries(Object.entries(state).map(([name, part]) => [name, contentsOf(part)]));
}

/** A part of a state that a step changed; a part that is missing before or after is empty. */
export interface Change {
  readonly part: string;
  readonly before: string;
  readonly after: string;
}

/** What differs between two states, part by part, in the order in which the later one names them. */
export function changesBetween<State>(model: Model<State, unknown>, before: State, after: State): readonly Change[] {
  const old = describeState(model, before);
  const now = describeState(model, after);
  return [...new Set([...Object.keys(now), ...Object.keys(old)])]
    .map((part) => ({ part, before: old[part] ?? '', after: now[part] ?? '' }))
    .filter((change) => change.before !== change.after);
}
