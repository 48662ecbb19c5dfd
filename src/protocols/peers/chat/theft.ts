/** What a thief can read of chats, with a copy of one node's vault and the messages that it has overheard. */
import type { Primitives } from '../../../crypto/primitives.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Handle } from '../../../kernel/vault.ts';
import type { ChatText } from './messages.ts';
import { openText, type Keys } from './modes.ts';
import { partsPrefix, type Channel } from './store.ts';

export type Overheard = { readonly from: NodeId; readonly to: NodeId; readonly message: Message };
export type StolenText = Omit<Overheard, 'message'> & {
  readonly chat: string;
  readonly number: number;
  readonly text: Uint8Array;
};

/** The keys with the sending key in the place of the receiving one, so that they open what the victim has sent. */
function keysOfOtherEnd(keys: Keys): Keys {
  const { cipher } = keys;
  return {
    ...keys,
    cipher: 'rootKey' in cipher ? { ...cipher, receiving: cipher.sending } : { ...cipher, receiveKey: cipher.sendKey },
  };
}

/**
 * Tries the keys of every stolen channel on every `ChatText` from or to the victim, and follows each ratchet as far as
 * it leads. The result omits the texts that the victim has received and not yet read: those lie in the vault as private
 * entries, where a thief needs no key.
 */
export function readWithStolen(
  primitives: Primitives,
  victim: NodeId,
  entries: ReadonlyMap<Handle, Value>,
  heard: readonly Overheard[],
): StolenText[] {
  const texts = heard.filter(
    ({ from, to, message }) => message.kind === 'ChatText' && (from === victim || to === victim),
  );
  const read = new Map<string, StolenText>();
  for (const [handle, value] of entries) {
    // Each entry of a chat has a handle that begins with `partsPrefix` and the chat's id. Only channels have keys.
    if (!handle.startsWith(partsPrefix)) continue;
    const stolen = (value as Partial<Extract<Channel, { keys: Keys }>>).keys;
    if (stolen === undefined) continue;
    for (let keys of [stolen, keysOfOtherEnd(stolen)]) {
      for (const { from, to, message } of texts) {
        const { chat, number, envelope } = message as ChatText;
        if (!handle.startsWith(partsPrefix + chat)) continue;
        const opened = openText(primitives, keys, number, envelope);
        if (opened === undefined) continue;
        keys = opened.keys;
        read.set(`${chat} ${from} ${to} ${number}`, { chat, from, to, number, text: opened.text });
      }
    }
  }
  return [...read.values()];
}
