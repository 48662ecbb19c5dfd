/**
 * The messages of the carrier `dns`. A question travels in the name of a TXT query, in base32, which survives resolvers
 * that change the case of letters. Its answer travels in the TXT record, in base64.
 */
import { randomBytes } from 'node:crypto';
import {
  decode,
  encode,
  encodingLength,
  type DecodedPacket,
  type OptAnswer,
  type Packet,
  type TxtData,
} from 'dns-packet';
import { sessionBytes } from './opening.ts';

/** `open` brings a part of a ticket, `push` a numbered chunk of the client's; `poll` asks for one of the server's. */
const kinds = ['open', 'push', 'poll', 'close'] as const;

/**
 * Chunks of one direction that may be under way. A poll for chunk n therefore acknowledges those up to n −
 * `windowChunks`.
 */
export const windowChunks = 8;

export interface Question {
  readonly kind: (typeof kinds)[number];
  /** For `open`, a random id that joins the parts. */
  readonly session: Buffer;
  /** For `open`, the part's index × 256 + the number of parts. */
  readonly number: number;
  readonly data: Buffer;
}

export interface Reply {
  /** False if the server has only let go of a query that a later one replaced. */
  readonly isFinal: boolean;
  /** How many chunks the server has made so far. */
  readonly made: number;
  readonly data: Buffer;
}

/** The size that needs no IP fragments on nearly all paths. */
export const packetBytesMax = 1_232;
const nameLengthMax = 253;
const labelLengthMax = 63;
/** Random bytes keep a repeated question out of caches. */
const nonceBytes = 3;
const sessionAt = nonceBytes + 1;
const numberAt = sessionAt + sessionBytes;
const questionHeaderBytes = numberAt + 4;
const replyHeaderBytes = 5;
const alphabet = 'abcdefghijklmnopqrstuvwxyz234567';

/** Regroups bits, as base32 does (RFC 4648, section 6). A last, partial group is filled with zeros. */
function regroup(values: Iterable<number>, fromBits: number, toBits: number): number[] {
  const groups: number[] = [];
  let held = 0;
  let bits = 0;
  for (const value of values) {
    held = (held << fromBits) | value;
    for (bits += fromBits; bits >= toBits; bits -= toBits) groups.push((held >> (bits - toBits)) & ((1 << toBits) - 1));
    held &= (1 << bits) - 1;
  }
  return bits === 0 ? groups : [...groups, held << (toBits - bits)];
}

export function slicesOf(bytes: Buffer, size: number): Buffer[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
    bytes.subarray(index * size, (index + 1) * size),
  );
}

/** The data that one question can carry in this zone. */
export function questionDataBytes(zone: string): number {
  const room = nameLengthMax - zone.length;
  return Math.floor(((room - Math.ceil(room / (labelLengthMax + 1))) * 5) / 8) - questionHeaderBytes;
}

/** Encodes a question as a domain name below `zone`. It begins with a random nonce. */
export function nameOf({ kind, session, number, data }: Question, zone: string): string {
  const bytes = Buffer.concat([
    randomBytes(nonceBytes),
    Buffer.of(kinds.indexOf(kind)),
    session,
    Buffer.alloc(4),
    data,
  ]);
  bytes.writeUInt32BE(number, numberAt);
  const letters = Buffer.from(regroup(bytes, 8, 5).map((digit) => alphabet.charCodeAt(digit)));
  return [...slicesOf(letters, labelLengthMax), zone].join('.');
}

/** The question in a lower-case name of the zone, if it holds one. */
export function questionOf(name: string, zone: string): Question | undefined {
  const letters = name.slice(0, -zone.length).replaceAll('.', '');
  if (!/^[a-z2-7]+$/u.test(letters)) return undefined;
  const digits = Array.from(letters, (letter) => alphabet.indexOf(letter));
  const bytes = Buffer.from(regroup(digits, 5, 8)).subarray(0, Math.floor((letters.length * 5) / 8));
  const kind = kinds[bytes[nonceBytes] ?? kinds.length];
  if (kind === undefined || bytes.length < questionHeaderBytes) return undefined;
  const session = bytes.subarray(sessionAt, numberAt);
  return { kind, session, number: bytes.readUInt32BE(numberAt), data: bytes.subarray(questionHeaderBytes) };
}

/** The data that the answer to a poll can carry in a packet of this size. */
export function replyDataBytes(zone: string, packetBytes: number): number {
  const nameBytes = Math.ceil((questionHeaderBytes * 8) / 5) + zone.length + 3;
  // The header and the question, the record's pointer and fixed fields, and the record of EDNS.
  const room = packetBytes - (12 + nameBytes + 4) - (2 + 10) - 11;
  return Math.floor((room - Math.ceil(room / 256)) / 4) * 3 - replyHeaderBytes;
}

function textOf({ isFinal, made, data }: Reply): Buffer[] {
  const bytes = Buffer.concat([Buffer.of(isFinal ? 1 : 0), Buffer.alloc(4), data]);
  bytes.writeUInt32BE(made, 1);
  return slicesOf(Buffer.from(bytes.toString('base64')), 255);
}

/**
 * The record's name points to the question's (RFC 1035, section 4.1.4); the library would write it out, and overflow
 * 512 bytes.
 */
export function encodeWithReply(response: Packet, reply: Reply): Buffer {
  const nameAt = encodingLength({ questions: response.questions });
  const bytes = encode({ ...response, answers: [{ type: 'TXT', name: '.', ttl: 0, data: textOf(reply) }] });
  return Buffer.concat([bytes.subarray(0, nameAt), Buffer.of(0xc0, 12), bytes.subarray(nameAt + 1)]);
}

/** Decodes the strings of a TXT record; undefined if they are no valid reply. */
export function replyOf(strings: TxtData): Reply | undefined {
  const text = [strings].flat().join('');
  const bytes = Buffer.from(text, 'base64');
  if (bytes.length < replyHeaderBytes || bytes[0]! > 1 || bytes.toString('base64') !== text) return undefined;
  return { isFinal: bytes[0] === 1, made: bytes.readUInt32BE(1), data: bytes.subarray(replyHeaderBytes) };
}

/** The record by which each side announces EDNS (RFC 6891). */
export const ednsRecord: OptAnswer = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: packetBytesMax,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
};

export const responseCodes = { noError: 0, serverFailure: 2, refused: 5 } as const;

export function readPacket(bytes: Buffer): DecodedPacket | undefined {
  try {
    return bytes.length > packetBytesMax ? undefined : decode(bytes);
  } catch {
    return undefined; // The library throws for anything that is not DNS.
  }
}
