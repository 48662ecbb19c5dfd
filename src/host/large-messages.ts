/**
 * Messages of `large` kinds, which all kinds of `protocol` are.
 *
 * A frame holds such a message whole, so faults, adversaries, traces and the checker treat it as any other. Links carry
 * it as they carry a blob: in pieces, between which the frames of other streams pass.
 */
import { encodedSize } from '../kernel/encoding/encoded-size.ts';
import { hasMoreItems } from '../kernel/encoding/shared-parts.ts';
import { limits } from '../kernel/limits.ts';
import { groupDigits } from '../kernel/text/plain-words.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import type { Frame } from './frames.ts';

/** Whether the bytes of a message are past the limits of any kind. */
export const isTooLarge = (bytes: Uint8Array): boolean =>
  bytes.length > limits.messageBytesMax || hasMoreItems(bytes, limits.messageItemsMax);

/** Whether a link takes a frame of this size. If not, the user is warned, because few roles handle `sendRefused`. */
export function isWithinLimits(frame: Frame): boolean {
  if (frame.bytes.length <= limits.frameBytesMax) return true;
  if (frame.transport === 'datagram') {
    warnOfSize(frame, 'a datagram', 'use a protocol over streams');
  } else if (frame.bulkBytes === undefined) {
    warnOfSize(frame, 'a frame', 'define its kind with `large: true`');
  } else if (isTooLarge(frame.bytes)) {
    const limit = `${groupDigits(limits.messageBytesMax)} bytes and ${groupDigits(limits.messageItemsMax)} values`;
    warnOfSize(frame, `the limit of ${limit}`, 'send it in several messages');
  } else {
    return true;
  }
  return false;
}

/** Tells the user which field makes a message too large for something. */
export function warnOfSize({ kind, message, plain, bytes }: Frame, room: string, remedy: string): void {
  const sizes = Object.entries(plain?.message ?? message).map(([name, part]) => ({ name, bytes: encodedSize(part) }));
  const largest = sizes.reduce((most, field) => (field.bytes > most.bytes ? field : most));
  const problem = `a message ${kind} of ${groupDigits(bytes.length)} bytes is too large for ${room}`;
  warnOnce(`${problem}, so its sender gets sendRefused: shorten "${largest.name}", or ${remedy}`, `${kind} ${room}`);
}

/** The bytes of the large messages among some frames. */
export const bulkBytesOf = (frames: readonly Pick<Frame, 'bulkBytes'>[]): number =>
  frames.reduce((sum, { bulkBytes = 0 }) => sum + bulkBytes, 0);
