/** The events and the step of server and worker. */
import type { RoleEvent } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Step } from '../../kernel/step.ts';
import type { AsynchronousMessage } from '../../protocols/asynchronous/messages.ts';
import type { AsynchronousData } from '../../protocols/asynchronous/observations.ts';

export type AsynchronousEvent = RoleEvent<AsynchronousMessage>;
export type EventOf<Type extends AsynchronousEvent['type']> = Extract<AsynchronousEvent, { type: Type }>;
export type AsynchronousStep<State extends object> = Step<
  State,
  AsynchronousMessage,
  AsynchronousData & Record<string, ValueMap>
>;
