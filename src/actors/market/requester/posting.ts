/**
 * How a requester posts a job, in three calls to the ledger: `grant-consent`, `draft` and `fund`.
 *
 * A job comes from the scenario's workload, or from the node's owner by `market.post`. Both kinds are numbered in one
 * sequence, and `sponsor.drafted` on the ledger is the next number.
 *
 * Labels of items and names of transactions (`CALL JOB`) are stored.
 */
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Call, Calls } from '../../../protocols/market/calls.ts';
import { rewardOf } from '../../../protocols/market/economy/workload.ts';
import { jobIdOf } from '../../../protocols/market/entries.ts';
import type { Consent } from '../../../protocols/personal-data/consent.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { ensureSavedIn, putItem } from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransaction, signerFor, type PendingTransaction } from '../party/state.ts';
import { createManifest, isRevokingAll, isStopping, requestConsentStatus, type ConsentStatus } from './consents.ts';
import { postIn, postLabel, stopIn, stopLabel } from './posts.ts';
import { ensureScenarioJob, isOwnersJob, numberLabel, type RequesterState } from './state.ts';

const manifestLabel = 'manifest';
/** Marks a job for which `funding-deferred` was observed. */
const deferredLabel = 'deferred';
/** The era of an item that lasts as long as its folder, and not just for one lease. */
const wholeJob = 0;

/** What the calls `grant-consent` and `draft` need of a job. */
type Draft = Pick<Calls['draft'], 'number' | 'terms' | 'artifact' | 'steps' | 'reward'> & {
  readonly manifest: Consent;
  readonly lifeBlocks: number;
};

/** The number of the scenario's job that is to be posted now; undefined if no job is due. */
export function dueNumber(step: ChainStep, state: RequesterState): number | undefined {
  const { sponsor, arrivals, options } = state;
  if (sponsor === null || isRevokingAll(step, state)) return undefined;
  if (sponsor.jobs.length >= options.inFlight) return undefined;
  const dueHeight = arrivals[sponsor.drafted] ?? Infinity;
  return step.height >= dueHeight ? sponsor.drafted : undefined;
}

/** Prepares the next job, and returns its `grant-consent` or `draft` once that can be sent. */
export function preparePosting(step: ChainStep, own: Own<RequesterState>): PendingTransaction | undefined {
  const number = dueNumber(step, own.state);
  return number === undefined ? prepareOwnersJob(step, own) : prepareScenarioJob(step, own, number);
}

/** Prepares the next job of the owner. Its folder already has the whole post, with the manifest (applications.ts). */
function prepareOwnersJob(step: ChainStep, own: Own<RequesterState>): PendingTransaction | undefined {
  const { folders, sponsor } = own.state;
  if (sponsor === null) return undefined;
  const folder = Object.values(folders).find(
    (candidate) => candidate.job === null && postIn(candidate)?.number === sponsor.drafted,
  );
  if (folder === undefined || stopIn(folder) !== undefined) return undefined;
  if (!folder.items[postLabel]!.isSaved) return undefined;
  const { number, terms, state: firstModel, steps, order } = postIn(folder)!;
  if (order === null) return undefined; // The ledger had this job already.

  const { manifest, reward, lifeBlocks } = order;
  const consent = requestConsentStatus(step, own, manifest.hash);
  if (consent === undefined) return undefined;
  const draft = { number, terms, artifact: firstModel.blob, steps, reward, manifest, lifeBlocks };
  return grantOrDraft(step, own.state, draft, consent);
}

/** A scenario's job follows from its number, so only the number and the manifest are saved. */
function prepareScenarioJob(step: ChainStep, own: Own<RequesterState>, number: number): PendingTransaction | undefined {
  const { account, workload, parameters } = own.state;
  const id = jobIdOf(account, number);
  putItem(own, id, numberLabel, wholeJob, number);
  const scenarioJob = ensureScenarioJob(step, own, id, number);
  if (scenarioJob === undefined) return undefined; // Its task has not ended.
  const { terms, state: firstModel } = scenarioJob;

  // The proof and the saves are under way at the same time.
  const manifest = ensureManifest(step, own, id, terms.data);
  const consent = requestConsentStatus(step, own, manifest.hash);
  const isSaved = ensureSavedIn(step, own, id, numberLabel, manifestLabel);
  if (consent === undefined || !isSaved) return undefined;

  // A draft expires unless it is funded, so it waits for the base fee too.
  const isDraftNext = consent.standing !== 'unknown';
  if (isDraftNext && !checkBaseFeeOrDefer(step, own, id)) return undefined;

  const { steps, lifeBlocks } = workload;
  const reward = rewardOf(workload, terms.stepGas, parameters);
  const draft = { number, terms, artifact: firstModel.blob, steps, reward, manifest, lifeBlocks };
  return grantOrDraft(step, own.state, draft, consent);
}

