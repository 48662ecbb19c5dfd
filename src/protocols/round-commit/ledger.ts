/**
 * The state that commands add up to: the round, its model, who takes part, whether the training ended.
 *
 * It is a fold over decided entries that gives the same on every member. A command that came too late
 * or twice (a round closed by two leaders, a worker admitted again) decides nothing.
 */
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { defined } from './carried.ts';
import type { Selection } from './carried.ts';
import type { HeldEntry } from './committee.ts';
import type { AdmittedWorker, CheckpointState } from './messages.ts';
import { workersMax } from './sizes.ts';

export function firstLedger(): CheckpointState {
  return { index: 0, term: 0, round: 0, model: null, modelBefore: null, workers: [], stopReason: null };
}

/** The state after one more decided entry, which follows directly after those that `ledger` counts. */
export function applyEntry(ledger: CheckpointState, { index, term, decree, model, state, broadcast }: HeldEntry): CheckpointState {
  const next = { ...ledger, index, term };
  if (ledger.stopReason !== null) return next;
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
      const { round, history, best, earlyEnd } = decree;
      const handedOn = defined({ state, broadcast, history, best });
      const carried = ledger.carried === undefined && Object.keys(handedOn).length === 0 ? undefined : handedOn;
      return { ...next, round, model, modelBefore: ledger.model, ...defined({ carried, earlyEnd }) };
    }
    case 'trainingStopped': {
      // No round follows, and the header of a checkpoint has room for these or for the reason.
      const { carried: _carried, selection: _selection, ...rest } = next;
      return { ...rest, stopReason: decree.reason };
    }
  }
}

/** The selection of the open round; undefined until one is decided, and where all workers train in every round. */
export const openSelection = ({ selection, round }: CheckpointState): Selection | undefined =>
  (selection?.round === round + 1 ? selection : undefined);

/** The number of workers of which the open round's quorum is a share. */
export const quorumBaseOf = (ledger: CheckpointState): number => Math.min(countTakingPart(ledger), openSelection(ledger)?.size ?? Infinity);

type Workers = readonly AdmittedWorker[];

/**
 * What follows from a list of workers, kept beside it so that no step has to walk the list. Workers keep their places, so
 * a list shares `places` with the longer ones that were made from it: a place beyond its end is not its own.
 */
interface WorkerIndex {
  readonly places: Map<NodeId, number>;
  readonly takingPart: number;
  /** Lists have the same stem where the shorter one is the beginning of the longer. */
  readonly stem: object;
}

const indexes = new WeakMap<Workers, WorkerIndex>();

const placesOf = (rows: Workers): Map<NodeId, number> => new Map(rows.map(({ worker }, place) => [worker, place]));

function indexOf(rows: Workers): WorkerIndex {
  let index = indexes.get(rows);
  if (index === undefined) {
    index = { places: placesOf(rows), takingPart: rows.filter(({ removed }) => removed === '').length, stem: {} };
    indexes.set(rows, index);
  }
  return index;
}

/** Admits workers that are new, or that left; these keep their places in the order of admission. */
function admit(before: Workers, workers: readonly NodeId[], among: number): Workers {
  const index = indexOf(before);
  // Another list may have been made from this one already, as under a checker.
  const places = index.places.size === before.length ? index.places : placesOf(before);
  const rows = before.slice();
  let admitted = 0;
  for (const worker of workers) {
    const place = places.get(worker) ?? rows.length;
    if (place < rows.length ? rows[place]!.removed !== 'left' : place >= workersMax) continue;
    rows[place] = { worker, among, removed: '' };
    places.set(worker, place);
    admitted += 1;
  }
  if (admitted === 0) return before;
  const hasOnlyGrown = places === index.places && rows.length === before.length + admitted;
  indexes.set(rows, { places, takingPart: index.takingPart + admitted, stem: hasOnlyGrown ? index.stem : {} });
  return rows;
}

function remove(before: Workers, worker: NodeId, reason: string): Workers {
  const index = indexOf(before);
  const place = index.places.get(worker) ?? before.length;
  const row = before[place];
  if (row?.removed !== '') return before;
  const rows = before.with(place, { ...row, removed: reason });
  indexes.set(rows, { places: index.places, takingPart: index.takingPart - 1, stem: {} });
  return rows;
}

/** What is decided about a worker; undefined when it was never admitted. */
export function admissionOf({ workers }: CheckpointState, worker: NodeId): AdmittedWorker | undefined {
  const place = indexOf(workers).places.get(worker);
  return place === undefined ? undefined : workers[place];
}

export const takesPart = (ledger: CheckpointState, worker: NodeId): boolean => admissionOf(ledger, worker)?.removed === '';
export const countTakingPart = ({ workers }: CheckpointState): number => indexOf(workers).takingPart;

/** The workers that take part in one of two ledgers only, as the later one has them, in the order of admission. */
export function changedWorkers({ workers: earlier }: CheckpointState, { workers: later }: CheckpointState): Workers {
  const changed: AdmittedWorker[] = [];
  const shared = indexOf(earlier).stem === indexOf(later).stem ? earlier.length : 0;
  for (let place = shared; place < later.length; place += 1) {
    const row = later[place]!;
    if (row !== earlier[place] && (row.removed === '') !== (earlier[place]?.removed === '')) changed.push(row);
  }
  return changed;
}

/** The workers that take part, in the order of admission. */
export function takingPart({ workers }: CheckpointState): readonly NodeId[] {
  return workers.filter(({ removed }) => removed === '').map(({ worker }) => worker);
}

/** Rows of one chunk. */
const rowsPerChunkMax = 24;
/** Characters of one chunk's rows, so that the record stays below the 1 KiB of an inline value. */
const charactersPerChunkMax = 720;
/** What a row costs in bytes beside its text: three heads of items, one of the row, the number. */
const bytesPerRow = 9;

type Row = readonly [worker: string, among: number, removed: string];
/** The workers of a ledger for the disk: as many in each record as fit. */
export function rowsOf(workers: readonly AdmittedWorker[]): readonly (readonly Row[])[] {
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
