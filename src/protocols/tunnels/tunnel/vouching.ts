/**
 * How the ends of a carrier know each other without keys of their own: for each link, each makes an X25519 key and
 * signs it as its node. For use inside acts.
 *
 * The client's key travels in a ticket of the usual length: `01 · key · its index · hour · signature · padding`. The
 * server answers only a ticket that a client of the roster has signed, so a stranger sees the decoy site. The server's
 * first bytes are `key · signature`, and then the handshake of HTX begins with these two keys.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import { signatureBytes } from '../../../crypto/identity.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { encode } from '../../../kernel/codec.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { unsigned, unsignedAt } from '../htx/fields.ts';
import type { ProfileName } from '../htx/profiles.ts';
import { hasTicketForm, hourOf, paddingOf, ticketBytes, ticketVersion, type TicketFault } from '../htx/tickets.ts';

export type Ends = { readonly client: NodeId; readonly server: NodeId };
type Dated = { readonly profile: ProfileName; readonly wallUs: Micros };

const numberBytes = 4;
const indexAt = 1 + keyBytes;
const hourAt = indexAt + numberBytes;
const signatureAt = hourAt + numberBytes;

export const answerBytes: number = keyBytes + signatureBytes;

const ticketClaim = ({ client, server }: Ends, key: Uint8Array, hour: number): Uint8Array =>
  encode(['orrery tunnel ticket v1', client, server, key, hour]);

const answerClaim = ({ client, server }: Ends, clientKey: Uint8Array, serverKey: Uint8Array): Uint8Array =>
  encode(['orrery tunnel answer v1', client, server, clientKey, serverKey]);

export function freshPair({ primitives, random }: ActContext): KeyPair {
  const secret = random(keyBytes);
  return { secret, publicKey: primitives.publicKey(secret) };
}

export function signedTicket(vault: ActContext, ends: Ends, key: Uint8Array, { profile, wallUs }: Dated): Uint8Array {
  const hour = hourOf(wallUs);
  const numbers = [parseNodeId(ends.client)!.index, hour].flatMap((number) => unsigned(number, numberBytes));
  const signature = vault.signatures.sign(ticketClaim(ends, key, hour));
  const padding = paddingOf(profile, vault.random);
  return concatBytes(Uint8Array.of(ticketVersion), key, new Uint8Array(numbers), signature, padding);
}

/** `proof` is the client's key, which identifies the ticket. */
export type SignedTicket = { readonly client: NodeId; readonly hour: number; readonly proof: Uint8Array };

/** A ticket of this hour, the last or the next is valid. */
export function verifySigned(
  { signatures }: ActContext,
  server: NodeId,
  ticket: Uint8Array,
  { profile, wallUs }: Dated,
): SignedTicket | TicketFault {
  if (!hasTicketForm(profile, ticket)) return 'malformedTicket';
  // Not `makeNodeId`, which remembers each id and refuses a large index.
  const client = `tunnel-client-${String(unsignedAt(ticket, indexAt, numberBytes)).padStart(2, '0')}`;
  const hour = unsignedAt(ticket, hourAt, numberBytes);
  const key = ticket.slice(1, indexAt);
  const isValid =
    Math.abs(hour - hourOf(wallUs)) <= 1 &&
    signatures.verify(client, ticketClaim({ client, server }, key, hour), ticket.slice(signatureAt, ticketBytes));
  return isValid ? { client, hour, proof: key } : 'forgedTicket';
}

export const signedAnswer = (vault: ActContext, ends: Ends, clientKey: Uint8Array, key: Uint8Array): Uint8Array =>
  concatBytes(key, vault.signatures.sign(answerClaim(ends, clientKey, key)));

/** The server's key, if these bytes are its answer to the ticket with `clientKey`. */
export function keyInAnswer(
  { signatures }: ActContext,
  ends: Ends,
  clientKey: Uint8Array,
  answer: Uint8Array,
): Uint8Array | undefined {
  if (answer.length !== answerBytes) return undefined;
  const key = answer.slice(0, keyBytes);
  return signatures.verify(ends.server, answerClaim(ends, clientKey, key), answer.slice(keyBytes)) ? key : undefined;
}
