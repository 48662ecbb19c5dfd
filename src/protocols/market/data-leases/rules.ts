/** Data leases as a part of the ledger. A market has them from version 2 of its rules. */
import type { Draft, Refusal } from '../../chain/ledger/draft.ts';
import { marketKey } from '../entries.ts';
import { hasRules2, type MarketParameters } from '../parameters.ts';
import type { DataCalls } from './calls.ts';
import { attestRound, disputeRound, timeOutDisputes, withdrawAndConfirm } from './disputes.ts';
import { acceptLease, cancelLease, deliverRound, endLease, expireLeases, leaseData } from './leases.ts';
import { offerProduct, withdrawProduct } from './products.ts';

/** Validators always run `soundDataRules`. A test may replace a part of them, to show that an invariant notices. */
export interface DataRules {
  readonly calls: {
    readonly [Type in keyof DataCalls]: (draft: Draft, from: string, call: DataCalls[Type]) => Refusal;
  };
  readonly expire: (draft: Draft) => void;
}

export const soundDataRules: DataRules = {
  calls: {
    'offer-product': offerProduct,
    'withdraw-product': withdrawProduct,
    'lease-data': leaseData,
    'accept-lease': acceptLease,
    'deliver-round': deliverRound,
    'confirm-round': withdrawAndConfirm,
    'end-lease': endLease,
    'cancel-lease': cancelLease,
    'dispute-round': disputeRound,
    'attest-round': attestRound,
  },
  expire(draft) {
    timeOutDisputes(draft);
    expireLeases(draft);
  },
};

export const hasDataLeases = (market: MarketParameters | undefined): boolean =>
  market !== undefined && hasRules2(market);

const rulesOf = (draft: Draft): DataRules => draft.marketRules?.dataLeases ?? soundDataRules;

export function callDataLeases<Type extends keyof DataCalls>(
  draft: Draft,
  from: string,
  call: DataCalls[Type] & { readonly type: Type },
): Refusal {
  if (!hasDataLeases(draft.get(marketKey))) return 'noDataLeases';
  const type: Type = call.type;
  return rulesOf(draft).calls[type](draft, from, call);
}

export function endDataLeasesBlock(draft: Draft): void {
  if (hasDataLeases(draft.get(marketKey))) rulesOf(draft).expire(draft);
}
