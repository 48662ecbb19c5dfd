/** Both roles of inference are lists of parts that share one state, and one timer for all their deadlines. */
import type { StartInput } from '../../kernel/contract.ts';
import type { Dice } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import type { InferenceObservations } from '../../protocols/inference/observations.ts';
import { act, observe, roleSetup, type IssuedCommand, type RoleEvent } from '../define.ts';

/** A step under way. `node` is a shallow copy of the state, whose fields the step replaces. */
export interface Turn<State> {
  readonly node: State;
  readonly commands: IssuedCommand[];
  readonly now: Micros;
  readonly dice: Dice;
}

export interface Part<State> {
  /** Handlers by type of event. Every part that has one is called, in the order of the parts. */
  readonly on?: Readonly<Record<string, (turn: Turn<State>, event: never) => void>>;
  /** Runs at the end of every step. */
  readonly settle?: (turn: Turn<State>) => void;
  /** When the part needs a step; Infinity for never. `wake` or `settle` must move it on. */
  readonly dueAt?: (node: State) => Micros;
  readonly wake?: (turn: Turn<State>) => void;
}

export function note<Kind extends keyof InferenceObservations>(
  turn: Turn<unknown>,
  kind: Kind,
  data: InferenceObservations[Kind],
): void {
  turn.commands.push(observe(kind, data));
}

interface Chart<State> {
  readonly id: string;
  readonly parts: readonly Part<State>[];
  readonly start: (input: StartInput) => State;
  /** The copy that a step changes; a shallow one by default. */
  readonly copy?: (node: State) => State;
  /** The name of the state beside `idle`, by which faults can select nodes. */
  readonly busy: string;
  readonly isBusy: (node: State) => boolean;
  readonly isDone?: (node: State) => boolean;
}

/** `dueAt` is the earliest deadline of the parts, and `alarmAt` is what the timer is set to. */
type Context<State> = { readonly node: State; readonly dueAt: Micros | null; readonly alarmAt: Micros | null };

export function machineOf<State extends object>({ id, parts, start, copy, busy, isBusy, isDone }: Chart<State>) {
  type Given = { readonly context: Context<State> };
  const step = (take: (turn: Turn<State>, part: Part<State>, event: RoleEvent) => void) =>
    act<Context<State>, RoleEvent>(({ context, event }) => {
      const turn = {
        node: copy?.(context.node) ?? { ...context.node },
        commands: [],
        now: event.mono,
        dice: event.dice,
      };
      for (const part of parts) take(turn, part, event);
      for (const part of parts) part.settle?.(turn);
      const dueAt = parts.reduce((earliest, part) => Math.min(earliest, part.dueAt?.(turn.node) ?? Infinity), Infinity);
      return { context: { node: turn.node, dueAt: dueAt === Infinity ? null : dueAt }, commands: turn.commands };
    });
  const types = new Set(['restored', ...parts.flatMap(({ on = {} }) => Object.keys(on))]);
  // Deadlines mostly move later or end, and an early alarm does no harm.
  const needsEarlierAlarm = ({ context }: Given): boolean =>
    (context.dueAt ?? Infinity) < (context.alarmAt ?? Infinity);
  const ending = isDone === undefined ? [] : [{ guard: ({ context }: Given) => isDone(context.node), target: '#done' }];
  return roleSetup<Context<State>, RoleEvent>()
    .extend({
      delays: { alarm: ({ context, event }) => Math.max(1, Math.ceil((context.alarmAt! - event.mono) / 1_000)) },
      actions: {
        handle: step((turn, part, event) => part.on?.[event.type]?.(turn, event as never)),
        wake: step((turn, part) => void ((part.dueAt?.(turn.node) ?? Infinity) <= turn.now && part.wake?.(turn))),
        setAlarm: act(({ context }) => ({ context: { alarmAt: context.dueAt } })),
        clearAlarm: act<Context<State>, RoleEvent>(() => ({ context: { alarmAt: null } })),
      },
    })
    .createMachine({
      id,
      context: ({ input }) => ({ node: start(input), dueAt: null, alarmAt: null }),
      initial: 'running',
      states: {
        running: {
          type: 'parallel',
          on: Object.fromEntries([...types].map((type) => [type, { actions: 'handle' }])),
          states: {
            work: {
              initial: 'idle',
              states: {
                idle: { always: [{ guard: ({ context }) => isBusy(context.node), target: busy }, ...ending] },
                [busy]: { always: { guard: ({ context }) => !isBusy(context.node), target: 'idle' } },
              },
            },
            alarm: {
              initial: 'off',
              states: {
                off: { always: { guard: needsEarlierAlarm, target: 'set', actions: 'setAlarm' } },
                set: {
                  always: { guard: needsEarlierAlarm, target: 'off' },
                  after: { alarm: { target: 'off', actions: ['clearAlarm', 'wake'] } },
                },
              },
            },
          },
        },
        ...(isDone === undefined ? {} : { done: { id: 'done', type: 'final' as const } }),
      },
    });
}
