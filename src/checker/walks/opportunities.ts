/**
 * An *opportunity* is an event that may happen in a state, such as a delivery or a timer, whose actions are computed
 * only on demand. A random walk takes only one of dozens of opportunities, so it avoids most of the roles' steps that
 * listing all actions would cost.
 */
import type { Model } from '../model.ts';

/** An event that may happen. Its actions are its random outcomes, and it has no action if it would change nothing. */
export interface Opportunity<Action> {
  /** A `step` is any ordinary event but a message. A `repair` ends a `fault`. */
  readonly kind: 'step' | 'message' | 'timer' | 'call' | 'loss' | 'duplicate' | 'fault' | 'repair';
  /** The index of the node at which the event happens, or −1. */
  readonly node: number;
  /** The index of a frame's sender, or −1. */
  readonly from: number;
  /** The kind of the message, the handler of the timer, or the name of the operation. */
  readonly label: string;
  /** Distinguishes opportunities with the same label. It is the same in every instance of the model. */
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
