/**
 * How a leader begins a training, closes its rounds, and stops it. This is the core of the chart's region `lead`.
 *
 * The leader collects the members' parts, merges them, and proposes the new model. It closes a round as soon as no
 * worker is awaited. At the round's time-out it asks for the updates received so far, and closes the round if they make
 * a quorum. This file only proposes entries; raft-member.ts applies them once they are committed.
 */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { combineFingerprints } from '../../../ml/merging/fingerprint.ts';
import { refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { poolPersonalScores } from '../../../ml/training/personal-scores.ts';
import { mergeTotalsTask } from '../../../protocols/learning/private-training/tasks.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { countTakingPart, quorumBaseOf } from '../../../protocols/learning/round-commit/ledger.ts';
import type {
  TrainingContinuation,
  MergeEvidence,
  WeighedUpdateRef,
} from '../../../protocols/learning/round-commit/messages.ts';
import { compressionField } from '../../../protocols/learning/training/compression.ts';
import { mergeFields } from '../../../protocols/learning/training/strategy.ts';
import { hasQuorum, partsNow } from '../../../protocols/learning/work-sharing/rules.ts';
import { withRow } from '../roster.ts';
import { evaluateTaskName, roundFindingsOf, mergeResultWith } from './assessing.ts';
import {
  clipOf,
  secureSumWorkersMin,
  hasAllRounds,
  isOver,
  leads,
  needsEachUpdate,
  seat,
  type AggregatorArguments,
  type AggregatorContext,
  type MergeResult,
  type OfferedPart,
  type SecureSumState,
} from './context.ts';
import { listRoundSites, totalSpending } from './contributions.ts';
import { stopIfQuorumIsLost } from './failures.ts';
import { fetchUpdates, findHeldUpdates } from './fetching-updates.ts';
import { enoughWorkersAskedToJoin } from './joining.ts';
import { hasUnreadList, readParts } from './list-tasks.ts';
import { isProposed, proposeCommand } from './raft-member.ts';
import { compareClaims } from './removing.ts';
import { offeredParts, currentPartScope } from './serving-members.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { expectedUpdatesPerGroup, initialModelTaskName, mergeTaskName, totalsFields } from './verifying.ts';

export const mergeSumsTaskName = 'learning/merge-sums';

// The initial model.

/** Keys of the task that computes the first model begin with this. */
const initialModelKeyPrefix = 'begin-';

function computeInitialModel(step: AggregatorStep): void {
  const keyCount = step.state.keyCount + 1;
  const { model, seed, start } = step.state.options;
  step.set({ keyCount });
  step.compute(initialModelTaskName, `${initialModelKeyPrefix}${keyCount}`, { model, seed, start });
}

export const isInitialModelTask = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key.startsWith(initialModelKeyPrefix);

function proposeInitialModel(step: AggregatorStep, { result }: EventOf<'computed'>): void {
  const { weights } = result as unknown as { weights: BlobRef };
  const model = { digest: weights.blob, bytes: weights.bytes };
  const resumed = step.state.options.resumed as TrainingContinuation | undefined;
  proposeCommand(step, { kind: 'trainingBegun', model, ...defined({ resumed }) }, { model: weights });
}

/** Whether this leader's whole log is committed, so that it knows everything that earlier terms committed. */
export const isLogCommitted = ({ context }: AggregatorArguments): boolean => {
  const { agreement, ledger } = context;
  const last = agreement.log.at(-1);
  return last === undefined || (ledger.index >= last.index && last.term === agreement.term);
};

export const hasBegun = ({ context }: AggregatorArguments): boolean => context.ledger.model !== null;
export const isStopped = ({ context }: AggregatorArguments): boolean => context.ledger.stopReason !== null;
export const hasFinishedRounds = ({ context }: AggregatorArguments): boolean => hasAllRounds(context);
export const { leadsNow, leadsNoMore } = seat;

// Collecting.

/**
 * A member offers its part. The part must match the term, the round, and the version of the list of members that serve
 * workers (`bulletin`). A part for the next round is kept too: a member that learned of the last commit before this
 * leader did may be one round ahead, and offers each part only once.
 */
function receivePart(step: AggregatorStep, { from, message }: EventOf<'PartOffered'>): void {
  if (!step.state.agreement.members.includes(from)) return step.reject('foreignMember', from);
  if (!leads(step.state)) return;
  const part: OfferedPart = { node: from, ...message };
  const scope = currentPartScope(step.state);
  const isForNextRound = partsNow([part], { ...scope, round: scope.round + 1 }).length > 0;
  if (!isForNextRound && partsNow([part], scope).length === 0) {
    step.reject('latePart', { from, round: message.round });
  } else step.set({ parts: withRow(step.state.parts, part) });
  readParts(step);
  stopIfQuorumIsLost(step);
  fetchUpdates(step);
}

/** Lists the workers whose updates are in a part, each with the digest of its update. */
const updatesIn = ({ counted }: OfferedPart): readonly { readonly worker: NodeId; readonly update: string }[] =>
  counted.map(({ worker, digest }) => ({ worker, update: digest }));

/** The number of updates in these parts. */
export const updateCountOf = (parts: readonly OfferedPart[]): number =>
  parts.reduce((sum, part) => sum + part.counted.length, 0);

/** Whether the parts hold a quorum of the workers that were asked, and enough updates for the aggregation rule. */
export function partsHaveQuorum(context: AggregatorContext, parts: readonly OfferedPart[]): boolean {
  const { ledger, options } = context;
  const counted = updateCountOf(parts);
  if (counted < secureSumWorkersMin(context)) return false;
  return (
    hasQuorum(counted, quorumBaseOf(ledger), options.quorum) && refusalOf(options.aggregate, counted) === undefined
  );
}

/** The single updates in these parts, as a robust rule needs them; undefined while one is still being fetched. */
function heldUpdatesOf(
  context: AggregatorContext,
  parts: readonly OfferedPart[],
): readonly WeighedUpdateRef[] | undefined {
  return findHeldUpdates(
    context,
    parts.flatMap(({ counted }) => counted),
  );
}

/** Whether these parts can be merged now. */
function canMerge(context: AggregatorContext, parts: readonly OfferedPart[]): boolean {
  if (parts.some(hasUnreadList)) return false;
  return partsHaveQuorum(context, parts) && (!needsEachUpdate(context) || heldUpdatesOf(context, parts) !== undefined);
}

/** Whether every serving member has offered a complete part, and the parts can be merged. */
export const roundIsComplete = ({ context }: AggregatorArguments): boolean => {
  if (context.ledger.stopReason !== null || context.stopReason !== null) return false;
  const { serving } = context.agreement.bulletin;
  if (context.parts.rows.length < serving.length) return false;
  const parts = offeredParts(context);
  return parts.length === serving.length && parts.every(({ complete }) => complete) && canMerge(context, parts);
};

/** After this many requests for parts, a round closes without a member that is alive but offers nothing. */
export const requestsAwaitedMax = 3;

/** Whether each serving member has offered a complete part, or has answered the newest request. */
export const allHaveAnswered = (
  { partRequests, agreement }: AggregatorContext,
  parts: readonly OfferedPart[],
): boolean =>
  parts.filter(({ complete, attempt }) => complete || attempt >= partRequests).length ===
  agreement.bulletin.serving.length;

/** Whether all members that can answer the newest request have done so, and their parts can be merged. */
export const partRequestIsAnswered = ({ context }: AggregatorArguments): boolean => {
  const parts = offeredParts(context);
  return (allHaveAnswered(context, parts) || context.partRequests > requestsAwaitedMax) && canMerge(context, parts);
};

const noDataReason = 'no worker was given data to learn from';

/** Why the participating workers are too few for any round; undefined while they are not. */
export function whyTooFewAreLeft({ ledger, options }: AggregatorContext): string | undefined {
  const hadNoData = ledger.workers.length > 0 && ledger.workers.every(({ removed }) => removed === 'emptyShare');
  return hadNoData ? noDataReason : refusalOf(options.aggregate, countTakingPart(ledger));
}

/** After the round's time-out, asks each serving member for a part of the updates that it has so far. */
function requestParts(step: AggregatorStep): void {
  const { agreement, ledger, openRound, overdue } = step.state;
  const attempt = step.state.partRequests + 1;
  const round = ledger.round + 1;
  const { term, bulletin, self } = agreement;
  // Workers are removed only for lasting reasons, so no round can close if too few remain for the rule.
  const refusal = whyTooFewAreLeft(step.state);
  step.set({ partRequests: attempt, overdue: true });
  if (refusal !== undefined) step.set({ stopReason: refusal });
  const attendance = updateCountOf(offeredParts(step.state));
  if (!overdue) step.observe('round-overdue', { round, attendance, admitted: countTakingPart(ledger) });
  for (const member of bulletin.serving) {
    if (member === self) step.set({ requested: { term, round: openRound, attempt } });
    else step.send(member, { kind: 'PartRequested', term, version: bulletin.version, round, attempt });
  }
}

// Merging and proposing.

/** Starts the task that computes the next model: from unmasked totals, from sums, or from single updates. */
function merge(step: AggregatorStep): void {
  const context = step.state;
  const { options, ledger } = context;
  const { totals, exposed = 0 } = context.secureSum ?? {};
  const parts = totals === undefined ? offeredParts(context) : unmaskedParts(context.secureSum!);
  const round = ledger.round + 1;
  const keyCount = context.keyCount + 1;
  const weights = present(ledger.model, 'the model before a merge');
  const strategyFields = mergeFields(options, {
    round,
    state: ledger.carried?.state ?? null,
    count: updateCountOf(parts),
    member: context.agreement.self,
  });
  const common = { model: options.model, weights, ...strategyFields };
  const key = mergeKey(round, keyCount);
  step.set({ keyCount, merging: { key, parts } });
  step.observe('round-merging', { round, parts: parts.length });
  if (totals !== undefined) {
    // Secure aggregation: only the unmasked total of each group is known.
    const evidence = {
      kind: 'totals',
      totals: totals.map(({ total }) => total),
      exposed,
      ...defined({ clip: clipOf(context), expected: expectedUpdatesPerGroup(context) }),
    } as const;
    step.set({ secureSum: null, merging: { key, parts, evidence } });
    const input = { ...common, before: ledger.modelBefore, ...totalsFields(context, evidence) };
    step.compute(mergeTotalsTask.name, key, input);
  } else if (!needsEachUpdate(context)) {
    // FedAvg: the members' weighted sums are added, and divided by the number of samples.
    const sums = parts.flatMap(({ node, sum, samples }) => (sum === null ? [] : [{ member: node, sum, samples }]));
    step.compute(mergeSumsTaskName, key, { ...common, seed: options.seed, round, parts: sums });
  } else {
    // A robust rule, such as the median or Krum, compares the single updates.
    const updates = present(heldUpdatesOf(context, parts), 'the updates of a merge');
    const input = {
      ...common,
      before: ledger.modelBefore,
      rule: options.aggregate,
      updates,
      ...compressionField(options),
    };
    step.compute(mergeTaskName, key, input);
  }
}

/** Removes from the parts the updates of those groups that could not be unmasked. */
function unmaskedParts({ parts, totals = [] }: SecureSumState): readonly OfferedPart[] {
  const unmasked = new Set(totals.flatMap(({ survivors }) => survivors));
  return parts.map((part) => {
    const counted = part.counted.filter(({ worker }) => unmasked.has(worker));
    return { ...part, counted, complete: part.complete && counted.length === part.counted.length };
  });
}

const mergeKey = (round: number, keyCount: number): string => `round-${round}-${keyCount}`;

export const isMergeTask = ({ context, event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === context.merging?.key;

/** Proposes the merged model, with the evidence from which the other members recompute it. */
function proposeRound(step: AggregatorStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const { parts, evidence: secureSumEvidence } = present(step.state.merging, 'what was merged');
  const merged = mergeResultWith(step.state, event.type === 'computed' ? event.result : {});
  const { weights } = merged;
  const round = step.state.ledger.round + 1;
  if (event.type === 'computeFailed') {
    step.observe('task-failed', { task: event.task, round, reason: event.reason });
  }
  const evidence = secureSumEvidence ?? evidenceOf(parts, merged);
  const updates = parts.flatMap(updatesIn);
  const draw = step.state.ledger.selection?.draw;
  const complete = !step.state.overdue && (secureSumEvidence === undefined || parts.every((part) => part.complete));
  step.observe('round-proposed', { round, term: step.state.agreement.term, complete, updates, ...defined({ draw }) });
  const model = { digest: weights.blob, bytes: weights.bytes };
  const admitted = countTakingPart(step.state.ledger);
  step.set({ merging: null });
  compareClaims(step, round, evidence);
  const findings = roundFindingsOf(step.state, merged);
  const attendance = updates.length;
  if (findings.clip !== undefined) step.observe('clip-adapted', { round, clip: findings.clip });
  const command = {
    kind: 'roundClosed',
    round,
    model,
    attendance,
    admitted,
    ...findings,
    ...defined({ personal: poolPersonalScores(parts.map(({ personal }) => personal)) }),
    ...listRoundSites(step.state, parts, weights),
    ...totalSpending(step.state, parts),
  } as const;
  proposeCommand(step, command, { model: weights, evidence, server: merged });
}

/** The inputs from which other members recompute a merge: the total of the parts, or else the single updates. */
function evidenceOf(parts: readonly OfferedPart[], { total, samples = 0 }: MergeResult): MergeEvidence {
  const lists = parts.map(({ list }) => list).filter((list) => list !== undefined);
  const listed = lists.length === 0 ? {} : { lists, isRead: true as const };
  if (total === undefined) return { kind: 'updates', updates: parts.flatMap(({ counted }) => counted), ...listed };
  return {
    kind: 'sums',
    total,
    samples,
    parts: parts
      .filter(({ sum }) => sum !== null)
      .map(({ node, life, samples: weight, fingerprint }) => ({ member: node, life, samples: weight, fingerprint })),
    counted: parts.flatMap(({ counted }) => counted),
    ...listed,
  };
}

/** Whether the total that was computed is the sum of the parts that were offered. */
export const mergeMatchesParts = ({ context, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computed' || context.merging === null || event.key !== context.merging.key) return false;
  return totalMatchesParts(context.merging.parts, mergeResultWith(context, event.result));
};

const totalMatchesParts = (parts: readonly OfferedPart[], { fingerprint }: MergeResult): boolean =>
  fingerprint === undefined ||
  fingerprint === combineFingerprints(parts.filter(({ sum }) => sum !== null).map((part) => part.fingerprint));

/** Whether a valid merge lacks only its evaluation for early stopping, as when a trainer process crashed during it. */
export const onlyEvaluationFailed = ({ context: { merging }, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computeFailed' || event.key !== merging?.key || merging.merged === undefined) return false;
  return (
    event.task === evaluateTaskName && event.reason !== deviceFailed && totalMatchesParts(merging.parts, merging.merged)
  );
};

/** Whether no proposal to begin or stop the training, close a round or select workers still awaits its commit. */
export const noProposalPending = ({ context }: AggregatorArguments): boolean =>
  !isProposed(
    context,
    ({ kind }) =>
      kind === 'roundClosed' || kind === 'trainingStopped' || kind === 'trainingBegun' || kind === 'workersSelected',
  );

// The end.

/** Whether the open round would never end, because it has no time-out and all of its workers have left. */
function isAbandoned(context: AggregatorContext): boolean {
  const { ledger, options, openRound } = context;
  if (options.roundTimeout !== null || openRound !== ledger.round + 1 || ledger.workers.length === 0) return false;
  return countTakingPart(ledger) === 0 && !isProposed(context, ({ kind }) => kind === 'workersAdmitted');
}

/** Whether the training must stop early, because a client asked, no progress is possible, or no worker is left. */
export const shouldStop = ({ context }: AggregatorArguments): boolean =>
  (context.stopReason !== null || isAbandoned(context)) && !isOver(context);

function proposeStop(step: AggregatorStep): void {
  const { stopReason } = step.state;
  const refusal = isAbandoned(step.state) ? whyTooFewAreLeft(step.state) : undefined;
  const reason = present(stopReason ?? refusal, 'the reason of a stop');
  step.set({ stopReason: reason });
  proposeCommand(step, {
    kind: 'trainingStopped',
    ...(typeof reason === 'string' ? { reason } : { reason: `${reason.askedBy} asked for it`, ...reason }),
    ...totalSpending(step.state, offeredParts(step.state)),
  });
}

/**
 * Stops the training if all its workers have left and too few have joined since. A training that has admitted no worker
 * yet keeps waiting.
 */
function stopIfAllWorkersLeft(step: AggregatorStep): void {
  const { ledger } = step.state;
  const haveAllLeft = ledger.workers.length > 0 && countTakingPart(ledger) === 0;
  if (!haveAllLeft || enoughWorkersAskedToJoin({ context: step.state })) return;
  const reason = 'everybody who took part has left, and too few have come since';
  step.set({ stopReason: whyTooFewAreLeft(step.state) === noDataReason ? noDataReason : reason });
}

export const roundHandlers = {
  computeInitialModel,
  proposeInitialModel,
  receivePart,
  requestParts,
  merge,
  proposeRound,
  proposeStop,
  stopIfAllWorkersLeft,
};
