/** Checks a system in a test: every state of it, and what was found. */
import { actorModel, type CheckedAction } from '../../../src/checker/actors/actor-model.ts';
import type { CheckedState } from '../../../src/checker/actors/state-layout.ts';
import type { CheckedSystem } from '../../../src/checker/actors/system.ts';
import { BreadthFirst } from '../../../src/checker/breadth-first.ts';
import { DepthFirst } from '../../../src/checker/depth-first.ts';
import { wholeExploration, type ExplorationOptions } from '../../../src/checker/exploration.ts';
import type { Model, ModelPath } from '../../../src/checker/model.ts';
import { pathTo } from '../../../src/checker/path.ts';

/** More than any test here has; an exploration that would go on for ever ends there. */
const statesMax = 200_000;

export interface Explored {
  readonly model: Model<CheckedState, CheckedAction>;
  readonly unique: number;
  readonly generated: number;
  readonly end: string | null;
  /** Paths to what was found, by property. */
  readonly found: ReadonlyMap<string, ModelPath<CheckedState, CheckedAction>>;
  /** Every state that was visited, in words. */
  readonly states: () => readonly Readonly<Record<string, string>>[];
}

export function exploreModel(
  model: Model<CheckedState, CheckedAction>,
  options: Partial<ExplorationOptions> & { readonly depthFirst?: boolean } = {},
): Explored {
  const { depthFirst = false, ...others } = options;
  const all = { ...wholeExploration, statesMax, ...others };
  const exploration = depthFirst ? new DepthFirst(model, all) : new BreadthFirst(model, all);
  while (!exploration.advance(10_000));
  const { visited, generated, end, found } = exploration;
  return {
    model,
    unique: visited.count,
    generated,
    end,
    found: new Map(found.map(({ property, state }) => [property, pathTo(model, visited, state)])),
    states: () => Array.from({ length: visited.count }, (_, number) => model.describe!(exploration.stateOf(number))),
  };
}

export function exploreSystem(system: CheckedSystem, options: Partial<ExplorationOptions> = {}): Explored {
  return exploreModel({ ...actorModel(system), name: 'test', about: 'A system of a test.' }, options);
}

/** The actions of a path, a line each. */
export function actionsOf({ model, found }: Explored, property: string): readonly string[] {
  return found.get(property)!.steps.map(({ action }) => model.actionText(action));
}
