/**
 * The role `requester`: a sponsor of the market. It posts training jobs on its own data, gives that data to the
 * workers, and reviews each result. It is a reconciler, which party/role.ts explains. The folder leasing has its data
 * leases.
 */
import { defineRole } from '../../authoring/actors/define.ts';
import type { Value } from '../../kernel/codec.ts';
import { isLess } from '../../protocols/chain/ledger/amounts.ts';
import type { Digest } from '../../protocols/chain/simplex/votes.ts';
import { arrivalsOf, jobCountOf } from '../../protocols/market/economy/workload.ts';
import {
  consentKey,
  hasEnded,
  jobIdOf,
  pricesKey,
  sponsorKey,
  witnessKey,
  type ConsentEntry,
  type Prices,
  type Sponsor,
} from '../../protocols/market/entries.ts';
import { requesterOptionsOf, requestersSection } from '../../protocols/market/exchange/options.ts';
import { averageTask, cutPieceTask } from '../../protocols/market/posting/shard-tasks.ts';
import { evaluateTask, prepareTask, resultTask, showModel, storePiece } from '../../protocols/market/posting/tasks.ts';
import { nodesOf } from '../chain/client/job.ts';
import type { Own } from '../chain/client/part.ts';
import { read } from '../chain/client/reader.ts';
import type { ChainStep } from '../chain/client/step.ts';
import { leasing } from './leasing/part.ts';
import { bundleLabel } from './party/exchange.ts';
import { dropFolder, leaseNumberOf, putItem, stateLabel } from './party/folders.ts';
import { folderAt, followJobs, partyRole } from './party/role.ts';
import { advanceApplications, collectProof, takePreparation } from './requester/applications.ts';
import { isRevokingAll, neededConsents, prepareRevocations, type ConsentStatus } from './requester/consents.ts';
import { advancePost, deletedLabel, newestStateIn, restorePosts, takeOutcome } from './requester/endings.ts';
import { answerCancellations, finishPostSave, finishVaultOperation, jobOperations } from './requester/operations.ts';
import { dueNumber, prepareFunding, preparePosting, stopRefusedPost } from './requester/posting.ts';
import { noPosts } from './requester/posts.ts';
import { concludeEnded, concludeScenarioJob, nextPartIn, partLabel, prepareReview } from './requester/reviews.ts';
import { advanceShardedJob } from './requester/rounds.ts';
import { shardedIds, shardedPlanIn } from './requester/sharded-posts.ts';
import { ensureScenarioJob, isOwnersJob, jobNumberIn, numberLabel, type RequesterState } from './requester/state.ts';

/** The ids of the folders that belong to jobs of the ledger. Of a sharded job, the ledger knows only the pieces. */
const ledgerIds = ({ folders }: RequesterState): Digest[] =>
  Object.keys(folders).filter((id) => shardedPlanIn(folders[id]) === undefined);

/**
 * Takes the requester's own entry. If records were lost, it finds each job's number again by deriving ids from numbers.
 */
function takeSponsor(step: ChainStep, own: Own<RequesterState>, sponsor: Sponsor): void {
  own.set({ sponsor, sponsorAt: step.height });
  followJobs(step, own, sponsor.jobs);
  let unknown = ledgerIds(own.state).filter((id) => jobNumberIn(own.state, id) === undefined);
  for (let number = sponsor.drafted - 1; number >= 0 && unknown.length > 0; number -= 1) {
    const id = jobIdOf(own.state.account, number);
    if (unknown.includes(id)) putItem(own, id, numberLabel, 0, number);
    unknown = unknown.filter((other) => other !== id);
  }
}

/** Takes a proof that the ledger lacks a job, which is either not drafted yet or deleted already. */
function takeAbsence(step: ChainStep, own: Own<RequesterState>, id: Digest): void {
  const { sponsor, folders } = own.state;
  const number = jobNumberIn(own.state, id);
  if (sponsor === null || sponsor.jobs.includes(id) || shardedPlanIn(folders[id]) !== undefined) return;
  if (isOwnersJob(own.state, id)) {
    if (number! < sponsor.drafted) putItem(own, id, deletedLabel, 0, true);
    return;
  }
  if (number === undefined || (number >= sponsor.drafted && isRevokingAll(step, own.state))) {
    return dropFolder(step, own, id);
  }
  if (number >= sponsor.drafted) return;
  const { job, items } = folders[id]!;
  const ended = job !== null && hasEnded(job.status) ? job : null;
  // If the requester has the final model, `concludeEnded` concludes the job after measuring that model.
  if (ended !== null && stateLabel(ended.artifact) in items) return;
  concludeScenarioJob(step, own, id, ended, ended === null ? newestStateIn(folders[id]!) : undefined);
}

