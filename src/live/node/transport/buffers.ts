/**
 * Bounds the memory that one peer can take, whether it is a member, a guest or a stranger. Every connection passes here.
 *
 * libp2p bounds each stream, but not their sum. It has no public view of most of its buffers, so this file reads its
 * private fields.
 */
import type { MessageStream, Stream } from '@libp2p/interface';
import { assert } from '../../../kernel/assert.ts';
import { chunkOverheadBytes, heldByReaderOf } from './framing.ts';
import { MemoryBudget } from './memory-budget.ts';

/** What the standing of a peer allows it. */
export interface BufferLimits {
  /** The most that one stream may have in transit, and so the longest frame of the multiplexer. */
  readonly windowBytesMax: number;
  /** The most that the peer may send on a stream of Kademlia, identify or ping. Honest ones carry a few kB. */
  readonly libraryBytesMax: number;
  /** The most that all its streams together may hold, unread and unsent. */
  readonly heldBytesMax: number;
}

const kibibyte = 1_024;
const mebibyte = 1_024 * kibibyte;

/** For the nodes of the roster. */
export const memberBufferLimits: BufferLimits = {
  windowBytesMax: mebibyte,
  libraryBytesMax: 256 * kibibyte,
  heldBytesMax: 64 * mebibyte,
};

/** For guests and strangers. Their streams keep Yamux's first window. */
export const outsiderBufferLimits: BufferLimits = {
  windowBytesMax: 256 * kibibyte,
  libraryBytesMax: 16 * kibibyte,
  heldBytesMax: 16 * mebibyte,
};

/** Why a peer is cut off: it has announced too long a frame, or holds too much. */
export type Excess = 'tooLarge' | 'flood';

export interface BuffersParts {
  readonly limits: BufferLimits;
  /** Bytes that the peer may hold beyond its limit, for the connections that it relays or is relayed over. */
  readonly circuitBytes?: () => number;
  /** Is told of bytes that may have been added, for a budget that several peers share. */
  readonly grew?: (bytes: number) => void;
  /** Is called before the peer's connections are aborted. */
  readonly exceeded: (excess: Excess) => void;
}

/** libp2p's list of byte arrays. */
interface ByteList {
  readonly byteLength: number;
  readonly bufs: readonly Uint8Array[];
  subarray(start?: number, end?: number): Uint8Array;
}

type Bytes = Pick<ByteList, 'byteLength' | 'subarray'>;

/** The parts of libp2p's Yamux that hold or take bytes. */
interface Yamux {
  readonly decoder: { readonly buffer: ByteList };
  onData(data: Bytes): void;
  onCreateStream(): YamuxStream;
  onRemoteStream(stream: YamuxStream): void;
  abort(error: Error): void;
}

type YamuxStream = Stream & {
  readonly readBuffer: ByteList;
  readonly writeBuffer: ByteList;
  onData(data: Bytes): void;
};

/** An allowance for the objects of a stream. */
const streamBytes = 4_096;

/** A Yamux header has a version, a type, flags, a stream's number, and a length. */
const yamuxHeader = { bytes: 12, typeOffset: 1, lengthOffset: 8, dataType: 0 } as const;

const isOfLibrary = ({ protocol }: Stream): boolean => /^\/ipfs\/|\/kad\/1$/u.test(protocol);
const isOpen = ({ status }: MessageStream): boolean => status === 'open' || status === 'closing';
const sizeOf = ({ byteLength, bufs }: ByteList): number => byteLength + bufs.length * chunkOverheadBytes;

/** The length that an unfinished frame announces; 0 until its header has arrived. */
function announcedLengthOf({ decoder: { buffer } }: Yamux): number {
  if (buffer.byteLength < yamuxHeader.bytes) return 0;

  const header = buffer.subarray(0, yamuxHeader.bytes);
  if (header[yamuxHeader.typeOffset] !== yamuxHeader.dataType) return 0;
  return new DataView(header.buffer, header.byteOffset).getUint32(yamuxHeader.lengthOffset);
}

/** Measures the buffers of a peer's connections and streams, and aborts the connections beyond their limits. */
export class Buffers {
  readonly #parts: BuffersParts;
  readonly #budget: MemoryBudget;
  readonly #connections = new Map<MessageStream, Yamux>();
  /** Each with the bytes that its listeners have taken. A closed one stays until it has been read. */
  readonly #streams = new Map<YamuxStream, number>();
  /** The size of the decrypted message whose frames are being handled. */
  #messageBytes = 0;

