/** The X25519 public keys of low order, with their non-canonical forms. */
import { fromHex } from '../../../src/kernel/encoding/bytes.ts';

export const lowOrderKeys: readonly Uint8Array[] = [
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
  '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
  ...['ec', 'ed', 'ee'].map((first) => `${first}${'ff'.repeat(30)}7f`),
]
  .map(fromHex)
  .flatMap((key) => [key, key.map((byte, index) => (index === 31 ? byte | 128 : byte))]);
