/**
 * The keys of phones. A phone's id is a hash of its two public keys, and signed packets carry both, so any phone can
 * verify them without having met the sender.
 *
 * Phones with configured neighbours make their keys, and learn those of others from *cards*. In a crowd keys follow from
 * names, which stands for contacts that were exchanged before.
 *
 *     signed payload   Noise key 32 | signing key 32 | content
 *     card             a signed packet whose content is a voucher
 *     voucher          the node key's signature of name and keys 64 | length of the name 1 | name
 */
import { ActRefused, defineAct, type ActContext, type Keep } from '../../crypto/acts.ts';
import { signatureBytes } from '../../crypto/identity.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { scenarioKey } from '../../crypto/scenario-keys.ts';
import { encode } from '../../kernel/codec.ts';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { packetOf, packetTypes, peerIdBytes, signedBytes, type Packet, type PeerId } from './packet.ts';

const handle = 'mesh/keys';
const cardPrefix = 'mesh/card/';
const sharedPrefix = 'mesh/shared/';
export const keysBytes = 64;

type Keys = {
  readonly id: PeerId;
  readonly noiseSecret: Uint8Array;
  readonly signingSecret: Uint8Array;
  readonly both: Uint8Array;
  /** Left out of keys that follow from a name. */
  readonly madeAtMs?: number;
};

export const idOf = (primitives: Primitives, both: Uint8Array): PeerId =>
  toHex(primitives.hash('SHA256', both).subarray(0, peerIdBytes));

function keysFrom(primitives: Primitives, noiseSecret: Uint8Array, signingSecret: Uint8Array): Keys {
  const both = concatBytes(primitives.publicKey(noiseSecret), primitives.verifyingKey(signingSecret));
  return { id: idOf(primitives, both), noiseSecret, signingSecret, both };
}

const namedKeys = (primitives: Primitives, node: NodeId): Keys =>
  keysFrom(primitives, scenarioKey(primitives, node), scenarioKey(primitives, `${node} signing`));

export const ownKeys = (vault: ActContext): Keys => vault.get(handle) as Keys;
export const noiseKeyIn = (keys: Uint8Array): Uint8Array => keys.subarray(0, 32);
export const signingKeyIn = (keys: Uint8Array): Uint8Array => keys.subarray(32, keysBytes);

/** The two public keys of another phone. */
export function publicKeysOf(vault: ActContext, node: NodeId): Uint8Array {
  if (ownKeys(vault).madeAtMs === undefined) return namedKeys(vault.primitives, node).both;
  const card = vault.get(cardPrefix + node) as Packet | undefined;
  if (card === undefined) throw new ActRefused('unknownKey');
  return card.payload.subarray(0, keysBytes);
}

/** The key that only this phone and one other can compute. */
export function keySharedWith(vault: ActContext, node: NodeId): Uint8Array {
  const known = vault.get(sharedPrefix + node) as Uint8Array | undefined;
  if (known !== undefined) return known;
  const agreed = vault.primitives.agree(ownKeys(vault).noiseSecret, noiseKeyIn(publicKeysOf(vault, node)));
  if (agreed === undefined) throw new ActRefused('badKey');
  const key = vault.primitives.deriveKeys('SHA256', new Uint8Array(32), agreed, encode('orrery mesh pieces'), 1)[0]!;
  vault.put(sharedPrefix + node, key, 'memory');
  return key;
}

export function makeSignedPacket(vault: ActContext, type: number, nowMs: number, content: Uint8Array): Packet {
  const { id, both, signingSecret } = ownKeys(vault);
  const packet = packetOf(type, id, nowMs, concatBytes(both, content));
  return { ...packet, signature: vault.primitives.sign(signingSecret, signedBytes(packet)) };
}

export function verify({ primitives }: ActContext, packet: Packet): void {
  const { payload, signature, sender } = packet;
  if (signature === null || payload.length < keysBytes) throw new ActRefused('unsigned');
  if (idOf(primitives, payload.subarray(0, keysBytes)) !== sender) throw new ActRefused('wrongSender');
  if (!primitives.verify(signingKeyIn(payload), signedBytes(packet), signature)) throw new ActRefused('badSignature');
}

const keyStatementBytes = (node: NodeId, both: Uint8Array): Uint8Array =>
  encode(['orrery keys of a phone', node, both]);

