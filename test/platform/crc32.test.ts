import { createHash } from 'node:crypto';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { crc32 } from '../../src/platform/subprocesses/crc32.ts';

const mebibyte = 1_048_576;
const noise = createHash('shake128', { outputLength: 2 * mebibyte }).digest();

test.each([-1, 0, 1, 4_799, 4_800, 4_801, 16_384, 777_777])("a mebibyte and %i bytes have zlib's CRC", (more) => {
  for (const bytes of [noise.subarray(3, 3 + mebibyte + more), new Uint8Array(mebibyte + more)]) {
    const expected = zlibCrc32(bytes);
    expect(crc32(bytes)).toBe(expected);
    expect(zlibCrc32(bytes), 'the bytes are unchanged').toBe(expected);
  }
});
