/**
 * The acts of chat: one for each operation, one for messages and one for timers.
 *
 * An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext, type ActDefinition } from '../../../crypto/acts.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { privateHandle, type PrivateRef } from '../../../kernel/vault.ts';
import { abandon, bidFarewell, depart, endFarewell, eraseRead, listPresentMembers } from './closing.ts';
import { acknowledge, onAck, onText, transmit, unsentOf, write } from './delivery.ts';
import { chatIdOf, create, greet, onConfirmation, onInvite, onOpen, onPrekeys } from './joining.ts';
import type { ChatMessage, Departure, Member } from './messages.ts';
import type { Mode } from './modes.ts';
import {
  ChatStore,
  chatsPrefix,
  farewellsPrefix,
  format,
  formatHandle,
  founder,
  idsUnder,
  settingsHandle,
  settingsOf,
  type Channel,
  type Effect,
  type Settings,
} from './store.ts';

export type Report = { readonly chat: string; readonly effects: readonly Effect[] };

const reportOf = ({ id, effects }: ChatStore): Report => ({ chat: id, effects });

function requireJoinedChat(vault: ActContext, chat: string): ChatStore {
  const store = new ChatStore(vault, chat);
  if (!store.exists || store.chat.state === 'joining') throw new ActRefused('unknownChat');
  return store;
}

function resend(store: ChatStore, member: number): void {
  const { id: chat, effects } = store;
  if (store.farewell?.owed.includes(member) === true) {
    effects.push(['introduce', member], ['send', member, { kind: 'ChatClose', chat }], ['await', member]);
    return;
  }
  const channel = store.exists ? store.channel(member) : undefined;
  if (channel === undefined || channel.phase === 'ended') return endFarewell(store, member);
  effects.push(['introduce', member]);
  if (channel.phase === 'open') return transmit(store, member, channel, 0);
  greet(store, member);
  if (store.chat.own !== founder && member !== founder) {
    effects.push(['send', founder, { kind: 'ChatAskMember', chat, member }]);
  }
}

/** Resumes the chats on disk. */
export const loadChats = defineAct('chat/load', (settings: Settings, vault): Report[] => {
  if ((vault.get(formatHandle) ?? format) !== format) throw new ActRefused('laterFormat');
  vault.put(settingsHandle, settings, 'memory');
  return [...new Set([...idsUnder(vault, chatsPrefix), ...idsUnder(vault, farewellsPrefix)])].map((id) => {
    const store = new ChatStore(vault, id);
    store.effects.push(['track', (store.farewell ?? store.chat).members]);
    for (const member of store.farewell?.owed ?? listPresentMembers(store)) resend(store, member);
    if (store.exists && store.chat.state === 'closed') store.effects.push(['linger']);
    if (store.exists && store.chat.state !== 'joining') {
      store.observe('chat-resumed', {
        mode: store.chat.mode,
        members: store.chat.members.length,
        unsent: unsentOf(store),
      });
    }
    store.effects.push(['changed']);
    return reportOf(store);
  });
});

export const startChat = defineAct('chat/start', (terms: { mode: Mode; members: readonly Member[] }, vault) => {
  const salt = vault.random(keyBytes);
  const store = new ChatStore(vault, chatIdOf(vault, terms.members, salt));
  if (vault.list(chatsPrefix).length >= store.settings.chatsMax) throw new ActRefused('tooManyChats');
  create(store, { ...terms, salt });
  return { ...reportOf(store), answer: { chat: store.id, mode: terms.mode } };
});

export const sendText = defineAct('chat/send', ({ chat, text }: { chat: string; text: PrivateRef }, vault) => {
  const store = requireJoinedChat(vault, chat);
  if (store.chat.state === 'closed') throw new ActRefused('chatClosed');
  const bytes = vault.get(text.private);
  if (!(bytes instanceof Uint8Array)) throw new ActRefused('badText');
  vault.forget(text.private);
  const number = write(store, bytes);
  return { ...reportOf(store), answer: { number } };
});