export function ownVoucher(vault: ActContext, self: NodeId): Uint8Array {
  const name = new TextEncoder().encode(self);
  return concatBytes(
    vault.signatures.sign(keyStatementBytes(self, ownKeys(vault).both)),
    Uint8Array.of(name.length),
    name,
  );
}

/** The node that a voucher at the start of `bytes` names as the owner of the keys, and the bytes after it. */
export function readVoucher(vault: ActContext, both: Uint8Array, bytes: Uint8Array): [NodeId, Uint8Array] {
  const nameAt = signatureBytes + 1;
  const end = nameAt + (bytes[signatureBytes] ?? 0);
  if (bytes.length < end) throw new ActRefused('malformed');
  const node = new TextDecoder().decode(bytes.subarray(nameAt, end));
  const isVouched = vault.signatures.verify(node, keyStatementBytes(node, both), bytes.subarray(0, signatureBytes));
  if (!isVouched) throw new ActRefused('notVouched');
  return [node, bytes.subarray(end)];
}

const announce = (vault: ActContext, nowMs: number): Packet =>
  makeSignedPacket(vault, packetTypes.announce, nowMs, new Uint8Array(0));

/** Takes the keys that follow from the phone's name, and returns its announce. */
export const begin = defineAct('mesh/begin', ({ self, nowMs }: { self: NodeId; nowMs: number }, vault): Packet => {
  vault.put(handle, namedKeys(vault.primitives, self), 'memory');
  return announce(vault, nowMs);
});

export type Card = { readonly node: NodeId; readonly packet: Packet };
export type Begun = { readonly announce: Packet; readonly cards: readonly Card[] };

/** Makes keys at the first start. Returns the phone's announce, its own card, and those that it has kept. */
export const beginWithCards = defineAct(
  'mesh/begin-with-cards',
  ({ self, nowMs, keep }: { self: NodeId; nowMs: number; keep: Keep }, vault): Begun => {
    if (vault.get(handle) === undefined) {
      vault.put(handle, { ...keysFrom(vault.primitives, vault.random(32), vault.random(32)), madeAtMs: nowMs }, keep);
    }
    const own = makeSignedPacket(vault, packetTypes.card, ownKeys(vault).madeAtMs!, ownVoucher(vault, self));
    const kept = vault
      .list(cardPrefix)
      .map((name) => ({ node: name.slice(cardPrefix.length), packet: vault.get(name) as Packet }));
    return { announce: announce(vault, nowMs), cards: [{ node: self, packet: own }, ...kept] };
  },
);

/** Writes keys to the disk that were made while it failed. */
export const saveKeys = defineAct('mesh/save-keys', (_: Record<string, never>, vault): null => {
  vault.put(handle, ownKeys(vault), 'disk');
  return null;
});

/**
 * Makes a card of the phone's present keys that others prefer to `rival`, an earlier card of its own. If the clock
 * has gone back, the card of lost keys looks newer.
 */
function supersedeCard(vault: ActContext, self: NodeId, rival: Packet): Card {
  const { id, madeAtMs } = ownKeys(vault);
  const dateMs = rival.sender === id ? rival.timestampMs : rival.timestampMs + 1;
  if (dateMs <= madeAtMs! || !Number.isSafeInteger(dateMs)) throw new ActRefused('formerCard');
  return { node: self, packet: makeSignedPacket(vault, packetTypes.card, dateMs, ownVoucher(vault, self)) };
}

/**
 * Keeps the card of another node of the roster, unless one with later keys is known, and returns that node. For a card
 * of the phone itself, it returns the card to spread instead.
 */
export const keepCard = defineAct(
  'mesh/keep-card',
  ({ self, packet, keep }: { self: NodeId; packet: Packet; keep: Keep }, vault): NodeId | Card => {
    verify(vault, packet);
    const [node] = readVoucher(vault, packet.payload.subarray(0, keysBytes), packet.payload.subarray(keysBytes));
    if (node === self) return supersedeCard(vault, self, packet);

    const before = vault.get(cardPrefix + node) as Packet | undefined;
    if (packet.timestampMs <= (before?.timestampMs ?? -1)) throw new ActRefused('formerCard');
    vault.put(cardPrefix + node, packet, keep);
    vault.forget(sharedPrefix + node);
    return node;
  },
);
