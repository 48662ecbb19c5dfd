/**
 * Builds a large role from a list of *parts*, each of which handles one concern. The parts handle each event in the
 * same step, and share one timer for their deadlines (alarms.ts).
 */
import type { HostEvent, Message } from '../../kernel/contract.ts';
import type { Micros } from '../../kernel/time.ts';
import type { EventOf, StepHandler } from './step-actions.ts';

type AnyStep = { readonly state: object; readonly mono: Micros };
type AnyEvent = { readonly type: string };

/** Handlers by kind of message or type of host event. Each gets the event of its key. */
export type Handlers<RoleStep, Messages extends Message = never> = {
  readonly [Type in Messages['kind'] | HostEvent['type']]?: (step: RoleStep, event: EventOf<Type, Messages>) => void;
};

type AnyHandlers<RoleStep> = Readonly<Record<string, (step: RoleStep, event: never) => void>>;

/** A part of any protocol, as a list of parts holds it. */
export interface AnyPart<RoleStep extends AnyStep, On = AnyHandlers<RoleStep>> {
  readonly on?: On;
  /** Runs at the end of every step, and does what has become possible. */
  readonly settle?: (step: RoleStep) => void;
  /** The `mono` at which the part needs a step; Infinity for never. `wake` or `settle` must move it on. */
  readonly dueAt?: (state: RoleStep['state']) => Micros;
  /** Runs when `dueAt` has come. */
  readonly wake?: (step: RoleStep) => void;
}

/** One concern of a role. `Messages` are those that it receives. */
export type RolePart<RoleStep extends AnyStep, Messages extends Message = never> = AnyPart<
  RoleStep,
  Handlers<RoleStep, Messages>
>;

/** All parts as one. Each function calls the parts in their order. */
export interface JoinedParts<RoleStep extends AnyStep> extends Required<Omit<AnyPart<RoleStep>, 'on'>> {
  /** The types of the events that some part handles. */
  readonly types: readonly string[];
  /** Gives an event to every part that handles its type. */
  readonly handle: (step: RoleStep, event: AnyEvent) => void;
}

export function joinParts<RoleStep extends AnyStep>(parts: readonly AnyPart<RoleStep>[]): JoinedParts<RoleStep> {
  const handlers = new Map<string, readonly StepHandler<RoleStep, AnyEvent>[]>();
  for (const { on = {} } of parts) {
    for (const [type, handler] of Object.entries(on)) handlers.set(type, [...(handlers.get(type) ?? []), handler]);
  }
  return {
    types: [...handlers.keys()],
    handle(step, event) {
      for (const handler of handlers.get(event.type) ?? []) handler(step, event);
    },
    settle(step) {
      for (const part of parts) part.settle?.(step);
    },
    dueAt: (state) => parts.reduce((earliest, part) => Math.min(earliest, part.dueAt?.(state) ?? Infinity), Infinity),
    wake(step) {
      for (const part of parts) {
        const deadline = part.dueAt?.(step.state) ?? Infinity;
        if (deadline <= step.mono) part.wake?.(step);
      }
    },
  };
}
