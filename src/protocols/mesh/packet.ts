/**
 * BitChat's binary packet (permissionlesstech/bitchat, BinaryProtocol), big-endian:
 *
 *     version 1 | type 1 | ttl 1 | timestamp 8 | flags 1 | payload length 2 (version 2: 4)
 *     sender 8 | [recipient 8] | [version 2: count 1, route 8 each] | payload | [signature 64] | [padding]
 */
import { sha256Pure } from '../../crypto/digest.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';

/** BitChat's numbers, but for the last three, which it lacks. */
export const packetTypes = {
  announce: 0x01,
  post: 0x02,
  envelope: 0x04,
  direct: 0x11,
  fragment: 0x20,
  sync: 0x21,
  receipt: 0x30,
  card: 0x31,
  piece: 0x32,
} as const;

/** The TTL with which BitChat sends, and the highest that a flooded packet may have. */
export const ttlMax = 7;
export const peerIdBytes = 8;
const signatureBytes = 64;
const flags = { recipient: 0x01, signature: 0x02, compressed: 0x04, route: 0x08, response: 0x10 } as const;
const paddedSizes = [256, 512, 1_024, 2_048];

/** 8 bytes in hexadecimal. */
export type PeerId = string;

export type Packet = {
  readonly version: 1 | 2;
  readonly type: number;
  /** How many links it may still cross, this one included. Of an envelope: the copies that are handed over. */
  readonly ttl: number;
  readonly timestampMs: number;
  /** Whether it answers a request to sync. Of a piece: whether it follows the way on which its recipient was heard. */
  readonly isResponse: boolean;
  readonly sender: PeerId;
  readonly recipient: PeerId | null;
  /** Empty in version 1. Phones pass it on, and do not follow it. */
  readonly route: readonly PeerId[];
  readonly payload: Uint8Array;
  readonly signature: Uint8Array | null;
};

/** A packet of version 1 for one link, unless `more` says otherwise. */
export function packetOf(
  type: number,
  sender: PeerId,
  timestampMs: number,
  payload: Uint8Array,
  more: Partial<Packet> = {},
): Packet {
  return {
    version: 1,
    type,
    ttl: 1,
    timestampMs,
    isResponse: false,
    sender,
    recipient: null,
    route: [],
    payload,
    signature: null,
    ...more,
  };
}

export function readNumber(bytes: Uint8Array, at: number, length: number): number {
  let number = 0;
  for (let index = at; index < at + length; index += 1) number = number * 256 + bytes[index]!;
  return number;
}

export function writeNumber(bytes: Uint8Array, at: number, length: number, number: number): Uint8Array {
  for (let index = at + length - 1, rest = number; index >= at; index -= 1, rest = Math.floor(rest / 256)) {
    bytes[index] = rest % 256;
  }
  return bytes;
}

const headerBytes = (version: number): number => (version === 1 ? 14 : 16);

/**
 * As in PKCS #7, each byte of padding holds their number, so a packet that is over 255 bytes short of the next size
 * gets none.
 */
function paddingFor(length: number): number {
  const missing = (paddedSizes.find((size) => size >= length) ?? length) - length;
  return missing <= 255 ? missing : 0;
}

export function encodePacket(packet: Packet, padding: 'padded' | 'bare' = 'bare'): Uint8Array {
  const { version, recipient, route, payload, signature } = packet;
  const hops = route.length === 0 ? '' : toHex(Uint8Array.of(route.length)) + route.join('');
  const addresses = fromHex(packet.sender + (recipient ?? '') + hops);
  const payloadAt = headerBytes(version) + addresses.length;
  const length = payloadAt + payload.length + (signature?.length ?? 0);
  const pad = padding === 'padded' ? paddingFor(length) : 0;
  const bytes = new Uint8Array(length + pad).fill(pad, length);
  bytes[0] = version;
  bytes[1] = packet.type;
  bytes[2] = packet.ttl;
  writeNumber(bytes, 3, 8, packet.timestampMs);
  bytes[11] =
    (recipient === null ? 0 : flags.recipient) |
    (signature === null ? 0 : flags.signature) |
    (route.length === 0 ? 0 : flags.route) |
    (packet.isResponse ? flags.response : 0);
  writeNumber(bytes, 12, headerBytes(version) - 12, payload.length);
  bytes.set(addresses, headerBytes(version));
  bytes.set(payload, payloadAt);
  if (signature !== null) bytes.set(signature, payloadAt + payload.length);
  return bytes;
}

/** The packet, or why the bytes are none. */
export function decodePacket(
  bytes: Uint8Array,
): Packet | 'truncated' | 'unknownVersion' | 'compressed' | 'badHeader' | 'badPadding' {
  const version = bytes[0];
  if (version !== 1 && version !== 2) return 'unknownVersion';
  const senderAt = headerBytes(version);
  if (bytes.length < senderAt + peerIdBytes) return 'truncated';
  const has = (flag: number): boolean => (bytes[11]! & flag) !== 0;
  if (has(flags.compressed)) return 'compressed';
  const timestampMs = readNumber(bytes, 3, 8);
  if (has(0xe0) || (has(flags.route) && version === 1) || !Number.isSafeInteger(timestampMs)) return 'badHeader';
  const routeAt = senderAt + peerIdBytes * (has(flags.recipient) ? 2 : 1);
  const hops = has(flags.route) ? (bytes[routeAt] ?? 0) : 0;
  const payloadAt = has(flags.route) ? routeAt + 1 + hops * peerIdBytes : routeAt;
  const signatureAt = payloadAt + readNumber(bytes, 12, senderAt - 12);
  const end = signatureAt + (has(flags.signature) ? signatureBytes : 0);
  if (end > bytes.length) return 'truncated';
  for (let index = end; index < bytes.length; index += 1) if (bytes[index] !== bytes.length - end) return 'badPadding';
  const idAt = (at: number): PeerId => toHex(bytes.subarray(at, at + peerIdBytes));
  return {
    version,
    type: bytes[1]!,
    ttl: bytes[2]!,
    timestampMs,
    isResponse: has(flags.response),
    sender: idAt(senderAt),
    recipient: has(flags.recipient) ? idAt(senderAt + peerIdBytes) : null,
    route: hops === 0 ? [] : Array.from({ length: hops }, (_, hop) => idAt(routeAt + 1 + hop * peerIdBytes)),
    payload: bytes.subarray(payloadAt, signatureAt),
    signature: has(flags.signature) ? bytes.subarray(signatureAt, end) : null,
  };
}

/** What a signature covers: all that no relay changes. */
export const signedBytes = (packet: Packet): Uint8Array =>
  encodePacket({ ...packet, ttl: 0, isResponse: false, signature: null });

/** 16 bytes of SHA-256, in hexadecimal. */
export const shortDigest = (bytes: Uint8Array): string => toHex(sha256Pure(bytes).subarray(0, 16));

/** The id of a packet. It covers the signature too, so a forged copy never has the id of the genuine packet. */
export const packetId = (packet: Packet): string => shortDigest(encodePacket({ ...packet, ttl: 0, isResponse: false }));
