/**
 * Makes a single small frame cheap, for roles that wait for each answer. No byte of any protocol changes.
 *
 * By itself libp2p gives the socket four writes for a frame, and each write is a packet that wakes the other process.
 */
import type { MessageStream } from '@libp2p/interface';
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
