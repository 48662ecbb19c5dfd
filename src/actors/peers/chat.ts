/**
 * The part of a peer that chats. It passes operations and messages to the vault, carries out the effects, and keeps the
 * timers.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { backOff } from '../../kernel/time.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import {
  chatActs,
  closeChat,
  expire,
  loadChats,
  readChats,
  retry,
  sendText,
  startChat,
  takeMessage,
  type Reading,
  type Report,
} from '../../protocols/peers/chat/acts.ts';
import { chatMessages, type ChatMessage, type Member } from '../../protocols/peers/chat/messages.ts';
import type { ChatOptions } from '../../protocols/peers/chat/options.ts';
import { chatProtocol } from '../../protocols/peers/chat/protocol.ts';
import { founder, type Effect } from '../../protocols/peers/chat/store.ts';
import { fingerprintOf, idOf } from '../../protocols/peers/handshake/identity.ts';
import { onlyIntroduced, sharedAddress } from '../../protocols/peers/sessions/contacts.ts';
import { chatClose, chatReceive, chatSend, chatStart } from './chat-operations.ts';
import type { ChatNode, ChatState, TrackedChat, Wait } from './chat-state.ts';
import { onOutcome, planTurn, startWorkload, wakeWorkload, workloadOf } from './chat-workload.ts';
import { definePart, type Part, type PeerName } from './part.ts';

/** The purpose of a vault command, and the sender of its message, the id of its operation, or its chat. */
type Ticket = readonly ['load' | 'message' | 'operation' | 'read' | 'timer' | 'compose', string];

const doublingsMax = 3;
/** The fields of observations that name a member. */
const memberFields = ['from', 'by', 'member'];
/**
 * Refusals of what no honest member sends. A failed opening is not one: the founder may have told the two ends
 * different terms.
 */
const offences = new Set(['badMembers', 'badPrekeys', 'wrongMode']);
const laterEntries = "a later version of Orrery wrote this node's chats: upgrade Orrery";

const nameOf = (node: ChatNode, { key }: Member): PeerName => node.contactByKey(key)?.name ?? idOf(fromHex(key));

function track(node: ChatNode, chat: string, tracked: TrackedChat | undefined): void {
  const chats = { ...node.state.chats };
  if (tracked === undefined) delete chats[chat];
  else chats[chat] = tracked;
  node.state = { ...node.state, chats };
}

function waitOf(node: ChatNode, since: number, attempt: number): Wait {
  const due = node.now + backOff(node.state.options.retryAfter, attempt, doublingsMax);
  node.wakeAt(due);
  return { since, due, attempt };
}

function scheduleExpiry(node: ChatNode, tracked: TrackedChat): TrackedChat {
  const expires = node.now + node.state.options.linger;
  node.wakeAt(expires);
  return { ...tracked, expires };
}

/** The effects that concern a chat's members or timers. */
function affect(node: ChatNode, chat: string, tracked: TrackedChat, effect: Effect): TrackedChat {
  const { members, waits } = tracked;
  if (effect[0] === 'send') {
    const contact = node.contactByKey(members[effect[1]]!.key);
    if (contact !== undefined) node.send(contact.name, effect[2]);
  } else if (effect[0] === 'observe') {
    const data: Record<string, Value> = { chat, ...effect[2] };
    for (const field of memberFields) if (field in data) data[field] = nameOf(node, members[data[field] as number]!);
    node.observe(effect[1], data);
  } else if (effect[0] === 'introduce') {
    const { key, address } = members[effect[1]]!;
    const introducer = members[founder]!.key;
    if (![key, node.key].includes(introducer)) node.introduce(key, address, introducer);
  } else if (effect[0] === 'settle' || (effect[0] === 'await' && waits[effect[1]] === null)) {
    return { ...tracked, waits: waits.with(effect[1], effect[0] === 'settle' ? null : waitOf(node, node.now, 0)) };
  }
  return effect[0] === 'linger' ? scheduleExpiry(node, tracked) : tracked;
}

/** An introduced member stays a contact only while it shares a chat with this node. */
function dismissMembers(node: ChatNode, { members }: TrackedChat): void {
  const remaining = new Set(Object.values(node.state.chats).flatMap((other) => other.members.map(({ key }) => key)));
  for (const { key } of members) if (!remaining.has(key)) node.dismiss(key);
}

function carryOut(node: ChatNode, { chat, effects }: Report, sender: PeerName = ''): void {
  const before = node.state.chats[chat];
  let tracked = before;
  for (const effect of effects) {
    if (effect[0] === 'track') {
      const members = effect[1].map((member) => ({ ...member, fingerprint: fingerprintOf(fromHex(member.key)) }));
      tracked = { members, waits: members.map(() => null), expires: null };
    } else if (effect[0] === 'forget') tracked = undefined;
    else if (effect[0] === 'reply') node.send(sender, effect[1]);
    else if (effect[0] === 'reject') node.reject(effect[1]);
    else if (effect[0] !== 'changed') tracked &&= affect(node, chat, tracked, effect);
    else if (node.state.workload === null) node.observe('chat-changed', {});
    else planTurn(node);
  }
  if (tracked !== before) track(node, chat, tracked);
  if (tracked === undefined && before !== undefined) dismissMembers(node, before);
}

function answerOf(node: ChatNode, readings: readonly Reading[]): ValueMap {
  const chats: Value[] = [];
  const messages: Value[] = [];
  for (const reading of readings) {
    const { chat, summary } = reading;
    if (summary === null) continue;
    const known = node.state.chats[chat]!.members;
    const members = reading.members.map(({ member, state, acknowledged, received }) => ({
      peer: nameOf(node, known[member]!),
      fingerprint: known[member]!.fingerprint,
      state,
      acknowledged,
      received,
    }));
    chats.push({ chat, ...summary, members });
    for (const { index, from, number, text } of reading.messages) {
      messages.push({ chat, index, from: nameOf(node, known[from]!), number, text });
    }
  }
  return { chats, messages };
}

