/**
 * How a requester takes a post: it makes the job, judges it by proofs of the market, and saves it. Only then does it
 * answer and sign. It takes one at a time, so that no two count on the same tokens or the same number.
 */
import type { Value } from '../../../kernel/codec.ts';
import { deviceFailed } from '../../../kernel/tasks.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import { accountKey, type Key } from '../../../protocols/chain/ledger/entries.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import {
  jobIdOf,
  memberKey,
  pricesKey,
  rosterKey,
  sponsorKey,
  type MarketJob,
} from '../../../protocols/market/entries.ts';
import { lifeBlocksMax } from '../../../protocols/market/jobs.ts';
import { judgeBid, type MarketView } from '../../../protocols/market/posting/judging.ts';
import { prepareTask, type Prepared } from '../../../protocols/market/posting/tasks.ts';
import { rewardOf } from '../../../protocols/market/workload.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { areKept, dropItems, putItem } from '../party/folders.ts';
import { manifestOf, revokes } from './posting.ts';
import { openSummary, postIn, postLabel, stopIn, type Application, type Post } from './posts.ts';
import { isOwners, numberIn, numberLabel, type State } from './state.ts';

/** A post that has not been asked for in this time is given up, so that it cannot surprise its owner later. */
const patienceUs = 120_000_000;

function change(own: Own<State>, changes: Partial<Application>): void {
  const [first, ...others] = own.state.applications;
  own.set({ applications: [{ ...first!, ...changes }, ...others] });
}

/** Ends the first application, and returns its calls. */
function finished(own: Own<State>): readonly string[] {
  const [first, ...applications] = own.state.applications;
  own.set({ applications });
  return first!.calls;
}

function decline(step: Step, own: Own<State>, reason: string): void {
  for (const call of finished(own)) step.decline(call, reason);
}

/** Frees an upload that has become a job, or whose wrong pieces would keep the right ones out. */
function dropUpload(own: Own<State>, digest: Digest | undefined): void {
  own.set({ materials: own.state.materials.filter(({ upload }) => upload !== digest) });
}

export function preparationEnded(step: Step, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  if (event.task !== prepareTask.name) return;
  if (event.type === 'computed') change(own, { prepared: event.result as Prepared, pieces: [] });
  else if (event.reason === deviceFailed) change(own, { prepared: null });
  else {
    if (event.reason.startsWith('noUpload')) dropUpload(own, own.state.applications[0]!.input.upload);
    decline(step, own, event.reason);
  }
}

export function applicationProved(own: Own<State>, key: string, value: Value): void {
  const entries = own.state.applications[0]?.entries ?? null;
  if (entries !== null) change(own, { entries: { ...entries, [key]: value } });
}

/** Undefined while a proof is missing. */
function viewOf(step: Step, { account, applications }: State): MarketView | undefined {
  const entries = applications[0]!.entries!;
  let isWhole = true;
  const entry = <Entry extends Value>(key: Key<Entry>): Entry | null => {
    if (key in entries) return entries[key] as Entry | null;
    read(step, key);
    isWhole = false;
    return null;
  };
  const view = {
    balance: entry(accountKey(account))?.balance ?? 0,
    fee: step.context.fee,
    baseFee: entry(pricesKey)?.baseFee ?? 0,
    openJobs: entry(sponsorKey(account))?.jobs.length ?? 0,
    auditors: entry(rosterKey('auditor'))?.length ?? 0,
    workers: (entry(rosterKey('worker')) ?? [])
      .filter((worker) => worker !== account)
      .flatMap((worker) => entry(memberKey(worker)) ?? []),
  };
  return isWhole ? view : undefined;
}

/** The open job of these terms whose post the requester has lost, as after the restoration of a backup. */
function lostJobOf(state: State, { terms, steps, state: first }: Prepared): MarketJob | undefined {
  const isSame = (job: MarketJob): boolean =>
    job.terms.contract === terms.contract &&
    job.terms.data === terms.data &&
    job.steps === steps &&
    (job.done > 0 || job.artifact === first.blob);
  return state
    .sponsor!.jobs.flatMap((id) => (isOwners(state, id) ? state.folders[id]! : []))
    .filter((folder) => postIn(folder) === undefined && stopIn(folder) === undefined)
    .flatMap(({ job }) => job ?? [])
    .find(isSame);
}

type Placed = Pick<Post, 'number' | 'consent' | 'order'>;

