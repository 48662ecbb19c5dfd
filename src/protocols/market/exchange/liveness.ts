/** What the market owes to the requesters that still run when a run ends. */
import type { NodeId } from '../../../kernel/ids.ts';
import { observing, satisfied, unmet, type PropertyOutcome, type Property } from '../../../kernel/properties.ts';
import type { MarketEvents } from '../events.ts';
import { short } from '../invariants/history.ts';
import type { MarketData } from '../observations.ts';

export type PartyData = { 'participant-declared': { account: string }; 'post-accepted': { job: string } };

const { property } = observing<MarketData & MarketEvents & PartyData>();

/** The name of the expectation that waits for the jobs of `market.jobs` and `market.surge`, and earlier posts. */
export const scenarioJobsPhrase = 'every job of the requesters is settled';

type Memory = {
  readonly nodeOfAccount: { [account: string]: NodeId };
  readonly isDown: { [node: NodeId]: boolean };
  /** `status` is `open` until the requester itself has seen the job end. */
  readonly jobs: { [job: string]: { readonly requester: NodeId; readonly status: string } };
};

function judgeJobs({ jobs, isDown }: Memory): PropertyOutcome {
  const owed = Object.keys(jobs)
    .sort()
    .filter((id) => isDown[jobs[id]!.requester] !== true && !['cancelled', 'piece'].includes(jobs[id]!.status));
  if (owed.length === 0) return { ...unmet, because: 'no present requester has a job' };

  const unsettled = owed.find((id) => jobs[id]!.status !== 'settled');
  if (unsettled === undefined) return satisfied;

  const { requester, status } = jobs[unsettled]!;
  return { ...unmet, because: `job ${short(unsettled)} of ${requester} is ${status}` };
}

/** Each running requester has the models of all its jobs, posted or of the scenario, but those that it cancelled. */
export const presentRequestersAreServed: Property<Memory> = property({
  name: 'every job of a present requester is settled',
  kind: 'eventually',
  watches: [
    'participant-declared',
    'post-accepted',
    'job-drafted',
    'job-concluded',
    'piece-concluded',
    'world-killed',
    'world-left',
    'world-restored',
    'world-run-ended',
  ],
  start: () => ({ nodeOfAccount: {}, isDown: {}, jobs: {} }),
  observe(memory, { kind, node, data }) {
    const { nodeOfAccount, isDown, jobs } = memory;
    if (kind === 'world-run-ended') return judgeJobs(memory);

    if (kind === 'participant-declared') {
      nodeOfAccount[data.account] = node;
    } else if (kind === 'post-accepted') {
      jobs[data.job] = { requester: node, status: 'open' };
    } else if (kind === 'job-drafted') {
      // A slow validator may report the draft after the job's end.
      const requester = nodeOfAccount[data.sponsor];
      if (requester !== undefined) jobs[data.job] ??= { requester, status: 'open' };
    } else if (kind === 'job-concluded') {
      const lacksModel = data.status === 'settled' && data.state === null;
      jobs[data.job] = { requester: node, status: lacksModel ? 'without its model' : data.status };
    } else if (kind === 'piece-concluded') {
      // The sharded job is owed, and it may post a piece again.
      jobs[data.piece] = { requester: node, status: 'piece' };
    } else {
      isDown[node] = kind !== 'world-restored';
    }
    return unmet;
  },
});
