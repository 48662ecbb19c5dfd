/** An owner follows each lease by its proofs, and hands the work of its status to requests.ts or rounds.ts. */
import { omitKey } from '../../../kernel/collections/maps.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { checkDeliveryTask, type Checked } from '../../../protocols/market/data-leases/delivery.ts';
import { isOpen, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import {
  checkCommonModelTask,
  planLeaseTask,
  type CommonStart,
  type Plan,
} from '../../../protocols/market/home/planning.ts';
import { parseTaskFailure } from '../../../protocols/market/home/reasons.ts';
import type { RoundResult } from '../../../protocols/market/home/round.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { storeCommonModel } from './joint.ts';
import { prepareLeaseAcceptance } from './requests.ts';
import { finishCheck, hasLostDelivery } from './results.ts';
import { runRound, storeResult, refundInterruptedRound } from './rounds.ts';
import { forgetLease, giveUpLease, provedLease, storeRun } from './runs.ts';
import { idsOf, postponeWork, type DueCall, type OwnerState } from './state.ts';

/** Ended leases whose last models a requester can still fetch. */
const endedLeasesMax = 4;

function forgetOldLeases(own: Own<OwnerState>): void {
  // The deadline of an ended lease is the height of its end.
  const newestFirst = idsOf(own.state.leases)
    .map((id) => provedLease(own.state, id).entry)
    .filter(({ status }) => !isOpen(status))
    .sort((a, b) => b.deadline - a.deadline);

  for (const { id } of newestFirst.slice(endedLeasesMax)) forgetLease(own, id);
}

function cleanUpLease(step: ChainStep, own: Own<OwnerState>, lease: DataLease): void {
  refundInterruptedRound(step, own, lease);

  // The lease's charges may have used up a budget, so the vault is surveyed again.
  if (lease.id in own.state.runs) own.set({ survey: null });

  const hasModel = lease.delivered !== null || lease.confirmed !== null;
  if (hasModel) forgetOldLeases(own);
  else forgetLease(own, lease.id);
}

/** Takes the proof of a lease's entry, which is null once the ledger has deleted it. */
export function takeLeaseEntry(step: ChainStep, own: Own<OwnerState>, id: Digest, entry: DataLease | null): void {
  // After a restart, a validator that lags may prove a state that the lease has long left.
  if (step.height < (own.state.runs[id]?.height ?? 0)) return;
  if (entry === null) return forgetLease(own, id);

  own.set({ leases: { ...own.state.leases, [id]: { entry, at: step.height } } });
  if (!isOpen(entry.status)) cleanUpLease(step, own, entry);
}

/**
 * Begins the work that a lease needs, and returns the call that is due. After a delivery nothing is due, until the
 * round is paid or lapses.
 */
export function advanceLease(step: ChainStep, own: Own<OwnerState>, id: Digest): DueCall | undefined {
  const { entry, at } = provedLease(own.state, id);
  if (hasLostDelivery(own.state, entry)) giveUpLease(step, own, id, 'dataLost');
  else if (entry.status !== 'requested' && entry.status !== 'running') return undefined;

  const work = entry.status === 'requested' ? prepareLeaseAcceptance : runRound;
  const call = id in own.state.stops ? undefined : work(step, own, entry);

  // The work itself may have given the lease up.
  const reason = own.state.stops[id];
  if (reason !== undefined) return { id, at, call: { type: 'end-lease', lease: id, reason } };
  return call ? { id, at, call } : undefined;
}

function handleTaskFailure(
  step: ChainStep,
  own: Own<OwnerState>,
  { key: id, reason, task }: Happened<'computeFailed'>,
): void {
  const isPlanning = task === planLeaseTask.name;

  if (reason !== deviceFailed) {
    const { code, details } = parseTaskFailure(reason, isPlanning ? 'unfitModel' : 'trainingFailed');
    return giveUpLease(step, own, id, code, details);
  }

  // The device may recover. Without a run, the owner asks for the terms and plans again.
  if (isPlanning) own.set({ runs: omitKey(own.state.runs, id) });
  else postponeWork(step, own, id);
}

/** Takes a plan, a trained round or its check, unless its lease has ended or was given up meanwhile. */
export function handleTaskEnd(
  step: ChainStep,
  own: Own<OwnerState>,
  event: Happened<'computed' | 'computeFailed'>,
): void {
  const { key: id } = event;
  const run = own.state.runs[id];
  if (run === undefined || id in own.state.stops) return;
  if (!isOpen(provedLease(own.state, id).entry.status)) return;

  if (event.type === 'computeFailed') handleTaskFailure(step, own, event);
  else if (event.task === checkDeliveryTask.name) finishCheck(step, own, id, run, event.result as Checked);
  else if (run.plan === null) storeRun(own, id, { ...run, plan: event.result as Plan });
  else if (event.task === checkCommonModelTask.name) storeCommonModel(own, id, run, event.result as CommonStart);
  else storeResult(step, own, id, run, event.result as RoundResult);
}
