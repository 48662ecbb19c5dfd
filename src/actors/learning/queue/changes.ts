/**
 * How the list of trainings at a steward (see queue.ts) changes: one proposal at a time is verified or signed, saved,
 * and then adopted. So a version is on the disk before any node acts on it.
 */
import type { Callback } from '../../../authoring/actors/roster/step.ts';
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import {
  keyNumberAt,
  keyNumberOf,
  maySignVersion,
  registrarKeyOf,
  versionsPerKey,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { signList, verifyList } from '../../../protocols/learning/queue/acts.ts';
import {
  emptyList,
  findReopened,
  findRolledBack,
  freeName,
  mayHaveRun,
  mergeTrainings,
  trainingsMax,
  type CheckedList,
  type SignedList,
  type TrainingEntry,
} from '../../../protocols/learning/queue/list.ts';
import { listRecord, type SubmittedTraining } from '../../../protocols/learning/queue/supervision.ts';
import { hasTrainingEnded } from '../../../protocols/learning/training-operations.ts';
import { forgetReports } from './attendance.ts';
import { observeOwn, type QueuePart, type QueueStep } from './step.ts';

/**
 * A proposed change of the list. An `offer` is another node's list, and is the only kind that a follower gets. An `update`
 * has no effect unless the training still has the state and the number of `from`. `renew` signs the same list with
 * the registrar's new key.
 */
export type ListProposal =
  | { readonly kind: 'offer'; readonly peer: NodeId; readonly offered: Value }
  | {
      readonly kind: 'add';
      readonly id: string;
      readonly submission: SubmittedTraining;
      readonly takenNames: readonly string[];
    }
  | { readonly kind: 'update'; readonly from: TrainingEntry; readonly changes: Partial<TrainingEntry> }
  | { readonly kind: 'renew' }
  | { readonly kind: 'stop'; readonly id: string; readonly isForced: boolean };

export type ListChange = {
  readonly proposal: ListProposal;
  /** Called when the change has ended, with a `DeclinedProposal` if the change was declined, and otherwise null. */
  readonly callback: Callback;
};

/** Queues a change of the list of trainings. `callback` gets the outcome. */
export function proposeToList(step: QueueStep, proposal: ListProposal, callback: Callback): void {
  step.set({ listChanges: [...step.state.listChanges, { proposal, callback }] });
}

function endChange(step: QueueStep, declined: DeclinedProposal | null): void {
  const [change, ...later] = step.state.listChanges;
  step.set({ listChanges: later });
  step.callBack(change!.callback, declined);
}

function advance(step: QueueStep): void {
  const { list, listChanges, roster } = step.state;
  const proposal = listChanges[0]?.proposal;
  const isUnderWay = ['listVerified', 'saveList', 'listSaved'].some((name) => step.awaits(name));
  if (proposal === undefined || isUnderWay) return;
  if (proposal.kind === 'offer') {
    const keyNumber = keyNumberOf(roster!);
    const signer = { networkKey: registrarKeyOf(roster!), ...(keyNumber > 0 && { keyNumber }) };
    return step.act(verifyList.call({ offered: proposal.offered, ...signer }), ['listVerified', proposal.peer]);
  }
  if (proposal.kind === 'renew') return sign(step, list.version + 1, list.trainings);

  const training = entryAfter(proposal, list);
  if (training !== undefined && training.number <= trainingsMax) {
    return sign(step, list.version + 1, list.trainings.toSpliced(training.number - 1, 1, training));
  }

  const message = `a network runs at most ${trainingsMax} trainings: deploy a new one`;
  endChange(step, training === undefined ? null : { reason: 'tooMany', message });
  // No input follows a proposal without effect, so the other parts need a step of their own to see its end.
  step.isDueElseWake(step.mono + 1);
}

/** The added or changed training; undefined if the proposal changes nothing. */
function entryAfter(
  proposal: Exclude<ListProposal, { kind: 'offer' | 'renew' }>,
  { trainings }: SignedList,
): TrainingEntry | undefined {
  const { id } = proposal.kind === 'update' ? proposal.from : proposal;
  const training = trainings.find((entry) => entry.id === id);
  if (proposal.kind === 'add') {
    if (training !== undefined) return undefined;

    const { submission, takenNames } = proposal;
    const number = trainings.length + 1;
    const name = freeName(submission.name, number, [...takenNames, ...trainings.map((entry) => entry.name)]);
    return { ...submission, number, name, id, state: 'queued', decliners: [], round: null, reason: null, files: [] };
  }

  if (training === undefined || hasTrainingEnded(training)) return undefined;
  if (proposal.kind === 'update') {
    const { from, changes } = proposal;
    return training.state === from.state && training.number === from.number ? { ...training, ...changes } : undefined;
  }

  const isAtOnce = proposal.isForced || !mayHaveRun(training);
  return isAtOnce ? { ...training, state: 'stopped', decliners: [] } : { ...training, state: 'stopping' };
}

/** Whether the steward's list bears the signature of a key that the registrar has replaced since. */
export const hasFormerSigner = ({ state: { list, roster } }: QueueStep): boolean =>
  keyNumberAt(list.version) < keyNumberOf(roster!);

function sign(step: QueueStep, leastVersion: number, trainings: readonly TrainingEntry[]): void {
  assert(step.isRegistrar, 'only the registrar signs the list of trainings');
  const roster = step.state.roster!;
  const version = Math.max(leastVersion, keyNumberOf(roster) * versionsPerKey + 1);
  if (maySignVersion(roster, version)) return step.act(signList.call({ version, trainings }), ['saveList']);

  const message = "the registrar's key has signed its last list of trainings: run orrery node key replace";
  step.warnOnce(message);
  endChange(step, { reason: 'tooMany', message });
  step.isDueElseWake(step.mono + 1);
}

function takeVerifiedList(step: QueueStep, checked: CheckedList, peer: NodeId): void {
  const refuse = (reason: string, message: string): void => {
    step.warnOnce(`refuses the trainings of ${peer}: the list ${message}`);
    endChange(step, { reason, message });
  };
  if ('problem' in checked) return refuse('badList', checked.problem);

  const offered = checked.list;
  const own = step.state.list;
  // The steward may have adopted a roster with a later key while the list was verified.
  if (!maySignVersion(step.state.roster!, offered.version)) {
    return refuse('badList', 'is signed with a key that the registrar has replaced');
  }
  if (hasFormerSigner(step)) {
    // The node's own list may be the work of a thief, so the new one need not continue it.
    const reopened = findReopened(offered.trainings, own.trainings);
    if (reopened === undefined) return saveList(step, offered);
    if (!step.isRegistrar) {
      const advice = `the coordinator ends it with orrery node training stop ${reopened.number} --force`;
      return refuse('badList', `would run training ${reopened.number} (${reopened.name}) again: ${advice}`);
    }
  }

  const lost = findRolledBack(offered.trainings, own.trainings);
  if (offered.version > own.version && lost === undefined) return saveList(step, offered);

  const isOutdated = offered.version < own.version && findRolledBack(own.trainings, offered.trainings) === undefined;
  if (isOutdated || offered.signature === own.signature) return endChange(step, null);

  // The registrar has signed both lists, one before and one after it was restored from a backup.
  if (step.isRegistrar) {
    return sign(step, Math.max(own.version, offered.version) + 1, mergeTrainings(own.trainings, offered.trainings));
  }
  refuse(
    'contradiction',
    lost ? `rolls back training ${lost.number} (${lost.name})` : `contradicts version ${own.version}`,
  );
}

function saveList(step: QueueStep, list: SignedList): void {
  step.store(listRecord, list, ['listSaved', list]);
}

function adoptSavedList(step: QueueStep, failure: string | null, list: SignedList): void {
  if (failure !== null) {
    step.warnOnce(`cannot store version ${list.version} of the list of trainings: ${failure}`);
    return endChange(step, { reason: 'notStored', message: failure });
  }

  const before = step.state.list.trainings;
  step.set({ list });
  const { version, signature } = list;
  step.observe('document-adopted', { node: step.state.config.node, name: 'list of trainings', version, signature });
  for (const { number, id, name, state, reason, files } of list.trainings) {
    if (before[number - 1]?.state === state && before[number - 1]?.id === id) continue;

    if ((before[number - 1]?.id ?? id) !== id) forgetReports(step, number);
    observeOwn(step, 'queue-changed', { number, id, name, state, reason, hasResults: files.length > 0 });
    const line = `training ${number} (${name}): ${state}`;
    if (step.isRegistrar) step.log(reason === null ? 'info' : 'warn', reason === null ? line : `${line}: ${reason}`);
  }
  endChange(step, null);
}

export const listChangesPart: QueuePart = {
  restore: (step, records) => step.set({ list: (records[listRecord] ?? emptyList) as SignedList }),
  callbacks: { listVerified: takeVerifiedList, saveList, listSaved: adoptSavedList },
  advance,
};