/** Returns the manifest in a job's folder, which the first call puts there. */
function ensureManifest(step: ChainStep, own: Own<RequesterState>, id: Digest, data: Digest): Consent {
  const item = own.state.folders[id]!.items[manifestLabel];
  if (item !== undefined) return item.value as Consent;
  const manifest = createManifest(step, own.state, data);
  putItem(own, id, manifestLabel, wholeJob, manifest);
  return manifest;
}

/** A job's `grant-consent` while the ledger lacks the consent, and after that its `draft`. Changes nothing. */
function grantOrDraft(
  step: ChainStep,
  state: RequesterState,
  draft: Draft,
  consent: ConsentStatus,
): PendingTransaction {
  const { manifest, lifeBlocks, ...job } = draft;
  const { account: sponsor, sponsorAt, workload } = state;
  const transactionFor = (call: Call): PendingTransaction => ({
    name: `${call.type} ${jobIdOf(sponsor, job.number)}`,
    deadline: Infinity, // After the calls of jobs that are running.
    shownAt: Math.min(sponsorAt, consent.at),
    sign: signerFor(call),
  });
  if (consent.standing === 'unknown') {
    // The grant needs no last height, because both the manifest and the job expire.
    return transactionFor({
      type: 'grant-consent',
      manifest,
      data: job.terms.data,
      sponsor,
      until: Number.MAX_SAFE_INTEGER,
    });
  }
  return transactionFor({
    type: 'draft',
    ...job,
    node: step.profile.self,
    consent: manifest.hash,
    purpose: manifest.purpose,
    speedMin: workload.speedMin,
    expiresAt: step.height + lifeBlocks,
  });
}

/** Returns a drafted job's `fund` once the base fee allows it, or its `cancel` if the job is stopping. */
export function prepareFunding(scope: JobScopeOf<RequesterState>): PendingTransaction | undefined {
  const { step, own, job } = scope;
  const folder = own.state.folders[job.id]!;
  if (isStopping(step, own.state, folder)) return jobTransaction(scope, { type: 'cancel', job: job.id });
  // Until its sponsor's entry is proved, the requester cannot tell whether the draft belongs to this post.
  if (own.state.sponsor === null && postIn(folder) !== undefined) return undefined;
  if (!checkBaseFeeOrDefer(step, own, job.id)) return undefined;
  return jobTransaction(scope, { type: 'fund', job: job.id, baseFeeMax: baseFeeMaxOf(own.state, job.id) });
}

/** The highest base fee at which a job is funded: the limit in its owner's order, or else the scenario's limit. */
const baseFeeMaxOf = ({ folders, workload }: RequesterState, id: Digest): number =>
  (postIn(folders[id]!)?.order ?? workload).baseFeeMax;

/** Whether the base fee is known and within a job's limit. Observes `funding-deferred` when it first is too high. */
function checkBaseFeeOrDefer(step: ChainStep, own: Own<RequesterState>, id: Digest): boolean {
  const { prices, folders } = own.state;
  if (prices === null) return false;
  const baseFeeMax = baseFeeMaxOf(own.state, id);
  const isTooHigh = isLess(baseFeeMax, prices.baseFee);
  if (isTooHigh && folders[id]!.items[deferredLabel] === undefined) {
    step.observe('funding-deferred', { job: id, baseFee: prices.baseFee, baseFeeMax });
    putItem(own, id, deferredLabel, wholeJob, true);
  }
  return !isTooHigh;
}

const postingCalls = new Set(['grant-consent', 'draft', 'fund']);
/** Refusals that a post can meet although the requester accepted it, as when its owner spends the tokens meanwhile. */
const finalRefusals = new Set(['insufficientFunds', 'stateFull', 'roomUnpaid', 'marketFull', 'deadlinePassed']);

/**
 * Stops an owner's job whose posting the ledger has refused for good, so that it takes no tokens that arrive later.
 * Called at the end of every call; `refusal` is null if the call succeeded.
 */
export function stopRefusedPost(own: Own<RequesterState>, transactionName: string, refusal: string | null): void {
  if (refusal === null || !finalRefusals.has(refusal)) return;
  const [call = '', id = ''] = transactionName.split(' ');
  if (postingCalls.has(call) && isOwnersJob(own.state, id)) putItem(own, id, stopLabel, wholeJob, refusal);
}
