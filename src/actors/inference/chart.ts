/** The chart of both roles of inference: a list of parts that share one state and one alarm. */
import { alarm } from '../../authoring/actors/alarms.ts';
import { roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { joinParts, type AnyPart, type RolePart } from '../../authoring/actors/parts.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { Message, StartInput } from '../../kernel/contract.ts';
import { Step } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import type { InferenceMessage } from '../../protocols/inference/messages.ts';
import type { InferenceObservations } from '../../protocols/inference/observations.ts';

export type InferenceStep<State extends object> = Step<State, InferenceMessage, InferenceObservations>;
export type InferencePart<State extends object, Received extends Message = never> = RolePart<
  InferenceStep<State>,
  Received
>;

export interface Chart<State extends object> {
  readonly id: string;
  readonly parts: readonly AnyPart<InferenceStep<State>>[];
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
  const all = joinParts(parts);
  const types = new Set(['restored', ...all.types]);
  const deadlines = alarm<Context<State>, RoleEvent>(({ dueAt }) => dueAt ?? Infinity);
  const { action } = stepActions((context: Context<State>, event: RoleEvent) => new Step({ ...context }, event));
  /** The parts see only `node`. */
  const actionOfParts = (handler: typeof all.handle) =>
    action((outer, event) => {
      const { node } = outer.state;
      const step: InferenceStep<State> = new Step(copy?.(node) ?? { ...node }, event, outer.commands);
      handler(step, event);
      all.settle(step);
      const dueAt = all.dueAt(step.state);
      outer.set({ node: step.state, dueAt: dueAt === Infinity ? null : dueAt });
    });
  const ending = isDone === undefined ? [] : [{ guard: ({ context }: Given) => isDone(context.node), target: '#done' }];
  return roleSetup<Context<State>, RoleEvent>()
    .extend({
      guards: deadlines.guards,
      delays: deadlines.delays,
      actions: { handle: actionOfParts(all.handle), wake: actionOfParts(all.wake), ...deadlines.actions },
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
            alarm: deadlines.region,
          },
        },
        ...(isDone === undefined ? {} : { done: { id: 'done', type: 'final' as const } }),
      },
    });
}
