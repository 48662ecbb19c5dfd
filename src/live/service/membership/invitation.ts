/**
 * An invitation: a secret file with which one site joins a network, once.
 *
 * Its secret is an Ed25519 key whose public half is in the roster. The site proves that key in the handshake with the
 * registrar, so the secret never travels, and strangers stay locked out.
 */
import * as Schema from 'effect/Schema';
import { secretBytes } from '../../../crypto/identity.ts';
import { fromHex, toHex } from '../../../kernel/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { Addresses, decodeJson, Id, Key, Moment, type Entry } from './signed-roster.ts';

export const invitationSecondsDefault = 7 * 24 * 3_600;

const Invitation = Schema.Struct({
  format: Schema.Literal(1),
  node: Id,
  expires: Moment,
  secret: Key,
  registrar: Schema.Struct({ id: Id, publicKey: Key, addresses: Addresses }),
});
export type Invitation = typeof Invitation.Type;

export const invitationFileOf = (node: NodeId): string => `${node}.invitation`;

export function newInvitation(node: NodeId, { id, publicKey, addresses = [] }: Entry, expiresMs: number): Invitation {
  return {
    format: 1,
    node,
    expires: new Date(expiresMs).toISOString(),
    secret: toHex(crypto.getRandomValues(new Uint8Array(secretBytes))),
    registrar: { id, publicKey: publicKey!, addresses },
  };
}

/** The roster's entry for an open invitation. */
export function invitedEntry({ node, secret, expires }: Invitation): Entry {
  return { id: node, invitation: { key: toHex(ed25519Node.signerOf(fromHex(secret)).publicKey), expires } };
}

export const invitationText = (invitation: Invitation): string => `${JSON.stringify(invitation, null, 2)}\n`;

/** The invitation, or what is wrong with the text. */
export const parseInvitation = (text: string): Invitation | string => decodeJson(Invitation, text);
