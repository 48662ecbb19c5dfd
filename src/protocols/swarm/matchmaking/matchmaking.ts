/**
 * Matchmaking: peers that are ready for the same step form a group, without a server. A pure module that a role embeds.
 *
 * All peers share one fixed order, and a request only ever goes to an earlier peer or to the asker itself. So requests
 * cannot form a cycle, and two leaders cannot tie. A leader handles each request when it arrives, also while it has one
 * of its own under way. hivemind (Ryabinin et al., "Moshpit SGD", 2021) orders peers by times that change, and needs
 * time-outs to break cycles.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { decideGroups, hearOffer, hearRequest, releaseRequest } from './leading.ts';
import type { MatchmakingMessage, Profile } from './messages.ts';
import {
  followRedirection,
  takeGroupRefusal,
  joinGroup,
  repeatOrMoveOn,
  beginSearch,
  withdrawRequest,
} from './seeking.ts';
import {
  MatchmakingStep,
  type Matchmaking,
  type MatchmakingCommand,
  type MatchmakingOutcome,
  type MatchmakingSetup,
} from './state.ts';

export type MatchmakingInput =
  /**
   * The peer is ready for `step`. The search ends with exactly one outcome, unless `beginSearch` or `stop` ends it first. A
   * role that knows which peers are present names them as `candidates`; otherwise those of the last step are expected.
   */
  | { readonly type: 'seek'; readonly step: number; readonly profile: Profile; readonly candidates?: readonly NodeId[] }
  | { readonly type: 'stop' }
  /** Pass on messages in every phase of the role: a peer leads others while it computes. */
  | { readonly type: 'message'; readonly from: NodeId; readonly message: MatchmakingMessage }
  /** The time `wakeAt` has come. An early one does nothing. */
  | { readonly type: 'wake' };

export interface MatchmakingResult {
  readonly state: Matchmaking;
  readonly commands: readonly MatchmakingCommand[];
  readonly outcome: MatchmakingOutcome | null;
}

/** Nothing is saved: a peer that restarts begins here. */
export function startMatchmaking({ peers }: MatchmakingSetup): Matchmaking {
  return {
    leader: peers[0]!,
    expected: peers,
    latest: null,
    searches: 0,
    search: null,
    requests: [],
    closeAt: null,
    late: [],
    decisions: 0,
    decision: null,
    offerAt: 0,
  };
}

/** When the module needs the input `wake`, on the clock of `now`; null if it waits for no time. */
export function wakeAt({ search, closeAt }: Matchmaking): Micros | null {
  const repeatAt = search?.repeatAt ?? null;
  return repeatAt === null || closeAt === null ? (repeatAt ?? closeAt) : Math.min(repeatAt, closeAt);
}

function handleMessage(step: MatchmakingStep, from: NodeId, message: MatchmakingMessage): void {
  if (!step.setup.peers.includes(from)) return step.reject('groupPeerUnknown', from);
  if (message.kind === 'GroupOffered') return hearOffer(step, from);
  if (message.kind === 'GroupAsked') return hearRequest(step, from, message);
  if (message.kind === 'GroupWithdrawn') return releaseRequest(step, from, message.ticket);
  const { search } = step.state;
  if (search === null || search.asked !== from || search.ticket !== message.ticket) return;
  if (message.kind === 'GroupPending') step.set({ search: { ...search, repeats: 0 } });
  else if (message.kind === 'GroupRedirected') followRedirection(step, search, message.leader);
  else if (message.kind === 'GroupFormed') joinGroup(step, search, message);
  else takeGroupRefusal(step, search, message);
}

function wake(step: MatchmakingStep): void {
  const { search, closeAt } = step.state;
  if (closeAt !== null && closeAt <= step.mono) decideGroups(step);
  if (search !== null && search.repeatAt !== null && search.repeatAt <= step.mono) repeatOrMoveOn(step, search);
}

/** Handles one input, and then the messages that the peer has sent to itself. `now` is the input's `mono`. */
export function stepMatchmaking(
  setup: MatchmakingSetup,
  state: Matchmaking,
  input: MatchmakingInput,
  now: Micros,
): MatchmakingResult {
  const step = new MatchmakingStep(setup, state, now);
  if (input.type === 'seek') beginSearch(step, input.step, input.profile, input.candidates);
  else if (input.type === 'stop') withdrawRequest(step);
  else if (input.type === 'message') handleMessage(step, input.from, input.message);
  else wake(step);
  // The list grows while it is read.
  for (const message of step.own) handleMessage(step, setup.self, message);
  return { state: step.state, commands: step.commands, outcome: step.outcome };
}
