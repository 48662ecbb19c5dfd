/** Copying by `memcpy`, also from and to shared memory. */
import type { ByteCopy } from '../kernel/storage/shared-bytes.ts';

/** `fill` copies its pattern natively, whereas `copy` leaves a whole buffer to V8. */
export const copyNatively: ByteCopy = (target, source) => {
  Buffer.from(target.buffer, target.byteOffset, source.length).fill(source);
};
