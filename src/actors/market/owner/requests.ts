/**
 * How an owner answers a request for a lease. It checks the lease, fetches and checks the terms, plans the training,
 * and accepts.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import { findModelCode, trainerModel } from '../../../protocols/learning/learner/installed-models.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import type { DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { TrainingGiven } from '../../../protocols/market/home/messages.ts';
import { planLeaseTask, type Planning } from '../../../protocols/market/home/planning.ts';
import { whyLeaseIsDeclined } from '../../../protocols/market/home/policy.ts';
import type { OwnerReason } from '../../../protocols/market/home/reasons.ts';
import { trainingDigest, type LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { awaitApproval, lacksApproval } from './approvals.ts';
import { epsilonMaxOf, productListingOf } from './products.ts';
import { askingForTerms, giveUpLease, storeRun } from './runs.ts';
import { mayTrade } from './stake.ts';
import { isSaved, postponeWork, runPrefix, stockOf, tryBeginWork, type OwnerState } from './state.ts';

/** Compares a lease with the owner's present offer, which may be newer than the one that the ledger checked. */
function checkLease(step: ChainStep, state: OwnerState, lease: DataLease): OwnerReason | undefined {
  const listing = productListingOf(step, state, lease.product);
  if (listing === undefined) return 'notOffered';
  if (lease.manifests !== listing.manifests) return 'manifestsChanged';

  const paysLess = isLess(lease.price, listing.price) || lease.rounds < listing.roundsMin;
  const givesLessTime = lease.turnBlocks < listing.turnBlocks;
  return paysLess || givesLessTime || lease.purpose !== listing.purpose ? 'offerChanged' : undefined;
}

const isFromTrainer = ({ runs }: OwnerState, file: string): boolean =>
  Object.values(runs).some(
    ({ training, results }) => training.model === trainerModel && results.some(({ model }) => model.blob === file),
  );

/** A trainer may fail on a single row, and crafted weights could make that failure answer a question about the rows. */
function refusesWeights(state: OwnerState, { model, start, joint }: LeaseTraining): boolean {
  if (model !== trainerModel || state.options.foreignWeights === true) return false;
  return joint !== undefined || (start !== null && !isFromTrainer(state, start));
}

/** Compares the terms with the limits of the offer. The lease has passed `checkLease`. */
function checkTerms(state: OwnerState, lease: DataLease, training: LeaseTraining): OwnerReason | undefined {
  if (training.rounds !== lease.rounds) return 'badTerms';
  if (whyLeaseIsDeclined(state.options, training) !== undefined) return 'againstPolicy';
  if (refusesWeights(state, training)) return 'weightsForTrainer';
  if (training.epsilon > epsilonMaxOf(state, lease.product)) return 'epsilonTooHigh';
  return training.delta > stockOf(state, lease.name)!.delta ? 'deltaTooHigh' : undefined;
}

function beginPlanning(step: ChainStep, own: Own<OwnerState>, lease: DataLease, message: TrainingGiven): void {
  const { state } = own;
  const { training, start, possession, encoding } = message;
  const stock = stockOf(state, lease.name)!;
  const code = findModelCode(state.options, training.model);
  storeRun(own, lease.id, { training, cohort: stock.cohort, code, plan: null, results: [] });

  const claimed = possession === undefined ? {} : { claim: { requester: lease.requester, possession } };
  const planning: Planning = {
    training,
    start,
    ...claimed,
    ...(encoding && { encoding }),
    stock,
    options: state.options,
  };
  step.compute(planLeaseTask.name, lease.id, planning);
}

/** Takes the terms of a requested lease from its requester. */
export function takeTraining(step: ChainStep, own: Own<OwnerState>, from: NodeId, message: TrainingGiven): void {
  const { state } = own;
  const { lease: id, training, start, encoding } = message;
  const lease = state.leases[id]?.entry;
  if (lease?.node !== from) return step.reject('notAsked', { from });

  const isAnswered = lease.status !== 'requested' || id in state.runs || id in state.stops;
  if (isAnswered || state.survey === null) return;

  const matchesLedger = trainingDigest(training) === lease.terms && (start?.blob ?? null) === training.start;
  if (!matchesLedger || encoding?.blob !== training.joint?.encoding) return step.reject('otherTerms', { from });

  const fault = checkLease(step, state, lease) ?? checkTerms(state, lease, training);
  if (fault === undefined) beginPlanning(step, own, lease, message);
  else giveUpLease(step, own, id, fault);
}

/** Asks for the terms. Returns the acceptance once their plan is on the disk. */
export function prepareLeaseAcceptance(step: ChainStep, own: Own<OwnerState>, lease: DataLease): DataCall | void {
  const { id } = lease;
  const fault = checkLease(step, own.state, lease);
  if (fault !== undefined) return giveUpLease(step, own, id, fault);

  const run = own.state.runs[id];
  if (run?.plan && lacksApproval(own.state, lease)) return awaitApproval(step, own, lease);
  if (run?.plan && mayTrade(own.state) && isSaved(own.state, runPrefix + id)) {
    return { type: 'accept-lease', lease: id };
  }
  if (run !== undefined || !tryBeginWork(step, own, askingForTerms(id))) return;

  postponeWork(step, own, askingForTerms(id));
  step.send(lease.node, { kind: 'TrainingWanted', lease: id });
}
