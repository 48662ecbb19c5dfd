/**
 * Access tickets (Betanet 1.1 §5.2). A ticket shows that the client knows the server's ticket key. Without one, a
 * prober sees only the decoy site. It is `01 · client's ephemeral key · key id · nonce · proof · padding`.
 */
import { noBytes } from '../../../crypto/noise-cipher.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';
import { unsigned, unsignedAt } from './fields.ts';
import type { ProfileName } from './profiles.ts';

export type Padding = { readonly min: number; readonly max: number };

export const ticketVersion = 1;
const keyIdBytes = 8;
const keyIdAt = 1 + keyBytes;
const proofAt = 1 + keyBytes + keyIdBytes + keyBytes;

/** Without the padding. */
export const ticketBytes: number = proofAt + keyBytes;

/** In bytes. The token of 1.2 has exactly 120. */
export const ticketPadding: Readonly<Record<ProfileName, Padding>> = {
  '1.1': { min: 24, max: 64 },
  '1.2': { min: 120 - ticketBytes, max: 120 - ticketBytes },
  'eight-types': { min: 24, max: 64 },
};

export const hourOf = (wallUs: Micros): number => Math.max(0, Math.floor(wallUs / (3_600 * microsPerSecond)));

const keyIdOf = (primitives: Primitives, publicKey: Uint8Array): Uint8Array =>
  primitives.hash('SHA256', publicKey).slice(0, keyIdBytes);

function proofOf(primitives: Primitives, shared: Uint8Array, keyId: Uint8Array, hour: number): Uint8Array {
  const label = new TextEncoder().encode('betanet-ticket-v1');
  const salt = primitives.hash('SHA256', concatBytes(label, keyId, new Uint8Array(unsigned(hour, 8))));
  return primitives.deriveKeys('SHA256', salt, shared, noBytes, 1)[0]!;
}

export function paddingOf(profile: ProfileName, random: (bytes: number) => Uint8Array): Uint8Array {
  const { min, max } = ticketPadding[profile];
  return random(min + (unsignedAt(random(4), 0, 4) % (max - min + 1)));
}

export function hasTicketForm(profile: ProfileName, ticket: Uint8Array): boolean {
  const { min, max } = ticketPadding[profile];
  return ticket[0] === ticketVersion && ticket.length >= ticketBytes + min && ticket.length <= ticketBytes + max;
}

export interface TicketOrder {
  readonly profile: ProfileName;
  /** The server's public ticket key. */
  readonly ticketKey: Uint8Array;
  /** Since 1970, or another epoch that the server shares. */
  readonly wallUs: Micros;
}

/** Undefined if `ticketKey` is not a usable X25519 key. */
export function makeTicket(
  { primitives, random }: { readonly primitives: Primitives; readonly random: (bytes: number) => Uint8Array },
  { profile, ticketKey, wallUs }: TicketOrder,
): Uint8Array | undefined {
  const secret = random(keyBytes);
  const shared = primitives.agree(secret, ticketKey);
  if (shared === undefined) return undefined;
  const keyId = keyIdOf(primitives, ticketKey);
  const padding = paddingOf(profile, random);
  const proof = proofOf(primitives, shared, keyId, hourOf(wallUs));
  return concatBytes(
    Uint8Array.of(ticketVersion),
    primitives.publicKey(secret),
    keyId,
    random(keyBytes),
    proof,
    padding,
  );
}

export type TicketFault = 'malformedTicket' | 'unknownTicketKey' | 'forgedTicket';

/**
 * A ticket of this hour, the last or the next is valid; an older one cannot be told from a forgery.
 *
 * Only the proof identifies a ticket. Nothing binds the nonce and the padding, and X25519 ignores the top bit of the
 * client's key, so a replay can change all three.
 */
export function verifyTicket(
  primitives: Primitives,
  profile: ProfileName,
  own: KeyPair,
  ticket: Uint8Array,
  wallUs: Micros,
): { readonly hour: number; readonly proof: Uint8Array } | TicketFault {
  if (!hasTicketForm(profile, ticket)) return 'malformedTicket';
  const keyId = keyIdOf(primitives, own.publicKey);
  if (!equalBytes(ticket.subarray(keyIdAt, keyIdAt + keyIdBytes), keyId)) return 'unknownTicketKey';
  const shared = primitives.agree(own.secret, ticket.subarray(1, keyIdAt));
  if (shared === undefined) return 'forgedTicket';
  const now = hourOf(wallUs);
  for (const hour of [now, now + 1, Math.max(0, now - 1)]) {
    const proof = proofOf(primitives, shared, keyId, hour);
    const difference = proof.reduce((bits, byte, index) => bits | (byte ^ ticket[proofAt + index]!), 0);
    if (difference === 0) return { hour, proof };
  }
  return 'forgedTicket';
}
