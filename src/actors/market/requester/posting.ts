/** How a requester posts a job: it grants a consent, drafts the job, and funds it when the base fee allows. */
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Calls } from '../../../protocols/market/calls.ts';
import { consentStartOf } from '../../../protocols/market/consent-times.ts';
import { consentKey, hasEnded, jobIdOf } from '../../../protocols/market/entries.ts';
import { rewardOf } from '../../../protocols/market/workload.ts';
import { grantConsent, type Consent } from '../../../protocols/personal-data/consent.ts';
import { timestampOf } from '../../../protocols/personal-data/documents.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { areKept, putItem } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { signing, wishOf, type Wish } from '../party/state.ts';
import { postIn, postLabel, stopIn, stopLabel } from './posts.ts';
import { isOwners, madeJobOf, numberLabel, type State } from './state.ts';

const manifestLabel = 'manifest';

export const revokes = (step: Step, { options: { revokeAt } }: State): boolean =>
  revokeAt !== null && step.height >= revokeAt;

/** The number of the job that it posts now. */
export function dueNumber(step: Step, state: State): number | undefined {
  const { sponsor, arrivals, options } = state;
  if (sponsor === null || sponsor.jobs.length >= options.inFlight || revokes(step, state)) return undefined;
  return step.height >= (arrivals[sponsor.drafted] ?? Infinity) ? sponsor.drafted : undefined;
}

/** Undefined until a proof has shown it, after the last of the requester's calls. */
function standingOf(step: Step, own: Own<State>, hash: Digest): State['consents'][string] | undefined {
  const { consents, endedAt } = own.state;
  const known = consents[hash];
  if (known !== undefined && known.at > 0 && (known.at >= endedAt || known.standing === 'revoked')) return known;
  if (known === undefined) own.set({ consents: { ...consents, [hash]: { standing: 'unknown', at: 0 } } });
  read(step, consentKey(hash));
  return undefined;
}

const baseFeeMaxOf = ({ folders, workload }: State, id: Digest): number =>
  (postIn(folders[id]!)?.order ?? workload).baseFeeMax;

function isAffordable(step: Step, own: Own<State>, id: Digest): boolean {
  const { prices, folders } = own.state;
  const baseFeeMax = baseFeeMaxOf(own.state, id);
  if (prices === null) return false;
  if (!isLess(baseFeeMax, prices.baseFee)) return true;
  if (folders[id]!.items['deferred'] === undefined) {
    step.observe('funding-deferred', { job: id, baseFee: prices.baseFee, baseFeeMax });
  }
  putItem(own, id, 'deferred', 0, true);
  return false;
}

export function manifestOf(step: Step, { account, options }: State, dataProduct: Digest): Consent {
  const retention = { from: consentStartOf(step.at), until: timestampOf(step.at + options.retention) };
  return grantConsent({ subject: account, dataProduct, purpose: options.purpose, retention });
}

type Drafted = Pick<Calls['draft'], 'number' | 'terms' | 'artifact' | 'steps' | 'reward'> & {
  readonly manifest: Consent;
  readonly lifeBlocks: number;
};

/** The grant of the consent, and after that the draft. */
function draftingOf(step: Step, state: State, drafted: Drafted, consent: State['consents'][string]): Wish {
  const { manifest, lifeBlocks, ...job } = drafted;
  const { account: sponsor, sponsorAt, workload } = state;
  const id = jobIdOf(sponsor, job.number);
  const wish = { deadline: Infinity, shownAt: Math.min(sponsorAt, consent.at) };
  if (consent.standing === 'unknown') {
    // The manifest and the job have their own ends.
    const sign = signing({
      type: 'grant-consent',
      manifest,
      data: job.terms.data,
      sponsor,
      until: Number.MAX_SAFE_INTEGER,
    });
    return { ...wish, name: `grant-consent ${id}`, sign };
  }
  const sign = signing({
    type: 'draft',
    ...job,
    node: step.profile.self,
    consent: manifest.hash,
    purpose: manifest.purpose,
    speedMin: workload.speedMin,
    expiresAt: step.height + lifeBlocks,
  });
  return { ...wish, name: `draft ${id}`, sign };
}

