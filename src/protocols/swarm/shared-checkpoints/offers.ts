/** Which of the offered checkpoints a peer believes. */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { Offer } from './messages.ts';
import { compareCheckpoints, neededOf, thirdOf } from './rules.ts';
import type { Checkpoints, Search } from './state.ts';

type Vouched = { readonly offer: Offer; readonly vouchers: readonly NodeId[] };
/** `lacks` says why it cannot be taken, and is null if it can. */
export type Candidate = Vouched & { readonly lacks: string | null };

/**
 * A manifest names its own holders, so its own threshold does not stop a forger. Silent peers count until the last
 * attempt is over.
 */
function vouchersMinOf({ peers, options }: Checkpoints, { attempt, ticksLeft, offers }: Search): number {
  const counted = attempt >= options.attempts && ticksLeft === 0 ? Object.keys(offers).length : peers.length + 1;
  return options.vouchers ?? Math.max(2, thirdOf(counted) + 1);
}

function lackOf(state: Checkpoints, search: Search, { offer: { id, holders }, vouchers }: Vouched): string | null {
  if (search.shunned.includes(id)) return 'its shares give no state';
  const needed = neededOf(holders);
  if (vouchers.length < needed) {
    return `it needs ${needed} of its ${holders} shares, with ${vouchers.length} on offer, so more than a third are lost or away`;
  }
  const least = vouchersMinOf(state, search);
  if (vouchers.length >= least || vouchers.includes(state.self)) return null;
  return `${least} peers must vouch for it, not ${vouchers.length} (shared-checkpoints.vouchers)`;
}

/**
 * The offered checkpoints that are new enough, the newest first. Of one step, that with the most vouchers comes first.
 */
export function candidatesOf(state: Checkpoints, search: Search): Candidate[] {
  const alike = new Map<string, Vouched>();
  for (const node of inIdOrder(Object.keys(search.offers)).filter((one) => !search.shunned.includes(one))) {
    for (const offer of search.offers[node]!.filter(({ step }) => step >= search.stepMin)) {
      const name = `${offer.step} ${offer.holders} ${offer.id}`;
      const known = alike.get(name) ?? { offer, vouchers: [] };
      if (known.vouchers.includes(node)) continue;
      alike.set(name, { offer: offer.isComplete ? offer : known.offer, vouchers: [...known.vouchers, node] });
    }
  }
  return [...alike.values()]
    .map((vouched) => ({ ...vouched, lacks: lackOf(state, search, vouched) }))
    .sort(
      (a, b) =>
        b.offer.step - a.offer.step || b.vouchers.length - a.vouchers.length || compareCheckpoints(b.offer, a.offer),
    );
}
