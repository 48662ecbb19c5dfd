/**
 * The events and the step of mixes, clients and the directory.
 *
 * To add a message, such as `MixPing`:
 *
 * 1. Declare it in protocols/mixnet/messages. Any handler may now `step.send(to, { kind: 'MixPing' })`.
 * 2. In the receiver's file, write `function answerPing(step: MixnetStep<Mix>, { from }: EventOf<'MixPing'>)`.
 * 3. In the chart below it, add `answerPing` to `actions`, and `MixPing: { actions: 'answerPing' }` to `on`.
 */
import type { RoleEvent } from '../../authoring/actors/define.ts';
import type { Step } from '../../kernel/step.ts';
import type { MixnetMessage } from '../../protocols/mixnet/messages.ts';
import type { MixnetData } from '../../protocols/mixnet/observations.ts';

export type MixnetEvent = RoleEvent<MixnetMessage>;
export type EventOf<Type extends MixnetEvent['type']> = Extract<MixnetEvent, { type: Type }>;
export type MixnetStep<State extends object> = Step<State, MixnetMessage, MixnetData>;
