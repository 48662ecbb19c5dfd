/** Measures the buffers of one stranger's connections and streams. libp2p has no public view of most of them. */
import type { MessageStream, Stream } from '@libp2p/interface';
import { assert } from '../../../kernel/assert.ts';
import { readAheadOf } from '../transport/framing.ts';

type Bytes = { readonly byteLength: number };

/** The parts of libp2p's Yamux and its streams that hold or take bytes. */
interface Yamux {
  readonly decoder: { readonly buffer: Bytes };
  onCreateStream(): YamuxStream;
  onRemoteStream(stream: YamuxStream): void;
}

type YamuxStream = Stream & { onData(data: Bytes): void };

/** An allowance for the objects of a stream. */
const streamBytes = 4_096;

/** Kademlia, identify and ping would collect megabytes for one message. Honest ones have a few kB. */
const isOfLibrary = ({ protocol }: Stream): boolean => /^\/ipfs\/|\/kad\/1$/u.test(protocol);
const libraryBytesMax = 16_384;

const isOpen = ({ status }: MessageStream): boolean => status === 'open' || status === 'closing';
const bufferedIn = (stream: MessageStream): number => stream.readBufferLength + stream.writeBufferLength;

export class Buffers {
  readonly #grew: (bytes: number) => void;
  readonly #connections = new Map<MessageStream, Yamux>();
  /** Each with the bytes that it has received. A closed one stays until it has been read. */
  readonly #streams = new Map<Stream, number>();

  constructor(grew: (bytes: number) => void) {
    this.#grew = grew;
  }

  watch(connection: MessageStream, muxer: object): void {
    const yamux = muxer as Yamux;
    assert(yamux.decoder?.buffer !== undefined, 'this version of @libp2p/yamux keeps unfinished frames elsewhere');
    this.#connections.set(connection, yamux);
    connection.addEventListener('message', ({ data }) => this.#grew(data.byteLength));
    connection.addEventListener('close', () => this.#connections.delete(connection), { once: true });
    const [create, accept] = [yamux.onCreateStream.bind(yamux), yamux.onRemoteStream.bind(yamux)];
    yamux.onCreateStream = () => this.#watched(create());
    yamux.onRemoteStream = (stream) => accept(this.#watched(stream));
  }

  #watched(stream: YamuxStream): YamuxStream {
    const [send, take] = [stream.send.bind(stream), stream.onData.bind(stream)];
    stream.send = (data) => {
      this.#grew(data.byteLength);
      return send(data);
    };
    stream.onData = (data) => {
      const receivedBytes = (this.#streams.get(stream) ?? 0) + data.byteLength;
      this.#streams.set(stream, receivedBytes);
      if (isOfLibrary(stream) && receivedBytes > libraryBytesMax) stream.abort(new Error('the message is too long'));
      else take(data);
    };
    stream.addEventListener('close', () => this.#measure(stream), { once: true });
    this.#streams.set(stream, 0);
    this.#grew(streamBytes);
    return stream;
  }

  /** Forgets a stream that can hold no more. */
  #measure(stream: Stream): number {
    const bytes = stream.status === 'aborted' ? 0 : bufferedIn(stream) + readAheadOf(stream);
    const collectedBytes = isOfLibrary(stream) ? (this.#streams.get(stream) ?? 0) : 0;
    if (bytes > 0 || isOpen(stream)) return streamBytes + bytes + collectedBytes;
    this.#streams.delete(stream);
    return 0;
  }

  get bytes(): number {
    let sum = 0;
    for (const [connection, { decoder }] of this.#connections) {
      sum += bufferedIn(connection) + decoder.buffer.byteLength;
    }
    for (const stream of this.#streams.keys()) sum += this.#measure(stream);
    return sum;
  }
}
