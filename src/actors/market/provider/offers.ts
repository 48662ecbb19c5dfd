/**
 * How a provider answers the offer of a lease. Its stake is at risk once it accepts, so it first checks the price and
 * the consent, and saves the data and the model that the lease needs.
 */
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import { acceptsOffer } from '../../../protocols/market/economy/strategies.ts';
import { costOf } from '../../../protocols/market/economy/workload.ts';
import { consentKey, type ConsentEntry, type MarketJob } from '../../../protocols/market/entries.ts';
import { bundleBatchesMax } from '../../../protocols/market/exchange/messages.ts';
import { timeOfUse } from '../../../protocols/market/jobs/consent-times.ts';
import { faultOfConsent } from '../../../protocols/personal-data/consent.ts';
import { read } from '../../chain/client/reader.ts';
import { bundleLabel, ensureFitChecked, fetchBundle, fetchState } from '../party/exchange.ts';
import { decideOnce, ensureSaved, itemOf, stateLabel } from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransaction, type PendingTransaction } from '../party/state.ts';
import { isSponsorAbsent, noteMissedOffer } from './absent-sponsors.ts';
import type { ProviderState } from './state.ts';

/** The item with the job's consent, or with false if the ledger has none. Each new offer reads the consent again. */
export const consentLabel = ({ offers }: MarketJob): string => `consent ${offers}`;

/** Why the consent does not allow this job. The ledger has no clock, so only the worker checks the retention period. */
function consentFault({ step, job }: JobScopeOf<ProviderState>, entry: ConsentEntry | false): string | undefined {
  if (entry === false) return 'invalidConsent';
  const { manifest, isRevoked, until, sponsor, data } = entry;
  if (isRevoked) return 'revoked';
  if (step.height >= until) return 'expired';
  if (sponsor !== job.sponsor || data !== job.terms.data) return 'otherUse';
  return faultOfConsent(manifest, manifest.subject, {
    dataProduct: manifest.dataProduct,
    purpose: job.purpose,
    at: timeOfUse(step.at),
  });
}

/** `pending` means that the provider still waits for a proof, a blob, a task or a save. */
type OfferVerdict = { readonly kind: 'accept' | 'pending' } | { readonly kind: 'decline'; readonly reason: string };

const decline = (reason: string): OfferVerdict => ({ kind: 'decline', reason });

/** Judges the offer, and requests what is missing for that. It asks for no data before it has seen a valid consent. */
function evaluateOffer(scope: JobScopeOf<ProviderState>): OfferVerdict {
  const { step, job } = scope;
  const { workload, parameters, player, folders, account } = scope.own.state;
  const { pay, steps } = job.offer!;
  const training = Object.values(folders).filter(
    ({ job: other }) => other?.lease?.worker === account && other.status === 'assigned',
  );
  // The pay of a span is rounded down.
  if (tokensOf(pay) + 1 < costOf(workload, steps * job.terms.stepGas, parameters)) return decline('priceTooLow');
  if (!acceptsOffer(player, training.length < workload.slots)) return decline('busy');
  if (job.terms.batches > bundleBatchesMax) return decline('tooManyBatches');

  const consent = itemOf<ConsentEntry | false>(scope, consentLabel(job));
  if (consent === undefined) {
    read(step, consentKey(job.consent));
    return { kind: 'pending' };
  }
  const fault = consentFault(scope, consent);
  if (fault !== undefined) return decline(fault);

  const bundle = fetchBundle(scope, [job.node]);
  const state = fetchState(scope, job.artifact, [job.holder, job.node]);
  const fit = bundle && state && ensureFitChecked(scope, bundle, state);
  if (fit === undefined) return { kind: 'pending' };
  if (fit !== 'fits') return decline(fit);
  return { kind: ensureSaved(scope, bundleLabel, stateLabel(job.artifact)) ? 'accept' : 'pending' };
}

/** Advice for the operator, if the provider's clock is why it declines: then it may decline every job. */
function describeClockFault(scope: JobScopeOf<ProviderState>, reason: string): string | undefined {
  if (reason !== 'notYetValid' && reason !== 'expired') return undefined;
  const consent = itemOf<ConsentEntry | false>(scope, consentLabel(scope.job));
  if (!consent || scope.step.height >= consent.until) return undefined;

  const { from, until } = consent.manifest.retention;
  const fault = reason === 'expired' ? `ended at ${until}` : `begins only at ${from}`;
  return (
    `By this machine's clock, the job's consent ${fault}. If the clock is wrong, set it. ` +
    'Otherwise the requester must check its own clock, and post the job again.'
  );
}

/**
 * Returns `accept` or `decline`. The ledger pauses a worker that leaves an offer unanswered, so a provider that still
 * waits declines when only a third of the time is left.
 */
export function prepareOfferAnswer(scope: JobScopeOf<ProviderState>): PendingTransaction | undefined {
  const { step, own } = scope;
  const { id: job, offers: offer, deadline } = scope.job;
  const label = `declined ${offer}`;
  const earlierReason = itemOf<string>(scope, label);
  const verdict = earlierReason === undefined ? evaluateOffer(scope) : decline(earlierReason);
  if (verdict.kind === 'accept') return jobTransaction(scope, { type: 'accept', job, offer });

  const isLate = 3 * (deadline - step.height) <= own.state.parameters.offerBlocks;
  if (verdict.kind === 'pending' && !isLate && !isSponsorAbsent(scope)) return undefined;

  decideOnce(scope, label, () => {
    if (verdict.kind === 'pending' && isLate) noteMissedOffer(scope);
    const reason = verdict.kind === 'decline' ? verdict.reason : 'unavailable';
    const warning = describeClockFault(scope, reason);
    step.observe('offer-declined', { job, offer, reason, ...(warning !== undefined && { warning }) });
    return reason;
  });
  return jobTransaction(scope, { type: 'decline', job, offer });
}
