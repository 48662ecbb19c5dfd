/**
 * How a peer gets its state: it makes the first state, recovers a state from the shared checkpoints, computes the next
 * state after a round, or takes another peer's state.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  firstWeightsCommand,
  shardCommand,
  type OwnShard,
  type TrainedUpdate,
} from '../../../protocols/learning/learner/commands.ts';
import { checkSiteFits } from '../../../protocols/learning/learner/local-learner.ts';
import { roundFinished } from '../../../protocols/learning/learner/observations.ts';
import { isEvaluated } from '../../../protocols/learning/learner/options.ts';
import {
  changeSiteTable,
  knownSpending,
  stoppedField,
  type SiteTable,
} from '../../../protocols/learning/learner/site-table.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import { compareRanks, stepsBySpeed } from '../../../protocols/swarm/rules.ts';
import { stepCheckpoints, type CheckpointInput } from '../../../protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { Held } from '../../../protocols/swarm/state.ts';
import { evaluateHeldModel, openPool } from './evaluation.ts';
import { sendStatus, isCredible, leaveOut, othersOf, yieldsTo } from './presence.ts';
import { proceed } from './rounds.ts';
import { changeSite, isLeftOut } from './site.ts';
import { awaitTask, enterPhase, holdsLastState, rankOf, stateCommand, type Awaited, type PeerStep } from './step.ts';
import { openState, serveStateRequests } from './transfers.ts';
import { finishTraining } from './updates.ts';

/**
 * The other peers may have left when a peer restarts after the last round, so it keeps the last state on its own disk.
 */
export const lastStateKey = 'swarm/last-state';

type LastState = Held & { readonly stopped?: string };

/**
 * The key of what a site delivers beside the model. It is a separate record, so that a torn write cannot cost the
 * model.
 */
const lastReportsKey = 'swarm/last-reports/1';
type LastReports = PrivacySpending & Pick<SiteTable, 'reports' | 'earlier'>;

export function restorePeer(step: PeerStep, records: ValueMap): void {
  const record = records[lastStateKey] as LastState | undefined;
  if (record !== undefined && step.state.site !== undefined) {
    const { reports, earlier, ...spending } = (records[lastReportsKey] ?? { reports: {} }) as LastReports;
    changeSiteTable(step, { reports, ...(earlier && { earlier }), spending, stopped: record.stopped ?? null });
  }
  if (record !== undefined && holdsLastState({ ...step.state, held: record })) step.set({ saved: record.state });

  const refusal = checkSiteFits(step);
  if (refusal !== undefined) leaveOut(step, refusal);
  prepareOrProceed(step);
}

/** Gets what the peer still lacks, and then joins the rounds. */
export function prepareOrProceed(step: PeerStep): void {
  const { self, options, shard, held, hasRecovered, saved } = step.state;
  if (hasRecovered) return proceed(step);
  enterPhase(step, held === null ? 'preparing' : 'recovering');
  if (shard === null) awaitTask(step, { purpose: 'shard' }, (key) => shardCommand(options, key, self));
  else if (held === null) awaitTask(step, { purpose: 'weights' }, (key) => firstWeightsCommand(options, key));
  else if (saved !== null) openState(step, saved, 'disk');
  else driveCheckpoints(step, { type: 'fetch', stepMin: 1 });
}

/** Passes an input to the shared checkpoints, and acts on the outcome if a fetch has ended. */
export function driveCheckpoints(step: PeerStep, input: CheckpointInput): void {
  const peer = step.state;
  const { state, commands, fetched } = stepCheckpoints(peer.checkpoints, input);
  step.set({ checkpoints: state });
  step.issue(...commands);
  if (fetched === null) return;
  if (fetched.type === 'taken' && isBlobRef(fetched.state)) return openState(step, fetched.state, 'shares');
  // A swarm must not start again from the first weights while the holders of its checkpoint are only away.
  step.set({
    hasRecovered: fetched.type !== 'lost' || peer.heard.some((status) => status.round > 0 && isCredible(peer, status)),
  });
  if (peer.hasRecovered) proceed(step);
  else enterPhase(step, 'recovering', peer.options.heartbeatEvery);
}

function holdState(step: PeerStep, held: Held, steps: number): void {
  step.set({ held, steps, update: null, unheard: [], strandedSince: null });
  serveStateRequests(step);
  saveAndEvaluateIfLast(step);
  if (step.state.options.byzantine > 0) sendStatus(step);
}

/** A site evaluates its last state at once, so that the other sites have its metrics before they leave. */
export function saveAndEvaluateIfLast(step: PeerStep): void {
  saveIfLast(step);
  if (step.state.options.sites !== undefined && holdsLastState(step.state)) evaluateHeldModel(step);
}

