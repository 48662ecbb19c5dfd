/**
 * How frames become WebSocket messages, here called packets.
 *
 * In Orrery's own format a packet is binary and begins with a tag. A frame's blobs go before it, in pieces. They cannot
 * be requested by name, because a stranger could then read any blob whose digest it knows.
 */
import type { Frame } from '../../../host/frames.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { decodeEnvelope, encodeEnvelope } from '../transport/envelope.ts';
import type { SpokenProtocol } from '../transport/options.ts';
import type { ArrivedFrame } from '../transport/transport.ts';

/** A text message or a binary one. */
export type Packet = string | Uint8Array;

export interface Parcel {
  readonly frame: Omit<ArrivedFrame, 'from'>;
  readonly blobs: readonly Uint8Array[];
}

export type PacketRefusal = 'malformed' | 'tooLarge' | 'version';

/** The format of one connection. */
export interface WireFormat {
  write(frame: Frame, blobs: readonly Uint8Array[]): Iterable<Packet>;
  /** Undefined if the packet completes no frame. A refusal ends the connection. */
  read(packet: Packet): Parcel | PacketRefusal | undefined;
}

/** After the tag `frame`: one byte of length, `PROTOCOL/VERSION`, and the envelope. */
const tags = { frame: 1, piece: 2, lastPiece: 3 } as const;

export const pieceBytes = 65_536;
export const blobsOfFrameMax = 256;

const labelOf = ({ name, version }: SpokenProtocol): string => `${name}/${version}`;

export class OwnFormat implements WireFormat {
  readonly #protocols: readonly SpokenProtocol[];
  readonly #blobBytesMax: number;
  readonly #pieces: Uint8Array[] = [];
  readonly #blobs: Uint8Array[] = [];
  #blobBytes = 0;

  constructor(protocols: readonly SpokenProtocol[], blobBytesMax: number) {
    this.#protocols = protocols;
    this.#blobBytesMax = blobBytesMax;
  }

  *write(frame: Frame, blobs: readonly Uint8Array[]): Generator<Packet> {
    for (let rest of blobs) {
      for (; rest.length > pieceBytes; rest = rest.subarray(pieceBytes)) {
        yield concatBytes(Uint8Array.of(tags.piece), rest.subarray(0, pieceBytes));
      }
      yield concatBytes(Uint8Array.of(tags.lastPiece), rest);
    }
    const label = Buffer.from(labelOf(this.#protocols.find(({ name }) => name === frame.protocol)!));
    yield concatBytes(Uint8Array.of(tags.frame, label.length), label, encodeEnvelope(frame));
  }

  read(packet: Packet): Parcel | PacketRefusal | undefined {
    if (typeof packet === 'string') return 'malformed';
    const [tag, labelBytes = 0] = packet;
    if (tag === tags.piece || tag === tags.lastPiece) {
      return this.#readPiece(packet.subarray(1), tag === tags.lastPiece);
    }
    const envelope = tag === tags.frame ? decodeEnvelope(packet.subarray(2 + labelBytes)) : undefined;
    if (envelope === undefined || this.#pieces.length > 0) return 'malformed';
    const label = Buffer.from(packet.subarray(2, 2 + labelBytes)).toString();
    const protocol = this.#protocols.find((spoken) => labelOf(spoken) === label);
    if (protocol === undefined) return 'version';
    this.#blobBytes = 0;
    return { frame: { ...envelope, protocol: protocol.name }, blobs: this.#blobs.splice(0) };
  }

  #readPiece(piece: Uint8Array, isLast: boolean): PacketRefusal | undefined {
    const hasValidLength = isLast ? piece.length <= pieceBytes : piece.length === pieceBytes;
    if (!hasValidLength) return 'malformed';
    this.#blobBytes += piece.length;
    if (this.#blobBytes > this.#blobBytesMax || this.#blobs.length >= blobsOfFrameMax) return 'tooLarge';
    this.#pieces.push(piece);
    if (isLast) this.#blobs.push(concatBytes(...this.#pieces.splice(0)));
    return undefined;
  }
}
