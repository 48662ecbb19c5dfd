/**
 * What the registrar (see queue.ts) decides about the current training. A `queued` training is announced, and is then
 * `preparing` while the nodes load it. It is `running` once they are ready, and ends with the result of its committee
 * or its peers.
 */
import { diskRetryUs } from '../../../authoring/actors/roster/changes.ts';
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import { memberOrInvitedIdsOf, roleOf, workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { RosterOrderResult } from '../../../authoring/protocols/roster/supervision.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { abridged } from '../../../kernel/text/plain-words.ts';
import {
  currentTrainingOf,
  mayHaveRun,
  reasonLengthMax,
  type TrainingEntry,
} from '../../../protocols/learning/queue/list.ts';
import { isAggregator, isAmongPeers, learnersIn, whyCannotBegin } from '../../../protocols/learning/queue/rules.ts';
import type { PlayResult, QueueOrders } from '../../../protocols/learning/queue/supervision.ts';
import { declinesOf, silentAt } from './attendance.ts';
import { hasFormerSigner, proposeToList } from './changes.ts';
import { awaitPeers } from './peer-results.ts';
import { followsTrainings, type QueuePart, type QueueStep } from './step.ts';
import { declineTurn, isIndispensable, updateTurn, withinTurn, type TrainingTurn } from './turn.ts';

/** A training begins without a node that needs longer than this to load the training, or to get its owner's answer. */
export const loadingUsMax = 600_000_000;

/** A restored registrar asks its peers this many times for the files of an announced training: for about a minute. */
const downloadsMax = 32;

/** A training fails this long after its last worker has declined. Until then its committee may end it with a model. */
const withoutWorkersUsMax = 30_000_000;

function advance(step: QueueStep): void {
  const { list, listChanges, turn, decideAt } = step.state;
  if (!step.isRegistrar || listChanges.length > 0 || !step.isDueElseWake(decideAt)) return;

  if (list.trainings.length === 0) {
    if (!step.awaits('addDeployed')) step.order('queue/store-deployed', null, ['addDeployed']);
    return;
  }
  if (hasFormerSigner(step)) return proposeToList(step, { kind: 'renew' }, ['decisionEnded']);

  const training = currentTrainingOf(list);
  if (training !== undefined && turn?.id === training.id) decide(step, training, turn);
}

function decide(
  step: QueueStep,
  training: TrainingEntry,
  { phase, refusal, end, failedDownloads }: TrainingTurn,
): void {
  const { state } = training;
  // The registrar's own refusal fails only a training that has not begun. Failing a running training would make all
  // nodes empty their records, although the refusing node may yet be repaired.
  if (refusal !== null && isIndispensable(step, training)) return fail(step, refusal);

  if (state === 'queued' && phase === 'entered') {
    updateTurn(step, { phase: 'loading' });
    step.order('queue/summarize', { training }, withinTurn(step, 'announce'));
  } else if (state === 'preparing' && phase === 'entered' && failedDownloads >= downloadsMax) {
    fail(step, 'the registrar has lost its files, and no peer has sent them: submit it again');
  } else if (state === 'preparing' && (phase === 'loaded' || refusal !== null)) {
    beginIfReady(step);
  } else if (mayHaveRun(training) && isAmongPeers(step.state.roster!)) {
    endIfPeersAreDone(step, training);
  } else if (state === 'stopping' && phase === 'playing') {
    updateTurn(step, { phase: 'stopping' });
    step.order('queue/stop', null);
  } else if (end !== null && 'files' in end) {
    // Until the end is signed, the committee can report it again after a kill.
    endWith(step, end);
  } else if (state === 'running' && workingRoleOf(step.state.roster!) === undefined) {
    followDeclines(step, training);
  }
}

/** Lists the nodes that decline a running training, so that its committee does not wait for them. */
function followDeclines(step: QueueStep, training: TrainingEntry): void {
  const { roster, turn } = step.state;
  const decliners = declinesOf(step, training.number).map(({ node }) => node);
  if (decliners.join() !== training.decliners.join()) return updateCurrent(step, { decliners });

  const workers = memberOrInvitedIdsOf(roster!).filter((id) => roleOf({ id }) === 'worker');
  const haveAllDeclined = workers.length > 0 && workers.every((worker) => decliners.includes(worker));
  const endAt = haveAllDeclined ? (turn!.endAt ?? step.mono + withoutWorkersUsMax) : null;
  if (endAt !== (turn!.endAt ?? null)) updateTurn(step, { endAt });
  if (endAt !== null && step.isDueElseWake(endAt)) fail(step, 'every worker has declined it');
}

function endIfPeersAreDone(step: QueueStep, training: TrainingEntry): void {
  const end = awaitPeers(step, training);
  if (end === undefined) return;

  if (end.result === undefined) fail(step, 'every peer has left it without the last model');
  else endWith(step, end.result);
}

function endWith(step: QueueStep, { how, round, reason, files }: PlayResult): void {
  updateCurrent(step, { state: how, round, reason: reason && abridged(reason, reasonLengthMax), files, decliners: [] });
}

function updateCurrent(step: QueueStep, changes: Partial<TrainingEntry>): void {
  proposeToList(step, { kind: 'update', from: currentTrainingOf(step.state.list)!, changes }, ['decisionEnded']);
}

function pauseIfDeclined(step: QueueStep, declined: DeclinedProposal | null): void {
  if (declined !== null) step.set({ decideAt: step.mono + diskRetryUs });
}

function fail(step: QueueStep, reason: string): void {
  updateCurrent(step, { state: 'failed', reason: abridged(reason, reasonLengthMax) });
}

function addDeployed(
  step: QueueStep,
  { id, ...submission }: RosterOrderResult<QueueOrders['queue/store-deployed']>,
): void {
  if (step.state.list.trainings.length > 0) return;
  proposeToList(step, { kind: 'add', id, submission, takenNames: [] }, ['decisionEnded']);
}

/** Lets the nodes load the training. */
function announce(step: QueueStep, result: RosterOrderResult<QueueOrders['queue/summarize']>): void {
  updateTurn(step, { phase: 'entered' });
  // A restored registrar may have learned in the meantime that it has announced the training before.
  if (currentTrainingOf(step.state.list)!.state !== 'queued') return;

  if ('refusal' in result) declineTurn(step, result.refusal);
  else updateCurrent(step, { state: 'preparing', summary: result.summary });
}

/** The nodes that keep the loaded training from beginning. The registrar takes a step when one of them falls silent. */
export function listAwaitedNodes(step: QueueStep): NodeId[] {
  const { roster, attendees } = step.state;
  const { number, nodes, loadedAt } = step.state.turn!;
  const decliners = new Set(declinesOf(step, number).map(({ node }) => node));
  const unheardNodes = memberOrInvitedIdsOf(roster!)
    .filter((node) => nodes.includes(node) && followsTrainings(node, roster!))
    .filter((node) => attendees[node]?.number !== number && !decliners.has(node));

  // Invited sites join hours apart, so the first training waits for every site that is not removed.
  if (number === 1) return unheardNodes;

  // An aggregator that misses the beginning may not vote until the other aggregators vouch for it, so a majority must
  // be there. Without a client, a majority of the learners must be there, because a few learners would spend their
  // budgets alone.
  const committee =
    workingRoleOf(roster!) !== undefined
      ? learnersIn(roster!).filter((node) => nodes.includes(node) && !decliners.has(node))
      : nodes.filter(isAggregator);
  const willingMembers = memberOrInvitedIdsOf(roster!).filter(
    (node) => committee.includes(node) && !decliners.has(node),
  );
  const readyMembers = willingMembers.filter((node) => !unheardNodes.includes(node));
  const awaitsMajority = 2 * readyMembers.length <= committee.length && 2 * willingMembers.length > committee.length;
  const isOverdue = (node: NodeId): boolean =>
    step.isDueElseWake(Math.min(silentAt(step, node), loadedAt + loadingUsMax));
  return unheardNodes.filter((node) => (awaitsMajority && committee.includes(node)) || !isOverdue(node));
}

/**
 * The nodes that a beginning training must not wait for: the nodes that have declined, and in a network without a
 * client (queue.ts) also the nodes that are silent, removed or yet to join.
 */
function listUncounted(
  { state: { roster, attendees, turn } }: QueueStep,
  decliners: readonly NodeId[],
): readonly NodeId[] {
  if (workingRoleOf(roster!) === undefined) return decliners;

  const isReady = (node: NodeId): boolean =>
    memberOrInvitedIdsOf(roster!).includes(node) && attendees[node]?.number === turn!.number;
  return turn!.nodes.filter((node) => followsTrainings(node, roster!) && (decliners.includes(node) || !isReady(node)));
}

function beginIfReady(step: QueueStep): void {
  if (listAwaitedNodes(step).length > 0) return;

  const { number, nodes } = step.state.turn!;
  const decliners = declinesOf(step, number).map(({ node }) => node);
  // The highest limit counts, so that no single peer can make the training fail.
  const limits = Object.values(step.state.attendees).flatMap((attendee) =>
    attendee.number === number ? (attendee.absentMax ?? []) : [],
  );
  const absentMax = limits.length === 0 ? Infinity : Math.max(...limits);
  const failure = whyCannotBegin(nodes, decliners, step.state.roster!, absentMax);
  if (failure === undefined) updateCurrent(step, { state: 'running', decliners: listUncounted(step, decliners) });
  else fail(step, failure);
}

export const decisionsPart: QueuePart = {
  callbacks: { addDeployed, announce, decisionEnded: pauseIfDeclined },
  advance,
};
