/**
 * Makes a single small frame cheap, for roles that wait for each answer. No byte of any protocol changes.
 *
 * By itself libp2p gives the socket four writes for a frame, and its receiver answers with a window update in two more.
 * Each write is a packet that wakes the other process. With these changes a frame is one write.
 */
import type { MessageStream } from '@libp2p/interface';
import { assert } from '../../../kernel/assert.ts';
import { withoutStackTraces } from '../../../platform/primitives.ts';

/**
 * Joins the parts of each write to a stream, unless the write is longer than `joinedBytesMax`. The errors that Noise and
 * Node's ciphers throw and catch for every message get no stack traces.
 */
export function joinWrites(stream: MessageStream, joinedBytesMax: number = Infinity): void {
  const send = stream.send.bind(stream);
  const dispatch = stream.dispatchEvent.bind(stream);
  stream.send = (data) => withoutStackTraces(() => send(data.byteLength > joinedBytesMax ? data : data.subarray()));
  stream.dispatchEvent = (event) =>
    event.type === 'message' ? withoutStackTraces(() => dispatch(event)) : dispatch(event);
}

/** The parts of libp2p's Yamux that decide on window updates. It has no public option for that. */
interface Accepting {
  onRemoteStream(stream: Windowed): void;
}

interface Windowed {
  readonly state: number;
  readonly recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate(): void;
}

const isAccepting = (muxer: object): muxer is Accepting => 'onRemoteStream' in muxer;

const established = 3;

/** An eighth of the smallest window, so that a sender never waits for an update that is held back. */
const updateBytesMin = 32 * 1_024;

/** Makes the incoming streams of a multiplexer update their windows only when that is worth a packet. */
export function batchWindowUpdates(muxer: object): void {
  assert(isAccepting(muxer), 'this version of @libp2p/yamux accepts streams in another way');
  const accept = muxer.onRemoteStream.bind(muxer);
  muxer.onRemoteStream = (stream) => {
    const update = stream.sendWindowUpdate.bind(stream);
    stream.sendWindowUpdate = () => {
      const canWait = stream.state === established && stream.recvWindow - stream.recvWindowCapacity < updateBytesMin;
      if (!canWait) update();
    };
    accept(stream);
  };
}
