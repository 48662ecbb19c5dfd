/**
 * How a server admits tickets: a rate limit for each source, the proof, and the replay window. Its state is a fixed set
 * of entries.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';
import { unsigned, unsignedAt } from './fields.ts';
import type { ProfileName } from './profiles.ts';
import { verifyTicket, type TicketFault } from './tickets.ts';

export type TicketRate = { readonly perSecond: number; readonly burst: number };
export type TicketRefusal = TicketFault | 'tooManyTickets' | 'replayedTicket' | 'replayWindowFull';

export interface Presented {
  readonly profile: ProfileName;
  readonly ticket: Uint8Array;
  /** Callers with the same source share a rate limit. For an IP address, the source is its `sourcePrefix`. */
  readonly source: string;
  /** As in `makeTicket`. */
  readonly wallUs: Micros;
  /** The time on a monotonic clock. */
  readonly nowUs: Micros;
  readonly rate?: TicketRate | undefined;
}

export const admissionLimits = {
  rate: { perSecond: 20, burst: 100 },
  rateBuckets: 1_024,
  /** The number of shards for each hour. */
  shards: 256,
  ticketsPerShard: 256,
  /**
   * The second half of a shard takes tickets only from sources that have fewer than this many tickets in it, so that no
   * single source can fill the shard.
   */
  fairShare: 4,
} as const;

/** A mark is ten bytes that stand for a ticket, and two for the bucket of its source. */
const ticketMarkBytes = 10;
const markBytes = 12;
/** A ticket is valid for three hours, so the two hours that version 1.1 asks a server to remember are too few. */
const hoursKept = 3;

type Shard = { readonly hour: number; readonly marks: Uint8Array };

/** A hash that is keyed with the server's secret, so that no client can choose its bucket or shard. */
const hashOf = (vault: ActContext, serverKeys: KeyPair, use: number, bytes: Uint8Array): Uint8Array =>
  vault.primitives.mac('SHA256', serverKeys.secret, concatBytes(Uint8Array.of(use), bytes));

/** A token bucket, stored as the time at which it is full again. */
function takeToken(vault: ActContext, bucket: number, { nowUs, rate = admissionLimits.rate }: Presented): boolean {
  const handle = `htx/rate/${bucket}`;
  const tokenUs = Math.ceil(microsPerSecond / rate.perSecond);
  const refilledUs = Math.max((vault.get(handle) as number | undefined) ?? 0, nowUs) + tokenUs;
  if (refilledUs - nowUs > rate.burst * tokenUs) return false;
  vault.put(handle, refilledUs, 'memory');
  return true;
}

function spendTicket(vault: ActContext, hash: Uint8Array, hour: number, bucket: number): TicketRefusal | null {
  const { shards, ticketsPerShard, fairShare } = admissionLimits;
  const handle = `htx/spent/${hour % hoursKept}/${hash[markBytes]! % shards}`;
  const shard = vault.get(handle) as Shard | undefined;
  // The clock went back, to an hour whose marks are gone.
  if (shard !== undefined && shard.hour > hour) return 'replayedTicket';
  const marks = shard?.hour === hour ? shard.marks : new Uint8Array(0);
  const ticket = hash.subarray(0, ticketMarkBytes);
  let ticketsOfSource = 0;
  for (let at = 0; at < marks.length; at += markBytes) {
    if (equalBytes(marks.subarray(at, at + ticketMarkBytes), ticket)) return 'replayedTicket';
    if (unsignedAt(marks, at + ticketMarkBytes, 2) === bucket) ticketsOfSource += 1;
  }
  if (marks.length / markBytes >= (ticketsOfSource < fairShare ? ticketsPerShard : ticketsPerShard / 2)) {
    return 'replayWindowFull';
  }
  vault.put(handle, { hour, marks: concatBytes(marks, ticket, new Uint8Array(unsigned(bucket, 2))) }, 'memory');
  return null;
}

/**
 * For use in an act. Returns null if the ticket is admitted. The act must return a refusal, and not throw it: that
 * would undo the count of the rate limit. The limit comes before the X25519 operation, and only tickets that verify are
 * remembered.
 */
export function admitTicket(vault: ActContext, serverKeys: KeyPair, presented: Presented): TicketRefusal | null {
  const { profile, ticket, wallUs } = presented;
  const outcome = admitBy(vault, serverKeys, presented, () =>
    verifyTicket(vault.primitives, profile, serverKeys, ticket, wallUs),
  );
  return typeof outcome === 'string' ? outcome : null;
}

/** Admits a ticket of any kind, which `verify` checks. Returns what `verify` has found, or the refusal. */
export function admitBy<Verified extends { readonly hour: number; readonly proof: Uint8Array }>(
  vault: ActContext,
  serverKeys: KeyPair,
  presented: Presented,
  verify: () => Verified | TicketFault,
): Verified | TicketRefusal {
  const bucket =
    unsignedAt(hashOf(vault, serverKeys, 0, new TextEncoder().encode(presented.source)), 0, 2) %
    admissionLimits.rateBuckets;
  if (!takeToken(vault, bucket, presented)) return 'tooManyTickets';
  const verified = verify();
  if (typeof verified === 'string') return verified;
  return spendTicket(vault, hashOf(vault, serverKeys, 1, verified.proof), verified.hour, bucket) ?? verified;
}

/** The /24 of an IPv4 address or the /56 of an IPv6 address (1.1 §5.2). Any other name is its own prefix. */
export function sourcePrefix(address: string): string {
  const network = /^(?:::ffff:)?(\d+\.\d+\.\d+)\.\d+$/iu.exec(address)?.[1];
  if (network !== undefined) return `${network}.0/24`;
  const groups = /^([\da-f]*:[\da-f:]*)(?:%.*)?$/iu.exec(address)?.[1];
  if (groups === undefined) return address;
  const [head = [], tail = []] = groups.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const allGroups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail];
  const prefixGroups = allGroups
    .slice(0, 4)
    .map((group, index) => Number.parseInt(group, 16) & (index < 3 ? 0xffff : 0xff00));
  return `${prefixGroups.map((group) => group.toString(16)).join(':')}::/56`;
}
