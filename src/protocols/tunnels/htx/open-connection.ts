/** A connection after its handshake. */
import type { Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Micros } from '../../../kernel/time.ts';
import { append, joined, type ByteQueue } from './byte-queue.ts';
import { unsigned, unsignedAt } from './fields.ts';
import { dataPrefixBytes, pingBytes, signalBytesMax, type HtxFrame } from './frames.ts';
import { takeFrame } from './framing.ts';
import type { Limits } from './handshake.ts';
import { closeCodes, Violation, type CloseReason, type HtxSettings, type ProfileName } from './profiles.ts';
import { isUpdateDue, open, seal, type Receiver, type Sealing, type Sender } from './sealing.ts';
import { Multiplexer, type Streams, type Write, type WriteRefusal } from './streams.ts';

export type OpenConnection = {
  readonly phase: 'open';
  readonly profile: ProfileName;
  readonly settings: HtxSettings;
  readonly peer: Limits;
  readonly isClient: boolean;
  readonly transcript: Uint8Array;
  /** Less than one frame. */
  readonly unread: ByteQueue;
  readonly sender: Sender;
  readonly receiver: Receiver;
  readonly streams: Streams;
};

export type ConnectionInput =
  | { readonly type: 'receive'; readonly bytes: Uint8Array }
  | ({ readonly type: 'write' } & Write)
  | { readonly type: 'close'; readonly reason: CloseReason }
  /** `token` is a whole number below 2⁵³, and comes back in `pong`. */
  | { readonly type: 'ping'; readonly token: number }
  | { readonly type: 'pause'; readonly stream: number; readonly isPaused: boolean };

/** `reason` is `closedByPeer` if the peer sent `code`. */
type Closed = { readonly type: 'closed'; readonly reason: CloseReason | 'closedByPeer'; readonly code: number };

export type ConnectionEvent =
  | { readonly type: 'open'; readonly peerKey: Uint8Array }
  | { readonly type: 'data'; readonly stream: number; readonly bytes: Uint8Array }
  | { readonly type: 'end'; readonly stream: number }
  | { readonly type: 'pong'; readonly token: number }
  | { readonly type: 'keyUpdate'; readonly direction: 'sent' | 'received' }
  | { readonly type: 'writable' }
  | Closed;

export type Refusal = WriteRefusal | 'notOpen';

export const closedBy = (reason: CloseReason): Closed => ({ type: 'closed', reason, code: closeCodes[reason] });

/** No profile marks the answer to a PING, so the first byte of a token names the end that asked. */
const askerOf = (isClient: boolean): number => (isClient ? 1 : 2);

/** The work of one call, on a copy of the state. */
class Turn {
  readonly #connection: { -readonly [Key in keyof OpenConnection]: OpenConnection[Key] };
  readonly #sealing: Sealing;
  readonly #multiplexer: Multiplexer;
  readonly #output: Uint8Array[];
  readonly #events: ConnectionEvent[];
  #isClosed = false;

  constructor(sealing: Sealing, connection: OpenConnection, output: Uint8Array[], events: ConnectionEvent[]) {
    this.#connection = { ...connection };
    this.#sealing = sealing;
    this.#multiplexer = new Multiplexer(connection, connection.streams);
    this.#output = output;
    this.#events = events;
  }

  #send(frame: HtxFrame): void {
    const connection = this.#connection;
    if (isUpdateDue(this.#sealing, connection.sender, connection.settings)) {
      connection.sender = seal(this.#sealing, connection.sender, { type: 'keyUpdate' }, this.#output);
      this.#events.push({ type: 'keyUpdate', direction: 'sent' });
    }
    connection.sender = seal(this.#sealing, connection.sender, frame, this.#output);
  }

  #close(reason: CloseReason): void {
    this.#send({ type: 'close', code: closeCodes[reason], reason: new TextEncoder().encode(reason) });
    this.#events.push(closedBy(reason));
    this.#isClosed = true;
  }

  /** Padding, tickets and the application's control frames are dropped. */
  #handle(frame: HtxFrame): void {
    if ('stream' in frame) this.#multiplexer.receive(frame);
    if (frame.type === 'data') {
      if (frame.bytes.length > 0) this.#events.push({ type: 'data', stream: frame.stream, bytes: frame.bytes });
      if (frame.fin) this.#events.push({ type: 'end', stream: frame.stream });
    } else if (frame.type === 'ping') {
      const isAnswer = frame.bytes.length === pingBytes && frame.bytes[0] === askerOf(this.#connection.isClient);
      if (isAnswer) {
        this.#events.push({ type: 'pong', token: Math.min(unsignedAt(frame.bytes, 1, 7), Number.MAX_SAFE_INTEGER) });
      } else this.#send(frame);
    } else if (frame.type === 'keyUpdate') {
      this.#events.push({ type: 'keyUpdate', direction: 'received' });
    } else if (frame.type === 'close') {
      this.#events.push({ type: 'closed', reason: 'closedByPeer', code: frame.code });
      this.#isClosed = true;
    }
  }

  #receive(bytes: Uint8Array): void {
    const connection = this.#connection;
    const payloadBytesMax = Math.max(connection.settings.frameDataBytesMax + dataPrefixBytes, signalBytesMax);
    connection.unread = append(connection.unread, bytes);
    while (!this.#isClosed) {
      const taken = takeFrame(connection.profile, connection.unread, payloadBytesMax);
      if (taken === undefined) return;
      const { receiver, frames } = open(this.#sealing, connection.receiver, taken.frame);
      connection.unread = taken.rest;
      connection.receiver = receiver;
      for (const frame of frames) if (!this.#isClosed) this.#handle(frame);
    }
  }

  #ping(token: number): void {
    assert(Number.isSafeInteger(token) && token >= 0, 'the token of a ping is a whole number below 2⁵³');
    this.#send({
      type: 'ping',
      bytes: new Uint8Array([askerOf(this.#connection.isClient), ...unsigned(token, pingBytes - 1)]),
    });
  }

  take(input: ConnectionInput): Refusal | null {
    if (input.type === 'write') return this.#multiplexer.write(input);
    try {
      if (input.type === 'receive') this.#receive(input.bytes);
      else if (input.type === 'ping') this.#ping(input.token);
      else if (input.type === 'pause') this.#multiplexer.pause(input.stream, input.isPaused);
      else this.#close(input.reason);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#close(error.reason);
    }
    return null;
  }

  finish(): OpenConnection | null {
    if (this.#isClosed) return null;
    for (const frame of this.#multiplexer.flush()) this.#send(frame);
    if (this.#multiplexer.becameWritable()) this.#events.push({ type: 'writable' });
    return { ...this.#connection, streams: this.#multiplexer.streams };
  }
}

/** `output` and `events` begin with what the handshake left. */
export function advanceOpen(
  { primitives, nowUs }: { readonly primitives: Primitives; readonly nowUs: Micros },
  before: OpenConnection,
  input: ConnectionInput,
  output: Uint8Array[] = [],
  events: ConnectionEvent[] = [],
): {
  connection: OpenConnection | null;
  bytes: Uint8Array;
  events: readonly ConnectionEvent[];
  refusal: Refusal | null;
} {
  const turn = new Turn(
    { primitives, nowUs, profile: before.profile, transcript: before.transcript },
    before,
    output,
    events,
  );
  const refusal = turn.take(input);
  const connection = turn.finish();
  return { connection, bytes: joined(output), events, refusal };
}
