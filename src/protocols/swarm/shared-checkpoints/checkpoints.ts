/**
 * Shared checkpoints as a pure function of state and input, which a role embeds.
 *
 * Peers that hold the same state each compute the same shares and manifest (information dispersal: M. Rabin, JACM 1989,
 * with the fingerprints of H. Krawczyk, PODC 1993), so each saves its own share and sends only an announcement.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { HostEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { beginFetch, finishJoin, hearOffers, hearShare, tickFetch } from './fetching.ts';
import {
  finishCut,
  finishSave,
  giveShare,
  hearSaved,
  keepState,
  lendShares,
  recordPrefix,
  restoreShares,
  tickHolder,
} from './holding.ts';
import type { CheckpointMessage } from './messages.ts';
import type { CheckpointOptions } from './options.ts';
import { without, type Checkpoints, CheckpointStep, type CheckpointResult } from './state.ts';
import { cutTask, joinTask, type Cut, type Joined } from './tasks.ts';

export type CheckpointInput =
  /** After each step. All of `holders` must give the same values. */
  | { readonly type: 'keep'; readonly step: number; readonly state: Value; readonly holders: readonly NodeId[] }
  /** Takes the newest checkpoint from `stepMin` on. It ends with `fetched`, in this step or a later one. */
  | { readonly type: 'fetch'; readonly stepMin: number }
  /** Every `retryAfter`, while `needsTicks`. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: CheckpointMessage }
  /** Events that concern other records and tasks change nothing. */
  | Extract<HostEvent, { type: 'restored' | 'saved' | 'saveFailed' | 'computed' | 'computeFailed' }>;

export function startCheckpoints(self: NodeId, peers: readonly NodeId[], options: CheckpointOptions): Checkpoints {
  return {
    self,
    peers: without(peers, self),
    options,
    held: [],
    lent: [],
    early: {},
    cuts: [],
    last: null,
    served: {},
    request: 0,
    search: null,
    wasDamaged: false,
  };
}

/** Whether anything is under way that needs the periodic timer. */
export const needsTicks = ({ search, lent, served, held }: Checkpoints): boolean =>
  search !== null ||
  lent.length > 0 ||
  Object.keys(served).length > 0 ||
  held.some(({ isSaved, ticksLeft }) => isSaved && ticksLeft > 0);

function handleMessage(step: CheckpointStep, from: NodeId, message: CheckpointMessage): void {
  if (!step.state.peers.includes(from)) {
    return step.reject('notAPeer', { words: `${from} sent a ${message.kind}, and is not a peer` });
  }
  switch (message.kind) {
    case 'CheckpointShareSaved':
      return hearSaved(step, from, message);
    case 'CheckpointsWanted':
      return step.send(from, { kind: 'CheckpointsOffered', request: message.request, offers: lendShares(step) });
    case 'CheckpointsOffered':
      return hearOffers(step, from, message);
    case 'CheckpointShareWanted':
      return giveShare(step, from, message.id);
    case 'CheckpointShareGiven':
      return hearShare(step, from, message.id, message);
    case 'CheckpointShareGone':
      return hearShare(step, from, message.id, null);
  }
}

function handleInput(step: CheckpointStep, input: CheckpointInput): void {
  switch (input.type) {
    case 'keep':
      return keepState(step, input);
    case 'fetch':
      return beginFetch(step, input.stepMin);
    case 'message':
      return handleMessage(step, input.from, input.message);
    case 'restored':
      return restoreShares(step, input.records, input.damaged);
    case 'tick':
      tickHolder(step);
      return tickFetch(step);
    case 'saved':
    case 'saveFailed':
      if (input.key === recordPrefix + input.ticket) {
        finishSave(step, input.ticket, input.type === 'saved' ? null : input.reason);
      }
      return;
    case 'computed':
    case 'computeFailed':
      if (input.task === cutTask.name) {
        finishCut(step, input.type === 'computed' ? (input.result as Cut) : input.reason);
      }
      if (input.task === joinTask.name) {
        finishJoin(step, input.type === 'computed' ? (input.result as Joined) : input.reason);
      }
  }
}

/** Handles one input. Shared checkpoints count ticks, so the step needs no clock. */
export function stepCheckpoints(state: Checkpoints, input: CheckpointInput): CheckpointResult {
  const step = new CheckpointStep(state, {});
  handleInput(step, input);
  return { state: step.state, commands: step.commands, fetched: step.fetched };
}
