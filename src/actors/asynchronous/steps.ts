/** What the charts of server and worker share. */
import type { Micros } from '../../kernel/time.ts';
import type { AsynchronousMessage } from '../../protocols/asynchronous/messages.ts';
import { act, type IssuedCommand, type RoleAction, type RoleEvent } from '../define.ts';

export type AsynchronousEvent = RoleEvent<AsynchronousMessage>;
export type EventOf<Type extends AsynchronousEvent['type']> = Extract<AsynchronousEvent, { type: Type }>;

/**
 * A step under way. `context` is a shallow copy of the one before: a step replaces its fields, and changes nothing
 * inside them.
 */
export interface Step<Context> {
  readonly context: Context;
  readonly commands: IssuedCommand[];
  readonly mono: Micros;
}

/** An action for the events of one type, or for any. */
export function stepOf<Context extends object, Event extends AsynchronousEvent = AsynchronousEvent>(
  take: (step: Step<Context>, event: Event) => void,
): RoleAction<Context, AsynchronousEvent> {
  return act<Context, AsynchronousEvent>(({ context, event }) => {
    const step: Step<Context> = { context: { ...context }, commands: [], mono: event.mono };
    take(step, event as Event);
    return { wholeContext: step.context, commands: step.commands };
  });
}
