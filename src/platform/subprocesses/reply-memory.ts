/** The memory of replies. Fresh pages cost more than the copy into them, so that of a large reply is used again. */
import { limits } from '../../kernel/limits.ts';

/** Above this size, memory is scarcer than time. */
export const reusedBytesMax = 1_073_741_824;

let spare: Uint8Array | undefined;

/** Bytes of any content, which the caller overwrites. */
export function allocateReply(bytes: number): Uint8Array {
  if (spare?.length !== bytes) return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
  const body = spare;
  spare = undefined;
  return body;
}

/** Offers a body that its task no longer reads. `AnswersInMemory` may still hold one of up to a blob's size. */
export function releaseReply(body: Uint8Array): void {
  if (body.length > limits.blobBytesMax && body.length <= reusedBytesMax) spare = body;
}

export function dropSpareReply(): void {
  spare = undefined;
}
