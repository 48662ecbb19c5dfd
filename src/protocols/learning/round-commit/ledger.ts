/**
 * The committee's replicated state: the round, its model, the participating workers, and whether the training has
 * ended.
 *
 * It is a fold over committed entries with the same result on every member. A late or duplicate command (a round closed
 * by two leaders, a worker admitted again) has no effect.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { noteAttendance } from '../learner/coordinator.ts';
import { joinSpending, replaceSpending } from '../private-training/spending.ts';
import { countRound, firstLineage, type ModelLineage } from '../training/contributions.ts';
import { defined, type CarriedState, type RoundSelection } from './carried.ts';
import type { CommitteeEntry } from './committee.ts';
import type { AdmittedWorker, CheckpointState, RoundSites } from './messages.ts';
import { workersMax } from './sizes.ts';

export function firstLedger(): CheckpointState {
  return { index: 0, term: 0, round: 0, model: null, modelBefore: null, workers: [], stopReason: null };
}

/** Applies the committed entry that directly follows those already in `ledger`. */
export function applyEntry(
  ledger: CheckpointState,
  { index, term, decree, model, state, broadcast }: CommitteeEntry,
): CheckpointState {
  const next = { ...ledger, index, term };
  // Sites still come and go after a stop, since each of them gets the model.
  const isOfSites = ledger.evaluation !== undefined && ['workersAdmitted', 'workerRemoved'].includes(decree.kind);
  if (ledger.stopReason !== null && !isOfSites) return next;
  switch (decree.kind) {
    case 'termBegun':
      return next;
    case 'trainingBegun':
      return ledger.model === null ? { ...next, model, ...decree.resumed } : next;
    case 'workersAdmitted':
      return { ...next, workers: admit(ledger.workers, decree.workers, decree.among) };
    case 'workerRemoved':
      return { ...next, workers: remove(ledger.workers, decree.worker, decree.reason) };
    case 'workersSelected': {
      const { selection } = decree;
      const isNext = selection.round === ledger.round + 1 && selection.draw === (openSelection(ledger)?.draw ?? 0) + 1;
      return isNext ? { ...next, selection } : next;
    }
    case 'roundClosed': {
      if (ledger.model === null || decree.round !== ledger.round + 1) return next;
      const { round, history, best, clip, earlyEnd } = decree;
      const handedOn = defined({ state, broadcast, history, best, clip, ...carryAttendance(ledger, decree) });
      const carried = ledger.carried === undefined && Object.keys(handedOn).length === 0 ? undefined : handedOn;
      const lineage = decree.sites === undefined ? undefined : extendLineage(ledger, decree.sites, decree.model.digest);
      const closed = { ...withSpending(next, decree), round, model, modelBefore: ledger.model };
      return { ...closed, ...defined({ carried, earlyEnd, lineage }) };
    }
    case 'roundEvaluated': {
      const { evaluation, best, earlyEnd } = decree;
      const { round, model: weights } = ledger;
      if (weights === null || evaluation.round !== round || ledger.evaluation?.round === round) return next;
      const improved = best?.round === round && { carried: { ...ledger.carried, best }, bestModel: { round, weights } };
      return { ...next, evaluation, ...improved, ...defined({ earlyEnd }) };
    }
    case 'trainingStopped': {
      // No round follows, and a checkpoint's header cannot fit both these fields and the reason.
      const { carried: { lastCounted } = {}, selection: _, ...rest } = withSpending(next, decree);
      // Sites that get the model still need to know which of their states belongs to it.
      const carried = lastCounted && { lastCounted };
      return { ...rest, stopReason: decree.reason, ...defined({ stopAskedBy: decree.askedBy, carried }) };
    }
  }
}

/** Adds a command's spending, which covers all rounds so far, also those that stated none. */
function withSpending(ledger: CheckpointState, stated: PrivacySpending): CheckpointState {
  if (stated.stepsCharged === undefined) return ledger;
  return replaceSpending(ledger, joinSpending(ledger.stepsCharged === undefined ? [stated] : [ledger, stated]));
}

