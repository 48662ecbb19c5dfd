/** Searches a stolen device for texts and keys that should have been erased, in all its entries and fields. */
import type { Loot } from '../../../authoring/protocols/thief.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { ChatText } from './messages.ts';
import { openText, type Keys } from './modes.ts';
import { skipMax, stepChain } from './ratchet.ts';
import { chatsPrefix, digestOf, partsPrefix, type Chat } from './store.ts';

const utf8 = new TextEncoder();

function bytesIn(value: unknown): Uint8Array[] {
  if (value instanceof Uint8Array) return [value];
  if (typeof value === 'string') return [utf8.encode(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(bytesIn) : [];
}

const keysIn = (value: unknown): Map<string, Uint8Array> =>
  new Map(
    bytesIn(value)
      .filter(({ length }) => length === keyBytes)
      .map((key) => [toHex(key), key]),
  );

export interface Leftovers {
  hasText(digest: string): boolean;
  /** Tries every value of 32 bytes, except those of other channels, as the message's key and as a key of its chain. */
  open(message: ChatText, peerKey: string): boolean;
}

export function leftoversOf(primitives: Primitives, loot: Loot): Leftovers {
  const { entries } = loot;
  const digests = new Set(bytesIn(loot).map((bytes) => digestOf(primitives, bytes)));
  const inChannels = keysIn(
    Object.entries(entries).filter(([handle]) => handle.startsWith(partsPrefix) && handle.includes('/with/')),
  );
  const loose = [...keysIn(loot)].filter(([digits]) => !inChannels.has(digits));
  return {
    hasText: (digest) => digests.has(digest),
    open({ chat, number, envelope }, peerKey) {
      const member = (entries[chatsPrefix + chat] as Chat | undefined)?.members.findIndex(({ key }) => key === peerKey);
      const channel = entries[`${partsPrefix}${chat}/with/${member}`] as { readonly keys?: Keys } | undefined;
      const keys = channel?.keys;
      if (keys === undefined) return false;
      // The schema admits a header with parts missing, and the search below needs `index` to end.
      if (!('key' in envelope && 'index' in envelope)) return false;
      const { key: ratchetKey, index } = envelope;
      const opens = (messageKey: Uint8Array): boolean => {
        const cipher = { ...keys.cipher, skipped: [{ key: ratchetKey, index, messageKey }] };
        return openText(primitives, { ...keys, cipher }, number, envelope) !== undefined;
      };
      return [...keysIn(channel), ...loose].some(([, candidate]) => {
        let step = { chainKey: candidate, messageKey: candidate };
        for (let steps = 0; !opens(step.messageKey); steps += 1) {
          if (steps > Math.min(index, skipMax)) return false;
          step = stepChain(primitives, step.chainKey);
        }
        return true;
      });
    },
  };
}
