/**
 * How a leader runs secure aggregation, which computes the sum of a round's updates without revealing any single one.
 * The protocol of this secure sum is in protocols/learning/secure-sum.
 *
 * First the leader has the workers exchange keys and shares. The workers that did so are the round's selection, which
 * the committee commits together with the sum's transcript. Masked updates then travel like plain ones, and members add
 * them up to parts that are still masked. Finally the leader, or its successor, has the total of all parts unmasked.
 *
 * A worker masks only one update in a round. So a sum that fails after its selection cannot be repeated, and the round
 * is skipped.
 *
 * Under `threshold: present`, the default at sites, a sum goes on or waits wherever a round without masks would. The
 * leader forms it anew if too few of the invited workers send keys, and it waits for a worker that a quorum needs.
 */
import { present } from '../../../kernel/assert.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { leastUpdates, refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { sampleWorkers, selectionKey } from '../../../ml/selection/sampling.ts';
import {
  beginUnmasking,
  finishStep,
  inviteWorkers,
  type SumProgress,
} from '../../../protocols/learning/private-training/leader-acts.ts';
import { describeActRefusal, isRestartRefusal } from '../../../protocols/learning/private-training/worker-acts.ts';
import { defined, serverStateOf } from '../../../protocols/learning/round-commit/carried.ts';
import {
  countTakingPart,
  openSelection,
  quorumBaseOf,
  takesPart,
  takingPart,
} from '../../../protocols/learning/round-commit/ledger.ts';
import { clientsMaxOf, type SecureSumOptions } from '../../../protocols/learning/secure-sum/options.ts';
import { formSumGroups, isSumQuorum, seatsOf } from '../../../protocols/learning/secure-sum/rules.ts';
import type { Serving } from '../../../protocols/learning/secure-sum/server.ts';
import { maskedLengthOf } from '../../../protocols/learning/training/blob-sizes.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { workersPerRound } from '../../../protocols/learning/training/participation.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import { unitField } from '../../../protocols/learning/training/site-options.ts';
import type { FailedWorkers } from '../../../protocols/learning/work-sharing/messages.ts';
import { hasQuorum, whyNoQuorum } from '../../../protocols/learning/work-sharing/rules.ts';
import { membersOfWorker } from './assigning-workers.ts';
import { bypassMember, hasRoomToBypass, handOverWorkersAndLead } from './bypassing-members.ts';
import {
  partsHaveQuorum,
  noProposalPending,
  partRequestIsAnswered,
  roundIsComplete,
  whyTooFewAreLeft,
} from './closing-rounds.ts';
import {
  clipOf,
  secureSumWorkersMin,
  ruleForRemainingGroups,
  type AggregatorArguments,
  type AggregatorContext,
  type SecureSumState,
} from './context.ts';
import { haveSitesContributed, totalSpending } from './contributions.ts';
import { proposeCommand } from './raft-member.ts';
import { selectionIsDue } from './selecting.ts';
import { offeredParts } from './serving-members.ts';
import type { AggregatorStep, EventOf } from './step.ts';

/**
 * Unanswered requests may hold this many bytes, or one request. More would delay the leader's heartbeats until it loses
 * the lead.
 */
const bytesInFlightMax = 786_432;
/**
 * Limits how often the leader sends a step's requests while too few workers have answered, and how many attempts of a
 * round may fail after the exchange of keys.
 */
const triesMax = 3;
/** Rounds in a row that may fail before the training stops. */
const failuresMax = 5;
/** An attempt's number is the term times this, plus a counter, so a later leader's attempts have higher numbers. */
const attemptsPerTerm = 4_294_967_296;

const optionsOf = ({ options }: AggregatorContext): SecureSumOptions =>
  present(options.secureAggregation, 'the options of secure sums');
const currentSumOf = ({ secureSum }: AggregatorContext): SecureSumState =>
  present(secureSum, 'the secure sum under way');
const updateSum = (step: AggregatorStep, fields: Partial<SecureSumState>): void =>
  step.set({ secureSum: { ...currentSumOf(step.state), ...fields } });
const poissonRateOf = ({ options: { privacy } }: AggregatorContext): number =>
  privacy?.mechanism === 'dp-fedavg' ? privacy.samplingRate : 1;

