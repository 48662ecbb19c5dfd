/** The keys that a member of a machine admits on its carried links. They follow a roster that changes. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { TransportOptions } from '../transport/options.ts';
import type { Guest } from '../transport/roster.ts';

/** A guest may only put the roster's question (transport/changing-roster.ts). */
export type PeerKey = Guest & { readonly isGuest: boolean };

type Source = Pick<TransportOptions, 'peers' | 'changing'>;

/** Gives a function that finds the key of a peer in the present version of the roster. */
export function indexPeerKeys({ peers, changing }: Source): (peer: NodeId) => PeerKey | undefined {
  const members = (changing?.peers() ?? peers).map((peer) => ({ ...peer, isGuest: false }));
  const guests = (changing?.guests() ?? []).map((guest) => ({ ...guest, isGuest: true }));
  const keys = new Map<NodeId, PeerKey>([...guests, ...members].map((key) => [key.id, key]));
  return (peer) => {
    const key = keys.get(peer);
    return key?.untilMs === undefined || Date.now() < key.untilMs ? key : undefined;
  };
}
