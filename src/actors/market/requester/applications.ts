/**
 * How a requester takes a post: it makes the job, judges it by proofs of the market, and saves it. Only then does it
 * answer and sign. Until then the post is an *application*. The requester works only on the oldest, the *current* one,
 * so that no two count on the same tokens or the same number.
 */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import { accountKey, type Key } from '../../../protocols/chain/ledger/entries.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { memberKey, pricesKey, rosterKey, sponsorKey } from '../../../protocols/market/entries.ts';
import { lifeBlocksMax } from '../../../protocols/market/jobs/jobs.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { judgeBid, rewardAtPrice, type MarketView } from '../../../protocols/market/posting/judging.ts';
import { stepLimitsOf, type WorkDigests } from '../../../protocols/market/posting/planning.ts';
import { isRefusal, parseRefusal, type Refusal } from '../../../protocols/market/posting/refusals.ts';
import type { Sharding } from '../../../protocols/market/posting/shards.ts';
import { prepareTask, type Prepared } from '../../../protocols/market/posting/tasks.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { dropItems, putItem, saveItems } from '../party/folders.ts';
import { isRevokingAll, createManifest } from './consents.ts';
import { findLostJob, forgetUndrafted, isPosting, listLostJobs, savePost } from './new-posts.ts';
import { openSummary, postIn, postLabel, type PostApplication } from './posts.ts';
import {
  planLabel,
  reservedTokens,
  shardedIdOf,
  shardedPlanIn,
  shardedSummary,
  type ShardedPlan,
} from './sharded-posts.ts';
import type { RequesterState } from './state.ts';

/** A post that has not been asked for in this time is given up, so that it cannot surprise its owner later. */
const patienceUs = 120_000_000;

const currentOf = ({ applications }: RequesterState): PostApplication =>
  present(applications[0], 'the current application');

function updateCurrent(own: Own<RequesterState>, changes: Partial<PostApplication>): void {
  own.set({ applications: own.state.applications.with(0, { ...currentOf(own.state), ...changes }) });
}

/** Returns the calls that wait for the removed application. */
function removeCurrent(own: Own<RequesterState>): readonly string[] {
  const { calls } = currentOf(own.state);
  own.set({ applications: own.state.applications.slice(1) });
  return calls;
}

function declineCurrent(step: ChainStep, own: Own<RequesterState>, { code, message }: Refusal): void {
  for (const call of removeCurrent(own)) step.decline(call, `${code}: ${message}`);
}

/** Frees an upload that has become a job, or whose wrong pieces would keep the right ones out. */
function dropCurrentUpload(own: Own<RequesterState>): void {
  const { input } = currentOf(own.state);
  own.set({ materials: own.state.materials.filter(({ upload }) => upload !== input.upload) });
}

/** Takes the result of the task that makes the job of the current application. */
export function takePreparation(
  step: ChainStep,
  own: Own<RequesterState>,
  event: Happened<'computed' | 'computeFailed'>,
): void {
  if (event.task !== prepareTask.name) return;
  if (event.type === 'computed') return updateCurrent(own, { prepared: event.result as Prepared, pieces: [] });
  if (event.reason === deviceFailed) return updateCurrent(own, { prepared: null });

  const refusal = parseRefusal(event.reason) ?? { code: 'taskFailed', message: event.reason };
  if (refusal.code === 'noUpload') dropCurrentUpload(own);
  declineCurrent(step, own, refusal);
}

/** Keeps a proved entry of the ledger, if the current application is being judged. */
export function collectProof(own: Own<RequesterState>, key: string, value: Value): void {
  const entries = own.state.applications[0]?.entries ?? null;
  if (entries !== null) updateCurrent(own, { entries: { ...entries, [key]: value } });
}