function vaultDone(node: ChatNode, [purpose, subject]: Ticket, [result]: readonly Value[]): void {
  if (purpose === 'compose') return node.operate('chat.send', { chat: subject, text: result! }, 'send');
  if (purpose === 'read') node.answer(subject, answerOf(node, result as Reading[]));
  if (purpose === 'operation') node.answer(subject, (result as { answer: ValueMap }).answer);
  if (purpose === 'read' || purpose === 'load') for (const report of result as Report[]) carryOut(node, report);
  else carryOut(node, result as Report, subject);
}

/** Nothing has changed, so a retransmission or the next timer tries again. */
function vaultRefused(node: ChatNode, [purpose, subject]: Ticket, reason: string): void {
  if (purpose === 'operation' || purpose === 'read') {
    node.decline(subject, reason === 'laterFormat' ? laterEntries : reason);
  } else if (purpose === 'message' && offences.has(reason)) node.blame(subject, reason);
  else node.reject(reason);
}

function wakeChat(node: ChatNode, chat: string, before: TrackedChat): void {
  const due: number[] = [];
  const silent: number[] = [];
  const waits = before.waits.map((wait, member) => {
    if (wait !== null && wait.due > node.now) node.wakeAt(wait.due);
    if (wait === null || wait.due > node.now) return wait;
    (node.now - wait.since >= node.state.options.giveUpAfter ? silent : due).push(member);
    return waitOf(node, wait.since, wait.attempt + 1);
  });
  if (due.length + silent.length > 0) {
    track(node, chat, { ...before, waits });
    node.vault(['timer', chat], retry.call({ chat, due, silent }));
  }
  if (before.expires === null) return;
  if (before.expires > node.now) return node.wakeAt(before.expires);
  track(node, chat, scheduleExpiry(node, { ...before, waits }));
  node.vault(['timer', chat], expire.call({ chat }));
}

/** A member that returns does not wait for the back-off. */
function sessionUp(node: ChatNode, peer: PeerName): void {
  const key = node.contact(peer)?.key;
  for (const chat of Object.keys(node.state.chats).sort()) {
    const { members, waits } = node.state.chats[chat]!;
    const member = members.findIndex((other) => other.key === key);
    if ((waits[member]?.attempt ?? 0) > 0) node.vault(['timer', chat], retry.call({ chat, due: [member], silent: [] }));
  }
}

/**
 * Reports a removed contact as silent in each of its chats, so that no chat waits for a member that it cannot reach.
 */
function contactRemoved(node: ChatNode, key: string): void {
  for (const chat of Object.keys(node.state.chats).sort()) {
    const member = node.state.chats[chat]!.members.findIndex((other) => other.key === key);
    if (member >= 0) node.vault(['timer', chat], retry.call({ chat, due: [], silent: [member] }));
  }
}

function start(node: ChatNode, { peers }: { peers: readonly PeerName[] }, id: string): void {
  const guests = peers.map((peer) => node.contact(peer));
  if (!guests.every((guest) => guest !== undefined)) return node.decline(id, 'unknownPeer');
  const unaccepted = guests.find(({ introduced }) => introduced);
  if (unaccepted !== undefined) return node.decline(id, onlyIntroduced(unaccepted.name));
  const others = guests.map((guest) => ({ key: guest.key, address: sharedAddress(guest) }));
  const members = [{ key: node.key, address: null }, ...others];
  node.vault(['operation', id], startChat.call({ mode: node.encryption.mode, members }));
}

function onMessage(node: ChatNode, message: ChatMessage, from: PeerName): void {
  const contact = node.contact(from);
  if (contact === undefined) return node.reject('unknownPeer');
  if (contact.introduced && message.kind === 'ChatInvite') {
    node.reject('notAllowed');
    return node.send(from, { kind: 'ChatGone', chat: message.chat, reason: 'refused' });
  }
  node.vault(['message', from], takeMessage.call({ from: contact.key, message, mode: node.encryption.mode }));
}

export const chatPart: Part = definePart<ChatState>({
  name: 'chat',
  protocol: chatProtocol,
  acts: chatActs,
  operations: [
    { ...chatStart, run: start },
    {
      ...chatSend,
      run: (node, input: { chat: string; text: PrivateRef }, id) => node.vault(['operation', id], sendText.call(input)),
    },
    {
      ...chatReceive,
      run: (node, input: { chat?: string; after?: number }, id) => node.vault(['read', id], readChats.call(input)),
    },
    { ...chatClose, run: (node, input: { chat: string }, id) => node.vault(['operation', id], closeChat.call(input)) },
  ],
  on: Object.fromEntries(chatMessages.map(({ kind }) => [kind, onMessage])),
  initial(input) {
    const options = input.config['chat'] as ChatOptions;
    return { options, chats: {}, workload: workloadOf(input, options) };
  },
  start(node, records, damaged) {
    const {
      options: { chatsMax, unreadMax, unsentMax },
      workload,
    } = node.state;
    node.vault(['load', ''], loadChats.call({ chatsMax, unreadMax, unsentMax, observed: workload !== null }));
    if (workload !== null) startWorkload(node, records, damaged);
  },
  wake(node) {
    for (const chat of Object.keys(node.state.chats).sort()) wakeChat(node, chat, node.state.chats[chat]!);
    wakeWorkload(node);
  },
  sessionUp,
  contactRemoved,
  vaultDone,
  vaultRefused,
  operated: onOutcome,
});
