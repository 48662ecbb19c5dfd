/** Corrupts a frame in flight, by flipping one bit of its message. */
import { decodeMessage, type Frame } from '../host/frames.ts';
import { encode } from '../kernel/codec.ts';
import type { Message } from '../kernel/contract.ts';
import { drawUniform, purposes } from '../kernel/draws.ts';
import { programPayloadOf } from '../kernel/user-code/program-payloads.ts';

/** The message that a receiver gets if the bytes no longer decode. No role knows its kind. */
const garbage: Message = { kind: '' };

function flipOneBit(given: Uint8Array, { drawKey }: Frame): Uint8Array {
  const bytes = new Uint8Array(given);
  const bit = Math.floor(drawUniform(drawKey, purposes.corrupt, 1) * bytes.length * 8);
  bytes[bit >> 3]! ^= 1 << (bit & 7);
  return bytes;
}

/** The frame with one keyed bit flipped; its message is what the changed bytes decode to. */
export function alter(frame: Frame): Frame {
  const bytes = flipOneBit(frame.bytes, frame);
  return { ...frame, bytes, message: decodeMessage(bytes) ?? garbage, isChecked: false };
}

/**
 * Flips a bit in the payload of a program's segment, if it has a payload. The other fields stay, because they model the
 * kernel's state.
 */
export function alterPayload(frame: Frame): Frame {
  const payload = programPayloadOf(frame.message);
  if (payload === undefined) return frame;
  const message = { ...frame.message, bytes: flipOneBit(payload, frame) };
  return { ...frame, bytes: encode(message), message, isChecked: false };
}