function placeOf(step: Step, state: State, prepared: Prepared, view: MarketView): Placed | string {
  const { sponsor, arrivals, workload, parameters, applications } = state;
  const { input } = applications[0]!;
  const number = sponsor!.drafted;
  if (revokes(step, state)) return 'revoked: requesters.revokeAt has passed, so this requester posts no more';
  if (number < arrivals.length) {
    return `scenarioFirst: the requester has posted ${number} of the ${arrivals.length} jobs of market.jobs: wait for the rest`;
  }
  const lost = lostJobOf(state, prepared);
  if (lost !== undefined) return { number: numberIn(state, lost.id)!, consent: lost.consent, order: null };
  const { steps, terms, dense } = prepared;
  const { stepGas, batches, data } = terms;
  const { reward = rewardOf({ ...workload, steps }, stepGas, parameters), baseFeeMax = workload.baseFeeMax } = input;
  const bid = { steps, stepGas, reward, baseFeeMax, speedMin: workload.speedMin, mayQueue: input.queue === true };
  const accepted = judgeBid(bid, view, parameters);
  if (typeof accepted === 'string') return accepted;
  const { escrow, burned, workBlocks } = accepted;
  // Each job has a consent of its own, because a cancellation revokes it.
  const manifest = manifestOf(step, state, digestOf('market-post-data', [number, data]));
  const lifeBlocks = input.lifeBlocks ?? Math.min(lifeBlocksMax, workload.lifeBlocks + workBlocks);
  const quote = { layers: dense?.layers ?? null, batches, stepGas, escrow, burned };
  return { number, consent: manifest.hash, order: { manifest, reward, baseFeeMax, lifeBlocks, quote } };
}

/** Whether an earlier job of the owner may still take tokens or a number. */
const isPosting = (state: State): boolean =>
  Object.entries(state.folders).some(
    ([id, { job }]) =>
      numberIn(state, id) === undefined || (isOwners(state, id) && (job === null || job.status === 'draft')),
  );

function judge(step: Step, own: Own<State>, prepared: Prepared): void {
  const { name, asked, entries, input } = own.state.applications[0]!;
  if (step.follower.expired) {
    return decline(step, own, 'expired: the requester was away for an unbonding period, and needs a new checkpoint');
  }
  if (isPosting(own.state)) return change(own, { entries: null });
  if (entries === null) change(own, { entries: {} });
  const view = viewOf(step, own.state);
  if (view === undefined) return;
  const placed = placeOf(step, own.state, prepared, view);
  if (typeof placed === 'string') return decline(step, own, placed);
  const job = jobIdOf(own.state.account, placed.number);
  const post: Post = { ...prepared, name, asked, ...placed };
  putItem(own, job, postLabel, 0, post);
  putItem(own, job, numberLabel, 0, post.number);
  areKept(step, own, job, postLabel);
  change(own, { job, entries: null });
  dropUpload(own, input.upload);
  // A job that never reached the ledger has left its number free.
  own.set({ ended: own.state.ended.filter(({ summary }) => summary.job !== job) });
}

export function postSaved(step: Step, own: Own<State>, id: Digest, isSaved: boolean): void {
  if (own.state.applications[0]?.job !== id) return;
  if (!isSaved) {
    dropItems(step, own, id, (label) => label === postLabel);
    return decline(step, own, 'saveFailed: the requester cannot write the job to its disk: make room there');
  }
  const folder = own.state.folders[id]!;
  const { name, number, order } = postIn(folder)!;
  const result = { ...openSummary(id, number, folder), isNew: order !== null, quote: order?.quote ?? null };
  step.observe('post-accepted', { job: id, name });
  for (const call of finished(own)) step.answer(call, result);
}

export function tendApplications(step: Step, own: Own<State>): void {
  const [first] = own.state.applications;
  if (first === undefined || first.job !== null) return;
  const { prepared, pieces, input, calledAt } = first;
  if (prepared === 'underWay') return;
  if (step.now > calledAt + patienceUs) {
    return decline(step, own, 'timedOut: the chain has not answered in time, and nothing was posted: post again');
  }
  if (prepared !== null) return judge(step, own, prepared);
  if (own.state.failedIn === step.context.ticks) return;
  change(own, { prepared: 'underWay' });
  step.compute(prepareTask.name, postLabel, { pieces, input });
}