function extendLineage(ledger: CheckpointState, round: RoundSites, digest: string): ModelLineage {
  const { lineage = firstLineage, model, workers } = ledger;
  const hasMoved = lineage.hasMoved || digest !== model?.blob;
  if (round === null) return { hasMoved, sites: null };

  const removed = workers.filter((row) => row.removed !== '');
  return noteAttendance({ hasMoved, sites: countRound(lineage.sites, round.counted) }, [
    ...removed.map(({ worker }) => ({ site: worker, leftOut: { reason: 'it left the training, or was removed' } })),
    ...round.failed.map((site) => ({ site, leftOut: null, isFailing: true })),
  ]);
}

/** The selection of the open round; undefined until one is decided, and where all workers train in every round. */
export const openSelection = ({ selection, round }: CheckpointState): RoundSelection | undefined =>
  selection?.round === round + 1 ? selection : undefined;

/** The number of workers of which the open round's quorum is a share. */
export const quorumBaseOf = (ledger: CheckpointState): number =>
  Math.min(countTakingPart(ledger), openSelection(ledger)?.size ?? Infinity);

type Workers = readonly AdmittedWorker[];

/**
 * An index of a worker list, so that no step has to scan it. Workers keep their positions, so a list shares `places`
 * with longer lists derived from it and must ignore positions beyond its own end.
 */
interface WorkerIndex {
  readonly places: Map<NodeId, number>;
  readonly takingPart: number;
  /** The change that has made this list. */
  readonly change: ListChange;
}

/** One link in the history of a list, by which two versions are compared without a scan. */
interface ListChange {
  /** The positions of the rows that were added or replaced. */
  readonly places: readonly number[];
  /** Null where the known history begins. */
  readonly before: ListChange | null;
  /** The number of earlier links. */
  readonly depth: number;
}

const firstChange = (): ListChange => ({ places: [], before: null, depth: 0 });

/** Workers may come and go without end, so a history that has grown long is forgotten. */
const nextChange = (before: ListChange, places: readonly number[]): ListChange =>
  before.depth < workersMax ? { places, before, depth: before.depth + 1 } : firstChange();

const indexes = new WeakMap<Workers, WorkerIndex>();

const placesOf = (rows: Workers): Map<NodeId, number> => new Map(rows.map(({ worker }, place) => [worker, place]));

function indexOf(rows: Workers): WorkerIndex {
  let index = indexes.get(rows);
  if (index === undefined) {
    const count = rows.filter(({ removed }) => removed === '').length;
    index = { places: placesOf(rows), takingPart: count, change: firstChange() };
    indexes.set(rows, index);
  }
  return index;
}

/**
 * A skipped round counts nobody, and leaves the table of attendance as it is. A round that counts workers and brings no
 * table ends it, as when its leader has not been upgraded yet.
 */
function carryAttendance(
  { round, carried }: CheckpointState,
  { attendance, lastCounted }: { readonly attendance: number; readonly lastCounted?: BlobRef },
): Pick<CarriedState, 'lastCounted' | 'hasCountedNobody'> {
  if (attendance > 0) return defined({ lastCounted });
  const hasCountedNobody = round === 0 ? true : carried?.hasCountedNobody;
  return defined({ lastCounted: carried?.lastCounted, hasCountedNobody });
}

