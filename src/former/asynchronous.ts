/** The parameter server, with the form of a step that earlier programs pass. */
import * as ending from '../actors/asynchronous/server-ending.ts';
import * as serving from '../actors/asynchronous/serving.ts';
import type { AsynchronousEvent, AsynchronousStep } from '../actors/asynchronous/step.ts';
import { act, type IssuedCommand, type RoleAction } from '../authoring/actors/define.ts';
import { Step as SharedStep } from '../kernel/step.ts';
import type { Micros } from '../kernel/time.ts';

export interface Step<Context> {
  readonly context: Context;
  readonly commands: IssuedCommand[];
  readonly mono: Micros;
}

export function stepOf<Context extends object, Event extends AsynchronousEvent = AsynchronousEvent>(
  take: (step: Step<Context>, event: Event) => void,
): RoleAction<Context, AsynchronousEvent> {
  return act<Context, AsynchronousEvent>(({ context, event }) => {
    const step: Step<Context> = { context: { ...context }, commands: [], mono: event.mono };
    take(step, event as Event);
    return { wholeContext: step.context, commands: step.commands };
  });
}

function withFormerStep<State extends object, Rest extends unknown[], Result>(
  take: (step: AsynchronousStep<State>, ...rest: Rest) => Result,
) {
  return (step: Step<State>, ...rest: Rest): Result => take(new SharedStep(step.context, step, step.commands), ...rest);
}

export const restore = withFormerStep(serving.restore);
export const load = withFormerStep(serving.load);
export const begin = withFormerStep(serving.begin);
export const answerRequest = withFormerStep(serving.answerRequest);
export const takeBack = withFormerStep(serving.takeBack);
export const release = withFormerStep(serving.release);
export const answerQuery = withFormerStep(serving.answerQuery);
export const receive = withFormerStep(serving.receiveResult);
export const sift = withFormerStep(serving.sift);
export const check = withFormerStep(serving.check);
export const discardChecked = withFormerStep(serving.discardChecked);
export const saveEntry = withFormerStep(serving.saveEntry);
export const keepEntry = withFormerStep(serving.keepEntry);
export const applyBuffer = withFormerStep(serving.applyBuffer);
export const holdNext = withFormerStep(serving.holdNext);
export const saveModel = withFormerStep(serving.saveModel);
export const publish = withFormerStep(serving.publish);
export const evaluate = withFormerStep(serving.evaluateModel);
export const report = withFormerStep(serving.report);
export const watch = withFormerStep(serving.watch);
export const noteFailure = withFormerStep(ending.noteFailure);
export const noteDivergence = withFormerStep(ending.noteDivergence);
export const dismiss = withFormerStep(ending.dismiss);
