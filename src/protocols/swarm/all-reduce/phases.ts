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
import { finishInspection, offer, requestResult } from './receiving.ts';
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
  tell,
  type Beginning,
  type Purpose,
  type Reduced,
  type Session,
  type Turn,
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

export function refuse(turn: Turn, words: string): void {
  const { group } = turn.session.beginning;
  turn.session.phase = 'ended';
  turn.outcome = { kind: 'refused', group, words };
  turn.commands.push({ type: 'record', kind: 'all-reduce-refused', data: { group, words } });
}

export function open(turn: Turn): void {
  const {
    session: {
      beginning: { members, vector, residual, weight },
      plan: { spans },
      me,
    },
    settings: { rule, compression },
  } = turn;
  const refusal = refusalOfGroup(rule, members.length);
  if (refusal !== undefined) return refuse(turn, refusal);
  if (!Number.isInteger(weight) || weight < 1 || weight > weightMax) {
    return refuse(turn, `the weight is ${weight}, but must be a whole number from 1 to ${weightMax}`);
  }
  const input: CutInput = {
    compression,
    spans,
    me,
    vector,
    residual,
    isRobust: isRobust(turn),
    seed: seedFor(turn, 'cut', me),
  };
  return startJob(turn, { what: 'cut' }, 'all', input);
}

function scatter(turn: Turn, { pieces, owed }: CutResult): void {
  const { session } = turn;
  const { me, plan, beganUs, usesRing } = session;
  const isRing = turn.settings.topology === 'ring';
  session.parts = session.parts.map((part, place) => ({ ...part, piece: pieces[place] ?? null }));
  session.owed = owed;
  session.phase = 'reducing';
  session.dueUs = beganUs + (isRing ? plan.ringUs : plan.reducersUs);
  // Each member starts with its successor, so that no reducer gets all offers at once.
  if (!isRing) {
    for (const member of [...othersOf(turn).slice(me), ...othersOf(turn).slice(0, me)]) offer(turn, member, member);
  }
  if (pieces[me] === null) return;
  if (isRing && !usesRing) return collectDirectly(turn, me, null, plan.stepUs);
  changePart(turn, me, {
    collection: { passed: null, offers: [], awaitsRing: usesRing, dueUs: beganUs + plan.sendersUs },
  });
  if (usesRing) passOn(turn, { kind: 'PartPassed', group: session.beginning.group, part: me, ...noMean });
}

export function finishJob(turn: Turn, purpose: Purpose, result: Value): void {
  const { group } = turn.session.beginning;
  switch (purpose.what) {
    case 'cut':
      return scatter(turn, result as CutResult);
    case 'add':
      return finishAddition(turn, purpose.from, purpose.message, result as AddResult);
    case 'inspect':
      return finishInspection(turn, purpose.from, purpose.message, result as string | null);
    case 'reduce':
      return finishReduction(turn, purpose, result as ReduceResult);
    case 'sketch':
      return tell(turn, purpose.from, { kind: 'SketchOffered', group, sketches: result as BlobRef });
    case 'check':
      return replaceCorrupt(turn, result as CheckResult);
    case 'join':
      return end(turn, result as JoinResult);
  }
}

/** Takes every step whose condition holds or whose deadline has passed. */
export function advance(turn: Turn): void {
  const { session } = turn;
  if (session.phase === 'ended') return;
  skipSilentSuccessor(turn);
  for (const part of session.parts.keys()) advanceCollection(turn, part);
  if (session.phase === 'reducing' && isDue(turn)) stopWaitingForReducers(turn);
  const isSettled = session.parts.every(({ result }) => result !== null);
  if (session.phase === 'reducing' && isSettled && turn.settings.tolerance !== null) requestSketches(turn);
  if (session.phase === 'sketching' && (isDue(turn) || hasExchangedSketches(turn))) check(turn);
  if ((session.phase === 'reducing' || session.phase === 'replacing') && isSettled) join(turn);
}

const isDue = ({ session: { dueUs }, nowUs }: Turn): boolean => dueUs !== null && nowUs >= dueUs;

function stopWaitingForReducers(turn: Turn): void {
  const { session } = turn;
  const awaited = othersOf(turn).filter((part) => session.parts[part]!.result === null);
  const lastUs = session.beganUs + session.plan.reducersUs;
  session.dueUs = turn.nowUs < lastUs ? lastUs : null;
  for (const part of awaited) {
    if (session.dueUs === null) changePart(turn, part, { result: noResult });
    else requestResult(turn, part);
  }
  if (session.dueUs === null) noteSilent(turn, awaited);
}

