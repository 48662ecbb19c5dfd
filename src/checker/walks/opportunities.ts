/**
 * An *opportunity* is an event that may happen in a state, such as a delivery or a timer, whose actions are computed
 * only on demand. A random walk takes one of dozens, so it avoids most of the steps of roles that listing all actions
 * would cost.
 */
import type { Model } from '../model.ts';

/** Something that may happen. Its actions are its random outcomes; it has none if it would change nothing. */
export interface Opportunity<Action> {
  /** A `step` is any ordinary event but a message. A `repair` ends a `fault`. */
  readonly kind: 'step' | 'message' | 'timer' | 'call' | 'loss' | 'duplicate' | 'fault' | 'repair';
  /** The place of the node at which it happens, or −1. */
  readonly node: number;
  /** The place of a frame's sender, or −1. */
  readonly from: number;
  /** The kind of message, the timer's handler, the operation. */
  readonly label: string;
  /** What tells it from others with that label, in every instance of the model. */
  readonly identity: string | number;
  /** The shortest and longest delay of a timer and its earliest deadline, if the model has a clock. */
  readonly timer?: { readonly delayUs: number; readonly longestUs: number; readonly dueUs: number } | undefined;
  readonly actions: () => readonly Action[];
}

type Lister<State, Action> = (state: State) => readonly Opportunity<Action>[];
type Actions<State, Action> = Model<State, Action>['actions'] & { readonly opportunities?: Lister<State, Action> };

/** Attaches opportunities to the function `actions`, so that a model which replaces that function loses them too. */
export function withOpportunities<State, Action>(
  actions: Actions<State, Action>,
  opportunities: Lister<State, Action>,
): Actions<State, Action> {
  return Object.assign(actions, { opportunities });
}

export const hasOpportunities = ({ actions }: Model<unknown, unknown>): boolean => 'opportunities' in actions;

/** The model's own opportunities, or else one for each action. Texts that differ only in numbers share a label. */
export function opportunitiesOf<State, Action>(
  model: Model<State, Action>,
  state: State,
): readonly Opportunity<Action>[] {
  const { opportunities }: Actions<State, Action> = model.actions;
  if (opportunities !== undefined) return opportunities(state);
  const byText = Map.groupBy(model.actions(state), (action) => String(model.actionText(action)));
  return Array.from(byText, ([identity, actions]) => {
    const label = identity.replaceAll(/\d+/gu, '');
    return { kind: 'step', node: -1, from: -1, label, identity, actions: () => actions };
  });
}