/** The market as the collected proofs show it. While some are missing, it asks for them and returns undefined. */
function readMarket(step: ChainStep, state: RequesterState): MarketView | undefined {
  const { account } = state;
  const entries = present(currentOf(state).entries, 'the collection of proofs');
  let isComplete = true;
  const readEntry = <Entry extends Value>(key: Key<Entry>): Entry | null => {
    if (key in entries) return entries[key] as Entry | null;
    read(step, key);
    isComplete = false;
    return null;
  };

  const view = {
    balance: readEntry(accountKey(account))?.balance ?? 0,
    reserved: reservedTokens(state),
    fee: step.context.fee,
    baseFee: readEntry(pricesKey)?.baseFee ?? 0,
    openJobs: readEntry(sponsorKey(account))?.jobs.length ?? 0,
    auditors: readEntry(rosterKey('auditor'))?.length ?? 0,
    workers: (readEntry(rosterKey('worker')) ?? [])
      .filter((worker) => worker !== account)
      .flatMap((worker) => readEntry(memberKey(worker)) ?? []),
  };
  return isComplete ? view : undefined;
}

/** Why the requester cannot post this job at any price. */
function findObstacle(step: ChainStep, state: RequesterState, { sharding }: Prepared): Refusal | undefined {
  const { drafted } = state.sponsor!;
  const scheduled = state.arrivals.length;
  if (isRevokingAll(step, state)) {
    return { code: 'revoked', message: 'requesters.revokeAt has passed, so this requester posts no more' };
  }
  if (drafted < scheduled) {
    const message = `the requester has posted ${drafted} of the ${scheduled} jobs of market.jobs: wait for the rest`;
    return { code: 'scenarioFirst', message };
  }
  if (sharding !== undefined && !hasRules2(state.parameters)) {
    const message = 'a market of rules 1 does not keep the results of shards: take one provider';
    return { code: 'notOnThisChain', message };
  }
  return undefined;
}

/** What the job offers and costs, if the market can do it and the requester can pay. */
function priceJob(state: RequesterState, prepared: Prepared, view: MarketView): ShardedPlan['order'] | Refusal {
  const { workload, parameters } = state;
  const { input } = currentOf(state);
  const { steps, dense, sharding } = prepared;
  const { stepGas, batches } = prepared.terms;
  const size = { steps, stepGas, ...(sharding && { sharding }) };
  const reward = input.reward ?? rewardAtPrice(size, workload.price, parameters);
  const baseFeeMax = input.baseFeeMax ?? workload.baseFeeMax;

  const bid = { ...size, reward, baseFeeMax, speedMin: workload.speedMin, mayQueue: input.queue === true };
  const verdict = judgeBid(bid, view, parameters);
  if (isRefusal(verdict)) return verdict;

  const { escrow, burned, workBlocks } = verdict;
  const lifeBlocks = input.lifeBlocks ?? Math.min(lifeBlocksMax, workload.lifeBlocks + workBlocks);
  return { reward, baseFeeMax, lifeBlocks, quote: { layers: dense?.layers ?? null, batches, stepGas, escrow, burned } };
}

/** A priced job, with the number of the requester's next ledger job. */
type Priced = Omit<ShardedPlan, 'sharding' | 'manifests'>;

function saveWholeJob(step: ChainStep, own: Own<RequesterState>, job: Priced): Digest {
  // Each job has a consent of its own, because a cancellation revokes it.
  const manifest = createManifest(step, own.state, digestOf('market-post-data', [job.number, job.terms.data]));
  return savePost(step, own, { ...job, consent: manifest.hash, order: { ...job.order, manifest } });
}

function saveShardedJob(step: ChainStep, own: Own<RequesterState>, job: Priced, sharding: Sharding): Digest {
  const id = shardedIdOf(own.state.account, job.name, job.asked);
  const manifests = Array.from({ length: sharding.shards }, (_, shard) =>
    createManifest(step, own.state, digestOf('market-post-data', [job.number, id, shard])),
  );
  putItem(own, id, planLabel, 0, { ...job, sharding, manifests } satisfies ShardedPlan);
  saveItems(step, own, id, planLabel);
  forgetUndrafted(own, id);
  return id;
}

function markSaving(own: Own<RequesterState>, job: Digest): void {
  updateCurrent(own, { job, entries: null });
  dropCurrentUpload(own);
}

