/**
 * The aggregator's periodic check, which is the chart's region `watch`. It suspects nodes that have been silent for too
 * long, and retries whatever a lost message or a failed device has left undone.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import {
  resumeAfterPause,
  watcherPauseUs,
  type HeartbeatStatistics,
} from '../../../protocols/learning/membership/suspicion.ts';
import { forgetUnverified, nextEntryToVerify } from '../../../protocols/learning/round-commit/committee.ts';
import { logEntriesMax } from '../../../protocols/learning/round-commit/sizes.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { mapRows } from '../roster.ts';
import { cutMissingShards, openNextRound, reassignWorkers } from './assigning-workers.ts';
import { handOverIfProbeUnanswered } from './bypassing-members.ts';
import { isLargeTraining, type AggregatorContext } from './context.ts';
import { retryFetches, findHeldUpdates } from './fetching-updates.ts';
import { dropRemovedWorkers } from './following-roster.ts';
import { admitLateWorkers, isReceivingShard, setWorker } from './joining.ts';
import { readCheckpointList, readCohort, readParts, writeCheckpointList } from './list-tasks.ts';
import { applyRaftOutcome } from './raft-member.ts';
import { askAgainForRemovals, dropLostSite } from './removing.ts';
import { silenceTestOf, watchMembers } from './serving-members.ts';
import { repeatSiteRequest } from './site-requests.ts';
import type { AggregatorStep } from './step.ts';
import { workerFilter, workerUpdate } from './worker-table.ts';

/** The interval between checks. */
export const checkIntervalUs = ({ options, committee }: AggregatorContext): Micros =>
  Math.max(1_000, (options.heartbeatEvery ?? committee.heartbeatEvery) / checksPerHeartbeat);

const checksPerHeartbeat = 2;

/** Whether a worker's heartbeats are expected. */
const isWatched = ({ leaving, suspected, isExcused }: ServedWorker): boolean =>
  leaving === null && !suspected && isExcused !== true;
const listWatched = workerFilter(isWatched);
const updateWorkersWithHeartbeats = workerUpdate(({ isExcused }) => isExcused !== true);

/** Keeps the time during which this node itself was paused from counting as the silence of other nodes. */
function discountOwnPause(step: AggregatorStep): void {
  const { checkedUs, workers, watched } = step.state;
  const pausedUs = checkedUs === null ? 0 : watcherPauseUs(checkedUs, step.mono, checkIntervalUs(step.state));
  step.set({ checkedUs: step.mono });
  if (pausedUs === 0) return;
  const resumePulse = <R extends { readonly node: NodeId; readonly pulse: HeartbeatStatistics }>(row: R): R => ({
    ...row,
    pulse: resumeAfterPause(row.pulse, pausedUs, step.mono),
  });
  step.set({ workers: updateWorkersWithHeartbeats(workers, resumePulse), watched: mapRows(watched, resumePulse) });
}

/** Suspects the workers that have fallen silent, so that no round waits for them. */
function watchWorkers(step: AggregatorStep): void {
  if (step.state.options.heartbeatEvery === null) return;
  for (const row of listWatched(step.state.workers).filter(silenceTestOf(step))) {
    if (isReceivingShard(step, row)) continue;
    setWorker(step, { ...row, suspected: true });
    step.observe('worker-suspected', { worker: row.node });
  }
}

/**
 * Drops a log entry that this member cannot recompute, because it still lacks some of the updates. Raft drops it only
 * if the leader will then resend the entry with the model itself.
 */
function dropUnverifiable(step: AggregatorStep): void {
  const { agreement, lacking } = step.state;
  const evidence = nextEntryToVerify(agreement)?.evidence;
  if (evidence?.kind !== 'updates' || findHeldUpdates(step.state, evidence.updates) !== undefined) return;

  const leaderLacksUpdates = lacking.some(({ node }) => node === agreement.leader);
  applyRaftOutcome(step, forgetUnverified(agreement, leaderLacksUpdates));
}

/** Runs the periodic check. */
export function runPeriodicCheck(step: AggregatorStep): void {
  discountOwnPause(step);
  handOverIfProbeUnanswered(step);
  watchWorkers(step);
  // An aggregator's step is a `CopyingStep`, so `before` keeps this state through later changes.
  const before = step.state;
  watchMembers(step);
  // If the leader has just changed the list of serving members, it follows the new list at once, as the others will.
  reassignWorkers(step, before);
  openNextRound(step);
  repeatSiteRequest(step);
  askAgainForRemovals(step);
  dropLostSite(step);
  dropRemovedWorkers(step);
  cutMissingShards(step);
  readCohort(step);
  dropUnverifiable(step);
  retryFetches(step);
  if (isLargeTraining(step.state)) checkLargeTraining(step);
}

/** The further checks of a large training, which admits workers in batches and keeps their lists in blobs. */
function checkLargeTraining(step: AggregatorStep): void {
  admitLateWorkers(step);
  readCheckpointList(step);
  readParts(step);
  // Workers that come and go can fill the log between two rounds.
  const { ledger, agreement } = step.state;
  if (ledger.index - agreement.checkpoint.index > logEntriesMax / 2) writeCheckpointList(step);
}