/** Saves the peer's state on its own disk if it is the last state of the training. */
export function saveIfLast(step: PeerStep): void {
  const peer = step.state;
  const { held, site } = peer;
  if (peer.mustSave === true) step.set({ mustSave: false });
  if (held === null || !holdsLastState(peer)) return;
  // Writing the state again could tear its only copy.
  if (site !== undefined && peer.saved?.blob === held.state.blob) return;

  step.save(lastStateKey, { ...held, ...stoppedField(peer, held.round) } satisfies LastState, held.state.blob);
}

/** Saves the other sites' last metrics and charges, which this site could not get again after a restart. */
export function saveLastReports(step: PeerStep): void {
  const { siteTable, held } = step.state;
  if (siteTable === undefined) return;
  const { reports, earlier } = siteTable;
  const record: LastReports = { ...knownSpending(step.state, held), reports, ...(earlier && { earlier }) };
  step.save(lastReportsKey, record, 'reports');
}

/**
 * Handles the disk's answer to the save of the last state, and tells the other peers that this peer has finished. They
 * may then leave, so a failed save is first retried until `linger` has passed once.
 */
export function finishSaving(step: PeerStep, ticket: string, hasFailed: boolean): void {
  const peer = step.state;
  if (ticket !== peer.held?.state.blob || !holdsLastState(peer)) return;
  if (hasFailed && peer.lingers === 0) return step.set({ mustSave: true });
  step.set({ saved: peer.held.state });
  sendStatus(step, othersOf(peer));
}

function finishOptimizerStep(step: PeerStep, held: Held, isWhole: boolean): void {
  const peer = step.state;
  const { options, speed, self } = peer;
  const { id: group, members } = peer.group!;
  const { round } = held;
  step.observe('swarm-stepped', { round, group, before: peer.held!.state.blob, isWhole, ...rankOf(held) });
  step.issue(roundFinished(round));
  const { localSteps, divideBySpeed } = options;
  step.set({ failures: 0, base: options.byzantine > 0 ? peer.held : null });
  const speeds = members.map((member) => member.speed);
  holdState(step, held, divideBySpeed ? stepsBySpeed(localSteps, speed, speeds) : localSteps);
  const holders = members.map((member) => member.peer);
  if (isEvaluated(options, round)) {
    if (options.sites !== undefined) openPool(step, holders);
    // On a common test set, one honest evaluator is enough, so only `byzantine` + 1 members evaluate.
    if (options.sites !== undefined || holders.indexOf(self) <= options.byzantine) evaluateHeldModel(step);
  }
  driveCheckpoints(step, { type: 'keep', step: round, state: held.state, holders });
  proceed(step);
}

/**
 * Takes a state from elsewhere, if it is better than this peer's state. The other peers are in the middle of their
 * round, so this peer joins that round with one local step. A site takes all steps, because its update counts by its
 * rows.
 */
function takeState(step: PeerStep, offeredState: Held, from: NodeId): void {
  const peer = step.state;
  step.set({ hasRecovered: true });
  const yields = yieldsTo(peer, offeredState.state.blob);
  if (!yields && compareRanks(rankOf(offeredState), rankOf(peer.held!)) <= 0) {
    return abandonCatchUp(step, from, 'its state is no better');
  }
  step.observe('swarm-state-taken', {
    round: offeredState.round,
    from,
    ...rankOf(offeredState),
    ...(yields && { yields }),
  });
  step.set({ base: null });
  if (isLeftOut(peer)) step.set({ catchUps: 0 });
  holdState(step, offeredState, peer.local === undefined ? 1 : peer.options.localSteps);
  proceed(step);
}

/** Continues with the state that the peer has, and ignores claims of better states for one heartbeat. */
export function abandonCatchUp(step: PeerStep, from: NodeId, why: string): void {
  step.observe('swarm-state-missed', { from, words: `${step.state.self} took no state from ${from}: ${why}` });
  step.set({ hasRecovered: true, trustsFrom: step.mono + step.state.options.heartbeatEvery });
  proceed(step);
}

/** Takes the result of the task for which the phase waits. */
export function finishTask(step: PeerStep, awaited: Awaited, result: Value): void {
  switch (awaited.purpose) {
    case 'train':
      return finishTraining(step, result as TrainedUpdate, awaited);
    case 'step':
      return finishOptimizerStep(step, result as Held, awaited.isWhole);
    case 'open':
      return takeState(step, result as Held, awaited.from);
    case 'weights':
      return awaitTask(
        step,
        { purpose: 'first state' },
        stateCommand(step.state.options, 'first', result as { weights: BlobRef }),
      );
    case 'shard':
      step.set({ shard: result as OwnShard });
      return prepareOrProceed(step);
    case 'first state':
      return takeFirstState(step, result as Held);
  }
}

function takeFirstState(step: PeerStep, held: Held): void {
  step.set({ held });
  if (trainsAtSites(step.state.options)) changeSite(step, { firstDigest: held.weights.blob });
  step.observe('swarm-started', rankOf(held));
  sendStatus(step, othersOf(step.state), true);
  prepareOrProceed(step);
}
