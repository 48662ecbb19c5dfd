/** Answers the operations that list, submit and stop trainings. */
import { referToRegistrar } from '../../../authoring/actors/roster/registrar.ts';
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import { memberOrInvitedIdsOf, memberIdsOf, workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { RosterOrderResult } from '../../../authoring/protocols/roster/supervision.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { drawTrainingId } from '../../../protocols/learning/queue/acts.ts';
import { mayHaveRun, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { isAggregator } from '../../../protocols/learning/queue/rules.ts';
import type { Inspection, QueueOrders } from '../../../protocols/learning/queue/supervision.ts';
import {
  hasTrainingEnded,
  type ListedTraining,
  type trainingQueueOperations,
} from '../../../protocols/learning/training-operations.ts';
import { declinesOf, isNodeSilent } from './attendance.ts';
import { whyCatchingUp } from './catching-up.ts';
import { proposeToList } from './changes.ts';
import { reportedResults } from './peer-results.ts';
import { listAwaitedNodes } from './registrar.ts';
import { followsTrainings, type QueuePart, type QueueStep } from './step.ts';

type Input<Name extends keyof typeof trainingQueueOperations> = (typeof trainingQueueOperations)[Name]['input']['Type'];
type Stored = RosterOrderResult<QueueOrders['queue/store']>;

/** An operation that is answered with the training of an id. */
type Call = { readonly call: string; readonly id: string };

/**
 * The nodes of a training that is submitted now: the members, and also the invited nodes while the first training waits
 * for them. In a network without a client, invited nodes always count, because they could not enter otherwise.
 */
function nextNodes({ state }: QueueStep): NodeId[] {
  const [first] = state.list.trainings;
  const countsInvited = first === undefined || !mayHaveRun(first) || workingRoleOf(state.roster!) !== undefined;
  const ids = countsInvited ? memberOrInvitedIdsOf(state.roster!) : memberIdsOf(state.roster!);
  return ids.filter((id) => followsTrainings(id, state.roster!));
}

/** What only the registrar knows of a training: the nodes that it misses, and for whom the rounds wait. */
function describeWaits(step: QueueStep, training: TrainingEntry): Pick<ListedTraining, 'waitsFor' | 'waiting'> {
  const { roster, attendees, turn, config } = step.state;
  if (!step.isRegistrar || hasTrainingEnded(training)) return { waitsFor: [] };
  if (!mayHaveRun(training)) return { waitsFor: turn?.id === training.id ? listAwaitedNodes(step) : [] };

  const excused = new Set([config.node, ...declinesOf(step, training.number).map(({ node }) => node)]);
  const expected = memberIdsOf(roster!).filter((id) => followsTrainings(id, roster!) && !excused.has(id));
  const waitsFor = expected.filter((id) => isNodeSilent(step, id));
  const waits = expected
    .filter((id) => isAggregator(id) && !waitsFor.includes(id) && attendees[id]?.number === training.number)
    .flatMap((id) => attendees[id]!.waiting ?? []);
  return { waitsFor, ...(waits.length > 0 && { waiting: [...new Set(waits)] }) };
}

function describeTraining(step: QueueStep, training: TrainingEntry, inspection: Inspection): ListedTraining {
  const { number, name, state, reason, files } = training;
  const { round } = mayHaveRun(training) && !hasTrainingEnded(training) ? inspection : training;
  // The reason of a removed node still explains how an earlier training ended.
  const declined = declinesOf(step, number)
    .filter(({ node }) => hasTrainingEnded(training) || step.isMember(node))
    .map((decline) => ({ node: decline.node, reason: decline.reason }));
  return { number, name, state, round, reason, files, ...describeWaits(step, training), declined };
}

function listTrainings(step: QueueStep, _: Input<'training.list'>, call: string): void {
  step.order('queue/inspect', null, ['answerList', call]);
}

function answerList(step: QueueStep, inspection: Inspection, call: string): void {
  const trainings = step.state.list.trainings.map((training) => describeTraining(step, training, inspection));
  step.answer(call, { trainings, nodes: nextNodes(step) });
}

function submit(step: QueueStep, input: Input<'training.submit'>, call: string): void {
  if (!step.isRegistrar) return referToRegistrar(step, call, 'trainings');
  // The deployed scenario must become training 1.
  if (step.state.list.trainings.length === 0) {
    return step.declineWith(call, { reason: 'notStored', message: 'training 1 is not stored yet: try again' });
  }
  const catchingUp = whyCatchingUp(step);
  if (catchingUp !== undefined) return step.declineWith(call, catchingUp);
  step.order('queue/store', { ...input, nodes: nextNodes(step) }, ['submissionStored', call]);
}

function drawIdOfSubmission(step: QueueStep, stored: Stored, call: string): void {
  if ('declined' in stored) step.declineWith(call, stored.declined);
  else step.act(drawTrainingId.call({}), ['addSubmission', { ...stored, call }]);
}

function addSubmission(
  step: QueueStep,
  id: string,
  { call, ...stored }: Extract<Stored, { submission: unknown }> & { call: string },
): void {
  proposeToList(step, { kind: 'add', id, ...stored }, ['trainingChanged', { call, id }]);
}

/** Whether the files of a submission may be stored, although the list does not name them yet. */
export const isSubmitting = (step: QueueStep): boolean =>
  step.state.listChanges.length > 0 ||
  ['addDeployed', 'submissionStored', 'addSubmission'].some((name) => step.awaits(name));

function stop(step: QueueStep, { number, force = false }: Input<'training.stop'>, call: string): void {
  if (!step.isRegistrar) return referToRegistrar(step, call, 'trainings');

  const training = step.state.list.trainings[number - 1];
  const hasClient = workingRoleOf(step.state.roster!) === undefined;
  if (training?.state === 'running' && !force && !hasClient && reportedResults(step, training).size === 0) {
    const message = 'only federated rounds can stop after a round: wait for the end, or give up the model with --force';
    return step.declineWith(call, { reason: 'needsForce', message });
  }

  const id = training?.id;
  const message = `${step.state.config.node} knows no training ${number}`;
  if (id === undefined) step.declineWith(call, { reason: 'noSuchTraining', message });
  else proposeToList(step, { kind: 'stop', id, isForced: force }, ['trainingChanged', { call, id }]);
}

function answerChange(step: QueueStep, declined: DeclinedProposal | null, { call, id }: Call): void {
  const training = step.state.list.trainings.find((entry) => entry.id === id);
  if (declined !== null) step.declineWith(call, declined);
  else if (training === undefined) step.decline(call, 'noSuchTraining');
  else step.order('queue/inspect', null, ['answerTraining', { call, training }]);
}

function answerTraining(
  step: QueueStep,
  inspection: Inspection,
  { call, training }: { call: string; training: TrainingEntry },
): void {
  step.answer(call, describeTraining(step, training, inspection));
}

export const operationsPart: QueuePart = {
  operations: { 'training.list': listTrainings, 'training.submit': submit, 'training.stop': stop },
  callbacks: {
    answerList,
    submissionStored: drawIdOfSubmission,
    addSubmission,
    trainingChanged: answerChange,
    answerTraining,
  },
};
