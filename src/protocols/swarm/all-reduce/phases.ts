/**
 * The course of one group: cut the vector, reduce, cross-check by sketches, replace the parts that failed, and join.
 */
import type { Value } from '../../../kernel/codec.ts';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { AllReduceContext } from './all-reduce.ts';
import { weightMax } from './messages.ts';
import { refusalOfGroup } from './options.ts';
import { bytesOfSpan, planOf, transferUs } from './plan.ts';
import { finishInspection, offerPart, requestResult } from './receiving.ts';
import { advanceCollection, collectDirectly, finishReduction } from './reducer.ts';
import { finishAddition, passOn, skipSilentSuccessor } from './ring.ts';
import {
  blame,
  changePart,
  isRobust,
  nodeAt,
  noMean,
  noResult,
  noteSilent,
  othersOf,
  seedFor,
  startJob,
  sendToMember,
  type Beginning,
  type Purpose,
  type Reduced,
  type Session,
  type AllReduceStep,
} from './session.ts';
import type {
  AddResult,
  CheckInput,
  CheckResult,
  CutInput,
  CutResult,
  JoinInput,
  JoinResult,
  ReduceResult,
} from './tasks.ts';

/** The first state of a member in a new group. A member that `isWary` does not use the ring. */
export function sessionOf(
  beginning: Beginning,
  serial: number,
  isWary: boolean,
  { self, settings, nowUs }: AllReduceContext,
): Session {
  const { members } = beginning;
  const plan = planOf(settings, members, beginning.seed);
  return {
    beginning,
    serial,
    plan,
    me: members.findIndex(({ node }) => node === self),
    beganUs: nowUs,
    phase: 'cutting',
    dueUs: null,
    usesRing: settings.topology === 'ring' && !isWary && members.length > 1,
    parts: plan.spans.map(({ length }) => ({
      piece: null,
      collection: null,
      result: length === 0 ? noResult : null,
      isPassed: false,
      hopError: null,
    })),
    owed: null,
    shared: null,
    sharedError: null,
    ring: { stride: 1, unconfirmed: [], dueUs: null },
    sketches: [],
    seen: [],
    jobs: [],
    corrupt: [],
    silent: [],
    invalid: [],
  };
}

/** Ends the session with the outcome `refused`. `words` give the reason. */
export function refuseGroup(step: AllReduceStep, words: string): void {
  const { group } = step.state.beginning;
  step.set({ phase: 'ended' });
  step.outcome = { kind: 'refused', group, words };
  step.observe('all-reduce-refused', { group, words });
}

/** Starts the task that cuts this member's vector into parts, unless the group's size or the weight is refused. */
export function cutVector(step: AllReduceStep): void {
  const {
    beginning: { members, vector, residual, weight },
    plan: { spans },
    me,
  } = step.state;
  const { rule, compression } = step.settings;
  const refusal = refusalOfGroup(rule, members.length);
  if (refusal !== undefined) return refuseGroup(step, refusal);
  if (!Number.isInteger(weight) || weight < 1 || weight > weightMax) {
    return refuseGroup(step, `the weight is ${weight}, but must be a whole number from 1 to ${weightMax}`);
  }
  const input: CutInput = {
    compression,
    spans,
    me,
    vector,
    residual,
    isRobust: isRobust(step),
    seed: seedFor(step, 'cut', me),
  };
  startJob(step, { what: 'cut' }, 'all', input);
}

function scatter(step: AllReduceStep, { pieces, owed }: CutResult): void {
  const { me, plan, beganUs, usesRing } = step.state;
  const isRing = step.settings.topology === 'ring';
  step.set({
    parts: step.state.parts.map((part, place) => ({ ...part, piece: pieces[place] ?? null })),
    owed,
    phase: 'reducing',
    dueUs: beganUs + (isRing ? plan.ringUs : plan.reducersUs),
  });
  // Each member starts with its successor, so that no reducer gets all offers at once.
  if (!isRing) {
    for (const member of [...othersOf(step).slice(me), ...othersOf(step).slice(0, me)]) offerPart(step, member, member);
  }
  if (pieces[me] === null) return;
  if (isRing && !usesRing) return collectDirectly(step, me, null, plan.stepUs);
  changePart(step, me, {
    collection: { passed: null, offers: [], awaitsRing: usesRing, dueUs: beganUs + plan.sendersUs },
  });
  if (usesRing) passOn(step, { kind: 'PartPassed', group: step.state.beginning.group, part: me, ...noMean });
}

