/**
 * A *piece* is a packet of the reliable transport (carriage.ts) that two nodes run over an unreliable *carrier*, such
 * as a mixnet. It is a canonically encoded list, followed by the sender's signature of that list.
 *
 * A carrier does not authenticate senders. Each end of a link picks a fresh number, its *token*. The signature covers
 * both nodes, both tokens and the piece's sequence number, so a piece is valid at only one position in one link.
 */
import { signatureBytes } from '../../crypto/identity.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { SignerPort } from '../ports.ts';

/** The next bytes of a lane (lanes.ts). */
export type LaneSegment = readonly [lane: number, bytes: Uint8Array];

export interface CarriedPiece {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's token for the link. */
  readonly mine: number;
  /** The receiver's token; 0 asks for one. */
  readonly yours: number;
  /** Why the link has ended; empty while it lasts. */
  readonly ending: '' | 'closed' | 'reset';
  /** The number of the first piece that the sender lacks. */
  readonly expected: number;
  /** Selective acknowledgement: a bit for each piece after `expected`, lowest bit first, set if the sender has it. */
  readonly early: Uint8Array;
  /** Counts the pieces with segments, from 0; 0 in all others. */
  readonly number: number;
  readonly segments: readonly LaneSegment[];
}

/** The most pieces that may be unacknowledged. */
export const windowPiecesMax = 64;

/** What a segment adds to its bytes at most. */
export const segmentOverheadBytes = 8;

const version = 1;
const domain = encode('orrery carried piece');
const blankSignature = new Uint8Array(signatureBytes);

/** The signature, two tokens, two numbers, `early`, and the heads of all fields. */
const fixedOverheadBytes = signatureBytes + 2 * 9 + 2 * 5 + windowPiecesMax / 8 + 12;

/** What a piece between two nodes adds to its segments at most. */
export const pieceOverheadBytes = (from: NodeId, to: NodeId): number => fixedOverheadBytes + from.length + to.length;

/** Encodes a piece and appends its sender's signature. */
export function writeCarriedPiece(piece: CarriedPiece, signer: SignerPort): Uint8Array {
  const { from, to, mine, yours, ending, expected, early, number, segments } = piece;
  const body = encode([version, from, to, mine, yours, ending, expected, early, number, segments]);
  // The signed bytes and the piece overlap in one buffer, so the body is copied once.
  const whole = concatBytes(domain, body, blankSignature);
  const signedBytes = whole.length - signatureBytes;
  whole.set(signer.sign(from, whole.subarray(0, signedBytes)), signedBytes);
  return whole.subarray(domain.length);
}

const isCount = (value: Value | undefined): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

const isSegment = (value: Value): value is LaneSegment =>
  Array.isArray(value) && value.length === 2 && isCount(value[0]) && value[1] instanceof Uint8Array;

/** The piece that bytes claim to be; undefined if they have another form. */
export function readCarriedPiece(content: Uint8Array): CarriedPiece | undefined {
  const list = content.length > signatureBytes ? decode(content, 0, content.length - signatureBytes) : undefined;
  if (!Array.isArray(list) || list.length !== 10 || list[0] !== version) return undefined;
  const [, from, to, mine, yours, ending, expected, early, number, segments] = list as readonly Value[];
  if (typeof from !== 'string' || typeof to !== 'string') return undefined;
  if (!isCount(mine) || mine === 0 || !isCount(yours) || !isCount(expected) || !isCount(number)) return undefined;
  if (ending !== '' && ending !== 'closed' && ending !== 'reset') return undefined;
  if (!(early instanceof Uint8Array) || early.length > windowPiecesMax / 8) return undefined;
  if (!Array.isArray(segments) || !segments.every(isSegment)) return undefined;
  return { from, to, mine, yours, ending, expected, early, number, segments };
}

export function isPieceSignedBy(from: NodeId, content: Uint8Array, signer: SignerPort): boolean {
  const body = content.subarray(0, -signatureBytes);
  return signer.verify(from, concatBytes(domain, body), content.subarray(-signatureBytes));
}