/**
 * Whether `beginSecureSum` has work: to exchange keys, to unmask complete parts, or to give up parts without a quorum.
 */
export const secureSumIsDue = (given: AggregatorArguments): boolean =>
  given.context.options.secureAggregation !== undefined && (roundIsComplete(given) || selectionIsDue(given));
export const secureSumIsDueAfterTimeout = (given: AggregatorArguments): boolean =>
  given.context.options.secureAggregation !== undefined && (secureSumIsDue(given) || partRequestIsAnswered(given));

export const sumIsUnmasked = ({ context }: AggregatorArguments): boolean => context.secureSum?.totals !== undefined;
export const sumIsProposed = (given: AggregatorArguments): boolean =>
  given.context.secureSum === null && !noProposalPending(given);
export const noSecureSumInProgress = ({ context }: AggregatorArguments): boolean => context.secureSum === null;

/** Begins the exchange of keys if the round has no selection yet, and otherwise the unmasking of its parts. */
function beginSecureSum(step: AggregatorStep): void {
  const context = step.state;
  const parts = offeredParts(context);
  const transcript = openSelection(context.ledger)?.sum;
  const invited = quorumBaseOf(context.ledger);
  step.set({
    secureSum: { parts, invited, serving: null, answers: {}, declined: {}, unsent: [], inFlight: [], tries: 0 },
  });
  if (transcript === undefined) return inviteToSum(step, drawWorkers(context, []));
  if (!partsHaveQuorum(context, parts)) {
    if (countTakingPart(context.ledger) < secureSumWorkersMin(context)) return abandonSum(step);
    if (retryWithoutMember(step, findMemberWithoutUpdates(context))) return;
    const failed = parts.flatMap((part) => part.failed ?? []);
    // Stop as a training without masks would. Further rounds would only spend the other sites' privacy budgets.
    const lasting = failed.filter(({ reason }) => !isRestartRefusal(reason));
    const stopReason = trainsAtSites(context.options)
      ? whyTooManyFailed(context, countTakingPart(context.ledger), lasting)
      : undefined;
    if (stopReason !== undefined && lasting.length > 0) return step.set({ secureSum: null, stopReason });
    if (lasting.length === failed.length && mayAwaitMissingUpdates(context)) return step.set({ secureSum: null });
    return skipRound(step, describeTooFewWorkers(context, invited, failed));
  }
  const survivors = parts.flatMap((part) => part.counted.map(({ worker }) => worker));
  const masked = { survivors, parts: parts.flatMap(({ sum }) => sum ?? []) };
  step.vault('sum', beginUnmasking.call({ options: optionsOf(context), transcript, masked }));
}

/** Whether missing workers can still bring their updates, and a next round would have no others in their place. */
const mayAwaitMissingUpdates = (context: AggregatorContext): boolean =>
  optionsOf(context).followsPresent === true &&
  takingPart(context.ledger).every((worker) => context.cohort?.workers.includes(worker));

/**
 * Finds a member that got no update, although its workers have just exchanged keys and other members got updates.
 */
function findMemberWithoutUpdates(context: AggregatorContext): NodeId | undefined {
  const parts = offeredParts(context);
  if (parts.every((part) => part.counted.length === 0)) return undefined;
  const servers = new Set(context.cohort?.workers.map((worker) => membersOfWorker(context, worker)?.server));
  return parts.find((part) => servers.has(part.node) && part.counted.length === 0 && !part.failed)?.node;
}

/** Retries the sum without a member that may be cut off from the workers. Returns false if it cannot do so. */
function retryWithoutMember(step: AggregatorStep, member: NodeId | undefined): boolean {
  // Dead workers cause the same symptom, so the leader stops retrying when no further member may be bypassed.
  if (member === undefined || !hasRoomToBypass(step, member)) return false;
  if (member === step.state.agreement.self) handOverWorkersAndLead(step);
  else bypassMember(step, member);
  step.set({ secureSum: null });
  return true;
}

/** Samples the workers of the open round. The next ones of the draw replace those that are `passedOver`. */
function drawWorkers(context: AggregatorContext, passedOver: readonly NodeId[]): NodeId[] {
  const { options, ledger } = context;
  const workers = takingPart(ledger);
  const wanted = workersPerRound(options, workers.length);
  // More workers may have joined than the protocol can take. A Poisson sample is drawn later, from all workers.
  const count = poissonRateOf(context) < 1 ? wanted : Math.min(wanted, clientsMaxOf(optionsOf(context)));
  const excluded = new Set(passedOver);
  const candidates = workers.filter((worker) => !excluded.has(worker));
  return sampleWorkers(candidates, count, selectionKey(options.seed, ledger.round + 1));
}