  constructor(parts: BuffersParts) {
    this.#parts = parts;
    this.#budget = new MemoryBudget(parts.limits.heldBytesMax, () => [
      {
        heldBytes: Math.max(0, this.bytes - (parts.circuitBytes?.() ?? 0)),
        shed: () => this.#abortConnections('flood'),
      },
    ]);
  }

  /** Takes a new connection and its Yamux. */
  watch(connection: MessageStream, muxer: object): void {
    const yamux = muxer as Yamux;
    assert(
      yamux.decoder?.buffer?.bufs !== undefined,
      'this version of @libp2p/yamux keeps unfinished frames elsewhere',
    );
    this.#connections.set(connection, yamux);
    connection.addEventListener('close', () => this.#connections.delete(connection), { once: true });

    const decode = yamux.onData.bind(yamux);
    yamux.onData = (message) => {
      this.#messageBytes = message.byteLength;
      this.#grow(message.byteLength);
      try {
        decode(message);
      } finally {
        // Yamux throws at such a frame too, but would close only this connection, and tell nobody why.
        if (announcedLengthOf(yamux) > this.#parts.limits.windowBytesMax) this.#abortConnections('tooLarge');
      }
    };

    const create = yamux.onCreateStream.bind(yamux);
    const accept = yamux.onRemoteStream.bind(yamux);
    yamux.onCreateStream = () => this.#watchStream(create());
    yamux.onRemoteStream = (stream) => accept(this.#watchStream(stream));
  }

  #watchStream(stream: YamuxStream): YamuxStream {
    const send = stream.send.bind(stream);
    stream.send = (data) => {
      this.#grow(data.byteLength);
      return send(data);
    };

    const take = stream.onData.bind(stream);
    let receivedBytes = 0;
    stream.onData = (data) => {
      receivedBytes += data.byteLength;
      if (receivedBytes > this.#parts.limits.libraryBytesMax && isOfLibrary(stream)) {
        return stream.abort(new Error('the message is too long'));
      }

      // A view would keep its whole message in memory, so a small part is copied.
      const isSmallPart = 2 * data.byteLength < this.#messageBytes;
      this.#grow(0);
      take(isSmallPart ? new Uint8Array(data.subarray()) : data);
    };

    const dispatch = stream.dispatchEvent.bind(stream);
    stream.dispatchEvent = (event) => {
      if (event.type === 'message') this.#countTaken(stream, (event as Event & { data: ByteList }).data);
      return dispatch(event);
    };

    stream.addEventListener('close', () => this.#measure(stream), { once: true });
    this.#streams.set(stream, 0);
    this.#grow(streamBytes);
    return stream;
  }

  #countTaken(stream: YamuxStream, data: ByteList): void {
    const takenBytes = this.#streams.get(stream);
    if (takenBytes !== undefined) this.#streams.set(stream, takenBytes + sizeOf(data));
  }

  /** Notes a chunk that may have been added to a buffer. */
  #grow(bytes: number): void {
    this.#budget.grew(bytes + chunkOverheadBytes);
    this.#parts.grew?.(bytes + chunkOverheadBytes);
  }

  #abortConnections(excess: Excess): void {
    const connections = [...this.#connections];
    if (connections.length === 0) return;

    this.#parts.exceeded(excess);
    const error = new Error(`the peer has exceeded a limit: ${excess}`);
    for (const [connection, yamux] of connections) {
      yamux.abort(error);
      connection.abort(error);
    }
  }

  /** The bytes that a stream holds. Forgets one that can hold no more. */
  #measure(stream: YamuxStream): number {
    const readerBytes = heldByReaderOf(stream);
    const unreadBytes = stream.status === 'aborted' ? 0 : sizeOf(stream.readBuffer) + (readerBytes ?? 0);
    if (isOpen(stream)) {
      // A reader of libp2p does not say what it holds, so all that it has taken counts.
      const collectedBytes = readerBytes === undefined ? (this.#streams.get(stream) ?? 0) : 0;
      return streamBytes + unreadBytes + collectedBytes + sizeOf(stream.writeBuffer);
    }

    if (unreadBytes > 0) return streamBytes + unreadBytes;
    this.#streams.delete(stream);
    return 0;
  }

  /** What the peer holds now. */
  get bytes(): number {
    let sum = 0;
    for (const [connection, { decoder }] of this.#connections) {
      sum += connection.readBufferLength + connection.writeBufferLength + sizeOf(decoder.buffer);
    }
    for (const stream of this.#streams.keys()) sum += this.#measure(stream);
    return sum;
  }
}