function saveOrDecline(step: ChainStep, own: Own<RequesterState>, prepared: Prepared, view: MarketView): void {
  // `asked` is the digest of the application's input.
  const { name, asked } = currentOf(own.state);
  const { sharding } = prepared;
  const obstacle = findObstacle(step, own.state, prepared);
  if (obstacle !== undefined) return declineCurrent(step, own, obstacle);

  // A job that is on the ledger already, but whose post was lost here, keeps the price that it has there.
  const lost = sharding === undefined ? findLostJob(own.state, prepared) : undefined;
  if (lost !== undefined) return markSaving(own, savePost(step, own, { ...prepared, name, asked, ...lost }));

  const order = priceJob(own.state, prepared, view);
  if (isRefusal(order)) return declineCurrent(step, own, order);

  const job = { ...prepared, name, asked, number: own.state.sponsor!.drafted, order };
  markSaving(own, sharding === undefined ? saveWholeJob(step, own, job) : saveShardedJob(step, own, job, sharding));
}

function judgeCurrent(step: ChainStep, own: Own<RequesterState>, prepared: Prepared): void {
  if (step.follower.expired) {
    const message = 'the requester was away for an unbonding period, and needs a new checkpoint';
    return declineCurrent(step, own, { code: 'expired', message });
  }

  // A proof from before the funding of an earlier post would show too high a balance.
  if (isPosting(own.state)) return updateCurrent(own, { entries: null });
  if (currentOf(own.state).entries === null) updateCurrent(own, { entries: {} });

  const view = readMarket(step, own.state);
  if (view !== undefined) saveOrDecline(step, own, prepared, view);
}

/** Answers the current application, once the write of its job `id` has ended. */
export function answerCurrent(step: ChainStep, own: Own<RequesterState>, id: Digest, isSaved: boolean): void {
  if (!isSaved) {
    dropItems(step, own, id, (label) => label === postLabel || label === planLabel);
    const message = 'the requester cannot write the job to its disk: make room there';
    return declineCurrent(step, own, { code: 'saveFailed', message });
  }

  const folder = own.state.folders[id]!;
  const plan = shardedPlanIn(folder);
  const { name, number, order } = present(plan ?? postIn(folder), 'the saved post');
  const summary = plan === undefined ? openSummary(id, number, folder) : shardedSummary(own.state, id);
  const { tuning } = own.state.options;
  const result = {
    ...summary,
    isNew: order !== null,
    quote: order?.quote ?? null,
    ...(tuning === 'matched' && { tuning }),
  };
  step.observe('post-accepted', { job: id, name });
  for (const call of removeCurrent(own)) step.answer(call, result);
}

/** The contracts and data of the jobs whose posts the requester has lost. */
const listLostWork = (state: RequesterState): WorkDigests[] =>
  listLostJobs(state, Object.keys(state.folders).sort()).map(({ terms: { contract, data } }) => ({ contract, data }));

/** Prepares, judges or gives up the current application, unless it waits for a task or the disk. */
export function advanceApplications(step: ChainStep, own: Own<RequesterState>): void {
  if (own.state.applications.length === 0) return;
  const { job, prepared, pieces, input, calledAt } = currentOf(own.state);
  if (job !== null || prepared === 'underWay') return;

  if (step.now > calledAt + patienceUs) {
    const message = 'the chain has not answered in time, and nothing was posted: post again';
    return declineCurrent(step, own, { code: 'timedOut', message });
  }
  if (prepared !== null) return judgeCurrent(step, own, prepared);

  const hasDeviceJustFailed = own.state.failedIn === step.context.ticks;
  if (hasDeviceJustFailed) return;

  // A post that was lost with a disk must give the same job again, even if the tuning has changed. So the requester
  // waits for the proofs of its jobs on the ledger, which show the lost ones.
  const { sponsor, options, parameters } = own.state;
  const awaitsProofs = !step.follower.expired && (sponsor === null || isPosting(own.state));
  if (awaitsProofs) return;

  const limits = stepLimitsOf(parameters);
  updateCurrent(own, { prepared: 'underWay' });
  step.compute(prepareTask.name, postLabel, {
    pieces,
    input,
    tuning: options.tuning,
    lostJobs: listLostWork(own.state),
    ...(limits && { limits }),
  });
}
