import { expect, test } from 'vitest';
import { concatBytes, toHex } from '../../../src/kernel/encoding/bytes.ts';
import { murmur128 } from '../../../src/kernel/hashing/murmur.ts';

const counting = (length: number) => Uint8Array.from({ length }, (_, index) => index % 251);

// Expected values are those of the Python package mmh3, which wraps the reference implementation:
// mmh3.hash_bytes(input).hex().
test.each([
  [0, '00000000000000000000000000000000'],
  [1, 'b55cff6ee5ab10468335f878aa2d6251'],
  [9, '322d816e0fcbb4fbb9ff00021d75de78'],
  [16, '303f9091b524494445e82f76566490ab'],
  [31, '94d02ca3e1d33d05905400b4ef9ae59e'],
  [16_384, '9c037ccdf895846e17f9ac351705709c'],
  [40_005, '83271f583f06d0f8f883af0964b1a356'],
])('%i bytes hash as MurmurHash3_x64_128 does', (length, hash) => {
  expect(toHex(murmur128(counting(length)))).toBe(hash);
  expect(toHex(murmur128(concatBytes(Uint8Array.of(7), counting(length)).subarray(1)))).toBe(hash);
});
