/** Replaces the identifiers that xstate generates for timers by the names that the author of the chart wrote. */
import { printable } from './plain-words.ts';

/**
 * `xstate.after.DELAY.CHART.STATE`, or `xstate.after.DELAY.ID` for a state with its own id. A chart without an id is
 * `(machine)`.
 */
const timerId =
  /xstate\.after\.(\d+\.\d+|[^.\n"]{1,200})\.(?:(?:\(machine\)|[\p{L}\w-]+)\.(?=[\p{L}\w]))?(\(machine\))?/gu;

/** `xstate.after.lease.keeper.granted` becomes `timer lease of granted`, anywhere in a text. */
export function withTimerNames(text: string): string {
  return text.replaceAll(timerId, (_, delay: string, root?: string) =>
    root === undefined ? `timer ${delay} of ` : `timer ${delay}`,
  );
}

/** The first line of a finding's message, printable and with the names of timers. */
export const messageLine = (message: string): string => printable(withTimerNames(message.split('\n')[0]!));
