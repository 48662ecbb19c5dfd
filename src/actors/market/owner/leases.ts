/** An owner's side of a lease: it checks the proved lease against its offer, plans, trains and delivers. */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { compareUnsigned } from '../../../kernel/integers.ts';
import { deviceFailed } from '../../../kernel/tasks.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import { isOpen, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import { openRound, undoRound, type OpenedRound } from '../../../protocols/market/home/acts.ts';
import type { ResultWanted, TrainingGiven } from '../../../protocols/market/home/messages.ts';
import { trainerModel } from '../../../protocols/market/home/options.ts';
import { planLeaseTask, type Plan, type Planning } from '../../../protocols/market/home/planning.ts';
import { isOwnerReason, type OwnerReason } from '../../../protocols/market/home/reasons.ts';
import { trainRoundTask, type RoundInput, type RoundResult } from '../../../protocols/market/home/round.ts';
import { trainingDigest, type LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { Charge } from '../../../protocols/personal-data/budget.ts';
import { askVault, type Happened, type Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { without } from '../party/state.ts';
import { listingOf } from './products.ts';
import {
  finish,
  homeOf,
  idsOf,
  isSaved,
  markChanged,
  mayBegin,
  postpone,
  runPrefix,
  stockOf,
  type Due,
  type Run,
  type State,
} from './state.ts';

/** Ended leases whose last models a requester can still fetch. */
const endedKept = 4;

/** The names of a lease's work. Its tasks have the lease's id. */
const asking = (id: Digest): string => `ask ${id}`;
const giving = (id: Digest): string => `give ${id}`;

export function giveUp(step: Step, own: Own<State>, lease: Digest, reason: OwnerReason, details: string = ''): void {
  if (lease in own.state.stops) return;
  own.set({ stops: { ...own.state.stops, [lease]: reason } });
  step.observe('lease-given-up', { lease, reason, details });
}

function keepRun(own: Own<State>, id: Digest, run: Omit<Run, 'height'>): void {
  const { runs, leases } = own.state;
  own.set({ runs: { ...runs, [id]: { ...run, height: leases[id]!.at } } });
  if (run.plan !== null) markChanged(own, runPrefix + id);
}

function forget(own: Own<State>, id: Digest): void {
  const { runs, leases, stops, refused } = own.state;
  if (id in runs) markChanged(own, runPrefix + id);
  own.set({
    runs: without(runs, id),
    leases: without(leases, id),
    stops: without(stops, id),
    refused: without(refused, id),
  });
  for (const work of [id, asking(id), giving(id)]) finish(own, work);
}

/**
 * A round that was not kept when its lease ended leaves no trace. One that was kept stays charged: a signed delivery
 * names its model, which a peer could then fetch. So does a training that failed, since that is a result too.
 */
function undoLastRound(step: Step, { state }: Own<State>, lease: DataLease): void {
  const { id, done, rounds, status, reason } = lease;
  const run = state.runs[id];
  if (!run?.plan || done === rounds || status === 'refused') return;
  if (lease.delivered !== null || run.results.some(({ round }) => round > done)) return;
  if (reason === 'trainingFailed' || state.stops[id] === 'trainingFailed') return;
  const round = { lease: id, round: done + 1 };
  step.observe('lease-round-dropped', round);
  const opening = { ...round, cohort: run.cohort, charge: chargeOf(run.plan) };
  askVault(step, `undo ${id}`, undoRound.call({ ...homeOf(step, state), ...opening }));
}

export function leaseProved(step: Step, own: Own<State>, id: Digest, entry: DataLease | null): void {
  // After a restart, a validator that lags may prove a state that the lease has long left.
  if (step.height < (own.state.runs[id]?.height ?? 0)) return;
  if (entry === null) return forget(own, id);
  const leases = { ...own.state.leases, [id]: { entry, at: step.height } };
  own.set({ leases });
  if (isOpen(entry.status)) return;
  undoLastRound(step, own, entry);
  // Its charges may have used up a budget.
  if (id in own.state.runs) own.set({ survey: null });
  if ((entry.delivered ?? entry.confirmed) === null) return forget(own, id);
  const ended = idsOf(leases)
    .map((one) => leases[one]!.entry)
    .filter(({ status }) => !isOpen(status));
  for (const old of ended.sort((a, b) => b.deadline - a.deadline).slice(endedKept)) forget(own, old.id);
}

/** The ledger compared the lease with the product of its time, which the owner's offer may have overtaken. */
function faultOfLease(step: Step, state: State, lease: DataLease): OwnerReason | undefined {
  const listing = listingOf(step, state, lease.product);
  if (listing === undefined) return 'notOffered';
  if (lease.manifests !== listing.manifests) return 'manifestsChanged';
  const isPaid = compareUnsigned(lease.price, listing.price) >= 0 && lease.rounds >= listing.roundsMin;
  return isPaid && lease.purpose === listing.purpose && lease.turnBlocks >= listing.turnBlocks
    ? undefined
    : 'offerChanged';
}

const isFromTrainer = ({ runs }: State, file: string): boolean =>
  Object.values(runs).some(
    ({ training, results }) => training.model === trainerModel && results.some(({ model }) => model.blob === file),
  );

/** A trainer may fail on a single row, and crafted weights could make that failure answer a question about the rows. */
const hasForeignStart = (state: State, { model, start }: LeaseTraining): boolean =>
  model === trainerModel && start !== null && !isFromTrainer(state, start);

function faultOfTerms(state: State, lease: DataLease, training: LeaseTraining): OwnerReason | undefined {
  if (training.rounds !== lease.rounds) return 'badTerms';
  if (hasForeignStart(state, training)) return 'weightsForTrainer';
  if (training.epsilon > state.offers[lease.product]!.epsilonMax) return 'epsilonTooHigh';
  return training.delta > stockOf(state, lease.name)!.delta ? 'deltaTooHigh' : undefined;
}

function codeOf({ options }: State, { model }: LeaseTraining): string | null {
  if (model === trainerModel) return options.trainer ?? null;
  return typeof model === 'string' && Object.hasOwn(options.models, model) ? options.models[model]! : null;
}

export function takeTraining(step: Step, own: Own<State>, from: NodeId, message: TrainingGiven): void {
  const { state } = own;
  const { lease: id, training, start, possession } = message;
  const lease = state.leases[id]?.entry;
  if (lease?.node !== from) return step.reject('notAsked', { from });
  if (lease.status !== 'requested' || id in state.runs || id in state.stops || state.survey === null) return;
  if (trainingDigest(training) !== lease.terms || (start?.blob ?? null) !== training.start) {
    return step.reject('otherTerms', { from });
  }
  const fault = faultOfLease(step, state, lease) ?? faultOfTerms(state, lease, training);
  if (fault !== undefined) return giveUp(step, own, id, fault);
  const stock = stockOf(state, lease.name)!;
  keepRun(own, id, { training, cohort: stock.cohort, code: codeOf(state, training), plan: null, results: [] });
  const claimed = possession === undefined ? {} : { claim: { requester: lease.requester, possession } };
  step.compute(planLeaseTask.name, id, {
    training,
    start,
    ...claimed,
    stock,
    options: state.options,
  } satisfies Planning);
}

function answerRequest(step: Step, own: Own<State>, lease: DataLease): DataCall | void {
  const { id } = lease;
  const fault = faultOfLease(step, own.state, lease);
  if (fault !== undefined) return giveUp(step, own, id, fault);
  const run = own.state.runs[id];
  if (run?.plan && isSaved(own.state, runPrefix + id)) return { type: 'accept-lease', lease: id };
  if (run !== undefined || !mayBegin(step, own, asking(id))) return;
  postpone(step, own, asking(id));
  step.send(lease.node, { kind: 'TrainingWanted', lease: id });
}

function chargeOf({ terms }: Plan): Charge {
  const { samplingRate, noiseMultiplier, steps } = terms.privacy;
  return { samplingRate, noiseMultiplier, steps };
}

const resultOf = ({ results }: Run, artifact: string | undefined): RoundResult | undefined =>
  results.find(({ hash }) => hash === artifact);

function runRound(step: Step, own: Own<State>, { id, done, confirmed }: DataLease): DataCall | void {
  const run = own.state.runs[id];
  if (!run?.plan || (done > 0 && !resultOf(run, confirmed?.artifact))) return giveUp(step, own, id, 'dataLost');
  const last = run.results.at(-1);
  if (last !== undefined && last.round > done) {
    return isSaved(own.state, runPrefix + id) ? { type: 'deliver-round', lease: id, artifact: last.chunks } : undefined;
  }
  if (run.code !== codeOf(own.state, run.training)) {
    return giveUp(step, own, id, 'unknownModel', "the model's code has changed");
  }
  if (!mayBegin(step, own, id)) return;
  const opening = { lease: id, round: done + 1, cohort: run.cohort, charge: chargeOf(run.plan) };
  askVault(step, `open ${id}`, openRound.call({ ...homeOf(step, own.state), ...opening }));
}

/** Begins the work that a lease needs, and gives the call that is due. A delivered round is first paid or lapses. */
export function advanceLease(step: Step, own: Own<State>, id: Digest): Due | undefined {
  const { entry, at } = own.state.leases[id]!;
  if (entry.status !== 'requested' && entry.status !== 'running') return undefined;
  const work = entry.status === 'requested' ? answerRequest : runRound;
  const call = id in own.state.stops ? undefined : work(step, own, entry);
  const reason = own.state.stops[id];
  if (reason !== undefined) return { id, at, call: { type: 'end-lease', lease: id, reason } };
  return call ? { id, at, call } : undefined;
}

export function roundOpened(step: Step, own: Own<State>, lease: Digest, result: Value, refusal?: string): void {
  if (refusal !== undefined) {
    return isOwnerReason(refusal) ? giveUp(step, own, lease, refusal) : postpone(step, own, lease);
  }
  const { training, cohort, plan: whole, results } = own.state.runs[lease]!;
  const { first, ...plan } = whole!;
  const { secrets, isSimulated, ...charged } = result as OpenedRound;
  const { entry, at: height } = own.state.leases[lease]!;
  const round = entry.done + 1;
  const agreed = { lease, round, height, terms: trainingDigest(training), manifests: cohort.manifests.blob };
  step.observe('lease-rows-opened', { ...agreed, ...charged, charge: chargeOf(whole!) });
  const files = { secrets, before: results.at(-1)?.model ?? first, encoding: cohort.encoding };
  const input: RoundInput = { lease, round, training, plan, ...files, isSimulated, atUs: step.at };
  step.compute(trainRoundTask.name, lease, input);
}

function taskFailed(step: Step, own: Own<State>, { key: id, reason, task }: Happened<'computeFailed'>): void {
  const isPlan = task === planLeaseTask.name;
  if (reason === deviceFailed) return isPlan ? own.set({ runs: without(own.state.runs, id) }) : postpone(step, own, id);
  const [word = ''] = reason.split(':', 1);
  const otherwise = isPlan ? 'unfitModel' : 'trainingFailed';
  giveUp(step, own, id, isOwnerReason(word) ? word : otherwise, reason);
}

/** A round during which a consent has ended is dropped. */
export function taskEnded(step: Step, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  const { key: lease } = event;
  const run = own.state.runs[lease];
  if (run === undefined || lease in own.state.stops || !isOpen(own.state.leases[lease]!.entry.status)) return;
  if (event.type === 'computeFailed') return taskFailed(step, own, event);
  if (run.plan === null) return keepRun(own, lease, { ...run, plan: event.result as Plan });
  finish(own, lease);
  finish(own, giving(lease));
  if (own.state.survey === null) return;
  const result = event.result as RoundResult;
  keepRun(own, lease, { ...run, results: [...run.results.slice(-1), result] });
  step.observe('lease-round-trained', { lease, round: result.round });
}

/** Gives only the model that the ledger names, and only to the lease's requester. */
export function giveResult(step: Step, own: Own<State>, from: NodeId, { lease: id }: ResultWanted): void {
  const lease = own.state.leases[id]?.entry;
  const run = own.state.runs[id];
  if (lease?.node !== from || run === undefined) return step.reject('notServed', { from });
  const result = resultOf(run, (lease.delivered ?? lease.confirmed)?.artifact);
  if (result === undefined || lease.status === 'running' || !mayBegin(step, own, giving(id))) return;
  postpone(step, own, giving(id));
  const { model, artifact } = result;
  step.send(from, { kind: 'ResultGiven', lease: id, model, artifact, manifests: run.cohort.manifests });
}