function ownersPostingOf(step: Step, own: Own<State>): Wish | undefined {
  const { folders, sponsor } = own.state;
  const folder = Object.values(folders).find((one) => one.job === null && postIn(one)?.number === sponsor?.drafted);
  if (folder?.items[postLabel]?.isSaved !== true || stopIn(folder) !== undefined) return undefined;
  const { number, terms, state, steps, order } = postIn(folder)!;
  if (order === null) return undefined;
  const { manifest, reward, lifeBlocks } = order;
  const consent = standingOf(step, own, manifest.hash);
  const drafted = { number, terms, artifact: state.blob, steps, reward, manifest, lifeBlocks };
  return consent && draftingOf(step, own.state, drafted, consent);
}

/** A draft expires if it is not funded, so no job of the scenario is drafted while the base fee is too high. */
export function postingOf(step: Step, own: Own<State>): Wish | undefined {
  const { account, workload, parameters } = own.state;
  const number = dueNumber(step, own.state);
  if (number === undefined) return ownersPostingOf(step, own);
  const id = jobIdOf(account, number);
  putItem(own, id, numberLabel, 0, number);
  const made = madeJobOf(step, own, id, number);
  if (made === undefined) return undefined;
  const { terms, state } = made;
  if (own.state.folders[id]!.items[manifestLabel] === undefined) {
    putItem(own, id, manifestLabel, 0, manifestOf(step, own.state, terms.data));
  }
  const manifest = own.state.folders[id]!.items[manifestLabel]!.value as Consent;
  const consent = standingOf(step, own, manifest.hash);
  if (!areKept(step, own, id, numberLabel, manifestLabel) || consent === undefined) return undefined;
  if (consent.standing !== 'unknown' && !isAffordable(step, own, id)) return undefined;
  const { steps, lifeBlocks } = workload;
  const reward = rewardOf(workload, terms.stepGas, parameters);
  return draftingOf(
    step,
    own.state,
    { number, terms, artifact: state.blob, steps, reward, manifest, lifeBlocks },
    consent,
  );
}

export function fundingOf(at: CaseOf<State>): Wish | undefined {
  const { step, own } = at;
  const job = at.job.id;
  const folder = own.state.folders[job]!;
  if (revokes(step, own.state) || stopIn(folder) !== undefined) return wishOf(at, { type: 'cancel', job });
  // Until the first proof of the sponsor, it cannot tell whose draft this is.
  if (own.state.sponsor === null && postIn(folder) !== undefined) return undefined;
  return isAffordable(step, own, job)
    ? wishOf(at, { type: 'fund', job, baseFeeMax: baseFeeMaxOf(own.state, job) })
    : undefined;
}

/** Refusals that can follow a sound judgement, as when the owner spends the tokens in the meantime. */
const finalRefusals: ReadonlySet<string | null> = new Set([
  'insufficientFunds',
  'stateFull',
  'marketFull',
  'deadlinePassed',
]);

/** An owner's job that the ledger refuses ends with that reason, so that it takes no tokens that arrive later. */
export function postingEnded(own: Own<State>, wish: string, reason: string | null): void {
  const [type = '', id = ''] = wish.split(' ');
  const isPosting = ['grant-consent', 'draft', 'fund'].includes(type) && isOwners(own.state, id);
  if (isPosting && finalRefusals.has(reason)) putItem(own, id, stopLabel, 0, reason);
}

/** The consents whose standing it has to remember while it learns that of another. */
export function neededConsents(step: Step, state: State): State['consents'] {
  if (revokes(step, state)) return state.consents;
  const needed = new Set(
    Object.values(state.folders).map((folder) => (stopIn(folder) === undefined ? postIn(folder) : folder.job)?.consent),
  );
  return Object.fromEntries(Object.entries(state.consents).filter(([hash]) => needed.has(hash)));
}

/**
 * A lease that has begun is finished and paid. Without a consent, the ledger then ends the job instead of offering it
 * again. A `cancel` alone could lose the race against each next lease.
 */
export function revocationsOf(step: Step, own: Own<State>): Wish[] {
  const { folders } = own.state;
  return Object.keys(folders)
    .filter((id) => revokes(step, own.state) || stopIn(folders[id]!) !== undefined)
    .sort()
    .flatMap((id) => {
      const { job, items } = folders[id]!;
      if (job === null || hasEnded(job.status)) return [];
      const mayCancel = stopLabel in items && job.lease === null && step.height < job.deadline;
      if (mayCancel) return wishOf({ step, own, job }, { type: 'cancel', job: id });
      const known = standingOf(step, own, job.consent);
      if (known?.standing !== 'granted') return [];
      const sign = signing({ type: 'revoke-consent', consent: job.consent });
      return { name: `revoke-consent ${id}`, deadline: 0, shownAt: known.at, sign };
    });
}
