/** How texts are erased, members depart and chats end. A chat ends with its founder, or with its last other member. */
import type { Departure } from './messages.ts';
import { farewellsPrefix, founder, type ChatStore } from './store.ts';

/** Erases the own texts that no member needs unencrypted any more. */
export function eraseWritten(store: ChatStore): void {
  const { sent, erased } = store.written;
  if (erased === sent) return;
  let until = sent;
  for (const member of store.others()) {
    const channel = store.channel(member);
    if (channel.phase !== 'open' && channel.phase !== 'ended') return;
    if (channel.phase === 'open' && store.chat.mode === 'none') until = Math.min(until, channel.acknowledged);
  }
  for (let number = erased + 1; number <= until; number += 1) {
    store.vault.forget(store.textHandle(store.chat.own, number));
  }
  if (until > erased) store.written = { sent, erased: until };
}

/** Erases the messages up to an index, and a closed chat that has nothing left to show: no text, and no failure. */
export function eraseRead(store: ChatStore, index: number): void {
  const { read, unread } = store.inbox;
  const count = Math.min(index - read, unread.length);
  if (count > 0) {
    for (const [author, number] of unread.slice(0, count)) store.vault.forget(store.textHandle(author, number));
    store.inbox = { read: read + count, unread: unread.slice(count) };
    store.observe('chat-confirmed', { index: read + count });
  }
  if (store.chat.state !== 'closed' || store.inbox.unread.length > 0) return;
  const channels = store.others().map((member) => store.channel(member));
  if (store.chat.own !== founder) channels.length = 1;
  if (channels.every((channel) => channel.phase === 'ended' && channel.reason === 'left')) store.erase();
}

export const listPresentMembers = (store: ChatStore): number[] =>
  store.others().filter((member) => store.channel(member).phase !== 'ended');

function endChannel(store: ChatStore, member: number, reason: Departure): void {
  const channel = store.channel(member);
  const { acknowledged, received, early } =
    channel.phase === 'open' ? channel : { acknowledged: 0, received: 0, early: [] };
  for (const { number } of early) store.vault.forget(store.textHandle(member, number));
  store.setChannel(member, { phase: 'ended', reason, acknowledged, received });
  store.effects.push(['settle', member]);
}

/** Beyond the limit of farewells, the members are told only once. */
export function bidFarewell(store: ChatStore, owed: readonly number[]): void {
  if (store.vault.list(farewellsPrefix).length < store.settings.chatsMax) {
    store.farewell = { members: store.chat.members, owed };
  }
  for (const member of owed) {
    store.effects.push(['send', member, { kind: 'ChatClose', chat: store.id }], ['settle', member], ['await', member]);
  }
}

export function endFarewell(store: ChatStore, member: number): void {
  const { farewell } = store;
  if (farewell?.owed.includes(member) === true) {
    store.farewell = { ...farewell, owed: farewell.owed.filter((other) => other !== member) };
  }
  store.effects.push(store.exists || store.farewell !== undefined ? ['settle', member] : ['forget']);
}

export function depart(store: ChatStore, member: number, reason: Departure): void {
  if (store.chat.state === 'joining') return store.erase();
  endChannel(store, member, reason);
  store.observe('chat-member-gone', { member, reason });
  store.effects.push(['changed']);
  const remaining = listPresentMembers(store);
  if (member !== founder && remaining.length > 0) return eraseWritten(store);
  for (const other of remaining) endChannel(store, other, 'left');
  // A founder that closes tells all members itself.
  if (reason !== 'left') bidFarewell(store, remaining);
  store.chat = { ...store.chat, state: 'closed' };
  store.effects.push(['linger']);
  eraseWritten(store);
  eraseRead(store, store.shown);
}

/** Ends a channel whose two ends disagree about what has happened, as after a disk lost what it had confirmed. */
export function abandon(store: ChatStore, member: number): void {
  store.effects.push(['send', member, { kind: 'ChatGone', chat: store.id, reason: 'lost' }]);
  depart(store, member, 'lost');
}
