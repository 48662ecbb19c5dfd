/**
 * Delivery over an open channel: a sliding window with cumulative acknowledgements. A retransmission repeats the same
 * ciphertext.
 */
import { ActRefused } from '../../../crypto/acts.ts';
import { equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import { abandon, eraseWritten, listPresentMembers } from './closing.ts';
import { earlyMax, textBytesMax, windowSize, type ChatAck, type ChatPlainText, type ChatText } from './messages.ts';
import { nextReceipt, openText, sealText, type Opened } from './modes.ts';
import { nonceBytes } from './ratchet.ts';
import type { ChatStore, OpenChannel } from './store.ts';

export function withText({ vault, chat }: ChatStore, channel: OpenChannel, text: Uint8Array): OpenChannel {
  const { keys, envelope } =
    chat.mode === 'none'
      ? { keys: channel.keys, envelope: { nonce: vault.random(nonceBytes) } }
      : sealText(vault, channel.keys, channel.acknowledged + channel.outbox.length + 1, text);
  const receipt = nextReceipt(vault.primitives, keys, channel.lastSent, envelope.nonce);
  return { ...channel, keys, outbox: [...channel.outbox, { envelope, receipt }], lastSent: receipt };
}

/** Sends the window, from position `first` of the outbox on. */
export function transmit(store: ChatStore, member: number, { outbox, acknowledged }: OpenChannel, first: number): void {
  const { id: chat, effects } = store;
  for (let position = first; position < Math.min(outbox.length, windowSize); position += 1) {
    const { envelope } = outbox[position]!;
    const number = acknowledged + position + 1;
    if ('sealed' in envelope) {
      effects.push(['send', member, { kind: 'ChatText', chat, number, acknowledged, envelope }]);
    } else {
      const text = { private: store.textHandle(store.chat.own, number) };
      effects.push([
        'send',
        member,
        { kind: 'ChatPlainText', chat, number, acknowledged, nonce: envelope.nonce, text },
      ]);
    }
  }
  if (outbox.length > 0) effects.push(['await', member]);
}

/** How many messages the slowest member has yet to acknowledge. */
export function unsentOf(store: ChatStore): number {
  const channels = store
    .others()
    .map((member) => store.channel(member))
    .filter(({ phase }) => phase !== 'ended');
  return Math.max(
    0,
    ...channels.map((channel) => (channel.phase === 'open' ? channel.outbox.length : store.written.sent)),
  );
}

/** Returns the message's number. */
export function write(store: ChatStore, text: Uint8Array): number {
  if (text.length > textBytesMax) throw new ActRefused('textTooLong');
  if (unsentOf(store) >= store.settings.unsentMax) throw new ActRefused('tooManyUnsent');
  const { sent, erased } = store.written;
  const number = sent + 1;
  let isKept = store.chat.mode === 'none';
  store.observeText('chat-sent', { number }, text);
  for (const member of listPresentMembers(store)) {
    const before = store.channel(member);
    isKept ||= before.phase !== 'open';
    if (before.phase !== 'open') continue;
    const channel = withText(store, before, text);
    store.setChannel(member, channel);
    transmit(store, member, channel, before.outbox.length);
  }
  if (isKept) store.vault.put(store.textHandle(store.chat.own, number), text, 'disk');
  store.written = { sent: number, erased: isKept ? erased : number };
  return number;
}

export function acknowledge(store: ChatStore, member: number, { received, lastReceived }: OpenChannel): void {
  store.effects.push(['send', member, { kind: 'ChatAck', chat: store.id, number: received, receipt: lastReceived }]);
}

function openMessage(
  { vault, chat }: ChatStore,
  { keys }: OpenChannel,
  message: ChatText | ChatPlainText,
): Opened | undefined {
  const expectedKind = chat.mode === 'none' ? 'ChatPlainText' : 'ChatText';
  if (message.kind !== expectedKind) throw new ActRefused('wrongMode');
  if (message.kind === 'ChatText') return openText(vault.primitives, keys, message.number, message.envelope);
  const text = vault.get(message.text.private);
  return text instanceof Uint8Array ? { keys, text } : undefined;
}

function earlyCountOf(store: ChatStore): number {
  const channels = store.others().map((member) => store.channel(member));
  return channels.reduce((sum, channel) => sum + (channel.phase === 'open' ? channel.early.length : 0), 0);
}

export function onText(store: ChatStore, member: number, before: OpenChannel, message: ChatText | ChatPlainText): void {
  const { number } = message;
  let { received, lastReceived } = before;
  if (message.acknowledged > received) return abandon(store, member);
  if (number <= received) return acknowledge(store, member, before);
  if (number > received + windowSize) throw new ActRefused('beyondWindow');
  if (before.early.some((held) => held.number === number)) return;
  const { inbox } = store;
  if (inbox.unread.length >= store.settings.unreadMax) throw new ActRefused('tooManyUnread');
  if (number > received + 1 && earlyCountOf(store) >= earlyMax) throw new ActRefused('tooManyEarly');
  const result = openMessage(store, before, message);
  if (result === undefined || result.text.length > textBytesMax) throw new ActRefused('badText');
  // Each key that an honest sender skips belongs to a missing message of the window.
  if ('skipped' in result.keys.cipher && result.keys.cipher.skipped.length >= windowSize) {
    throw new ActRefused('beyondWindow');
  }
  const { nonce } = message.kind === 'ChatText' ? message.envelope : message;
  store.vault.put(store.textHandle(member, number), result.text, 'disk');
  store.observe('chat-stored', { from: member, number, nonce: toHex(nonce), early: number > received + 1 });
  const early = [...before.early, { number, nonce }].sort((a, b) => a.number - b.number);
  const unread = [...inbox.unread];
  while (early[0]?.number === received + 1) {
    lastReceived = nextReceipt(store.vault.primitives, result.keys, lastReceived, early.shift()!.nonce);
    received += 1;
    unread.push([member, received]);
  }
  const channel = { ...before, keys: result.keys, received, lastReceived, early };
  store.setChannel(member, channel);
  if (received === before.received) return;
  store.inbox = { read: inbox.read, unread };
  store.effects.push(['changed']);
  acknowledge(store, member, channel);
}

export function onAck(store: ChatStore, member: number, before: OpenChannel, { number, receipt }: ChatAck): void {
  const count = number - before.acknowledged;
  if (count <= 0) return;
  const expected = before.outbox[count - 1]?.receipt;
  // A wrong receipt ends the channel, so the time of the comparison helps no second guess.
  if (expected === undefined || !equalBytes(expected, receipt)) return abandon(store, member);
  const channel = { ...before, acknowledged: number, outbox: before.outbox.slice(count) };
  store.setChannel(member, channel);
  store.observe('chat-acknowledged', { by: member, number });
  store.effects.push(['settle', member], ['changed']);
  transmit(store, member, channel, Math.max(0, windowSize - count));
  if (store.chat.mode === 'none') eraseWritten(store);
}
