/** How a server admits tickets: a rate limit for each source, the proof, and the replay window. Its state is a fixed set of entries. */
import type { ActContext, Keep } from '../../crypto/acts.ts';
import type { KeyPair } from '../../crypto/noise.ts';
import { concatBytes, equalBytes } from '../../kernel/bytes.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import type { Micros } from '../../kernel/time.ts';
import { unsignedAt } from './fields.ts';
import type { ProfileName } from './profiles.ts';
import { verifyTicket } from './tickets.ts';
import type { TicketFault } from './tickets.ts';

export type TicketRate = { readonly perSecond: number; readonly burst: number };
export type TicketRefusal = TicketFault | 'tooManyTickets' | 'replayedTicket' | 'replayWindowFull';

export interface Presented {
  readonly profile: ProfileName;
  readonly ticket: Uint8Array;
  /** Those who share it share a rate limit: for an IP address, its `sourcePrefix`. */
  readonly source: string;
  /** As in `makeTicket`. */
  readonly wallUs: Micros;
  /** Of a clock that never goes back. */
  readonly nowUs: Micros;
  /** A window in memory is empty after a restart, and tickets of the last hours can then be used once more. */
  readonly keep: Keep;
  readonly rate?: TicketRate | undefined;
}

export const admissionLimits = {
  rate: { perSecond: 20, burst: 100 },
  rateBuckets: 1_024,
  /** Of each hour. */
  shards: 256,
  ticketsPerShard: 256,
} as const;

const markBytes = 12;
/** A ticket is valid for three hours, so the two that 1.1 asks a server to remember are too few. */
const hoursKept = 3;

type Shard = { readonly hour: number; readonly marks: Uint8Array };

/** Hashed with the secret, so that no client can choose its bucket or shard. */
const markOf = (vault: ActContext, own: KeyPair, use: number, bytes: Uint8Array): Uint8Array =>
  vault.primitives.mac('SHA256', own.secret, concatBytes(Uint8Array.of(use), bytes));

/** A token bucket, stored as the time at which it is full again. */
function takeToken(vault: ActContext, own: KeyPair, { source, nowUs, rate = admissionLimits.rate }: Presented): boolean {
  const handle = `htx/rate/${unsignedAt(markOf(vault, own, 0, new TextEncoder().encode(source)), 0, 2) % admissionLimits.rateBuckets}`;
  const tokenUs = Math.ceil(microsPerSecond / rate.perSecond);
  const refilledUs = Math.max((vault.get(handle) as number | undefined) ?? 0, nowUs) + tokenUs;
  if (refilledUs - nowUs > rate.burst * tokenUs) return false;
  vault.put(handle, refilledUs, 'memory');
  return true;
}

function spend(vault: ActContext, mark: Uint8Array, hour: number, keep: Keep): TicketRefusal | null {
  const handle = `htx/spent/${hour % hoursKept}/${mark[markBytes]! % admissionLimits.shards}`;
  const shard = vault.get(handle) as Shard | undefined;
  // The clock went back, to an hour whose marks are gone.
  if (shard !== undefined && shard.hour > hour) return 'replayedTicket';
  const marks = shard?.hour === hour ? shard.marks : new Uint8Array(0);
  const own = mark.subarray(0, markBytes);
  for (let at = 0; at < marks.length; at += markBytes) if (equalBytes(marks.subarray(at, at + markBytes), own)) return 'replayedTicket';
  if (marks.length === admissionLimits.ticketsPerShard * markBytes) return 'replayWindowFull';
  vault.put(handle, { hour, marks: concatBytes(marks, own) }, keep);
  return null;
}

/**
 * For use in an act. Null admits. The act must return a refusal, and not throw it: that would undo the count of the rate limit.
 * The limit comes before the X25519 operation, and only tickets that verify are remembered.
 */
export function admitTicket(vault: ActContext, own: KeyPair, presented: Presented): TicketRefusal | null {
  if (!takeToken(vault, own, presented)) return 'tooManyTickets';
  const verified = verifyTicket(vault.primitives, presented.profile, own, presented.ticket, presented.wallUs);
  return typeof verified === 'string' ? verified : spend(vault, markOf(vault, own, 1, verified.proof), verified.hour, presented.keep);
}

/** The /24 of an IPv4 address or the /56 of an IPv6 address (1.1 §5.2). Any other name is its own prefix. */
export function sourcePrefix(address: string): string {
  const network = /^(?:::ffff:)?(\d+\.\d+\.\d+)\.\d+$/iu.exec(address)?.[1];
  if (network !== undefined) return `${network}.0/24`;
  const groups = /^([\da-f]*:[\da-f:]*)(?:%.*)?$/iu.exec(address)?.[1];
  if (groups === undefined) return address;
  const [head = [], tail = []] = groups.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const all = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail];
  const kept = all.slice(0, 4).map((group, index) => Number.parseInt(group, 16) & (index < 3 ? 0xffff : 0xff00));
  return `${kept.map((group) => group.toString(16)).join(':')}::/56`;
}
