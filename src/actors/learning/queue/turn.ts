/**
 * Takes a node through the trainings of the list. queue.ts defines stewards and the registrar.
 *
 * A node's participation in one training is a *turn*. In each turn, the node empties its records, downloads and loads
 * the scenario, and runs its actor (*plays*) until the registrar has signed the end of the training. The node's key and
 * its vault stay.
 */
import type { Callback } from '../../../authoring/actors/roster/step.ts';
import { memberOrInvitedIdsOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { RosterOrderResult } from '../../../authoring/protocols/roster/supervision.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import {
  currentTrainingOf,
  mayHaveRun,
  currentTrainingNumberOf,
  type TrainingEntry,
} from '../../../protocols/learning/queue/list.ts';
import { isAggregator, isAmongPeers } from '../../../protocols/learning/queue/rules.ts';
import type { PlayEnd, PlayResult, QueueOrders } from '../../../protocols/learning/queue/supervision.ts';
import { reportOwn } from './attendance.ts';
import { ownResultOf, reportResult, saveResult } from './peer-results.ts';
import { observeOwn, trainingSourcesOf, type QueuePart, type QueueStep } from './step.ts';

/** The node's progress with the current training. */
export type TrainingTurn = {
  /** Counts the turns of this incarnation, so that the late result of an earlier turn's order is ignored. */
  readonly serial: number;
  readonly number: number;
  /** Null until the list has a training of this number. */
  readonly id: string | null;
  /** A node is `ahead` if its records are those of a later training, and `asking` until its owner answers. */
  readonly phase: 'entering' | 'ahead' | 'entered' | 'loading' | 'asking' | 'loaded' | 'playing' | 'stopping' | 'over';
  readonly failedDownloads: number;
  readonly downloadAt: Micros;
  /** The nodes with which the training begins, and when this one loaded it. */
  readonly nodes: readonly NodeId[];
  readonly loadedAt: Micros;
  readonly crashes: number;
  /** Once the turn is `over`: why the node could not load the training, or how its actor ended. */
  readonly refusal: string | null;
  readonly end: PlayEnd | null;
  /** The nodes that the playing actor knows to have declined; left out while there have been none. */
  readonly toldDecliners?: readonly NodeId[];
  /** At a registrar: when it stops waiting for unfinished peers, or for a training that all workers decline. */
  readonly endAt?: Micros | null;
};

/** After so many crashes of its actor, a node sits the training out. A service manager would restart it for ever. */
const crashesMax = 3;

export function updateTurn(step: QueueStep, changes: Partial<TrainingTurn>): void {
  step.set({ turn: { ...step.state.turn!, ...changes } });
}

/** Whether no earlier incarnation can have played a training. Otherwise empty records may be lost ones. */
const hasNeverRun = ({ state }: QueueStep, number: number): boolean =>
  state.isNew || number >= (state.firstUnbegun ?? Infinity);

/** A callback that is called only if the turn has not changed in the meantime. */
export const withinTurn = ({ state }: QueueStep, name: string): Callback => [
  'continueTurn',
  { name, serial: state.turn!.serial },
];

function continueTurn(step: QueueStep, result: unknown, { name, serial }: { name: string; serial: number }): void {
  if (step.state.turn!.serial === serial) step.callBack([name], result);
}

function advance(step: QueueStep): void {
  const { list, turn } = step.state;
  const training = currentTrainingOf(list);
  const isCurrent = turn?.number === currentTrainingNumberOf(list) && (turn.id === null || turn.id === training?.id);
  if (!isCurrent) {
    // The list has moved on to another training, so this turn ends.
    if (turn?.phase === 'entering') return;
    if (!awaitsRegistrar(step, training)) return enter(step);
    if (turn !== null && turn.phase !== 'over') updateTurn(step, { serial: turn.serial + 1, phase: 'over' });
    return;
  }
  if (training === undefined) return;
  if (turn.id === null) updateTurn(step, { id: training.id });

  if (turn.phase === 'entered' && ownResultOf(step, training) !== undefined) {
    updateTurn(step, { phase: 'over' });
    return reportResult(step, training);
  }
  if (turn.phase === 'entered' && training.state !== 'queued' && step.isDueElseWake(turn.downloadAt)) {
    download(step, training);
  }
  if (turn.phase === 'loaded' && mayHaveRun(training)) play(step, training);
  if (turn.phase === 'playing' && isAggregator(step.state.config.node)) tellDecliners(step, training);
}

function tellDecliners(step: QueueStep, { decliners }: TrainingEntry): void {
  if (decliners.join() === (step.state.turn!.toldDecliners ?? []).join()) return;
  updateTurn(step, { toldDecliners: decliners });
  step.order('queue/tell-decliners', { decliners });
}

/**
 * An aggregator votes only if its empty records are known to be new, and only the registrar can confirm that. No training
 * begins without the registrar, so this wait delays no training.
 */
function awaitsRegistrar({ state }: QueueStep, training: TrainingEntry | undefined): boolean {
  const isUnsure = !state.isNew && state.firstUnbegun === null;
  return isUnsure && isAggregator(state.config.node) && (training === undefined || !mayHaveRun(training));
}

