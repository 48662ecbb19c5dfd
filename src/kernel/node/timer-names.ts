/** The ids of timers: the event that each one gives, and the name that the author of the role wrote. */
import type { ValueMap } from '../codec.ts';
import type { InputEvent } from '../contract.ts';
import { printable } from '../text/plain-words.ts';

type Armed = { readonly id: string; readonly event: string };

/** Whether a timer has a computed name, such as `expire/7`. All such timers of one handler share their event type. */
export const isComputedTimer = ({ id, event }: Armed): boolean => id !== event && event.includes('xstate.after.');

/** The input of an actor whose timer fires. */
export const firingOf = (timer: Armed): InputEvent =>
  isComputedTimer(timer) ? { type: timer.event, timer: timer.id } : { type: timer.event };

/** The id of the timer with a computed name whose firing an input is; otherwise undefined. */
export const computedTimerOf = ({ timer }: ValueMap): string | undefined =>
  typeof timer === 'string' ? timer : undefined;

/**
 * The key of the counter of a timer's generations (`ArmCommand`). All computed names of one handler share a counter, so
 * that no entry remains for a name whose timer has ended.
 */
export const generationKeyOf = (timer: Armed): string => (isComputedTimer(timer) ? `${timer.event}/` : timer.id);

/**
 * `xstate.after.DELAY.CHART.STATE`, or `xstate.after.DELAY.ID` for a state with its own id. A chart without an id is
 * `(machine)`. A computed name may hold dots. All timers of a handler role belong to the state `running`, which
 * its author never wrote, so that state is not named.
 */
const timerId =
  /xstate\.after\.(\d+\.\d+|[\w-]{1,200}\/.{0,2048}?(?=\.[\w-]+\.running)|[^.\n"]{1,200})\.(?:(?:\(machine\)|[\p{L}\w-]+)\.(?=[\p{L}\w]))?(\(machine\)|running(?![\p{L}\w-]|\.[\p{L}\w]))?/gu;

/** `xstate.after.lease.keeper.granted` becomes `timer lease of granted`, anywhere in a text. */
export function withTimerNames(text: string): string {
  return text.replaceAll(timerId, (_, delay: string, root?: string) =>
    root === undefined ? `timer ${delay} of ` : `timer ${delay}`,
  );
}

/** The first line of a finding's message, printable and with the names of timers. */
export const messageLine = (message: string): string => printable(withTimerNames(message.split('\n')[0]!));