function standingOfConsent(entry: ConsentEntry | null): ConsentStatus['standing'] {
  if (entry === null) return 'unknown';
  return entry.isRevoked ? 'revoked' : 'granted';
}

function takeProof(step: ChainStep, own: Own<RequesterState>, key: string, value: Value): void {
  const { account, consents, folders } = own.state;
  const id = folderAt(own.state, key);
  collectProof(own, key, value);
  takeOutcome(own, key, value);
  if (key === sponsorKey(account)) return takeSponsor(step, own, (value as Sponsor | null) ?? { drafted: 0, jobs: [] });
  if (key === pricesKey) return own.set({ prices: value as Prices, pricesAt: step.height });
  if (id !== undefined) {
    if (value === null) takeAbsence(step, own, id);
    return;
  }
  const hash = Object.keys(consents).find((one) => consentKey(one) === key);
  if (hash !== undefined) {
    const standing = standingOfConsent(value as ConsentEntry | null);
    return own.set({ consents: { ...neededConsents(step, own.state), [hash]: { standing, at: step.height } } });
  }
  for (const { job } of Object.values(folders)) {
    const part = job === null ? undefined : nextPartIn({ step, own, job });
    if (part === undefined || value === null) continue;
    if (key === witnessKey(job!.id, part)) putItem(own, job!.id, partLabel(part), leaseNumberOf(job!), value);
  }
}

/** Does the work of each job that needs no transaction, and observes when the scenario's last job has ended. */
function advanceJobs(step: ChainStep, own: Own<RequesterState>): void {
  for (const id of shardedIds(own.state)) advanceShardedJob(step, own, id);
  for (const id of ledgerIds(own.state).sort()) {
    if (isOwnersJob(own.state, id)) {
      advancePost(step, own, id);
      continue;
    }
    const { job, items } = own.state.folders[id]!;
    const number = jobNumberIn(own.state, id);
    if (job === null || number === undefined) continue;
    if (!(bundleLabel in items)) ensureScenarioJob(step, own, id, number);
    if (hasEnded(job.status)) concludeEnded({ step, own, job });
  }
  const { sponsor, arrivals, requesters, isFinished } = own.state;
  if (isFinished || sponsor === null || ledgerIds(own.state).some((id) => !isOwnersJob(own.state, id))) return;
  if (sponsor.drafted < arrivals.length && !isRevokingAll(step, own.state)) return;
  own.set({ isFinished: true });
  if (jobCountOf(own.state.workload) > 0 && own.state.index >= 0) {
    step.observe('requester-finished', { requesters, jobs: arrivals.length });
  }
}

const requesting = partyRole<RequesterState>(
  'Posts and funds training jobs on its own data, and reviews each result before it approves it.',
  {
    side: 'sponsor',
    beside: leasing,
    initial({ config, self }, party) {
      const nodes = nodesOf(config, 'requester');
      const index = nodes.indexOf(self);
      const requesters = nodes.length;
      return {
        ...party,
        ...noPosts,
        options: requesterOptionsOf(config),
        index,
        requesters,
        arrivals: arrivalsOf(party.workload, index, requesters),
        sponsor: null,
        sponsorAt: 0,
        prices: null,
        pricesAt: 0,
        consents: {},
        isFinished: false,
      };
    },
    start: (own, _, records) => restorePosts(own, records),
    poll(step, { state }) {
      if (state.isFinished && Object.keys(state.folders).length === 0) return;
      read(step, sponsorKey(state.account));
      const hasDraft = Object.values(state.folders).some(({ job }) => job?.status === 'draft');
      if (hasDraft || dueNumber(step, state) !== undefined) read(step, pricesKey);
    },
    moves: (_, { status }) => !hasEnded(status),
    proved: takeProof,
    wishes(step, own) {
      advanceJobs(step, own);
      answerCancellations(step, own);
      advanceApplications(step, own);
      return [...prepareRevocations(step, own), preparePosting(step, own)];
    },
    operations: jobOperations,
    ended: (_, own, name, reason) => stopRefusedPost(own, name, reason),
    saved: finishPostSave,
    computed: takePreparation,
    answered: finishVaultOperation,
    wishFor: (scope, duty) => (duty === 'fund' ? prepareFunding(scope) : prepareReview(scope)),
    overtakenAt: ({ prices, pricesAt }, call) =>
      call.type === 'fund' && prices !== null && isLess(call.baseFeeMax, prices.baseFee) ? pricesAt : undefined,
  },
);

export const requester = defineRole({
  ...requesting,
  section: requestersSection,
  tasks: [...requesting.tasks, prepareTask, evaluateTask, resultTask, cutPieceTask, averageTask],
  acts: [...requesting.acts!, storePiece, showModel],
});
