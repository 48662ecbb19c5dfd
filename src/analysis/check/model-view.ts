/**
 * The end of one path of a model as plain values for a page: its state, the possible actions, and
 * the result of each property.
 */
import type { Model, ModelPath, ModelStep } from '../../checker/model.ts';
import { judgePath, type PathVerdict } from '../../checker/path-verdicts.ts';
import { changesBetween, describeState, followPath, lastStateOf, pathText, type Change } from '../../checker/path.ts';
import { runLine, type CheckedFile } from './check-summary.ts';
import { valuesText, type LoadedModel } from './load-model.ts';

export interface ModelView {
  readonly model: string;
  readonly about: string;
  readonly parameters: string;
  /** `0/3/1` */
  readonly numbers: string;
  /** Each state of the path, with what led there. */
  readonly way: readonly { readonly text: string; readonly numbers: string }[];
  /** The parts of the state, each with its previous value if the last step changed it. */
  readonly parts: readonly { readonly part: string; readonly text: string; readonly before: string | null }[];
  readonly properties: readonly (PathVerdict & { readonly holdsHere: boolean })[];
  readonly actions: readonly PossibleAction[];
  /** A command that shows this path. */
  readonly replay: string;
}

/** An action that the model offers in this state; it may have no successor. */
export interface PossibleAction {
  readonly text: string;
  /** The path with this action; null when it changes nothing or leads outside of the model's bounds. */
  readonly numbers: string | null;
  readonly why: 'leads on' | 'changes nothing' | 'leads outside of the bounds';
  readonly changes: readonly Change[];
  /** Properties of kind `always` that do not hold after it. */
  readonly breaks: readonly string[];
}

/** An initial state of a model, with the path that consists of only that state. */
export interface FirstState {
  readonly numbers: string;
  readonly parts: Readonly<Record<string, string>>;
}

/** The initial states; every path begins with one of them. */
export function firstStatesOf({ model }: LoadedModel): readonly FirstState[] {
  return model.init().map((state, index) => ({ numbers: String(index), parts: describeState(model, state) }));
}

/** The view of the state at the end of a path, or why there is no such path. */
export function viewModel(
  { model, values }: LoadedModel,
  numbers: readonly number[],
  checkedFile: CheckedFile,
): ModelView | { readonly refused: string } {
  const path = followPath(model, numbers);
  if ('refused' in path) return path;
  const state = lastStateOf(path);
  const before = path.steps.length === 0 ? null : (path.steps.at(-2)?.state ?? path.first);
  const changes = before === null ? [] : changesBetween(model, before, state);
  const isThere = (name: string): boolean => changes.some((change) => change.part === name);
  const text = pathText(path);
  return {
    model: model.name,
    about: model.about,
    parameters: valuesText(values),
    numbers: text,
    way: wayOf(model, path),
    parts: [
      ...Object.entries(describeState(model, state)).map(([part, words]) => ({
        part,
        text: words,
        before: isThere(part) ? changes.find((change) => change.part === part)!.before : null,
      })),
      ...changes
        .filter((change) => change.after === '')
        .map(({ part, before: was }) => ({ part, text: '', before: was })),
    ],
    properties: judgePath(model, path).map((verdict, index) => ({
      ...verdict,
      holdsHere: model.properties[index]!.holds(state),
    })),
    actions: model.actions(state).map((action, index) => possibleAction(model, state, action, `${text}/${index}`)),
    replay: runLine(checkedFile, ['--path', text]),
  };
}

function wayOf(model: Model<unknown, unknown>, { firstIndex, steps }: ModelPath<unknown, unknown>): ModelView['way'] {
  const way = [{ text: 'first state', numbers: String(firstIndex) }];
  for (const step of steps) way.push(nextOnWay(model, step, way.at(-1)!.numbers));
  return way;
}

function nextOnWay(
  model: Model<unknown, unknown>,
  { action, actionIndex }: ModelStep<unknown, unknown>,
  before: string,
): ModelView['way'][number] {
  return { text: model.actionText(action), numbers: `${before}/${actionIndex}` };
}

function possibleAction(
  model: Model<unknown, unknown>,
  state: unknown,
  action: unknown,
  numbers: string,
): PossibleAction {
  const text = model.actionText(action);
  const next = model.next(state, action);
  if (next === null) return { text, numbers: null, why: 'changes nothing', changes: [], breaks: [] };
  if (model.within !== undefined && !model.within(next)) {
    return { text, numbers: null, why: 'leads outside of the bounds', changes: [], breaks: [] };
  }
  const broken = model.properties.filter((property) => property.kind === 'always' && !property.holds(next));
  const breaks = broken.map(({ name }) => name);
  return { text, numbers, why: 'leads on', changes: changesBetween(model, state, next), breaks };
}
