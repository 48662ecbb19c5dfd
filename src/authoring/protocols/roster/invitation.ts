/**
 * An invitation: a secret file with which one site joins a network, once.
 *
 * Its secret is an Ed25519 key whose public half is in the roster. The site proves that key in the handshake with the
 * registrar, so the secret never travels, and strangers stay locked out.
 */
import * as Schema from 'effect/Schema';
import { sha256Pure } from '../../../crypto/digest.ts';
import type { SignatureScheme } from '../../../crypto/identity.ts';
import { encode } from '../../../kernel/codec.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isoTextOf } from '../../../kernel/time.ts';
import { CarrierRoute } from './route.ts';
import {
  Addresses,
  decodeJsonText,
  Id,
  KeyHex,
  IsoTime,
  firstKeyOf,
  type RosterEntry,
  type SignedRoster,
} from './signed-roster.ts';

export const invitationSecondsDefault = 7 * 24 * 3_600;

const RosterInvitation = Schema.Struct({
  format: Schema.Literal(1),
  node: Id,
  expires: IsoTime,
  secret: KeyHex,
  registrar: Schema.Struct({ id: Id, publicKey: KeyHex, addresses: Addresses }),
  /** The registrar's first key, which names the network. It is absent while the registrar still signs with that key. */
  firstKey: Schema.optionalKey(KeyHex),
  /** The other nodes of the site's machine. */
  mates: Schema.optionalKey(Schema.Array(Id)),
  /** What that machine needs to start, and to reach the registrar over a carrier. Only supervisors read it. */
  route: Schema.optionalKey(CarrierRoute),
});
export type RosterInvitation = typeof RosterInvitation.Type;

export const invitationFileOf = (node: NodeId): string => `${node}.invitation`;

/**
 * Whether an invitation and a roster are of the same network. Only the first key shows that, because it has signed the
 * roster or its list of spare keys. Any network can list another's public key as a spare key.
 */
export const isInvitationTo = (roster: SignedRoster, { registrar, firstKey }: RosterInvitation): boolean =>
  firstKeyOf(roster) === (firstKey ?? registrar.publicKey);

export interface InvitationTerms extends Pick<RosterInvitation, 'node' | 'mates' | 'firstKey'> {
  readonly route?: CarrierRoute | null;
  readonly registrar: RosterEntry;
  readonly expiresMs: number;
}

/** `secret` is 32 random bytes. */
export function newInvitation(terms: InvitationTerms, secret: Uint8Array): RosterInvitation {
  const { node, mates = [], route = null, firstKey, expiresMs } = terms;
  const { id, publicKey, addresses = [] } = terms.registrar;
  return {
    format: 1,
    node,
    expires: isoTextOf(expiresMs),
    secret: toHex(secret),
    registrar: { id, publicKey: publicKey!, addresses: mates.length > 0 ? [] : addresses },
    ...(firstKey !== undefined && firstKey !== publicKey && { firstKey }),
    ...(mates.length > 0 && { mates }),
    ...(mates.length > 0 && route !== null && { route }),
  };
}

/** A mate's secret follows from that of the invited node, both for the invitation's key and for the site's own. */
export const secretOfMate = (secret: Uint8Array, mate: NodeId): Uint8Array =>
  sha256Pure(encode(['orrery key of a mate v1', mate, secret]));

export const derivePublicKey = (secret: Uint8Array, scheme: SignatureScheme): string =>
  toHex(scheme.signerOf(secret).publicKey);

/** The roster's entries for an open invitation, beginning with that of its node. */
export function invitedEntries(
  { node, mates = [], secret, expires }: RosterInvitation,
  scheme: SignatureScheme,
): RosterEntry[] {
  const entryOf = (id: NodeId, own: Uint8Array): RosterEntry => ({
    id,
    invitation: { key: derivePublicKey(own, scheme), expires },
  });
  const nodeSecret = fromHex(secret);
  return [
    entryOf(node, nodeSecret),
    ...mates.map((id) => ({ ...entryOf(id, secretOfMate(nodeSecret, id)), beside: node })),
  ];
}

export const formatRosterInvitation = (invitation: RosterInvitation): string =>
  `${JSON.stringify(invitation, null, 2)}\n`;

/** The invitation, or what is wrong with the text. */
export const parseRosterInvitation = (text: string): RosterInvitation | string =>
  decodeJsonText(RosterInvitation, text);