export const closeChat = defineAct('chat/close', ({ chat }: { chat: string }, vault) => {
  const store = requireJoinedChat(vault, chat);
  const undelivered = unsentOf(store);
  if (store.chat.state === 'open') bidFarewell(store, listPresentMembers(store));
  store.erase();
  return { ...reportOf(store), answer: { undelivered } };
});

export type Standing = {
  readonly state: 'invited' | 'joined' | Departure;
  readonly acknowledged: number;
  readonly received: number;
};
export type Summary = {
  readonly mode: Mode;
  readonly state: 'open' | 'closed';
  readonly founded: boolean;
  readonly sent: number;
  readonly unsent: number;
};
export type Reading = Report & {
  /** Null if this reading erased the chat. */
  readonly summary: Summary | null;
  readonly members: readonly (Standing & { readonly member: number })[];
  readonly messages: readonly {
    readonly index: number;
    readonly from: number;
    readonly number: number;
    readonly text: PrivateRef;
  }[];
};

function standingOf(store: ChatStore, member: number): Reading['members'][number] {
  const channel = store.channel(member);
  if (channel.phase !== 'open' && channel.phase !== 'ended') {
    return { member, state: 'invited', acknowledged: 0, received: 0 };
  }
  const { acknowledged, received } = channel;
  return { member, state: channel.phase === 'open' ? 'joined' : channel.reason, acknowledged, received };
}

function readingOf(store: ChatStore, after: number | undefined): Reading {
  eraseRead(store, after ?? store.shown);
  if (!store.exists) return { ...reportOf(store), summary: null, members: [], messages: [] };
  const {
    inbox: { read, unread },
    chat: { mode, state, own },
    written: { sent },
  } = store;
  const messages = unread.map(([from, number], position) => {
    const index = read + position + 1;
    store.observeText('chat-read', { index, from, number }, store.text(from, number));
    return { index, from, number, text: { private: store.textHandle(from, number) } };
  });
  if (after === undefined && unread.length > 0) store.shown = read + unread.length;
  const summary = { mode, state: state as Summary['state'], founded: own === founder, sent, unsent: unsentOf(store) };
  return { ...reportOf(store), summary, members: store.others().map((member) => standingOf(store, member)), messages };
}

/** A message is erased by the reading after the one that showed it, so a crash between the two loses nothing. */
export const readChats = defineAct(
  'chat/read',
  ({ chat, after }: { chat?: string; after?: number }, vault): Reading[] => {
    settingsOf(vault);
    if (chat === undefined && (after ?? 0) > 0) throw new ActRefused('afterNeedsChat');
    const stores =
      chat === undefined
        ? idsUnder(vault, chatsPrefix).map((id) => new ChatStore(vault, id))
        : [requireJoinedChat(vault, chat)];
    if (stores.some(({ inbox }) => (after ?? 0) > inbox.read + inbox.unread.length)) {
      throw new ActRefused('unknownIndex');
    }
    return stores.filter((store) => store.chat.state !== 'joining').map((store) => readingOf(store, after));
  },
);

/** Answers a sender with which this node has no channel. No record of closed chats is needed: unknown means left. */
function turnAway(store: ChatStore, from: string, { kind, chat }: ChatMessage, reason: Departure | undefined): void {
  if (kind !== 'ChatGone' && kind !== 'ChatAskPrekeys') {
    store.effects.push([
      'reply',
      { kind: 'ChatGone', chat, reason: reason ?? (kind === 'ChatPrekeys' ? 'notJoined' : 'left') },
    ]);
  }
  const { members = [], owed = [] } = store.farewell ?? {};
  const member = members.findIndex(({ key }) => key === from);
  if (member < 0 || (kind !== 'ChatGone' && kind !== 'ChatClose')) return;
  // A founder that closes tells all members itself.
  for (const told of kind === 'ChatClose' && member === founder ? owed : [member]) endFarewell(store, told);
}

