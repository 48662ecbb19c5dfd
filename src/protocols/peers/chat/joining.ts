/**
 * How a chat begins. The founder invites every member, and each pair of members then runs X3DH. No text leaves before
 * the other end has proven that it holds the same secret, and with it the same members and mode.
 */
import { ActRefused, type ActContext } from '../../../crypto/acts.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { signStatement } from '../../../crypto/statements.ts';
import { encode } from '../../../kernel/codec.ts';
import { equalBytes, fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { identityOf, signingSecretOf } from '../handshake/identity.ts';
import { abandon, eraseWritten } from './closing.ts';
import { acknowledge, transmit, withText } from './delivery.ts';
import type { ChatAck, ChatInvite, ChatMessage, ChatOpen, ChatPrekeys, Member } from './messages.ts';
import { keysOf, nextReceipt, openText, sealText, type Agreement, type Keys, type Mode } from './modes.ts';
import { countBytes } from './ratchet.ts';
import {
  chatsPrefix,
  digestOf,
  format,
  formatHandle,
  founder,
  type Channel,
  type Chat,
  type ChatStore,
  type OpenChannel,
} from './store.ts';
import { initiate, prekeyStatement, respond, type Prekeys } from './x3dh.ts';

type SignedPrekey = Omit<Prekeys, 'oneTime'> & { readonly secret: Uint8Array };

/** These entries belong to the node, and say nothing of any chat. */
const handles = {
  signingKey: 'prekeys/signing',
  serial: 'prekeys/serial',
  signed: 'prekeys/signed',
  rsa: 'prekeys/rsa',
};

/** Each incarnation signs a new prekey. */
function signedPrekey(vault: ActContext): SignedPrekey {
  const known = vault.get(handles.signed) as SignedPrekey | undefined;
  if (known !== undefined) return known;
  const signingKey = signingSecretOf(vault);
  vault.put(handles.signingKey, signingKey, 'memory');
  const verifyingKey = vault.primitives.verifyingKey(signingKey);
  const serial = ((vault.get(handles.serial) as number | undefined) ?? 0) + 1;
  const secret = vault.random(keyBytes);
  const signed = vault.primitives.publicKey(secret);
  const signature = signStatement(
    vault,
    handles.signingKey,
    prekeyStatement(identityOf(vault).publicKey, serial, signed),
  );
  const prekey = { secret, verifyingKey, serial, signed, signature };
  vault.put(handles.serial, serial, 'disk');
  vault.put(handles.signed, prekey, 'memory');
  return prekey;
}

/** One pair for all chats, because making one is too slow to do for each invitation. */
function rsaPair({ vault, chat }: ChatStore): KeyPair | undefined {
  if (chat.mode !== 'rsa') return undefined;
  if (vault.get(handles.rsa) === undefined) {
    vault.put(handles.rsa, vault.primitives.rsaKeys(vault.random(keyBytes)), 'disk');
  }
  return vault.get(handles.rsa) as KeyPair;
}

function rsaWith(store: ChatStore, theirKey: Uint8Array | null): Agreement['rsa'] {
  const own = rsaPair(store);
  if (own === undefined) return null;
  // A key that failed later would stop the messages to all members.
  const probe = new Uint8Array(keyBytes);
  if (theirKey === null || store.vault.primitives.rsaWrap(theirKey, probe, probe) === undefined) {
    throw new ActRefused('badKey');
  }
  return { ownSecret: own.secret, theirKey };
}

function termsOf(
  { vault, id, chat }: ChatStore,
  pair: readonly number[],
  offer: ChatPrekeys,
  rsaKey: Uint8Array | null,
): Uint8Array {
  const keys = chat.members.map(({ key }) => key);
  return vault.primitives.hash(
    'SHA256',
    encode([id, chat.mode, keys, pair, offer.prekeys.verifyingKey, offer.rsaKey, rsaKey]),
  );
}

/** Sends, or sends again, what a channel needs in order to open. */
export function greet(store: ChatStore, member: number): void {
  const {
    id: chat,
    chat: { own, mode, members, salt },
  } = store;
  const channel = store.channel(member);
  const question: ChatMessage =
    own === founder ? { kind: 'ChatInvite', chat, mode, members, salt } : { kind: 'ChatAskPrekeys', chat };
  store.effects.push(['send', member, 'message' in channel ? channel.message : question], ['await', member]);
}

function newOffer(store: ChatStore): Channel {
  const { secret, ...signed } = signedPrekey(store.vault);
  const oneTime = store.vault.random(keyBytes);
  const prekeys = { ...signed, oneTime: store.vault.primitives.publicKey(oneTime) };
  const message: ChatPrekeys = {
    kind: 'ChatPrekeys',
    chat: store.id,
    prekeys,
    rsaKey: rsaPair(store)?.publicKey ?? null,
  };
  return { phase: 'offered', secrets: { signed: secret, oneTime }, message };
}

function beginChannels(store: ChatStore, members: readonly number[]): void {
  const { own, state, mode } = store.chat;
  for (const member of members) {
    store.setChannel(member, own < member ? { phase: 'asking' } : newOffer(store));
    store.effects.push(['introduce', member]);
    greet(store, member);
  }
  if (state !== 'open') return;
  store.observe('chat-joined', { mode, members: store.chat.members.length });
  store.effects.push(['changed']);
}

/** An id names its founder, so a member cannot invite the others to a chat of its own under the same id. */
export const chatIdOf = ({ primitives }: ActContext, members: readonly Member[], salt: Uint8Array): string =>
  digestOf(primitives, encode(['orrery/chat/id/1', members[founder]!.key, salt]));

export function create(store: ChatStore, { mode, members, salt }: Pick<Chat, 'mode' | 'members' | 'salt'>): void {
  const keys = members.map(({ key }) => key);
  const own = keys.indexOf(toHex(identityOf(store.vault).publicKey));
  if (own < 0 || new Set(keys).size < keys.length) throw new ActRefused('badMembers');
  store.vault.put(formatHandle, format, 'disk');
  store.chat = { mode, members, salt, own, state: own === founder ? 'open' : 'joining' };
  store.written = { sent: 0, erased: 0 };
  store.inbox = { read: 0, unread: [] };
  store.effects.push(['track', store.chat.members]);
  beginChannels(store, store.others());
}

/** A node joins in its own mode or in `ratchet`, so an invitation cannot weaken what its owner chose. */
export function onInvite(store: ChatStore, from: string, invite: ChatInvite, ownMode: Mode): void {
  const {
    vault,
    settings: { chatsMax },
  } = store;
  const isFounder = invite.members[founder]!.key === from && chatIdOf(vault, invite.members, invite.salt) === store.id;
  if (!isFounder) throw new ActRefused('badMembers');
  const chats = vault.list(chatsPrefix).map((handle) => vault.get(handle) as Chat);
  const inviters = chats.filter(({ own }) => own !== founder).map(({ members }) => members[founder]!.key);
  // A quarter stays free for the owner, who can neither see nor close a chat that is still joining.
  const quarter = chatsMax / 4;
  const hasRoom =
    chats.length < chatsMax && inviters.length < 3 * quarter && inviters.filter((key) => key === from).length < quarter;
  const isModeAllowed = invite.mode === ownMode || invite.mode === 'ratchet';
  if (hasRoom && isModeAllowed) return create(store, invite);
  store.effects.push(['reply', { kind: 'ChatGone', chat: store.id, reason: 'refused' }]);
  store.effects.push(['reject', hasRoom ? 'wrongMode' : 'tooManyChats']);
}

export function onPrekeys(store: ChatStore, member: number, offered: ChatPrekeys): void {
  const {
    vault,
    vault: { primitives },
    chat: { mode, members, own },
  } = store;
  const secret = vault.random(keyBytes);
  const shared = initiate(primitives, identityOf(vault).secret, secret, fromHex(members[member]!.key), offered.prekeys);
  if (shared === undefined) throw new ActRefused('badPrekeys');
  const rsaKey = rsaPair(store)?.publicKey ?? null;
  const terms = termsOf(store, [own, member], offered, rsaKey);
  const rsa = rsaWith(store, offered.rsaKey);
  const first = keysOf(primitives, {
    mode,
    isInitiator: true,
    shared,
    terms,
    signedPrekey: offered.prekeys.signed,
    rsa,
  });
  const { keys, envelope } = sealText(vault, first, 0, new Uint8Array(0));
  const message: ChatOpen = {
    kind: 'ChatOpen',
    chat: store.id,
    ephemeral: primitives.publicKey(secret),
    rsaKey,
    envelope,
  };
  store.setChannel(member, { phase: 'opening', keys, message });
  store.effects.push(['settle', member]);
  greet(store, member);
}

const firstReceipt = (store: ChatStore, keys: Keys, author: number): Uint8Array =>
  nextReceipt(store.vault.primitives, keys, keys.terms, countBytes(author));

function openChannel(store: ChatStore, member: number, keys: Keys): void {
  const { own } = store.chat;
  const lastSent = firstReceipt(store, keys, own);
  const lastReceived = firstReceipt(store, keys, member);
  let channel: OpenChannel = {
    phase: 'open',
    keys,
    acknowledged: 0,
    outbox: [],
    lastSent,
    received: 0,
    lastReceived,
    early: [],
  };
  for (let number = 1; number <= store.written.sent; number += 1) {
    channel = withText(store, channel, store.text(own, number));
  }
  store.setChannel(member, channel);
  store.effects.push(['settle', member], ['changed']);
  if (member < own) acknowledge(store, member, channel);
  transmit(store, member, channel, 0);
  eraseWritten(store);
}

/** The open channel replaces the offer, which erases the one-time prekey. */
export function onOpen(
  store: ChatStore,
  member: number,
  channel: Extract<Channel, { phase: 'offered' }>,
  message: ChatOpen,
): void {
  const {
    vault,
    vault: { primitives },
    chat: { mode, members, own },
  } = store;
  const shared = respond(
    primitives,
    identityOf(vault).secret,
    channel.secrets,
    fromHex(members[member]!.key),
    message.ephemeral,
  );
  if (shared === undefined) throw new ActRefused('badKey');
  const terms = termsOf(store, [member, own], channel.message, message.rsaKey);
  const rsa = rsaWith(store, message.rsaKey);
  const keys = keysOf(primitives, {
    mode,
    isInitiator: false,
    shared,
    terms,
    signedPrekey: channel.secrets.signed,
    rsa,
  });
  const opened = openText(primitives, keys, 0, message.envelope);
  if (opened === undefined) throw new ActRefused('badOpening');
  openChannel(store, member, opened.keys);
  if (member !== founder) return;
  store.chat = { ...store.chat, state: 'open' };
  beginChannels(store, store.others().slice(1));
}

export function onConfirmation(store: ChatStore, member: number, keys: Keys, { receipt }: ChatAck): void {
  if (equalBytes(receipt, firstReceipt(store, keys, store.chat.own))) openChannel(store, member, keys);
  else abandon(store, member);
}
