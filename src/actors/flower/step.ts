/** What both roles share: their events, their step, and how they report on Python. */
import type { RoleEvent } from '../../authoring/actors/define.ts';
import type { Step } from '../../kernel/step.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { FlowerMessage } from '../../protocols/flower/messages.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';
import type { PythonException, PythonFailure } from '../../protocols/flower/tasks.ts';

export type FlowerEvent = RoleEvent<FlowerMessage>;
export type EventOf<Type extends FlowerEvent['type']> = Extract<FlowerEvent, { type: Type }>;
export type FlowerStep<State extends object> = Step<State, FlowerMessage, FlowerData>;

/** Why live worlds refuse both roles. */
export const whyNotLive = "this role only simulates Flower's runtime: deploy the project with Flower itself";

/** Python sees whole seconds, so that runs which differ only in latencies can share its answers. */
export const floorToSecond = (us: Micros): Micros => us - (us % microsPerSecond);

/** The fields with which an exception is observed. */
export function describeException(exception: PythonException): FlowerData['flower-server-raised'] {
  const { type, message, place, traceback } = exception;
  return { type, error: message, place, traceback };
}

/** Reports that Python could not serve a call, which fails the run. */
export function observeFailure(step: Pick<FlowerStep<object>, 'observe'>, { failure }: PythonFailure): void {
  const { kind, reason, traceback } = failure;
  step.observe(kind === 'unrepeatable' ? 'flower-unrepeatable' : 'flower-python-failed', { reason, traceback });
}