/** Passes the result of a task to the phase that started it. */
export function finishJob(step: AllReduceStep, purpose: Purpose, result: Value): void {
  const { group } = step.state.beginning;
  switch (purpose.what) {
    case 'cut':
      return scatter(step, result as CutResult);
    case 'add':
      return finishAddition(step, purpose.from, purpose.message, result as AddResult);
    case 'inspect':
      return finishInspection(step, purpose.from, purpose.message, result as string | null);
    case 'reduce':
      return finishReduction(step, purpose, result as ReduceResult);
    case 'sketch':
      return sendToMember(step, purpose.from, { kind: 'SketchOffered', group, sketches: result as BlobRef });
    case 'check':
      return replaceCorrupt(step, result as CheckResult);
    case 'join':
      return endSession(step, result as JoinResult);
  }
}

/** Moves the session through every phase whose condition holds or whose deadline has passed. */
export function advanceSession(step: AllReduceStep): void {
  const session = step.state;
  if (session.phase === 'ended') return;
  skipSilentSuccessor(step);
  for (const part of session.parts.keys()) advanceCollection(step, part);
  if (session.phase === 'reducing' && isDue(step)) stopWaitingForReducers(step);
  const isSettled = session.parts.every(({ result }) => result !== null);
  if (session.phase === 'reducing' && isSettled && step.settings.tolerance !== null) requestSketches(step);
  if (session.phase === 'sketching' && (isDue(step) || hasExchangedSketches(step))) crossCheck(step);
  if ((session.phase === 'reducing' || session.phase === 'replacing') && isSettled) joinParts(step);
}

const isDue = ({ state: { dueUs }, mono }: AllReduceStep): boolean => dueUs !== null && mono >= dueUs;

function stopWaitingForReducers(step: AllReduceStep): void {
  const session = step.state;
  const awaited = othersOf(step).filter((part) => session.parts[part]!.result === null);
  const lastUs = session.beganUs + session.plan.reducersUs;
  step.set({ dueUs: step.mono < lastUs ? lastUs : null });
  for (const part of awaited) {
    if (session.dueUs === null) changePart(step, part, { result: noResult });
    else requestResult(step, part);
  }
  if (session.dueUs === null) noteSilent(step, awaited);
}

/** The secret is revealed only now, when no member can change this one's results any more. */
function requestSketches(step: AllReduceStep): void {
  const { group, secret: seed } = step.state.beginning;
  step.set({ phase: 'sketching', dueUs: step.mono + step.state.plan.stepUs });
  for (const member of othersOf(step)) sendToMember(step, member, { kind: 'SketchRequested', group, seed });
}

/**
 * Whether the others' sketches and requests have come. The member also waits for the requests, because once the role
 * trains again, its answers would queue behind that task.
 */
function hasExchangedSketches(step: AllReduceStep): boolean {
  const { silent, sketches, seen } = step.state;
  const awaited = othersOf(step).filter((member) => !silent.includes(member));
  return (
    awaited.length + 1 > 2 * byzantineOf(step) &&
    awaited.every(
      (other) => sketches.some(({ member }) => member === other) && seen.includes(`SketchRequested ${other}`),
    )
  );
}

const byzantineOf = ({ settings: { rule } }: AllReduceStep): number => (rule.name === 'mean' ? 0 : rule.byzantine);

function crossCheck(step: AllReduceStep): void {
  const session = step.state;
  const { compression, rule, tolerance } = step.settings;
  const { vector, secret: seed } = session.beginning;
  step.set({ phase: 'checking', dueUs: null });
  startJob(step, { what: 'check' }, 'all', {
    compression,
    rule,
    tolerance: tolerance!,
    vector,
    seed,
    spans: session.plan.spans,
    pieces: session.parts.map(({ piece }) => piece),
    results: session.parts.map(({ result }) => result!.values),
    ringMeans: session.parts.map(({ result }) => result!.isRingMean),
    sketches: session.sketches
      .toSorted((a, b) => a.member - b.member)
      .flatMap(({ sketches }) => (sketches === null ? [] : [sketches])),
  } satisfies CheckInput);
}

