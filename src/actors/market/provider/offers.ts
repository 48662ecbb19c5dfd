/**
 * A provider's answer to an offer. It risks nothing before it accepts, so it has all that the lease needs on its disk
 * by then.
 */
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import { acceptsOffer } from '../../../protocols/market/economy/strategies.ts';
import { costOf } from '../../../protocols/market/economy/workload.ts';
import { consentKey, type ConsentEntry, type MarketJob } from '../../../protocols/market/entries.ts';
import { bundleBatchesMax } from '../../../protocols/market/exchange/messages.ts';
import { checkFitTask } from '../../../protocols/market/exchange/tasks.ts';
import { timeOfUse } from '../../../protocols/market/jobs/consent-times.ts';
import { faultOfConsent } from '../../../protocols/personal-data/consent.ts';
import { read } from '../../chain/client/reader.ts';
import { bundleLabel, fetchedBundle, fetchedState } from '../party/exchange.ts';
import { decided, itemOf, keeps, made, stateLabel } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { wishOf, type Wish } from '../party/state.ts';
import { isSponsorAbsent, noteMissedOffer } from './absent-sponsors.ts';
import type { State } from './state.ts';

/** The item is false if the ledger has no such consent. Each offer reads it again. */
export const consentLabel = ({ offers }: MarketJob): string => `consent ${offers}`;

/** The ledger has no clock, so only the worker checks the retention. */
function consentFault({ step, job }: CaseOf<State>, entry: ConsentEntry | false): string | undefined {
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

/**
 * A reason to decline, null to accept, or undefined while something is missing. It asks for no data without a consent.
 */
function objectionTo(at: CaseOf<State>): string | null | undefined {
  const {
    step,
    job,
    own: {
      state: { workload, parameters, player, folders, account },
    },
  } = at;
  const { pay, steps } = job.offer!;
  const training = Object.values(folders).filter(
    ({ job: other }) => other?.lease?.worker === account && other.status === 'assigned',
  );
  // The pay of a span is rounded down.
  if (tokensOf(pay) + 1 < costOf(workload, steps * job.terms.stepGas, parameters)) return 'priceTooLow';
  if (!acceptsOffer(player, training.length < workload.slots)) return 'busy';
  if (job.terms.batches > bundleBatchesMax) return 'tooManyBatches';
  const consent = itemOf<ConsentEntry | false>(at, consentLabel(job));
  if (consent === undefined) return void read(step, consentKey(job.consent));
  const fault = consentFault(at, consent);
  if (fault !== undefined) return fault;
  const bundle = fetchedBundle(at, [job.node]);
  const state = fetchedState(at, job.artifact, [job.holder, job.node]);
  const fit = bundle && state && made(at, 'fit', checkFitTask, { bundle, state, stepGas: job.terms.stepGas });
  if (fit !== 'fits') return fit;
  return keeps(at, bundleLabel, stateLabel(job.artifact)) ? null : undefined;
}

/** Advice for the operator, if the provider's clock is why it declines: then it may decline every job. */
function describeClockFault(at: CaseOf<State>, reason: string): string | undefined {
  if (reason !== 'notYetValid' && reason !== 'expired') return undefined;
  const consent = itemOf<ConsentEntry | false>(at, consentLabel(at.job));
  if (!consent || at.step.height >= consent.until) return undefined;

  const { from, until } = consent.manifest.retention;
  const fault = reason === 'expired' ? `ended at ${until}` : `begins only at ${from}`;
  return (
    `By this machine's clock, the job's consent ${fault}. If the clock is wrong, set it. ` +
    'Otherwise the requester must check its own clock, and post the job again.'
  );
}

/** An offer without an answer pauses the worker, so it declines with a third of the time left. */
export function answerOf(at: CaseOf<State>): Wish | undefined {
  const {
    step,
    job: { id: job, offers: offer, deadline },
    own,
  } = at;
  const label = `declined ${offer}`;
  const objection = itemOf<string>(at, label) ?? objectionTo(at);
  if (objection === null) return wishOf(at, { type: 'accept', job, offer });

  const isLate = 3 * (deadline - step.height) <= own.state.parameters.offerBlocks;
  if (objection === undefined && !isLate && !isSponsorAbsent(at)) return undefined;

  decided(at, label, () => {
    if (objection === undefined && isLate) noteMissedOffer(at);
    const reason = objection ?? 'unavailable';
    const warning = describeClockFault(at, reason);
    step.observe('offer-declined', { job, offer, reason, ...(warning !== undefined && { warning }) });
    return reason;
  });
  return wishOf(at, { type: 'decline', job, offer });
}
