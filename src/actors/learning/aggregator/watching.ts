import { record } from '../../../authoring/actors/define.ts';
/** How an aggregator detects dead nodes: it checks from time to time which ones have been silent for too long. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { resumeAfterPause, watcherPauseUs, type Pulse } from '../../../protocols/learning/membership/suspicion.ts';
import { forgetUnverified, nextEntryToVerify } from '../../../protocols/learning/round-commit/committee.ts';
import { logEntriesMax } from '../../../protocols/learning/round-commit/sizes.ts';
import { mapRows } from '../roster.ts';
import { settle } from './agreement.ts';
import { isLarge, patch, step, type AggregatorContext, type Draft } from './context.ts';
import { cutShares, openNextRound, redivide } from './dividing.ts';
import { fetchAgain, heldUpdates } from './exchanging.ts';
import { dropRemovedWorkers } from './following-roster.ts';
import { admitLate } from './joining.ts';
import { suspectSilent, watchMembers } from './leadership.ts';
import { readCheckpoint, readCohort, readParts, writeCheckpoint } from './listing.ts';
import { watchProbe } from './reaching.ts';
import { askAgainForRemovals } from './removing.ts';
import { tendErrand } from './site-errands.ts';

/** The interval between checks. */
export const watchEveryUs = ({ options, committee }: AggregatorContext): Micros =>
  Math.max(1_000, (options.heartbeatEvery ?? committee.heartbeatEvery) / looksPerHeartbeat);

/** Checks per heartbeat interval. */
const looksPerHeartbeat = 2;

/** Time during which this node itself was paused does not count as other nodes' silence. */
function forgiveOwnPause(draft: Draft): void {
  const { checkedUs, workers, watched } = draft.context;
  const pausedUs = checkedUs === null ? 0 : watcherPauseUs(checkedUs, draft.nowUs, watchEveryUs(draft.context));
  patch(draft, { checkedUs: draft.nowUs });
  if (pausedUs === 0) return;
  const resumed = <R extends { readonly node: NodeId; readonly pulse: Pulse }>(row: R): R => ({
    ...row,
    pulse: resumeAfterPause(row.pulse, pausedUs, draft.nowUs),
  });
  patch(draft, { workers: mapRows(workers, resumed), watched: mapRows(watched, resumed) });
}

/** Drops an entry that still lacks updates for its recomputation, if the leader would resend it with its model. */
function dropUnverifiable(draft: Draft): void {
  const { agreement, lacking } = draft.context;
  const evidence = nextEntryToVerify(agreement)?.evidence;
  if (evidence?.kind !== 'updates' || heldUpdates(draft.context, evidence.updates) !== undefined) return;

  const leaderLacksUpdates = lacking.some(({ node }) => node === agreement.leader);
  settle(draft, forgetUnverified(agreement, leaderLacksUpdates));
}

/**
 * The periodic check: suspects nodes that were silent for too long, and retries pending removals, shard computations
 * and fetches.
 */
export const lookAround = step((draft) => {
  forgiveOwnPause(draft);
  watchProbe(draft);
  const hasBeats = draft.context.options.heartbeatEvery !== null;
  const [workers, silent] = suspectSilent(draft, draft.context.workers, (row) => hasBeats && row.leaving === null);
  if (silent.length > 0) patch(draft, { workers });
  for (const worker of silent) draft.commands.push(record('worker-suspected', { worker }));
  const before = draft.context;
  watchMembers(draft);
  // A new list holds for this leader at once, as it does for each member that receives it.
  redivide(draft, before);
  openNextRound(draft);
  tendErrand(draft);
  askAgainForRemovals(draft);
  dropRemovedWorkers(draft);
  cutShares(draft);
  readCohort(draft);
  dropUnverifiable(draft);
  fetchAgain(draft);
  if (isLarge(draft.context)) tendLargeTraining(draft);
});

function tendLargeTraining(draft: Draft): void {
  admitLate(draft);
  readCheckpoint(draft);
  readParts(draft);
  // Workers that come and go can fill the log between two rounds.
  const { ledger, agreement } = draft.context;
  if (ledger.index - agreement.checkpoint.index > logEntriesMax / 2) writeCheckpoint(draft);
}
