/**
 * The messages that open, keep and close sessions. Anyone can forge those in the clear, so none of them ends an open
 * session.
 */
import * as Schema from 'effect/Schema';
import {
  between,
  CountSchema,
  defineMessage,
  type MessageDefinition,
} from '../../../authoring/protocols/message-definitions.ts';
import { MacSchema, NonceSchema, PublicKeySchema, sealedSchema } from '../../../authoring/protocols/security.ts';
import type { HandshakeFields } from '../handshake/steps.ts';

export const protocolVersion = '1.0';
/** Noise authenticates it, so a forger cannot join two versions. */
export const prologue: Uint8Array = new TextEncoder().encode(`orrery/peers ${protocolVersion}`);

/** The disconnect codes of the go-p2p network. */
export const closeCodes = { normal: 1000, goingAway: 1001, protocol: 1002, timeout: 1003, shutdown: 1004 } as const;

/** The kinds of each handshake's messages, in order. */
export const handshakeKinds = {
  compatible: ['CompatibleHello', 'CompatibleReply'],
  XX: ['XxHello', 'XxReply', 'XxProof'],
  XK: ['XkHello', 'XkReply', 'XkProof'],
  IK: ['IkHello', 'IkReply'],
} as const;

export type HandshakeMessage = HandshakeFields & {
  readonly kind: string;
  /** The initiator chooses it. */
  readonly session: string;
  readonly version?: string;
  /** In a `CompatibleReply`: the responder's owner has yet to accept the initiator. */
  readonly deferred?: true;
};

/** What the vault reads of a message. */
export function fieldsOf(message: HandshakeMessage): HandshakeFields {
  const { kind: _kind, session: _session, version: _version, deferred: _deferred, ...fields } = message;
  return fields;
}

const session = Schema.String.check(Schema.isPattern(/^[\w.-]{1,80}$/u));
const reason = Schema.String.check(Schema.isPattern(/^[A-Za-z]{1,40}$/u));
const code = between(1000, 4999);
const hello = { session, version: Schema.String.check(Schema.isMaxLength(16)) };
const ephemeral = PublicKeySchema;
const sealedKey = sealedSchema([['publicKey']]);
const payload = sealedSchema([[]]);
export const introductionBytesMax = 300;
const tagBytes = 16;
/** The initiator's key, and the text `ADDRESS#PROOF`, of which each part is optional. In IK that text is early data. */
const introduction = { sealedKey, payload: sealedSchema([[]], introductionBytesMax + tagBytes) };
const deferred = Schema.optionalKey(Schema.Literal(true));
const sealed = { sealed: true };

export type HandshakeRefused = typeof handshakeRefused.Type;
const handshakeRefused = defineMessage('HandshakeRefused', { session, reason });

export type SessionClosed = typeof sessionClosed.Type;
const sessionClosed = defineMessage('SessionClosed', { code, reason }, [], sealed);

export const typedSessionMessages = [
  defineMessage('CompatibleHello', { ...hello, key: PublicKeySchema, challenge: NonceSchema }),
  defineMessage('CompatibleReply', { session, key: PublicKeySchema, response: MacSchema, deferred }),
  defineMessage('XxHello', { ...hello, ephemeral }),
  defineMessage('XxReply', { session, ephemeral, sealedKey, payload }),
  defineMessage('XxProof', { session, ...introduction }),
  defineMessage('XkHello', { ...hello, ephemeral, payload }),
  defineMessage('XkReply', { session, ephemeral, payload }),
  defineMessage('XkProof', { session, ...introduction }),
  defineMessage('IkHello', { ...hello, ephemeral, ...introduction }),
  defineMessage('IkReply', { session, ephemeral, payload }),
  handshakeRefused,
  // The last frame on a link: a transport with one socket for each link closes it after this.
  defineMessage('LinkClosed', { code, reason }),
  defineMessage('SessionAccepted', {}, [], sealed),
  defineMessage('SessionDeferred', {}, [], sealed),
  // Keep-alive uses the number 0, and probes count from 1.
  defineMessage('SessionPing', { number: CountSchema }, [], sealed),
  defineMessage('SessionPong', { number: CountSchema }, [], sealed),
  sessionClosed,
];
export const sessionMessages: readonly MessageDefinition[] = typedSessionMessages;
