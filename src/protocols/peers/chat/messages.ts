/** The messages of chat. All travel sealed in a session. */
import * as Schema from 'effect/Schema';
import { keyBytes, tagBytes } from '../../../crypto/primitives.ts';
import type { PrivateRef } from '../../../kernel/vault.ts';
import { DigestSchema, PrivateRefSchema, defineMessage, type MessageDefinition } from '../../define.ts';
import { chatModes } from '../sessions/contacts.ts';
import { pieceBytes, type Envelope, type Mode } from './modes.ts';
import { nonceBytes } from './ratchet.ts';
import type { Prekeys } from './x3dh.ts';

export const membersMax = 50;
export const textBytesMax = 4_096;
/** How many messages a sender has in flight to one member, and so how far ahead of a gap a receiver stores. */
export const windowSize = 16;
/** How many messages of all members a chat stores ahead of gaps. */
export const earlyMax = 64;

/** A member closed the chat; declined the invitation; or was silent too long, or forgot its state. */
export const departures = ['left', 'refused', 'lost'] as const;
export type Departure = (typeof departures)[number];

/** `key` is the identity key in hexadecimal. */
export type Member = { readonly key: string; readonly address: string | null };

type Of<Kind, Fields = unknown> = { readonly kind: Kind; readonly chat: string } & Readonly<Fields>;
type Numbered = { number: number; acknowledged: number };

/** From the founder, which is the first member. The chat's id is derived from its key and `salt`. */
export type ChatInvite = Of<'ChatInvite', { mode: Mode; members: readonly Member[]; salt: Uint8Array }>;
export type ChatPrekeys = Of<'ChatPrekeys', { prekeys: Prekeys; rsaKey: Uint8Array | null }>;
/** X3DH's initial message. Its envelope is number 0 and holds no text. */
export type ChatOpen = Of<'ChatOpen', { ephemeral: Uint8Array; rsaKey: Uint8Array | null; envelope: Envelope }>;
export type ChatText = Of<'ChatText', Numbered & { envelope: Envelope }>;
/** A text in mode `none`. The hosts move it from vault to vault. */
export type ChatPlainText = Of<'ChatPlainText', Numbered & { nonce: Uint8Array; text: PrivateRef }>;
export type ChatAck = Of<'ChatAck', { number: number; receipt: Uint8Array }>;
/** The sender takes no part in the chat. With `notJoined`, its invitation may still be under way. */
export type ChatGone = Of<'ChatGone', { reason: Departure | 'notJoined' }>;

export type ChatMessage =
  | ChatInvite
  | ChatPrekeys
  | ChatOpen
  | ChatText
  | ChatPlainText
  | ChatAck
  | ChatGone
  | Of<'ChatAskPrekeys'>
  | Of<'ChatClose'>
  /** Asks the founder about a member that does not answer. */
  | Of<'ChatAskMember', { member: number }>
  | Of<'ChatMemberGone', { member: number; reason: Departure }>;

export const ChatIdSchema = Schema.String.check(Schema.isPattern(/^[0-9a-f]{16}$/u));

const bytes = (minimum: number, maximum = minimum): Schema.Uint8Array =>
  Schema.Uint8Array.check(Schema.isMinLength(minimum), Schema.isMaxLength(maximum));
const upTo = (maximum: number): Schema.Int => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }));

const [key, rsaBlock, nonce, count, member] = [
  bytes(keyBytes),
  bytes(256),
  bytes(nonceBytes),
  upTo(0xffff_ffff),
  upTo(membersMax - 1),
];
const rsaKey = Schema.NullOr(rsaBlock);
const sealed = Schema.Array(bytes(1, pieceBytes)).check(
  Schema.isMaxLength(Math.ceil((textBytesMax + tagBytes) / pieceBytes)),
);
const optional = Schema.optionalKey;
const header = { key: optional(key), previous: optional(count), index: optional(count) };
const envelope = Schema.Struct({ ...header, nonce, sealed, wrapped: optional(rsaBlock) });
const members = Schema.Array(
  Schema.Struct({ key: DigestSchema, address: Schema.NullOr(Schema.String.check(Schema.isMaxLength(300))) }),
).check(Schema.isMinLength(2), Schema.isMaxLength(membersMax));
const prekeys = Schema.Struct({ verifyingKey: key, serial: count, signed: key, signature: bytes(64), oneTime: key });

const define = (kind: ChatMessage['kind'], fields: Schema.Struct.Fields = {}, options = {}): MessageDefinition =>
  defineMessage(kind, { chat: ChatIdSchema, ...fields }, [], { sealed: true, ...options });

export const chatMessages: readonly MessageDefinition[] = [
  define('ChatInvite', { mode: Schema.Literals(chatModes), members, salt: key }),
  define('ChatAskPrekeys'),
  define('ChatPrekeys', { prekeys, rsaKey }),
  define('ChatOpen', { ephemeral: key, rsaKey, envelope }),
  define('ChatText', { number: count, acknowledged: count, envelope }),
  define('ChatPlainText', { number: count, acknowledged: count, nonce, text: PrivateRefSchema }, { private: 'text' }),
  define('ChatAck', { number: count, receipt: key }),
  define('ChatAskMember', { member }),
  define('ChatMemberGone', { member, reason: Schema.Literals(departures) }),
  define('ChatClose'),
  define('ChatGone', { reason: Schema.Literals([...departures, 'notJoined']) }),
];
