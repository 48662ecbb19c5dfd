/**
 * Arithmetic of membership: which of two entries is newer, who counts as present, what to pass on.
 *
 * Merging is a join: it is commutative, associative and idempotent, so bootstraps that exchange long
 * enough agree in any order of their exchanges (Shapiro et al., "Conflict-free replicated data types",
 * 2011, state-based objects). Nothing here knows of time-outs that are armed or messages sent.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { entriesPerExchangeMax, peersPerAnswerMax, type PassedEntry, type PeerEntry } from './messages.ts';
import type { MembershipOptions } from './options.ts';

/**
 * An entry as a bootstrap stores it, with the time of the announcement on the bootstrap's clock. An entry relayed by
 * another bootstrap keeps its age, so it expires everywhere alike. The time is negative if the announcement predates
 * this bootstrap's start.
 */
export type AnnouncedPeer = PeerEntry & { readonly heardUs: Micros };

/** Order of two versions: by life, by announcement, and a departure after the announcement that it repeats. */
export function compareVersions(a: Omit<PeerEntry, 'node' | 'role'>, b: Omit<PeerEntry, 'node' | 'role'>): number {
  return a.life - b.life || a.announcement - b.announcement || Number(a.departed) - Number(b.departed);
}

/** Whether `said` is newer than the known entry. */
export function isNewer(said: PeerEntry, known: PeerEntry | undefined): boolean {
  return known === undefined || compareVersions(said, known) > 0;
}

/** Whether a peer has announced itself within the time-out; `null` never expires. */
export function isPresent(peer: AnnouncedPeer, nowUs: Micros, presenceTimeoutUs: Micros | null): boolean {
  return !peer.departed && (presenceTimeoutUs === null || nowUs - peer.heardUs <= presenceTimeoutUs);
}

/**
 * The silence after which a present peer is overdue, in µs; null if peers never expire. It lies a quarter of the way
 * from the announcement period to the time-out, so that one lost frame does not make a peer overdue, and three quarters
 * remain for asking other bootstraps.
 */
export function overdueAfterUs({ announceEvery, presenceTimeout }: MembershipOptions): Micros | null {
  if (presenceTimeout === null) return null;
  const expectedUs = announceEvery ?? 0;
  return expectedUs + Math.floor((presenceTimeout - expectedUs) / 4);
}

/** Whether a peer has been silent for longer than `overdueAfterUs`. */
export function isPeerOverdue(peer: AnnouncedPeer, nowUs: Micros, options: MembershipOptions): boolean {
  const afterUs = overdueAfterUs(options);
  return afterUs !== null && nowUs - peer.heardUs > afterUs;
}

/**
 * The present peers of a role for request number `attempt`, from 1. Timely peers come before overdue ones, which may be
 * dead; both groups keep the order of `peers`. If they do not fit into one answer, successive attempts page through
 * them and wrap around.
 */
export function peersOfRole(
  peers: readonly AnnouncedPeer[],
  role: string,
  attempt: number,
  nowUs: Micros,
  options: MembershipOptions,
): readonly NodeId[] {
  const present = peers.filter((peer) => peer.role === role && isPresent(peer, nowUs, options.presenceTimeout));
  const timely = present.filter((peer) => !isPeerOverdue(peer, nowUs, options));
  const overdue = present.filter((peer) => isPeerOverdue(peer, nowUs, options));
  const named = [...timely, ...overdue].map(({ node }) => node);
  const windows = Math.max(1, Math.ceil(named.length / peersPerAnswerMax));
  const start = (Math.max(0, attempt - 1) % windows) * peersPerAnswerMax;
  return named.slice(start, start + peersPerAnswerMax);
}

/**
 * All that another bootstrap could use, in frames of bounded length, in id order. Entries of peers
 * that no bootstrap has heard of within the time-out are left out: they would only count as present
 * again.
 */
export function exchangeParts(
  peers: readonly AnnouncedPeer[],
  nowUs: Micros,
  presenceTimeoutUs: Micros | null,
): readonly (readonly PassedEntry[])[] {
  const passed = peers
    .filter(({ heardUs }) => presenceTimeoutUs === null || nowUs - heardUs <= presenceTimeoutUs)
    .map(({ node, role, life, announcement, departed, heardUs }) => ({
      node,
      role,
      life,
      announcement,
      departed,
      silentUs: nowUs - heardUs,
    }));
  const parts: PassedEntry[][] = [];
  for (let start = 0; start < passed.length; start += entriesPerExchangeMax) {
    parts.push(passed.slice(start, start + entriesPerExchangeMax));
  }
  return parts;
}