/** Begins the turn of the current training. The supervisor empties the records of an earlier one. */
function enter(step: QueueStep): void {
  const { list, turn } = step.state;
  const number = currentTrainingNumberOf(list);
  const serial = (turn?.serial ?? 0) + 1;
  const progress = { failedDownloads: 0, downloadAt: 0, nodes: [], loadedAt: 0, crashes: 0, refusal: null, end: null };
  step.set({ turn: { serial, number, id: null, phase: 'entering', ...progress } });
  step.order('queue/enter', { number, hasNeverRun: hasNeverRun(step, number) }, ['entered']);
}

function finishEntering(step: QueueStep, numberOfRecords: number): void {
  const isAhead = numberOfRecords > step.state.turn!.number;
  if (isAhead) step.log('warn', 'has the records of a later training, and waits for its list');
  updateTurn(step, { phase: isAhead ? 'ahead' : 'entered' });
}

function download(step: QueueStep, training: TrainingEntry): void {
  if (step.state.turn!.failedDownloads === 0) {
    step.log('info', `loads training ${training.number} (${training.name}), with any data and trainer of this node`);
  }
  updateTurn(step, { phase: 'loading' });
  step.order('queue/download', { training, peers: trainingSourcesOf(step) }, withinTurn(step, 'downloaded'));
}

function finishDownload(step: QueueStep, isComplete: boolean): void {
  if (isComplete) return load(step);

  const { failedDownloads } = step.state.turn!;
  updateTurn(step, {
    phase: 'entered',
    failedDownloads: failedDownloads + 1,
    downloadAt: step.retryAt(failedDownloads),
  });
}

function load(step: QueueStep): void {
  updateTurn(step, { phase: 'loading' });
  step.order('queue/load', { training: currentTrainingOf(step.state.list)! }, withinTurn(step, 'loaded'));
}

/** After the answer the node loads again, because its owner may have corrected the data or the policy. */
function awaitOwner(step: QueueStep): void {
  const training = currentTrainingOf(step.state.list)!;
  const { number, id, name } = training;
  step.log('warn', `training ${number} (${name}) waits for this site's owner: run orrery node training approve`);
  observeOwn(step, 'queue-owner-awaited', { number, id });
  updateTurn(step, { phase: 'asking' });
  step.order('queue/await-owner', { training }, withinTurn(step, 'load'));
}

function finishLoading(step: QueueStep, result: RosterOrderResult<QueueOrders['queue/load']>): void {
  if ('needsApproval' in result) return awaitOwner(step);
  if ('refusal' in result) {
    // Among peers, a registrar that refuses must still begin the training for the others. A refusal does not name the
    // training's nodes, so the nodes of the roster stand in.
    const roster = step.state.roster!;
    if (isAmongPeers(roster)) updateTurn(step, { nodes: memberOrInvitedIdsOf(roster), loadedAt: step.mono });
    return declineTurn(step, result.refusal);
  }

  const { number } = step.state.turn!;
  const { nodes, ...limit } = result;
  step.log('info', `is ready for training ${number}`);
  updateTurn(step, { phase: 'loaded', nodes, loadedAt: step.mono });
  reportOwn(step, { number, reason: null, ...limit });
}

/** Whether a training fails if this node declines it. Once announced, peers go on without the registrar's own peer. */
export function isIndispensable(step: QueueStep, training: TrainingEntry): boolean {
  return step.isRegistrar && (isAmongPeers(step.state.roster!) ? training.state === 'queued' : !mayHaveRun(training));
}

/** The node stays idle until the training is over. */
export function declineTurn(step: QueueStep, refusal: string): void {
  const training = currentTrainingOf(step.state.list)!;
  updateTurn(step, { phase: 'over', refusal });
  if (!isIndispensable(step, training)) reportOwn(step, { number: training.number, reason: refusal });
}

function play(step: QueueStep, training: TrainingEntry): void {
  const { number, id, name, decliners } = training;
  const { crashes } = step.state.turn!;
  if (crashes === 0) step.log('info', `takes part in training ${number} (${name})`);

  const isFirst = crashes === 0 && hasNeverRun(step, number);
  updateTurn(step, { phase: 'playing', ...(decliners.length > 0 && { toldDecliners: decliners }) });
  observeOwn(step, 'queue-playing', { number, id, hasNeverRun: isFirst });
  step.order('queue/play', { training, hasNeverRun: isFirst }, withinTurn(step, 'played'));
}

function finishAsPeer(step: QueueStep, result: PlayResult): void {
  if (result.files.length === 0) {
    return declineTurn(step, step.state.report?.reason ?? result.reason ?? 'it could not write the model: see its log');
  }
  updateTurn(step, { phase: 'over' });
  saveResult(step, step.state.list.trainings[step.state.turn!.number - 1]!, result);
}

function finishPlaying(step: QueueStep, end: PlayEnd): void {
  if ('files' in end && isAmongPeers(step.state.roster!)) return finishAsPeer(step, end);
  if (end.how !== 'crashed') return updateTurn(step, { phase: 'over', end });

  const crashes = step.state.turn!.crashes + 1;
  if (crashes < crashesMax) updateTurn(step, { phase: 'loaded', crashes });
  else declineTurn(step, 'its actor keeps crashing: see its log');
}

export const turnPart: QueuePart = {
  callbacks: {
    continueTurn,
    entered: finishEntering,
    downloaded: finishDownload,
    load,
    loaded: finishLoading,
    played: finishPlaying,
  },
  advance,
};
