/** CRC-32 over several parts in sequence. It detects bytes that a disk changed; it does not protect against forgery. */
import { crc32 } from 'node:zlib';

export function checksumOf(...parts: readonly (Uint8Array | string)[]): number {
  return parts.reduce<number>((sum, part) => crc32(part, sum), 0);
}
