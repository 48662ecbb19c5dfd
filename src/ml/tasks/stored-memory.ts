/**
 * How the memory of a user's rule is stored: at the end of the server's `state`, behind the state of a strategy if there
 * is one. Whatever agrees on that blob, saves it or resumes from it therefore does the same for the memory.
 *
 * The memory is followed by its length, the format's version and a mark. An empty memory adds nothing, so the state of a
 * rule that remembers nothing is that of its strategy alone. docs/compatibility.md lists the format.
 */
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { decodeMemory, encodeMemory, isEmptyMemory, memoryBytesMax, type RuleMemory } from '../rules/rule-memory.ts';

/** `ORRM`, and four bytes that are NaN as a float32, so that no vectors of a strategy end like this. */
const mark = Uint8Array.of(0x4f, 0x52, 0x52, 0x4d, 0xff, 0xff, 0xff, 0xff);
const format = 1;
const trailerBytes = 8 + mark.length;

/** The most bytes that a memory adds to a state. */
export const storedMemoryBytesMax: number = memoryBytesMax + trailerBytes;

/** Whether the bytes of a server's state end with a memory. */
export const holdsMemory = (state: Uint8Array): boolean =>
  state.length >= trailerBytes && equalBytes(state.subarray(-mark.length), mark);

/** Splits a server's state into that of its strategy and the memory of its rule. Throws `TaskRefused`. */
export function splitState(
  stored: BlobRef | null,
  context: TaskContext,
): { readonly state: BlobRef | null; readonly memory: RuleMemory } {
  const bytes = stored && context.read(stored);
  if (bytes === null || !holdsMemory(bytes)) return { state: stored, memory: {} };
  const end = bytes.length - trailerBytes;
  const trailer = new DataView(bytes.buffer, bytes.byteOffset + end);
  const found = trailer.getUint32(4, true);
  if (found !== format) {
    throw new TaskRefused(
      `the rule's memory has format ${found}, and this version reads format ${format}: upgrade Orrery`,
    );
  }
  const start = end - trailer.getUint32(0, true);
  const memory = decodeMemory(bytes.subarray(start < 0 ? end : start, end));
  return { state: start === 0 ? null : context.write(new Uint8Array(bytes.subarray(0, start))), memory };
}

/** The state that holds both; undefined if there is neither. */
export function joinState(state: BlobRef | undefined, memory: RuleMemory, context: TaskContext): BlobRef | undefined {
  if (isEmptyMemory(memory)) return state;
  const encoded = encodeMemory(memory);
  const start = state?.bytes ?? 0;
  const end = start + encoded.length;
  const bytes = new Uint8Array(end + trailerBytes);
  if (state !== undefined) bytes.set(context.read(state));
  bytes.set(encoded, start);
  const trailer = new DataView(bytes.buffer, end);
  trailer.setUint32(0, encoded.length, true);
  trailer.setUint32(4, format, true);
  bytes.set(mark, end + 8);
  return context.write(bytes);
}
