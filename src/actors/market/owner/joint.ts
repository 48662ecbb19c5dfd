/**
 * What an owner does in addition for a joint lease, in which several owners train one model. It first tells the
 * requester the shape of its data, and it begins each round from the common model.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hasModel, trainerModel } from '../../../protocols/learning/learner/installed-models.ts';
import type { DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { CommonModelGiven, ShapeWanted } from '../../../protocols/market/home/messages.ts';
import { checkCommonModelTask, type CommonStart } from '../../../protocols/market/home/planning.ts';
import { whyLeaseIsDeclined } from '../../../protocols/market/home/policy.ts';
import type { OwnerReason } from '../../../protocols/market/home/reasons.ts';
import type { RoundInput } from '../../../protocols/market/home/round.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { askingForTerms, giveUpLease, isTurnEnding, storeRun } from './runs.ts';
import { finishWork, postponeWork, stockOf, tryBeginWork, type LeaseRun, type OwnerState } from './state.ts';

function refusalOf(state: OwnerState, { product, training }: ShapeWanted): OwnerReason | null {
  const offer = state.offers[product];
  const stock = offer && stockOf(state, offer.name);
  if (!stock || offer.isWithdrawn || state.bond?.isLeaving === true) return 'notOffered';
  if (!hasModel(state.options, training.model)) return 'unknownModel';
  if (whyLeaseIsDeclined(state.options, training) !== undefined) return 'againstPolicy';
  if (training.model === trainerModel && state.options.foreignWeights !== true) return 'weightsForTrainer';
  return training.delta > stock.delta ? 'deltaTooHigh' : null;
}

/** Answers any requester, because the shape of an offered product is public. */
export function giveShape(step: ChainStep, { state }: Own<OwnerState>, from: NodeId, wanted: ShapeWanted): void {
  if (state.survey === null) return;
  const { joint, product } = wanted;
  const refusal = refusalOf(state, wanted);
  const encoding = refusal === null ? stockOf(state, state.offers[product]!.name)!.cohort.encoding : null;
  step.send(from, { kind: 'ShapeGiven', joint, product, encoding, refusal });
}

/** Whether the round under way must wait for the requester. */
export const lacksCommonModel = ({ training, common }: LeaseRun, { done }: DataLease): boolean =>
  training.joint !== undefined && done > (common?.round ?? 0);

/** Asks the requester for the common model once in each status period, until the turn is nearly over. */
export function askForCommonModel(step: ChainStep, own: Own<OwnerState>, lease: DataLease): void {
  const { id, node, done } = lease;
  if (isTurnEnding(step, lease)) return giveUpLease(step, own, id, 'noCommonModel');
  if (!tryBeginWork(step, own, askingForTerms(id))) return;

  postponeWork(step, own, askingForTerms(id));
  step.send(node, { kind: 'CommonModelWanted', lease: id, round: done });
}

/** Has a common model checked, before any budget is charged for it. */
export function takeCommonModel(step: ChainStep, own: Own<OwnerState>, from: NodeId, given: CommonModelGiven): void {
  const { lease: id, round, model, possession } = given;
  const lease = own.state.leases[id]?.entry;
  const run = own.state.runs[id];
  if (lease?.node !== from || !run?.plan) return step.reject('notAsked', { from });
  if (round !== lease.done || !lacksCommonModel(run, lease) || !tryBeginWork(step, own, id)) return;

  const claim = { requester: lease.requester, possession };
  step.compute(checkCommonModelTask.name, id, { common: { round, model }, claim, model: run.plan.model });
}

/** Stores a common model that has passed the check. */
export function storeCommonModel(own: Own<OwnerState>, id: string, run: LeaseRun, common: CommonStart): void {
  finishWork(own, id);
  finishWork(own, askingForTerms(id));
  storeRun(own, id, { ...run, common });
}

/** Observes that a joint round begins, and returns the fields that a joint lease adds to the round's input. */
export function beginJointRound(step: ChainStep, run: LeaseRun, lease: DataLease, first: BlobRef): Partial<RoundInput> {
  const { training, common, results } = run;
  if (training.joint === undefined) return {};

  const before = common?.model ?? first;
  step.observe('joint-round-begun', {
    joint: training.joint.id,
    lease: lease.id,
    round: lease.done + 1,
    from: before.blob,
  });
  return { before, previous: results.at(-1)?.model.blob ?? null };
}
