/**
 * Evaluates each property along one path.
 *
 * One path neither proves an `always` nor disproves a `sometimes`, and the verdicts say so.
 */
import type { Model, ModelPath, ModelProperty } from './model.ts';
import { stepsFrom } from './random-walk.ts';

export interface PathVerdict {
  readonly property: string;
  readonly kind: ModelProperty<unknown>['kind'];
  /** `fails` for a violation; `met` for what came true; `kept` for an `always` that held; `unmet` otherwise. */
  readonly verdict: 'fails' | 'met' | 'kept' | 'unmet';
  /** Steps from the initial state to where it was decided; null when it was not. */
  readonly step: number | null;
  readonly because: string | null;
}

/** The verdict of each property along the path. */
export function judgePath<State, Action>(
  model: Model<State, Action>,
  path: ModelPath<State, Action>,
): readonly PathVerdict[] {
  const states: readonly State[] = [path.first, ...path.steps.map((step) => step.state)];
  const isOver = stepsFrom(model, states.at(-1) as State).length === 0;
  return model.properties.map((property) => {
    const { name, kind } = property;
    const step = states.findIndex((state) => property.holds(state) === (kind !== 'always'));
    if (kind === 'always') {
      if (step < 0) return { property: name, kind, verdict: 'kept', step: null, because: null };
      const because = property.because?.(states[step] as State) ?? 'it does not hold in this state';
      return { property: name, kind, verdict: 'fails', step, because };
    }
    if (step >= 0) return { property: name, kind, verdict: 'met', step, because: null };
    const isBroken = kind === 'eventually' && isOver;
    const because = isBroken ? 'the path ends here, and it never came true' : null;
    const verdict = isBroken ? 'fails' : 'unmet';
    return { property: name, kind, verdict, step: isBroken ? states.length - 1 : null, because };
  });
}
