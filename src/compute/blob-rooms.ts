/** Memory in which a task builds a large blob, so that every thread can read it without a copy. */
import { sharedBytesMinFor } from './thread-messages.ts';

const rooms = new WeakSet<ArrayBufferLike>();

/** As `TaskContext.allocate`. */
export function allocateRoom(bytes: number): Uint8Array {
  if (bytes < sharedBytesMinFor(false)) return new Uint8Array(bytes);
  const buffer = new SharedArrayBuffer(bytes);
  rooms.add(buffer);
  return new Uint8Array(buffer);
}

export const isInRoom = ({ buffer }: Uint8Array): boolean => rooms.has(buffer);