/** The secret is revealed only now, when no member can change this one's results any more. */
function requestSketches(turn: Turn): void {
  const { session } = turn;
  const { group, secret: seed } = session.beginning;
  session.phase = 'sketching';
  session.dueUs = turn.nowUs + session.plan.stepUs;
  for (const member of othersOf(turn)) tell(turn, member, { kind: 'SketchRequested', group, seed });
}

/** It also waits for the others' requests: once the role trains again, their answers would queue behind that task. */
function hasExchangedSketches(turn: Turn): boolean {
  const { silent, sketches, seen } = turn.session;
  const awaited = othersOf(turn).filter((member) => !silent.includes(member));
  return (
    awaited.length + 1 > 2 * byzantineOf(turn) &&
    awaited.every(
      (other) => sketches.some(({ member }) => member === other) && seen.includes(`SketchRequested ${other}`),
    )
  );
}

const byzantineOf = ({ settings: { rule } }: Turn): number => (rule.name === 'mean' ? 0 : rule.byzantine);

function check(turn: Turn): void {
  const {
    session,
    settings: { compression, rule, tolerance },
  } = turn;
  const { vector, secret: seed } = session.beginning;
  session.phase = 'checking';
  session.dueUs = null;
  startJob(turn, { what: 'check' }, 'all', {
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
function replaceCorrupt(turn: Turn, { failed, refusal }: CheckResult): void {
  const { session, settings } = turn;
  const {
    plan,
    beginning: { group },
  } = session;
  session.phase = 'replacing';
  if (refusal !== null) {
    turn.commands.push({ type: 'reject', reason: 'tooFewSketches', data: { group, words: refusal } });
    for (const part of session.parts.keys()) changePart(turn, part, { result: noResult });
  }
  session.corrupt = failed.map(({ index }) => index);
  const bytes = session.corrupt.reduce((sum, part) => sum + bytesOfSpan(settings, plan.spans[part]!), 0);
  for (const { index: part, words } of failed) {
    if (session.parts[part]!.result!.isDirect) blame(turn, part, 'failedCrossCheck', `part ${part}: ${words}`);
    changePart(turn, part, { result: null });
    collectDirectly(
      turn,
      part,
      null,
      plan.stepUs + transferUs(session.parts.length * bytes, plan.slowestBitsPerSecond),
    );
  }
}

function join(turn: Turn): void {
  const {
    session,
    settings: { compression, lostParts },
  } = turn;
  const {
    me,
    owed,
    plan: { spans },
    beginning: { vector },
  } = session;
  session.phase = 'joining';
  session.dueUs = null;
  startJob(turn, { what: 'join' }, 'all', {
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

function end(turn: Turn, { mean, residual, unfit }: JoinResult): void {
  const { session } = turn;
  const {
    plan: { spans },
    beginning: { group },
    corrupt,
  } = session;
  for (const { index, words } of unfit) {
    blame(turn, index, 'unfitPart', `part ${index}: ${words}`);
    changePart(turn, index, { result: noResult });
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
    silent: session.silent.map((member) => nodeAt(turn, member)),
    invalid: session.invalid.toSorted((a, b) => compareNodeIds(a.node, b.node)),
  };
  session.phase = 'ended';
  turn.outcome = { kind: 'reduced', ...facts, mean, residual, contributors: listContributors(turn) } satisfies Reduced;
  const course = {
    tookUs: turn.nowUs + (turn.extendedUs ?? 0) - session.beganUs,
    members: spans.length,
    skipped: session.ring.stride - 1,
    lostReducers: lost.map((part) => nodeAt(turn, part)),
  };
  turn.commands.push({ type: 'record', kind: 'all-reduce-ended', data: { ...facts, ...course } });
}

function listContributors(turn: Turn): NodeId[] {
  const { parts } = turn.session;
  const results = parts.map(({ result }) => result!).filter(({ values }) => values !== null);
  const counts = parts.map(() => 0);
  for (const { contributors } of results) for (const member of contributors) counts[member]! += 1;
  return [...parts.keys()]
    .filter((member) => 2 * counts[member]! > results.length)
    .map((member) => nodeAt(turn, member));
}
