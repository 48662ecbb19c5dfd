/** Which of the offered checkpoints a peer believes. */
import { inIdOrder } from '../../kernel/ids.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Offer } from './messages.ts';
import { compareCheckpoints, neededOf, thirdOf } from './rules.ts';
import type { Fetch } from './state.ts';

/** `lacks` says why it cannot be taken, and is null if it can. */
export type Candidate = { readonly offer: Offer; readonly vouchers: readonly NodeId[]; readonly lacks: string | null };

function lackOf({ holders }: Offer, vouchers: number, holding: number, holdersMin: number): string | null {
  if (holders < holdersMin) return `it has ${holders} of the ${holdersMin} holders of holdersMin`;
  if (vouchers < neededOf(holders)) {
    return `it needs ${neededOf(holders)} of its ${holders} shares, with ${vouchers} on offer, so more than a third are lost or away`;
  }
  // A manifest names its own holders, so its own threshold does not stop a forger.
  return vouchers > thirdOf(holding) ? null : `only ${vouchers} of the ${holding} peers with shares vouch for it`;
}

/** The offered checkpoints that are new enough, the newest first. Of one step, that with the most vouchers comes first. */
export function candidatesOf({ offers, shunned, stepMin }: Fetch, holdersMin: number): Candidate[] {
  const holding = inIdOrder(Object.keys(offers)).filter((node) => offers[node]!.length > 0 && !shunned.includes(node));
  const alike = new Map<string, { offer: Offer; vouchers: Set<NodeId> }>();
  for (const node of holding) {
    for (const offer of offers[node]!.filter(({ step }) => step >= stepMin)) {
      const name = `${offer.step} ${offer.holders} ${offer.id}`;
      const known = alike.get(name);
      alike.set(name, { offer: known?.offer.isComplete === true ? known.offer : offer, vouchers: (known?.vouchers ?? new Set()).add(node) });
    }
  }
  return [...alike.values()]
    .map(({ offer, vouchers }) => {
      const lacks = shunned.includes(offer.id) ? 'its shares give no state' : lackOf(offer, vouchers.size, holding.length, holdersMin);
      return { offer, vouchers: [...vouchers], lacks };
    })
    .sort((a, b) => b.offer.step - a.offer.step || b.vouchers.length - a.vouchers.length || compareCheckpoints(b.offer, a.offer));
}
