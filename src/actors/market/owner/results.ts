/** The files of a round at an owner: who gets them, and how the owner makes sure that they would win a dispute. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { logRelease } from '../../../protocols/learning/learner/releases.ts';
import { checkDeliveryTask, type Checked } from '../../../protocols/market/data-leases/delivery.ts';
import { isDisputed, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import { modelFileBytesMax, type ResultWanted } from '../../../protocols/market/home/messages.ts';
import type { RoundResult } from '../../../protocols/market/home/round.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { findResult, giveUpLease, givingResult, givingToAuditor } from './runs.ts';
import { finishWork, postponeWork, tryBeginWork, type LeaseRun, type OwnerState } from './state.ts';

/** The place of the node among the auditors that owe a finding; −1 if it has none. */
const openSeatOf = (lease: DataLease, from: NodeId): number =>
  isDisputed(lease) ? lease.dispute.seats.findIndex(({ node, finding }) => node === from && finding === null) : -1;

/** Gives only the model that the ledger names, and only to the lease's requester and the auditors of its dispute. */
export function giveResult(step: ChainStep, own: Own<OwnerState>, from: NodeId, { lease: id }: ResultWanted): void {
  const lease = own.state.leases[id]?.entry;
  const run = own.state.runs[id];
  if (lease === undefined || run === undefined) return step.reject('notServed', { from });

  const seat = openSeatOf(lease, from);
  const isAuditor = seat >= 0;
  if (!isAuditor && from !== lease.node) return step.reject('notServed', { from });

  // Each asker has a limit of its own, or a requester could use up the answers that the auditors need.
  const work = isAuditor ? givingToAuditor(id, seat) : givingResult(id);
  const result = findResult(run, (lease.delivered ?? lease.confirmed)?.artifact);
  if (result === undefined || lease.status === 'running' || !tryBeginWork(step, own, work)) return;
  postponeWork(step, own, work);

  const { round, model, scores } = result;
  const entry = { what: 'model', lease: id, round, sha256: model.blob, bytes: model.bytes, noise: 'dp-sgd' };
  for (const { kind, data } of logRelease(own.state.options, from, { ...entry, ...(scores && { scores }) })) {
    step.observe(kind, data);
  }

  // Auditors get the terms from the owner, so that its defence needs nothing from the requester.
  const files = { model, artifact: result.artifact, manifests: run.cohort.manifests };
  step.send(from, { kind: 'ResultGiven', lease: id, ...files, ...(isAuditor && { training: run.training }) });
}

/** Runs the auditors' check before a delivery, so that no terms can make an honest round cost stake. */
export function beginCheck(
  step: ChainStep,
  own: Own<OwnerState>,
  lease: DataLease,
  run: LeaseRun,
  result: RoundResult,
): void {
  if (result.model.bytes > modelFileBytesMax) return giveUpLease(step, own, lease.id, 'tooMuchWork');
  if (!tryBeginWork(step, own, lease.id)) return;

  const { model, artifact, hash } = result;
  const asDelivered = { ...lease, delivered: { artifact: hash, model: model.blob } };
  const files = { model, artifact, manifests: run.cohort.manifests };
  step.compute(checkDeliveryTask.name, lease.id, { ...files, lease: asDelivered, training: run.training });
}

/** Notes a passed check without a save: after a restart, the check runs again. */
export function finishCheck(step: ChainStep, own: Own<OwnerState>, id: Digest, run: LeaseRun, checked: Checked): void {
  finishWork(own, id);
  if ('fault' in checked) {
    giveUpLease(step, own, id, 'trainingFailed', `its own files fail the check: ${checked.fault}`);
  } else own.set({ runs: { ...own.state.runs, [id]: { ...run, checked: checked.hash } } });
}

/** Whether the owner could not answer a dispute of the delivered round, and may still give up its pay instead. */
export function hasLostDelivery(
  { runs }: OwnerState,
  { id, status, recourse, dispute, delivered }: DataLease,
): boolean {
  if (status !== 'delivered' || recourse === undefined || dispute !== undefined) return false;

  const run = runs[id];
  return run === undefined || findResult(run, delivered?.artifact) === undefined;
}
