/**
 * UEPS, the packet format of the go-p2p network (dAppCore/go-p2p, docs/ueps.md): fields of tag, length and value.
 *
 * Tags 1 to 5 are the header, 6 is an HMAC-SHA256, and 0xFF is the payload. Generation 1 has lengths of one byte, and
 * its payload runs to the end of the packet. Generation 2 has big-endian lengths of two bytes, also for the payload.
 *
 * The HMAC covers the other fields before the payload, unknown ones too, and then the payload's value. It covers no
 * boundary between the two and no sequence number: an attacker can replay a packet, or move a last unknown field into
 * the payload. So packets belong inside an encrypted session.
 */
import type { Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';

export type Generation = 1 | 2;

export type PacketHeader = {
  readonly version: number;
  readonly currentLayer: number;
  readonly targetLayer: number;
  readonly intent: number;
  readonly threatScore: number;
};

export type Packet = PacketHeader & { readonly payload: Uint8Array };

export type PacketRefusal =
  | 'tooLarge'
  | 'truncated'
  | 'trailingBytes'
  | 'emptyTag'
  | 'wrongLength'
  | 'duplicateTag'
  | 'unorderedTag'
  | 'missingTag'
  | 'missingMac'
  | 'badMac'
  | 'otherVersion';

export const packetDefaults = { version: 9, currentLayer: 5, targetLayer: 5, threatScore: 0 } as const;

/** The network's limit on a message. */
const packetBytesMax = 1024 * 1024;
const macTag = 6;
const payloadTag = 0xff;
/** The length of the value of each known tag. */
const valueBytes = [undefined, 1, 1, 1, 1, 2, 32] as const;
const overheadBytes = { 1: 51, 2: 59 } as const;

export const payloadBytesMax = { 1: packetBytesMax - overheadBytes[1], 2: 0xffff } as const;

/** Small packets share one buffer for their signed bytes, which saves an allocation. */
const scratch = new Uint8Array(4_096);
const spaceFor = (bytes: number): Uint8Array => (bytes <= scratch.length ? scratch : new Uint8Array(bytes));

/** Writes a tag and a length, and returns the offset of the value. */
function beginField(bytes: Uint8Array, at: number, generation: Generation, tag: number, length: number): number {
  bytes[at] = tag;
  if (generation === 2) bytes[at + 1] = length >>> 8;
  bytes[at + generation] = length;
  return at + generation + 1;
}

export function writePacket(
  primitives: Pick<Primitives, 'mac'>,
  key: Uint8Array,
  generation: Generation,
  packet: Packet,
): Uint8Array {
  const { payload } = packet;
  assert(
    payload.length <= payloadBytesMax[generation],
    'the payload is too large for a UEPS packet of this generation',
  );
  const bytes = new Uint8Array(overheadBytes[generation] + payload.length);
  const header = [packet.version, packet.currentLayer, packet.targetLayer, packet.intent, packet.threatScore];
  const signed = spaceFor(bytes.length);
  let at = 0;
  for (let tag = 1; tag < macTag; tag += 1) {
    const value = header[tag - 1]!;
    const length = valueBytes[tag]!;
    assert(value === (value & (length === 1 ? 0xff : 0xffff)), 'a value of a UEPS header does not fit its field');
    at = beginField(bytes, at, generation, tag, length) + length;
    if (length === 2) bytes[at - 2] = value >>> 8;
    bytes[at - 1] = value;
  }
  for (let index = 0; index < at; index += 1) signed[index] = bytes[index]!;
  signed.set(payload, at);
  const mac = primitives.mac('SHA256', key, signed.subarray(0, at + payload.length));
  at = beginField(bytes, at, generation, macTag, mac.length);
  bytes.set(mac, at);
  if (generation === 1) bytes[at + mac.length] = payloadTag;
  else beginField(bytes, at + mac.length, generation, payloadTag, payload.length);
  bytes.set(payload, overheadBytes[generation]);
  return bytes;
}

const lengthAt = (bytes: Uint8Array, at: number, generation: Generation): number =>
  generation === 1 ? bytes[at]! : (bytes[at]! << 8) | bytes[at + 1]!;

/** The offsets of the values of tags 1 to 6, and then that of the payload's tag. */
function fieldsOf(bytes: Uint8Array, generation: Generation): number[] | PacketRefusal {
  const offsets = [0, 0, 0, 0, 0, 0, 0];
  let unknown: Set<number> | undefined;
  let lastKnown = 0;
  let at = 0;
  while (bytes[at] !== payloadTag) {
    const valueAt = at + 1 + generation;
    if (valueAt > bytes.length) return 'truncated';
    const tag = bytes[at]!;
    const length = lengthAt(bytes, at + 1, generation);
    at = valueAt + length;
    if (at > bytes.length) return 'truncated';
    if (length === 0) return 'emptyTag';
    if (tag === 0 || tag > macTag) {
      if (unknown?.has(tag) === true) return 'duplicateTag';
      (unknown ??= new Set()).add(tag);
      continue;
    }
    if (offsets[tag - 1] !== 0) return 'duplicateTag';
    if (tag < lastKnown) return 'unorderedTag';
    if (length !== valueBytes[tag]) return 'wrongLength';
    offsets[tag - 1] = valueAt;
    lastKnown = tag;
  }
  if (lastKnown !== macTag) return 'missingMac';
  offsets[macTag] = at;
  return offsets.includes(0) ? 'missingTag' : offsets;
}

/** Reads exactly one packet, and checks its form before its HMAC. The payload is a view of `bytes`. */
export function readPacket(
  primitives: Pick<Primitives, 'verifyMac'>,
  key: Uint8Array,
  generation: Generation,
  bytes: Uint8Array,
): Packet | PacketRefusal {
  if (bytes.length > packetBytesMax) return 'tooLarge';
  const offsets = fieldsOf(bytes, generation);
  if (typeof offsets === 'string') return offsets;
  const end = offsets[macTag]!;
  const payloadAt = end + (generation === 1 ? 1 : 3);
  if (payloadAt > bytes.length) return 'truncated';
  const payload = bytes.subarray(payloadAt);
  const declared = generation === 1 ? payload.length : lengthAt(bytes, end + 1, generation);
  if (declared !== payload.length) return declared > payload.length ? 'truncated' : 'trailingBytes';

  const macAt = offsets[macTag - 1]!;
  const macEnd = macAt + valueBytes[macTag];
  const signed = spaceFor(bytes.length);
  let length = 0;
  for (; length < macAt - 1 - generation; length += 1) signed[length] = bytes[length]!;
  for (let at = macEnd; at < end; at += 1, length += 1) signed[length] = bytes[at]!;
  signed.set(payload, length);
  if (
    !primitives.verifyMac('SHA256', key, signed.subarray(0, length + payload.length), bytes.subarray(macAt, macEnd))
  ) {
    return 'badMac';
  }

  const version = bytes[offsets[0]!]!;
  if (version !== packetDefaults.version) return 'otherVersion';
  const threatScore = (bytes[offsets[4]!]! << 8) | bytes[offsets[4]! + 1]!;
  return {
    version,
    currentLayer: bytes[offsets[1]!]!,
    targetLayer: bytes[offsets[2]!]!,
    intent: bytes[offsets[3]!]!,
    threatScore,
    payload,
  };
}
