/** The functions of the mixnet, with the form of a step that earlier programs pass. */
import * as member from '../actors/mixnet/member.ts';
import * as mixes from '../actors/mixnet/mix.ts';
import type { EventOf, MixnetEvent, MixnetStep } from '../actors/mixnet/step.ts';
import { act, type IssuedCommand, type RoleAction, type RoleDefinition } from '../authoring/actors/define.ts';
import type { Stamp } from '../kernel/contract.ts';
import { Step as SharedStep } from '../kernel/step.ts';

export interface Step<Context> extends Stamp {
  readonly context: Context;
  readonly commands: IssuedCommand[];
}

export function stepOf<Context extends object, Event extends MixnetEvent = MixnetEvent>(
  take: (step: Step<Context>, event: Event) => void,
): RoleAction<Context, MixnetEvent> {
  return act<Context, MixnetEvent>(({ context, event }) => {
    const { at, mono, dice } = event;
    const step: Step<Context> = { context: { ...context }, commands: [], at, mono, dice };
    take(step, event as Event);
    return { wholeContext: step.context, commands: step.commands };
  });
}

function withFormerStep<State extends object, Rest extends unknown[], Result>(
  take: (step: MixnetStep<State>, ...rest: Rest) => Result,
) {
  return (step: Step<State>, ...rest: Rest): Result => take(new SharedStep(step.context, step, step.commands), ...rest);
}

function withSharedStep<Event>(take: (step: Step<mixes.Mix>, event: Event) => void) {
  return (step: MixnetStep<mixes.Mix>, event: Event): void => {
    const commands: IssuedCommand[] = [];
    take({ context: step.state, commands, at: step.at, mono: step.mono, dice: step.dice }, event);
    step.issue(...commands);
  };
}

export function hearDirectory(
  step: Step<member.Member>,
  { from, message }: Pick<EventOf<'MixKeysPublished'>, 'from' | 'message'>,
): void {
  const { at, mono, dice } = step;
  withFormerStep(member.hearDirectory)(step, { type: 'MixKeysPublished', from, message, at, mono, dice });
}

export const mixSteps = {
  restore: withFormerStep(mixes.mixSteps.restore),
  answered: withFormerStep(mixes.mixSteps.answered),
  written: withFormerStep(mixes.mixSteps.written),
};

export const mixWith = ({ restore, answered, written }: typeof mixSteps): RoleDefinition =>
  mixes.mixWith({
    restore: withSharedStep(restore),
    answered: withSharedStep(answered),
    written: withSharedStep(written),
  });

export const ask = withFormerStep(member.ask);
export const turn = withFormerStep(member.turn);
export const keepUp = withFormerStep(member.keepUp);
export const openPacket = withFormerStep(member.openPacket);
export const takeAnswer = withFormerStep(member.takeAnswer);
export const countRefusal = withFormerStep(member.countRefusal);
export const routeTo = withFormerStep(member.routeTo);
export const startProbe = withFormerStep(member.startProbe);
export const settleProbe = withFormerStep(member.settleProbe);
export const sendLoop = withFormerStep(member.sendLoop);
