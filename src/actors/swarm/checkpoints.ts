/** What the chart of a role needs to embed shared checkpoints. Its context has them under `checkpoints`. */
import type { RoleEvent } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { needsTicks, type CheckpointInput } from '../../protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { CheckpointMessage } from '../../protocols/swarm/shared-checkpoints/messages.ts';
import type { Checkpoints } from '../../protocols/swarm/shared-checkpoints/state.ts';

const messageKinds = [
  'CheckpointShareSaved',
  'CheckpointsWanted',
  'CheckpointsOffered',
  'CheckpointShareWanted',
  'CheckpointShareGiven',
  'CheckpointShareGone',
] as const;

/** A role passes these on in every state, so that it also serves its shares while it averages. */
export const checkpointEvents = [
  ...messageKinds,
  'restored',
  'saved',
  'saveFailed',
  'computed',
  'computeFailed',
] as const;

type CheckpointEvent = Extract<RoleEvent<CheckpointMessage>, { type: (typeof checkpointEvents)[number] }>;

const concernsCheckpoints = (event: { readonly type: string }): event is CheckpointEvent =>
  checkpointEvents.some((type) => type === event.type);

/** Converts an event to an input of the checkpoint protocol; null if it is not among `checkpointEvents`. */
export function checkpointInputOf(event: { readonly type: string }): CheckpointInput | null {
  if (!concernsCheckpoints(event)) return null;
  return 'message' in event ? { type: 'message', from: event.from, message: event.message } : event;
}

type Embedding = { readonly context: { readonly checkpoints: Checkpoints } };

/**
 * A parallel region with its guard and delay. The role defines the action `tickCheckpoints`, which gives the input
 * `tick`.
 */
export const checkpointTicks = {
  guards: { checkpointsNeedTicks: ({ context }: Embedding): boolean => needsTicks(context.checkpoints) },
  delays: { checkpointTick: ({ context }: Embedding): number => periodMs(context.checkpoints.options.retryAfter) },
  region: {
    initial: 'idle',
    states: {
      idle: { always: { guard: 'checkpointsNeedTicks', target: 'waiting' } },
      waiting: { after: { checkpointTick: { target: 'idle', actions: 'tickCheckpoints' } } },
    },
  },
} as const;