/** Asks the vault for the requests that invite these workers to exchange keys. */
function inviteToSum(step: AggregatorStep, workers: readonly NodeId[]): void {
  const context = step.state;
  const { options, ledger, agreement } = context;
  const round = ledger.round + 1;
  const keyCount = context.keyCount + 1;
  const clients = inIdOrder(workers);
  const about = {
    model: present(ledger.model, 'the model of a round').blob,
    broadcast: ledger.carried?.broadcast?.blob ?? '',
    ...defined({ clip: clipOf(context) }),
  };
  const sum = {
    round,
    attempt: agreement.term * attemptsPerTerm + keyCount,
    clients,
    length: maskedLengthOf(options),
    about,
  };
  step.set({ keyCount });
  step.vault('sum', inviteWorkers.call({ options: optionsOf(context), sum, rate: poissonRateOf(context) }));
}

// One step of the secure sum, in which the leader asks each worker once.

/** The workers that have yet to answer the step, in no particular order. */
export const listAwaitedWorkers = ({ serving, answers, declined }: SecureSumState): NodeId[] =>
  Object.keys(serving?.asked ?? {}).filter((worker) => !(worker in answers) && !(worker in declined));

function beginSumStep(step: AggregatorStep, serving: Serving): void {
  const unsent = inIdOrder(Object.keys(serving.asked));
  const isFirstInvitation = serving.step === 'keys' && currentSumOf(step.state).passedOver === undefined;
  updateSum(step, {
    serving,
    answers: {},
    declined: {},
    unsent,
    inFlight: [],
    tries: 1,
    ...(isFirstInvitation && { invited: unsent.length }),
  });
  step.observe('sum-step-begun', { round: serving.round, step: serving.step, workers: unsent.length });
  sendRequests(step);
}

/** Sends as many of the step's unsent requests as `bytesInFlightMax` allows. */
function sendRequests(step: AggregatorStep): void {
  const { serving, unsent, inFlight } = currentSumOf(step.state);
  const { round, attempt, step: name, asked } = present(serving, 'the step of a sum');
  let bytes = inFlight.reduce((sum, worker) => sum + asked[worker]!.bytes, 0);
  let count = 0;
  for (; count < unsent.length && bytes < bytesInFlightMax; count += 1) {
    const body = asked[unsent[count]!]!;
    step.send(unsent[count]!, { kind: 'SumAsked', round, attempt, step: name, body });
    bytes += body.bytes;
  }
  updateSum(step, { unsent: unsent.slice(count), inFlight: [...inFlight, ...unsent.slice(0, count)] });
}

/** Whether this many workers reach the threshold. Before they have masked, they must also be a quorum of the round. */
function areEnoughWorkers(context: AggregatorContext, count: number): boolean {
  const isMasked = openSelection(context.ledger) !== undefined;
  const quorumBase = Math.min(currentSumOf(context).invited, countTakingPart(context.ledger));
  return count >= secureSumWorkersMin(context) && (isMasked || hasQuorum(count, quorumBase, context.options.quorum));
}

/**
 * Forms the sum anew if those who have sent keys are too few for it: of them alone if they are a quorum of the round,
 * and otherwise with further workers of the draw. Returns false if that is not needed, or not possible.
 */
function inviteOthers(step: AggregatorStep, { round, asked }: Serving): boolean {
  const context = step.state;
  const options = optionsOf(context);
  if (options.followsPresent !== true) return false;

  const { answers, passedOver: earlier = [] } = currentSumOf(context);
  const [clients, answering] = [Object.keys(asked), Object.keys(answers)];
  const isQuorum = areEnoughWorkers(context, answering.length);
  const group = formSumGroups(options, { round, clients, length: 0 })[0]!;
  if (isQuorum && isSumQuorum(group, seatsOf(group, answering))) return false;

  const passedOver = [...earlier, ...inIdOrder(clients.filter((worker) => !(worker in answers)))];
  const workers = isQuorum ? answering : drawWorkers(context, passedOver);
  if (!isQuorum && workers.every((worker) => worker in answers)) return false;
  updateSum(step, { passedOver });
  inviteToSum(step, workers);
  return true;
}