/** Admits workers that are new, or that left; the latter keep their positions in the order of admission. */
function admit(before: Workers, workers: readonly NodeId[], among: number): Workers {
  const index = indexOf(before);
  // `places` is extended in place, so it is rebuilt if another list has extended it, as when the model checker
  // branches.
  const places = index.places.size === before.length ? index.places : placesOf(before);
  const rows = before.slice();
  const admitted: number[] = [];
  for (const worker of workers) {
    const place = places.get(worker) ?? rows.length;
    const isKnown = place < rows.length;
    const mayJoin = isKnown ? rows[place]!.removed === 'left' : place < workersMax;
    if (!mayJoin) continue;
    rows[place] = { worker, among, removed: '' };
    places.set(worker, place);
    admitted.push(place);
  }
  if (admitted.length === 0) return before;
  indexes.set(rows, {
    places,
    takingPart: index.takingPart + admitted.length,
    change: nextChange(index.change, admitted),
  });
  return rows;
}

function remove(before: Workers, worker: NodeId, reason: string): Workers {
  const index = indexOf(before);
  const place = index.places.get(worker) ?? before.length;
  const row = before[place];
  if (row?.removed !== '') return before;
  const rows = before.with(place, { ...row, removed: reason });
  indexes.set(rows, {
    places: index.places,
    takingPart: index.takingPart - 1,
    change: nextChange(index.change, [place]),
  });
  return rows;
}

/** The committed admission of a worker; undefined when it was never admitted. */
export function admissionOf({ workers }: CheckpointState, worker: NodeId): AdmittedWorker | undefined {
  const place = indexOf(workers).places.get(worker);
  return place === undefined ? undefined : workers[place];
}

/** Whether a worker has been admitted, and not removed. */
export const takesPart = (ledger: CheckpointState, worker: NodeId): boolean =>
  admissionOf(ledger, worker)?.removed === '';
export const countTakingPart = ({ workers }: CheckpointState): number => indexOf(workers).takingPart;

/** The ascending positions at which a later list may differ from an earlier one. */
function listChangedPlaces(earlier: Workers, later: Workers): readonly number[] {
  const origin = indexOf(earlier).change;
  const places = new Set<number>();
  let { change } = indexOf(later);
  while (change.depth > origin.depth) {
    for (const place of change.places) places.add(place);
    change = change.before!;
  }
  return change === origin ? [...places].sort((a, b) => a - b) : [...later.keys()];
}

/** The workers that take part in one of two ledgers only, as the later one has them, in the order of admission. */
export function changedWorkers({ workers: earlier }: CheckpointState, { workers: later }: CheckpointState): Workers {
  const isActiveAt = (rows: Workers, place: number): boolean => rows[place]?.removed === '';
  return listChangedPlaces(earlier, later)
    .filter((place) => isActiveAt(later, place) !== isActiveAt(earlier, place))
    .map((place) => later[place]!);
}

/** The workers that take part, in the order of admission. */
export function takingPart({ workers }: CheckpointState): readonly NodeId[] {
  return workers.filter(({ removed }) => removed === '').map(({ worker }) => worker);
}

/** Rows of one chunk. */
const rowsPerChunkMax = 24;
/** Characters of one chunk's rows, so that the record stays below the 1 KiB of an inline value. */
const charactersPerChunkMax = 720;
/** The encoding overhead of a row in bytes: three item headers, the row's header, and the number. */
const bytesPerRow = 9;

type Row = readonly [worker: string, among: number, removed: string];
/** The workers of a ledger for the disk: as many in each record as fit. */
export function splitWorkersIntoRecords(workers: readonly AdmittedWorker[]): readonly (readonly Row[])[] {
  const chunks: Row[][] = [];
  let room = 0;
  for (const { worker, among, removed } of workers) {
    const cost = worker.length + removed.length + bytesPerRow;
    if (cost > room || chunks.at(-1)?.length === rowsPerChunkMax) {
      chunks.push([]);
      room = charactersPerChunkMax;
    }
    chunks.at(-1)!.push([worker, among, removed]);
    room -= cost;
  }
  return chunks;
}

/** The workers of such records. */
export function workersIn(rows: readonly Value[]): readonly AdmittedWorker[] {
  return (rows as readonly (readonly Row[])[]).flat().map(([worker, among, removed]) => ({ worker, among, removed }));
}
