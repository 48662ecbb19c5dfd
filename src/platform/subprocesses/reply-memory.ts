/** The memory of replies. Fresh pages cost more than the copy into them, so that of a large reply is used again. */
import { limits } from '../../kernel/limits.ts';

/** Above this size, memory is scarcer than time. */
export const reusedBytesMax = 1_073_741_824;

const reusedBytesMin = 4 * 1024 * 1024;

let spare: Uint8Array | undefined;

/** Bytes of any content, which the caller overwrites. */
export function allocateReply(bytes: number): Uint8Array {
  if (spare?.length !== bytes) return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
  const body = spare;
  spare = undefined;
  return body;
}

/** Offers a body that its task no longer reads. If answers are kept in memory, one of up to a blob's size stays. */
export function releaseReply(body: Uint8Array, isKeptInMemory = true): void {
  const bytesMin = isKeptInMemory ? limits.blobBytesMax : reusedBytesMin;
  if (body.length > bytesMin && body.length <= reusedBytesMax) spare = body;
}

export function dropSpareReply(): void {
  spare = undefined;
}