function onMembership(store: ChatStore, from: number, message: Extract<ChatMessage, { member: number }>): void {
  const { chat, member } = message;
  const speaker = message.kind === 'ChatAskMember' ? store.chat.own : from;
  if (speaker !== founder || !store.others().includes(member)) throw new ActRefused('badMembers');
  const channel = store.channel(member);
  if (message.kind === 'ChatMemberGone' && channel.phase !== 'ended' && channel.phase !== 'open') {
    depart(store, member, message.reason);
  }
  if (message.kind === 'ChatAskMember' && channel.phase === 'ended') {
    store.effects.push(['reply', { kind: 'ChatMemberGone', chat, member, reason: channel.reason }]);
  }
}

/** A message that does not fit the channel's phase is a duplicate, or will be sent again. */
function dispatch(store: ChatStore, member: number, channel: Channel, message: ChatMessage): void {
  switch (message.kind) {
    case 'ChatText':
    case 'ChatPlainText':
      if (channel.phase === 'open') onText(store, member, channel, message);
      else if (channel.phase !== 'opening') abandon(store, member);
      return;
    case 'ChatAck':
      if (channel.phase === 'open') onAck(store, member, channel, message);
      else if (channel.phase === 'opening') onConfirmation(store, member, channel.keys, message);
      return;
    case 'ChatInvite':
    case 'ChatAskPrekeys':
      if (channel.phase === 'offered') greet(store, member);
      return;
    case 'ChatPrekeys':
      if (channel.phase === 'asking') onPrekeys(store, member, message);
      return;
    case 'ChatOpen':
      if (channel.phase === 'offered') onOpen(store, member, channel, message);
      else if (channel.phase === 'open') acknowledge(store, member, channel);
      return;
    case 'ChatClose':
      store.effects.push(['reply', { kind: 'ChatGone', chat: store.id, reason: 'left' }]);
      return depart(store, member, 'left');
    case 'ChatGone':
      if (message.reason !== 'notJoined') depart(store, member, message.reason);
      else if (member === founder) depart(store, member, 'left');
      return;
    default:
      return onMembership(store, member, message);
  }
}

/** `from` is the key that the session authenticated, and `mode` the one that the owner chose. */
export const takeMessage = defineAct(
  'chat/take',
  ({ from, message, mode }: { from: string; message: ChatMessage; mode: Mode }, vault) => {
    const store = new ChatStore(vault, message.chat);
    const member = store.exists ? store.chat.members.findIndex(({ key }) => key === from) : -1;
    const channel = member < 0 ? undefined : store.channel(member);
    if (channel !== undefined && channel.phase !== 'ended') dispatch(store, member, channel, message);
    else if (message.kind === 'ChatInvite' && !store.exists && store.farewell === undefined) {
      onInvite(store, from, message, mode);
    } else turnAway(store, from, message, channel?.reason);
    return reportOf(store);
  },
);

/** Retransmits to the members that are `due`, and gives up on the `silent` ones. */
export const retry = defineAct(
  'chat/retry',
  (input: { chat: string; due: readonly number[]; silent: readonly number[] }, vault) => {
    const store = new ChatStore(vault, input.chat);
    for (const member of input.due) resend(store, member);
    for (const member of input.silent) {
      if (store.exists && listPresentMembers(store).includes(member)) abandon(store, member);
      else endFarewell(store, member);
    }
    return reportOf(store);
  },
);

/** Erases a closed chat that its owner has not read in time. */
export const expire = defineAct('chat/expire', ({ chat }: { chat: string }, vault) => {
  const store = new ChatStore(vault, chat);
  if (store.exists && store.chat.state === 'closed') store.erase();
  return reportOf(store);
});

/** Makes a random text for the workload, among the chat's entries. */
export const compose = defineAct('chat/compose', ({ chat }: { chat: string }, vault): PrivateRef => {
  const handle = privateHandle(`${requireJoinedChat(vault, chat).prefix}draft`);
  vault.put(handle, new TextEncoder().encode(`in confidence: ${toHex(vault.random(16))}`), 'memory');
  return { private: handle };
});

export const chatActs: readonly ActDefinition[] = [
  loadChats,
  startChat,
  sendText,
  closeChat,
  readChats,
  takeMessage,
  retry,
  expire,
  compose,
];