/** Hands the step's answers to the vault, which computes the next step. Abandons the sum if they are too few. */
function endSumStep(step: AggregatorStep): void {
  const context = step.state;
  const secureSum = currentSumOf(context);
  const { answers } = secureSum;
  const serving = present(secureSum.serving, 'the step of a sum');
  if (serving.step === 'keys') {
    const absentEarlier = secureSum.passedOver?.filter((worker) => context.absent?.includes(worker)) ?? [];
    step.set({ absent: inIdOrder([...absentEarlier, ...listAwaitedWorkers(secureSum)]) });
    if (inviteOthers(step, serving)) return;
  }
  if (!areEnoughWorkers(context, Object.keys(answers).length)) return abandonSum(step);
  updateSum(step, { hadKeys: true });
  const isWeighted = context.options.privacy?.mechanism !== 'dp-fedavg';
  const input = { options: optionsOf(context), serving, answers, isWeighted, ...unitField(context.options) };
  step.vault('sum', finishStep.call(input));
}

/** Whether the event is a worker's first answer to the step that is under way. */
export const isAwaitedSumAnswer = ({ context: { secureSum }, event }: AggregatorArguments): boolean => {
  if ((event.type !== 'SumAnswered' && event.type !== 'SumDeclined') || !secureSum?.serving) return false;
  const { from, message } = event;
  const { serving, answers, declined } = secureSum;
  const isOfStep =
    message.round === serving.round && message.attempt === serving.attempt && message.step === serving.step;
  return isOfStep && from in serving.asked && !(from in answers) && !(from in declined);
};

function receiveSumAnswer(step: AggregatorStep, { from, message }: EventOf<'SumAnswered' | 'SumDeclined'>): void {
  const { answers, declined, inFlight, unsent } = currentSumOf(step.state);
  updateSum(step, {
    ...(message.kind === 'SumAnswered' && { answers: { ...answers, [from]: message.body } }),
    ...(message.kind === 'SumDeclined' && { declined: { ...declined, [from]: message.reason } }),
    inFlight: inFlight.filter((worker) => worker !== from),
    unsent: unsent.filter((worker) => worker !== from),
  });
  sendRequests(step);
  const context = step.state;
  const awaited = listAwaitedWorkers(currentSumOf(context));
  // Workers that missed the last exchange of keys are not awaited, or a dead one would cost every round a time-out.
  const isAbsent = (worker: NodeId): boolean =>
    context.absent?.includes(worker) === true || !takesPart(context.ledger, worker);
  const awaitsOnlyAbsent = message.step === 'keys' && awaited.every(isAbsent);
  const mayEndEarly = awaitsOnlyAbsent && areEnoughWorkers(context, Object.keys(currentSumOf(context).answers).length);
  if (awaited.length === 0 || mayEndEarly) endSumStep(step);
}

/** Records that a worker which answered too late is alive, so that the next sum waits for it again. */
function recordLateSumAnswer(step: AggregatorStep, { from }: EventOf<'SumAnswered' | 'SumDeclined'>): void {
  const { absent } = step.state;
  if (absent?.includes(from) === true) {
    step.set({ absent: absent.filter((worker) => worker !== from) });
  }
}

/** No answer has come for `stepTimeout`. Ends the sum's step if waiting is pointless, and otherwise asks again. */
function handleSumStepTimeout(step: AggregatorStep): void {
  const secureSum = currentSumOf(step.state);
  const { unsent, answers, declined, tries } = secureSum;
  const hasNoAnswer = unsent.length === 0 && tries >= triesMax && Object.keys({ ...answers, ...declined }).length === 0;
  if (hasNoAnswer && retryWithoutMember(step, step.state.agreement.self)) return;
  if (unsent.length === 0 && (tries >= triesMax || areEnoughWorkers(step.state, Object.keys(answers).length))) {
    return endSumStep(step);
  }
  if (unsent.length > 0) updateSum(step, { inFlight: [] });
  else updateSum(step, { inFlight: [], unsent: inIdOrder(listAwaitedWorkers(secureSum)), tries: tries + 1 });
  sendRequests(step);
}

