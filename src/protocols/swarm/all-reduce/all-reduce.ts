/**
 * All-reduce as a pure module that a role embeds. docs/systems/swarm/README.md describes the protocol.
 *
 * The role passes each input to `stepAllReduce`, issues the commands, and gives it `wake` at the time that
 * `allReduceWakeUs` names. Every beginning ends in one outcome, unless the role abandons it. The role goes on passing
 * inputs afterwards, because slower members may still ask for something.
 */
import { assert } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { blobBytesIn } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { membersMax, partBytesMax, type AllReduceMessage } from './messages.ts';
import type { AllReduceSettings } from './options.ts';
import { advanceSession, finishJob, cutVector, refuseGroup, sessionOf } from './phases.ts';
import { receiveInGroup } from './receiving.ts';
import {
  AllReduceStep,
  type AllReduceCommand,
  type AllReduceOutcome,
  type Beginning,
  type Session,
} from './session.ts';

export type AllReduceInput =
  | ({ readonly type: 'begin' } & Beginning)
  | { readonly type: 'abandon' }
  | { readonly type: 'wake' }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: AllReduceMessage }
  | { readonly type: 'computed'; readonly key: string; readonly result: Value }
  | { readonly type: 'computeFailed'; readonly key: string; readonly reason: string };

export type AllReduceContext = {
  readonly self: NodeId;
  readonly settings: AllReduceSettings;
  readonly nowUs: Micros;
  /** How long the role has held that clock during this group, to extend its deadlines. */
  readonly extendedUs?: Micros;
};

/** `serial` counts the groups that had begun when it came. */
type EarlyMessage = { readonly from: NodeId; readonly message: AllReduceMessage; readonly serial: number };

export type AllReduceState = {
  /** The latest groups, newest first. All but the first have ended. */
  readonly sessions: readonly Session[];
  readonly early: readonly EarlyMessage[];
  /** For how many more groups this member keeps its part out of the ring. */
  readonly wary: number;
};

export type AllReduceResult = {
  readonly state: AllReduceState;
  readonly commands: readonly AllReduceCommand[];
  readonly outcome: AllReduceOutcome | null;
};

export const idleAllReduce: AllReduceState = { sessions: [], early: [], wary: 0 };

const sessionsMax = 3;
const taskFailuresMax = 3;
/** Groups that run as a butterfly after a cross-check has failed. */
export const waryGroups: number = 16;
/** An honest sender's early messages are a lap of the ring and a few requests, with no more than two vectors. */
export const earlyMax = {
  ofSender: 2 * membersMax,
  vectorsOfSender: 2,
  inAll: 8 * membersMax,
  vectorsInAll: 16,
} as const;

/** Whether a `computed` or `computeFailed` belongs to this module. */
export const isAllReduceKey = (key: string): boolean => key.startsWith('all-reduce/');

/** When the module needs its next `wake`, on the clock of `nowUs`; null if it needs none. */
export function allReduceWakeUs({ sessions: [session] }: AllReduceState): Micros | null {
  if (session === undefined || session.phase === 'ended') return null;
  const times = [
    session.dueUs,
    session.ring.dueUs,
    ...session.parts.map(({ collection }) => collection?.dueUs ?? null),
  ];
  const earliest = Math.min(...times.map((time) => time ?? Infinity));
  return earliest === Infinity ? null : earliest;
}

/** Handles one input. A `begin` abandons the group that is under way. */
export function stepAllReduce(
  state: AllReduceState,
  input: AllReduceInput,
  context: AllReduceContext,
): AllReduceResult {
  switch (input.type) {
    case 'begin':
      return begin(withGroupsEnded(state), input, context);
    case 'abandon':
      return resultWithoutEffects(withGroupsEnded(state));
    case 'wake':
      return stepSession(state, 0, context, () => undefined);
    case 'message':
      return deliver(state, input.from, input.message, context);
    default:
      return takeTaskResult(state, input, context);
  }
}

const resultWithoutEffects = (state: AllReduceState): AllReduceResult => ({ state, commands: [], outcome: null });

const withGroupsEnded = (state: AllReduceState): AllReduceState => ({
  ...state,
  sessions: state.sessions.map((session) => (session.phase === 'ended' ? session : { ...session, phase: 'ended' })),
});

/** Runs `act` on a copy of the session at that index, if there is one, and then does all that has become due. */
function stepSession(
  state: AllReduceState,
  index: number,
  context: AllReduceContext,
  act: (step: AllReduceStep) => void,
): AllReduceResult {
  const before = state.sessions[index];
  if (before === undefined) return resultWithoutEffects(state);
  const step = new AllReduceStep({ ...before }, context);
  act(step);
  advanceSession(step);
  const wary = step.state.corrupt.length > before.corrupt.length ? waryGroups : state.wary;
  const sessions = state.sessions.with(index, step.state);
  return { state: { ...state, sessions, wary }, commands: step.commands, outcome: step.outcome };
}

