/** A round at an owner: the vault charges the budgets and decrypts the rows, a task trains, and the result is saved. */
import { assert } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { defaultPolicy } from '../../../ml/data/sites/site-policy.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { findModelCode } from '../../../protocols/learning/learner/installed-models.ts';
import { chargeOf } from '../../../protocols/learning/private-training/options.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import type { DataLease } from '../../../protocols/market/data-leases/entries.ts';
import { openRound, undoRound, type OpenedRound } from '../../../protocols/market/home/acts.ts';
import { sharesScores, whyLeaseIsDeclined } from '../../../protocols/market/home/policy.ts';
import { isOwnerReason } from '../../../protocols/market/home/reasons.ts';
import { trainRoundTask, type RoundInput, type RoundResult } from '../../../protocols/market/home/round.ts';
import { trainingDigest } from '../../../protocols/market/home/terms.ts';
import { askVault, type Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { awaitApproval, lacksApproval } from './approvals.ts';
import { askForCommonModel, beginJointRound, lacksCommonModel } from './joint.ts';
import { beginCheck } from './results.ts';
import { findResult, giveUpLease, givingResult, provedLease, storeRun } from './runs.ts';
import {
  finishWork,
  homeOf,
  isSaved,
  postponeWork,
  runPrefix,
  tryBeginWork,
  type LeaseRun,
  type OwnerState,
} from './state.ts';

/** Begins the next round of a running lease. Returns its delivery once the result is on the disk. */
export function runRound(step: ChainStep, own: Own<OwnerState>, lease: DataLease): DataCall | void {
  const { id, done, confirmed } = lease;
  const run = own.state.runs[id];
  if (!run?.plan) return giveUpLease(step, own, id, 'dataLost');
  if (done > 0 && findResult(run, confirmed?.artifact) === undefined) return giveUpLease(step, own, id, 'dataLost');

  // The owner may have changed its policy since it accepted the lease.
  const declined = whyLeaseIsDeclined(own.state.options, run.training);
  if (declined !== undefined) return giveUpLease(step, own, id, 'againstPolicy', declined);
  if (lacksApproval(own.state, lease)) return awaitApproval(step, own, lease);

  const newest = run.results.at(-1);
  if (newest !== undefined && newest.round > done) {
    if (lease.recourse !== undefined && run.checked !== newest.hash) return beginCheck(step, own, lease, run, newest);
    if (!isSaved(own.state, runPrefix + id)) return;
    return { type: 'deliver-round', lease: id, artifact: newest.chunks };
  }

  if (run.code !== findModelCode(own.state.options, run.training.model)) {
    return giveUpLease(step, own, id, 'unknownModel', "the model's code has changed");
  }
  if (lacksCommonModel(run, lease)) return askForCommonModel(step, own, lease);
  if (!tryBeginWork(step, own, id)) return;

  const opening = { lease: id, round: done + 1, cohort: run.cohort, charge: chargeOf(run.plan.terms.privacy) };
  const split = run.plan.heldOut !== undefined && { heldOut: run.plan.heldOut };
  askVault(step, `open ${id}`, openRound.call({ ...homeOf(step, own.state), ...opening, ...split }));
}

/** Takes the vault's answer to `openRound`, and trains. After a refusal by the disk, the round is opened again. */
export function beginRoundTraining(
  step: ChainStep,
  own: Own<OwnerState>,
  lease: Digest,
  result: Value,
  refusal?: string,
): void {
  if (refusal !== undefined) {
    return isOwnerReason(refusal) ? giveUpLease(step, own, lease, refusal) : postponeWork(step, own, lease);
  }

  const run = own.state.runs[lease];
  assert(run !== undefined && run.plan !== null, 'an owner opens rows only for a planned lease');
  const { training, cohort, results } = run;
  const { secrets, isSimulated, ...charged } = result as OpenedRound;
  const { entry, at: height } = provedLease(own.state, lease);
  const round = entry.done + 1;

  const agreed = { lease, round, height, terms: trainingDigest(training), manifests: cohort.manifests.blob };
  step.observe('lease-rows-opened', { ...agreed, ...charged, charge: chargeOf(run.plan.terms.privacy) });

  const { first, ...plan } = run.plan;
  const files = { secrets, before: results.at(-1)?.model ?? first, encoding: cohort.encoding };
  const input: RoundInput = { lease, round, training, plan, ...files, isSimulated, atUs: step.at };
  const { options } = own.state;
  const scoring = round === training.rounds &&
    sharesScores(options) && { scoredUnder: options.policy ?? defaultPolicy };
  step.compute(trainRoundTask.name, lease, { ...input, ...scoring, ...beginJointRound(step, run, entry, first) });
}

/** Saves a trained round beside the one before it. */
export function storeResult(
  step: ChainStep,
  own: Own<OwnerState>,
  lease: Digest,
  run: LeaseRun,
  result: RoundResult,
): void {
  finishWork(own, lease);
  finishWork(own, givingResult(lease));

  // A consent may have ended during the training. The round is opened again once the vault has been surveyed.
  if (own.state.survey === null) return;

  storeRun(own, lease, { ...run, results: [...run.results.slice(-1), result] });
  step.observe('lease-round-trained', { lease, round: result.round });
}

/** Takes back the budgets' charge for the round that the end of a lease interrupted, if nothing of it can have left. */
export function refundInterruptedRound(step: ChainStep, { state }: Own<OwnerState>, lease: DataLease): void {
  const { id, done, rounds, status, reason } = lease;
  const run = state.runs[id];
  if (!run?.plan || done === rounds || status === 'refused') return;

  // A signed delivery names the model of a saved round, and a peer could fetch it by that name.
  if (lease.delivered !== null || run.results.some(({ round }) => round > done)) return;
  // A failure tells something about the rows too.
  if (reason === 'trainingFailed' || state.stops[id] === 'trainingFailed') return;

  const round = { lease: id, round: done + 1 };
  step.observe('lease-round-dropped', round);
  const opening = { ...round, cohort: run.cohort, charge: chargeOf(run.plan.terms.privacy) };
  askVault(step, `undo ${id}`, undoRound.call({ ...homeOf(step, state), ...opening }));
}
