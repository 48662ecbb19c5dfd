/**
 * Settles receipts for inference. A countersigned receipt is a cheque on the client's balance, which its server cashes.
 *
 * The ledger remembers what it has paid for the latest serial numbers of each pair of accounts, and refuses older ones,
 * as the anti-replay window of IPsec does (RFC 4303 §3.4.3). So a pair has one entry of bounded size.
 */
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { minus, plus, shareOf } from '../../chain/ledger/amounts.ts';
import type { Draft, Refusal } from '../../chain/ledger/draft.ts';
import { accountKey, tabKey, type TabEntry } from '../../chain/ledger/entries.ts';
import { moveReputation } from '../../chain/ledger/reputation.ts';
import type { ActionOf } from '../../chain/ledger/transactions.ts';

export const serialsKept = 32;
/**
 * The share of each payment that is burned, so that reputation costs tokens even where payer and payee have one owner.
 */
export const receiptBurnBps = 500;
/** How often one payer can raise a payee's reputation. */
export const raisesMax = 4;

const noTab: TabEntry = { floor: 0, serials: [], paid: 0, raises: 0 };

/** The burned share is computed from all that a pair has paid, so that rounding does not favour small payments. */
const burnedOf = (paid: Unsigned): Unsigned => shareOf(paid, receiptBurnBps);

export function settleReceipt(draft: Draft, payee: string, { payer, receipt }: ActionOf<'settle-receipt'>): Refusal {
  const { client, server, serial, units, amount } = receipt;
  if (payer === payee) return 'selfPayment';
  const tab = draft.get(tabKey(payer, payee)) ?? noTab;
  if (serial < tab.floor) return 'receiptExpired';
  const due = amount - (tab.serials.find((one) => one.serial === serial)?.amount ?? 0);
  if (due <= 0) return 'alreadySettled';
  const refusal = draft.get(accountKey(payer)) === undefined ? 'insufficientFunds' : draft.debit(payer, due);
  if (refusal !== undefined) return refusal;
  const paid = plus(tab.paid, due);
  const burned = minus(burnedOf(paid), burnedOf(tab.paid));
  draft.credit(payee, minus(due, burned));
  draft.addTo('burned', burned);
  const serials = [...tab.serials.filter((one) => one.serial !== serial), { serial, amount }].sort(
    (a, b) => a.serial - b.serial,
  );
  const floor = serials.length > serialsKept ? serials.shift()!.serial + 1 : tab.floor;
  const earnsRaise =
    tab.raises < raisesMax && toBigInt(paid) >= BigInt(tab.raises + 1) * toBigInt(draft.parameters.reputationTier);
  draft.set(tabKey(payer, payee), { floor, serials, paid, raises: tab.raises + Number(earnsRaise) });
  draft.emit('receipt-settled', { payer, payee, client, server, serial, units, amount, paid: due, burned });
  if (earnsRaise) moveReputation(draft, payee, 1, draft.parameters.reputationTier);
  return undefined;
}