/** This member reduces each part that failed for itself, by the robust rule, from the members' own values. */
function replaceCorrupt(step: AllReduceStep, { failed, refusal }: CheckResult): void {
  const session = step.state;
  const { settings } = step;
  const {
    plan,
    beginning: { group },
  } = session;
  step.set({ phase: 'replacing' });
  if (refusal !== null) {
    step.reject('tooFewSketches', { group, words: refusal });
    for (const part of session.parts.keys()) changePart(step, part, { result: noResult });
  }
  step.set({ corrupt: failed.map(({ index }) => index) });
  const bytes = session.corrupt.reduce((sum, part) => sum + bytesOfSpan(settings, plan.spans[part]!), 0);
  const waitUs = plan.stepUs + transferUs(session.parts.length * bytes, plan.slowestBitsPerSecond);
  for (const { index: part, words } of failed) {
    if (session.parts[part]!.result!.isDirect) blame(step, part, 'failedCrossCheck', `part ${part}: ${words}`);
    changePart(step, part, { result: null });
    collectDirectly(step, part, null, waitUs);
  }
}

function joinParts(step: AllReduceStep): void {
  const session = step.state;
  const { compression, lostParts } = step.settings;
  const {
    me,
    owed,
    plan: { spans },
    beginning: { vector },
  } = session;
  step.set({ phase: 'joining', dueUs: null });
  startJob(step, { what: 'join' }, 'all', {
    compression,
    lostParts,
    spans,
    me,
    vector,
    owed,
    sharedError: session.corrupt.includes(me) ? null : session.sharedError,
    parts: session.parts.map(({ piece, result, hopError }, part) => ({
      piece,
      values: result!.values,
      isPlain: result!.isPlain,
      isCounted: result!.contributors.includes(me),
      hopError: session.seen.includes(`PartRequested ${part} ${part}`) ? null : hopError,
    })),
  } satisfies JoinInput);
}

function endSession(step: AllReduceStep, { mean, residual, unfit }: JoinResult): void {
  const session = step.state;
  const {
    plan: { spans },
    beginning: { group },
    corrupt,
  } = session;
  for (const { index, words } of unfit) {
    blame(step, index, 'unfitPart', `part ${index}: ${words}`);
    changePart(step, index, { result: noResult });
  }
  const lost = [...spans.keys()].filter(
    (part) => spans[part]!.length > 0 && session.parts[part]!.result!.values === null,
  );
  const weights = session.parts
    .flatMap(({ result }) => (result!.values === null ? [] : [result!.weight]))
    .toSorted((a, b) => a - b);
  const facts = {
    group,
    digest: mean.blob,
    weight: weights[weights.length >>> 1] ?? 0,
    lost,
    corrupt,
    lostLength: lost.reduce((sum, part) => sum + spans[part]!.length, 0),
    silent: session.silent.map((member) => nodeAt(step, member)),
    invalid: session.invalid.toSorted((a, b) => compareNodeIds(a.node, b.node)),
  };
  step.set({ phase: 'ended' });
  step.outcome = { kind: 'reduced', ...facts, mean, residual, contributors: listContributors(step) } satisfies Reduced;
  const course = {
    tookUs: step.mono + step.extendedUs - session.beganUs,
    members: spans.length,
    skipped: session.ring.stride - 1,
    lostReducers: lost.map((part) => nodeAt(step, part)),
  };
  step.observe('all-reduce-ended', { ...facts, ...course });
}

function listContributors(step: AllReduceStep): NodeId[] {
  const { parts } = step.state;
  const results = parts.map(({ result }) => result!).filter(({ values }) => values !== null);
  const counts = parts.map(() => 0);
  for (const { contributors } of results) for (const member of contributors) counts[member]! += 1;
  return [...parts.keys()]
    .filter((member) => 2 * counts[member]! > results.length)
    .map((member) => nodeAt(step, member));
}