// The end of a step of the secure sum.

/** Continues the sum with what the vault has computed. A refusal of the vault counts as too few workers. */
function continueSecureSum(step: AggregatorStep, event: EventOf<'vaultDone' | 'vaultRefused'>): void {
  const progress = (event.type === 'vaultDone' ? event.results[0] : { kind: 'belowThreshold' }) as SumProgress;
  if (progress.kind === 'serving') beginSumStep(step, progress.serving);
  else if (progress.kind === 'prepared') proposeCohort(step, progress);
  else if (progress.kind === 'unmasked') handleUnmaskedTotals(step, progress);
  else abandonSum(step);
}

/** Proposes the workers that have exchanged keys as the round's selection, together with the sum's transcript. */
function proposeCohort(
  step: AggregatorStep,
  { transcript, list, count }: Extract<SumProgress, { kind: 'prepared' }>,
): void {
  if (!areEnoughWorkers(step.state, count)) return abandonSum(step);
  const round = step.state.ledger.round + 1;
  const size = currentSumOf(step.state).invited;
  step.set({ secureSum: null, failedAttempts: 0 });
  step.observe('sum-step-begun', { round, step: 'mask', workers: count });
  proposeCommand(step, {
    kind: 'workersSelected',
    selection: { round, draw: 1, size, count, list, atUs: 0, sum: transcript },
  });
}

/**
 * Keeps the groups' totals for the merge, or skips the round if too few groups are valid. `misfits` counts the groups
 * whose revealed shares contradict each other, and `spoilt` those whose total no honest workers can have made.
 */
function handleUnmaskedTotals(
  step: AggregatorStep,
  { totals, misfits, spoilt }: Extract<SumProgress, { kind: 'unmasked' }>,
): void {
  const { round, count: cohort } = present(step.state.ledger.selection, 'the selection of a sum');
  const revealers = Object.keys(currentSumOf(step.state).answers).length;
  step.observe('sum-unmasked', { round, groups: totals.length, misfits, spoilt, cohort, revealers });
  const exposed = misfits + spoilt;
  const refusal = refusalOf(ruleForRemainingGroups(step.state, exposed), totals.length, 'Byzantine worker');
  if (refusal === undefined) {
    step.set({ failedSums: 0 });
    return updateSum(step, { totals, exposed });
  }
  if (misfits > 0) return skipRound(step, 'shares that workers revealed do not fit together, so the sum stays masked');
  if (spoilt > 0) {
    return skipRound(step, 'the unmasked total is no sum of valid updates: a worker sent a wrong vector or share');
  }
  skipRound(step, `too few groups reached the threshold, for ${refusal}`);
}

/** Why no round can succeed any more after these workers have failed; undefined if a round still can. */
function whyTooManyFailed(
  context: AggregatorContext,
  admitted: number,
  failed: readonly FailedWorkers[],
): string | undefined {
  const { quorum: share, byzantine } = context.options;
  return whyNoQuorum(failed, {
    admitted,
    share,
    byzantine,
    canServe: (count) => count >= secureSumWorkersMin(context),
  });
}

const describeTooFewWorkers = (context: AggregatorContext, invited: number, failed: readonly FailedWorkers[]): string =>
  whyTooManyFailed(context, invited, failed) ??
  `too few of ${invited} workers stayed for the quorum and the threshold of ${optionsOf(context).threshold}, so nothing is revealed`;

/** Why the training stops once fewer workers take part than a sum needs. */
function describeTooFewLeft(context: AggregatorContext): string {
  const admitted = countTakingPart(context.ledger);
  if (admitted === 0) return whyTooFewAreLeft(context)!;
  const { threshold, followsPresent } = optionsOf(context);
  const left = `${counted(admitted, 'worker')} ${admitted === 1 ? 'is' : 'are'} left`;
  if (followsPresent === true) {
    return `${left}, and masks need ${threshold}: with training.secureAggregation: off, aggregators see single updates`;
  }
  const needed = `${leastUpdates(context.options.aggregate)} × the threshold of ${threshold}`;
  return `${left}, and a round needs ${needed} (training.secureAggregation)`;
}

/**
 * Ends a sum for which too few workers are left. If all workers were invited and none has masked its update yet, the
 * leader tries again, unless the workers can never be enough.
 */
