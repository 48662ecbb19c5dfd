import { expect, test } from 'vitest';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { hashOfPair } from '../../../../src/protocols/chain/ledger/state-hashes.ts';

test('pairs that differ in any one byte have their own hashes, whatever callers do to earlier results', () => {
  const first = new Uint8Array(65).fill(2);
  for (const at of first.keys()) {
    for (const pair of [first, first, first.with(at, 3)]) {
      const hash = hashOfPair(pair[0]!, pair.subarray(1, 33), pair.subarray(33));
      expect(hash).toEqual(sha256Node(pair));
      hash.fill(0);
    }
  }
});
