/**
 * The ways in which a role gets a step at a later time.
 *
 * - Again and again: the region `repeating`, or `repeatingWhile`.
 * - At the earliest of the deadlines in its state: `alarm`.
 * - When a handler says so: `step.arm(timerId(…), delayUs)`.
 */
import type { Stamp } from '../../kernel/contract.ts';
import type { Micros } from '../../kernel/time.ts';
import { act, type GuardArguments } from './define.ts';

/**
 * The id and event type of a timer that handlers arm, in the state `running` of a chart. It is the one that xstate
 * gives to an `after`, so coverage, mutation and drawings know it as a timer.
 */
export const timerId = (chart: string, timer: string): string => `xstate.after.${timer}.${chart}.running`;

/**
 * Whether an alarm has to be set again for a deadline. An alarm that rings too early does no harm, and is left alone.
 */
export const isBeforeAlarm = (deadline: Micros, alarmAt: Micros | null): boolean => deadline < (alarmAt ?? Infinity);

/** The delay of a chart's timer that fires at `deadline` or just after it, and never within the same instant. */
export const delayUntilMs = (deadline: Micros, mono: Micros): number =>
  Math.max(1, Math.ceil((deadline - mono) / 1_000));

const after = <Delay extends string, const Transition>(delay: Delay, transition: Transition) => ({
  after: { [delay]: transition } as Record<Delay, Transition>,
});

/** A region of a chart that runs an action after each delay. */
export function repeating<const Delay extends string, const Action extends string>(delay: Delay, action: Action) {
  return {
    initial: 'waiting',
    states: { waiting: after(delay, { target: 'waiting', reenter: true, actions: action }) },
  };
}

/** Like `repeating`, but a delay begins only once the guard holds. */
export function repeatingWhile<const Guard extends string, const Delay extends string, const Action extends string>(
  guard: Guard,
  delay: Delay,
  action: Action,
) {
  return {
    initial: 'idle',
    states: {
      idle: { always: { guard, target: 'waiting' } },
      waiting: after(delay, { target: 'idle', actions: action }),
    },
  };
}

/** `alarmAt` is the `mono` for which the alarm is set; null while it is off. */
type WithAlarm = { readonly alarmAt: Micros | null };

/**
 * One timer for all deadlines of a role. `dueAt` gives the earliest, or Infinity. The chart takes the region with its
 * guards, delays and actions, and adds the action `wake`, which also runs for a deadline that has moved or ended.
 */
export function alarm<Context extends WithAlarm, Event extends Stamp & { type: string }>(
  dueAt: (context: Context) => Micros,
) {
  type Given = GuardArguments<Context, Event>;
  return {
    guards: { needsEarlierAlarm: ({ context }: Given): boolean => isBeforeAlarm(dueAt(context), context.alarmAt) },
    delays: { alarm: ({ context, event }: Given): number => delayUntilMs(context.alarmAt!, event.mono) },
    actions: {
      setAlarm: act<Context, Event>(({ context }) => ({ wholeContext: { ...context, alarmAt: dueAt(context) } })),
      clearAlarm: act<Context, Event>(({ context }) => ({ wholeContext: { ...context, alarmAt: null } })),
    },
    region: {
      initial: 'off',
      states: {
        off: { always: { guard: 'needsEarlierAlarm', target: 'set', actions: 'setAlarm' } },
        set: {
          always: { guard: 'needsEarlierAlarm', target: 'off' },
          after: { alarm: { target: 'off', actions: ['clearAlarm', 'wake'] } },
        },
      },
    },
  } as const;
}