function abandonSum(step: AggregatorStep): void {
  const context = step.state;
  const { ledger, options, declaredWorkers, failedAttempts = 0 } = context;
  const { invited, declined, serving, hadKeys = false } = currentSumOf(context);
  const failed = inIdOrder(Object.keys(declined)).map((worker) => ({ workers: 1, reason: declined[worker]! }));
  const admitted = countTakingPart(ledger);
  if (admitted < secureSumWorkersMin(context) && ledger.workers.length >= declaredWorkers) {
    return step.set({ secureSum: null, stopReason: describeTooFewLeft(context) });
  }
  const isSampled = poissonRateOf(context) < 1 || workersPerRound(options, admitted) < admitted;
  // The Poisson sample was too small. To draw again would bias the sampling, on which the privacy accountant relies.
  if (serving === null && poissonRateOf(context) < 1) {
    return skipRound(step, 'the sample has fewer workers than the threshold', { isFailure: false });
  }
  // Attempts that keep failing after the exchange of keys skip the round, because the next round has other groups.
  const isStuck = hadKeys && failedAttempts + 1 >= triesMax;
  const needsOtherSample = isSampled && optionsOf(context).followsPresent !== true;
  // Workers have masked in this round already if the committee has lost its selection, as through a restore.
  const hasMasked = failed.some(({ reason }) => reason === describeActRefusal('alreadyMasked'));
  const isSpent = hasMasked && optionsOf(context).followsPresent === true;
  if (needsOtherSample || isStuck || isSpent || openSelection(ledger) !== undefined) {
    return skipRound(step, describeTooFewWorkers(context, invited, failed));
  }
  const reason = serving?.step === 'keys' ? whyTooManyFailed(context, invited, failed) : undefined;
  if (reason === undefined) {
    step.observe('sum-postponed', { round: ledger.round + 1, reason: describeTooFewWorkers(context, invited, []) });
  }
  const stopReason = reason !== undefined && hasMasked ? describeMaskedBefore(ledger.round + 1) : reason;
  step.set({ secureSum: null, failedAttempts: failedAttempts + Number(hadKeys), ...defined({ stopReason }) });
}

/**
 * Why workers refuse to mask an update. That happens in a second training without a reset, and after a restore of the
 * workers or of the committee.
 */
const describeMaskedBefore = (round: number): string =>
  `workers may have masked an update for round ${round} before, and mask no second one: ` +
  'before another training, stop each worker and run `orrery privacy reset` on its folder';

/** Closes the open round without changing the model or the strategy's state. */
function skipRound(step: AggregatorStep, reason: string, { isFailure = true } = {}): void {
  const { ledger, options, failedSums = 0 } = step.state;
  const round = ledger.round + 1;
  step.set({ secureSum: null, failedAttempts: 0, failedSums: failedSums + Number(isFailure) });
  step.observe('round-skipped', { round, reason });
  if (isFailure && failedSums + 1 >= failuresMax) {
    return step.set({ stopReason: toShortText(`${failuresMax} rounds in a row failed: ${reason}`) });
  }
  // Whether every round so far was skipped. Statistics keep no record of their sites.
  const areAllEmpty = trainsAtSites(options)
    ? !haveSitesContributed(step.state)
    : isFailure && failedSums + 1 === round;
  if (options.sites !== undefined && round >= options.rounds && areAllEmpty) {
    return step.set({ stopReason: toShortText(`no site contributed: ${reason}`) });
  }
  const { state, broadcast, best, clip } = ledger.carried ?? {};
  const model = present(ledger.model, 'the model of a round');
  const server = serverStateOf(ledger.carried ?? {});
  const unchanged = {
    model: { digest: model.blob, bytes: model.bytes },
    ...defined({ state: state?.blob, broadcast: broadcast?.blob, best, clip }),
  };
  const command = {
    kind: 'roundClosed',
    round,
    attendance: 0,
    admitted: countTakingPart(ledger),
    ...unchanged,
    ...totalSpending(step.state, offeredParts(step.state)),
  } as const;
  proposeCommand(step, command, { model, evidence: { kind: 'model', model, ...server }, server });
}

export const secureSumHandlers = {
  beginSecureSum,
  receiveSumAnswer,
  recordLateSumAnswer,
  handleSumStepTimeout,
  continueSecureSum,
};
