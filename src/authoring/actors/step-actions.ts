/** Makes the actions of a chart from handlers, which take a step (kernel/step) and an event. */
import type { HostEvent, Message } from '../../kernel/contract.ts';
import type { StepCommand } from '../../kernel/step.ts';
import { act, type IssuedCommand, type RoleAction, type RoleEvent } from './define.ts';

/** The events of one type: `EventOf<'saved'>`, or `EventOf<'MixPacket', MixnetMessage>`. */
export type EventOf<Type extends Messages['kind'] | HostEvent['type'], Messages extends Message = never> = Extract<
  RoleEvent<Messages>,
  { readonly type: Type }
>;

/** A handler declares the events that it takes, and the chart runs it only for those. */
export type StepHandler<RoleStep, Event> = { handle(step: RoleStep, event: Event): void }['handle'];

type Taken<Context> = { readonly state: Context; readonly commands: readonly StepCommand[] };

export interface StepActions<RoleStep, Context extends object, Event extends { type: string }> {
  readonly action: (handler: StepHandler<RoleStep, Event>) => RoleAction<Context, Event>;
  /** One action for each handler, under its name. */
  readonly actions: <Name extends string>(
    handlers: Readonly<Record<Name, StepHandler<RoleStep, Event>>>,
  ) => Record<Name, RoleAction<Context, Event>>;
}

/**
 * Makes the actions of a chart from handlers that take a `Step`. `begin` makes the step of a role, and `settle` runs
 * after each of its handlers. Every role copies its context in its own `begin`, because the engine copies fastest where
 * it meets one shape.
 *
 * @example
 * ```ts
 * type Counter = { starts: number };
 *
 * const { action } = stepActions((counter: Counter, event: RoleEvent) => new Step({ ...counter }, event));
 * export const machine = roleSetup<Counter, RoleEvent>().createMachine({
 *   context: { starts: 0 },
 *   on: { restored: { actions: action((step) => step.set({ starts: step.state.starts + 1 })) } },
 * });
 * ```
 */
export function stepActions<Context extends object, Event extends { type: string }, RoleStep extends Taken<Context>>(
  begin: (context: Context, event: Event) => RoleStep,
  settle?: (step: RoleStep, event: Event, before: Context) => void,
): StepActions<RoleStep, Context, Event> {
  type Action = RoleAction<Context, Event>;
  const action = (handler: StepHandler<RoleStep, Event>): Action =>
    act<Context, Event>(({ context, event }) => {
      const step = begin(context, event);
      handler(step, event);
      settle?.(step, event, context);
      // Hosts also accept timers here, which `Effects` does not promise to the authors of charts.
      const commands = step.commands as readonly IssuedCommand[];
      return step.state === context ? { commands } : { wholeContext: step.state, commands };
    });
  const actions = (handlers: Readonly<Record<string, StepHandler<RoleStep, Event>>>): Record<string, Action> =>
    Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [name, action(handler)]));
  return { action, actions };
}