function begin(state: AllReduceState, input: Beginning, context: AllReduceContext): AllReduceResult {
  const { group, members, vector, weight, residual, seed, secret } = input;
  assert(
    members.some(({ node }) => node === context.self),
    `${context.self} is no member of the group that it begins`,
  );
  const serial = (state.sessions[0]?.serial ?? 0) + 1;
  const session = sessionOf(
    { group, members, vector, weight, residual, seed, secret },
    serial,
    state.wary > 0,
    context,
  );
  const sessions = [session, ...state.sessions].slice(0, sessionsMax);
  const early = state.early.filter((kept) => kept.serial >= serial - 2);
  return stepSession({ sessions, early, wary: Math.max(0, state.wary - 1) }, 0, context, cutVector);
}

/** Gives a message to its session. If this member is not ready for that group yet, it keeps the message for later. */
function deliver(
  state: AllReduceState,
  from: NodeId,
  message: AllReduceMessage,
  context: AllReduceContext,
): AllReduceResult {
  const index = state.sessions.findIndex(({ beginning }) => beginning.group === message.group);
  const isReady = index >= 0 && state.sessions[index]!.phase !== 'cutting';
  if (isReady) return stepSession(state, index, context, (step) => receiveInGroup(step, from, message));
  const early = [...state.early, { from, message, serial: state.sessions[0]?.serial ?? 0 }];
  const commands: AllReduceCommand[] = [];
  for (let excess = oldestExcess(early, from, context); excess >= 0; excess = oldestExcess(early, from, context)) {
    const dropped = early.splice(excess, 1)[0]!;
    const data = { group: dropped.message.group, from: dropped.from };
    commands.push({ type: 'reject', reason: 'tooManyEarlyParts', data });
  }
  return { state: { ...state, early }, commands, outcome: null };
}

/**
 * The index of the early message to drop, or −1. Past a sender's limit or the limit of all senders, that is the oldest
 * message of the sender with the largest total.
 */
function oldestExcess(early: readonly EarlyMessage[], from: NodeId, { settings }: AllReduceContext): number {
  const vectorBytes = partBytesMax(settings.length + 2 * membersMax);
  const limits = [
    { sizeOf: () => 1, ofSender: earlyMax.ofSender, inAll: earlyMax.inAll },
    {
      sizeOf: blobBytesIn,
      ofSender: earlyMax.vectorsOfSender * vectorBytes,
      inAll: earlyMax.vectorsInAll * vectorBytes,
    },
  ];
  for (const { sizeOf, ofSender, inAll } of limits) {
    const held = new Map<NodeId, number>();
    for (const kept of early) held.set(kept.from, (held.get(kept.from) ?? 0) + sizeOf(kept.message));
    const sizes = [...held.values()];
    if ((held.get(from) ?? 0) <= ofSender && sizes.reduce((sum, size) => sum + size, 0) <= inAll) continue;
    const most = Math.max(...sizes);
    return early.findIndex((kept) => held.get(kept.from) === most && sizeOf(kept.message) > 0);
  }
  return -1;
}

function takeTaskResult(
  state: AllReduceState,
  input: Extract<AllReduceInput, { key: string }>,
  context: AllReduceContext,
): AllReduceResult {
  const index = state.sessions.findIndex(({ jobs }) => jobs.some(({ command }) => command.key === input.key));
  let { early } = state;
  const result = stepSession(state, index, context, (step) => {
    const session = step.state;
    const job = session.jobs.find(({ command }) => command.key === input.key)!;
    step.set({ jobs: session.jobs.filter((other) => other !== job) });
    if (session.phase === 'ended' && job.purpose.what !== 'sketch') return;
    if (input.type === 'computed') {
      finishJob(step, job.purpose, input.result);
      if (job.purpose.what !== 'cut') return;
      for (const { from, message } of early) {
        if (message.group === session.beginning.group) receiveInGroup(step, from, message);
      }
      early = early.filter(({ message }) => message.group !== session.beginning.group);
    } else if (input.reason === deviceFailed && job.failures < taskFailuresMax) {
      step.set({ jobs: [...session.jobs, { ...job, failures: job.failures + 1 }] });
      step.issue(job.command);
    } else if (session.phase !== 'ended') refuseGroup(step, `${job.command.task} failed: ${input.reason}`);
  });
  return { ...result, state: { ...result.state, early } };
}
