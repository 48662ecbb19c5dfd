/**
 * A requester's consents to the use of its data: their manifests, their status on the ledger, and their revocation.
 * posting.ts grants them.
 */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { consentKey, hasEnded } from '../../../protocols/market/entries.ts';
import { consentStartOf } from '../../../protocols/market/jobs/consent-times.ts';
import { grantConsent, type Consent } from '../../../protocols/personal-data/consent.ts';
import { timestampOf } from '../../../protocols/personal-data/documents.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { jobTransaction, signerFor, type Folder, type PendingTransaction } from '../party/state.ts';
import { postIn, stopIn, stopLabel } from './posts.ts';
import type { RequesterState } from './state.ts';

/** What a proof at the height `at` showed of a consent. `unknown` means that the ledger does not have it. */
export type ConsentStatus = RequesterState['consents'][Digest];

/** Marks a consent whose first proof is awaited. requester.ts takes only the proofs of consents that it has listed. */
const unprovedStatus: ConsentStatus = { standing: 'unknown', at: 0 };

/** Makes the manifest of a consent that begins now. Its hash depends on the time, so the caller must keep it. */
export function createManifest(step: ChainStep, { account, options }: RequesterState, dataProduct: Digest): Consent {
  const retention = { from: consentStartOf(step.at), until: timestampOf(step.at + options.retention) };
  return grantConsent({ subject: account, dataProduct, purpose: options.purpose, retention });
}

/** Returns a consent's status if its proof is current. Otherwise asks for a proof, and returns undefined. */
export function requestConsentStatus(
  step: ChainStep,
  own: Own<RequesterState>,
  hash: Digest,
): ConsentStatus | undefined {
  const { consents, endedAt: lastCallEndedAt } = own.state;
  const status = consents[hash];
  if (status === undefined) {
    own.set({ consents: { ...consents, [hash]: { ...unprovedStatus } } });
  } else if (status.at > unprovedStatus.at) {
    // The requester's last call may have changed the status, but a revocation is final.
    if (status.at >= lastCallEndedAt || status.standing === 'revoked') return status;
  }
  read(step, consentKey(hash));
  return undefined;
}

/** Whether the chain has reached the option `revokeAt`, from which the requester withdraws all its consents. */
export const isRevokingAll = (step: ChainStep, { options: { revokeAt } }: RequesterState): boolean =>
  revokeAt !== null && step.height >= revokeAt;

/** Whether a job is to end early: by `revokeAt`, or for a reason in its folder, such as its owner's cancellation. */
export const isStopping = (step: ChainStep, state: RequesterState, folder: Folder): boolean =>
  isRevokingAll(step, state) || stopIn(folder) !== undefined;

/**
 * The statuses to keep when a proof adds a status: the consents of the owner's posts, and of jobs that are stopping.
 */
export function neededConsents(step: ChainStep, state: RequesterState): RequesterState['consents'] {
  if (isRevokingAll(step, state)) return state.consents;
  const consentOf = (folder: Folder) => (stopIn(folder) === undefined ? postIn(folder)?.consent : folder.job?.consent);
  const neededHashes = new Set(Object.values(state.folders).map(consentOf));
  return Object.fromEntries(Object.entries(state.consents).filter(([hash]) => neededHashes.has(hash)));
}

/** Returns the next call for each job that is stopping, and asks for the proofs that such calls wait for. */
export function prepareRevocations(step: ChainStep, own: Own<RequesterState>): PendingTransaction[] {
  const { folders } = own.state;
  const stoppingJobs = Object.keys(folders).filter((id) => isStopping(step, own.state, folders[id]!));
  return stoppingJobs.sort().flatMap((id) => prepareRevocation(step, own, folders[id]!) ?? []);
}

/**
 * A lease that has begun is finished and paid, so a `cancel` alone could lose the race against each next lease.
 * Once the consent is revoked, the ledger ends the job instead of offering it again.
 */
function prepareRevocation(
  step: ChainStep,
  own: Own<RequesterState>,
  { job, items }: Folder,
): PendingTransaction | undefined {
  if (job === null || hasEnded(job.status)) return undefined;
  const mayCancel = stopLabel in items && job.lease === null && step.height < job.deadline;
  if (mayCancel) return jobTransaction({ step, own, job }, { type: 'cancel', job: job.id });
  const consent = requestConsentStatus(step, own, job.consent);
  if (consent?.standing !== 'granted') return undefined;
  return {
    name: `revoke-consent ${job.id}`,
    deadline: 0, // Before all other calls.
    shownAt: consent.at,
    sign: signerFor({ type: 'revoke-consent', consent: job.consent }),
  };
}
