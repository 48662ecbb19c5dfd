/** A key signs one value for a slot, for ever. */
import { expect, test } from 'vitest';
import { defineAct } from '../../src/crypto/acts.ts';
import { signStatement, verifyStatement, type Statement } from '../../src/crypto/statements.ts';
import { fromBigInt } from '../../src/kernel/numbers/integers.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { openLiveVault } from '../../src/live/node/host/node-vault.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const secret = new Uint8Array(32).fill(7);
const vote: Statement = { domain: 'vote', slot: 5, value: 'yes' };
const signature = expect.any(Uint8Array);

const act = defineAct('test/sign', ({ key = 'key', ...changes }: Partial<Statement> & { key?: string }, vault) => {
  vault.put(key, secret, 'memory');
  return signStatement(vault, key, { ...vote, ...changes });
});

/** Signs a variant of `vote`, each time in a new incarnation. Gives the signature, or the reason for a refusal. */
function signer(folder = temporaryFolder()): (changes?: Parameters<typeof act.call>[0], fault?: string) => unknown {
  return (changes = {}, fault = undefined) => {
    const vault = openLiveVault({ name: 'signer', acts: [act] }, folder, new BlobStore(sha256Node), () => fault);
    const event = vault.run({ type: 'vault', ticket: 0, calls: [act.call(changes)] });
    return event.type === 'vaultDone' ? event.results[0] : event.reason;
  };
}

test('a used slot takes only its value, under any handle of the key', () => {
  const sign = signer();
  expect(sign()).toEqual(sign());
  for (const changes of [{ value: 'no' }, { value: 'no', key: 'copy' }, { slot: 4 }]) {
    expect(sign(changes)).toBe('slotUsed');
  }
  for (const changes of [{ domain: 'other', slot: 0 }, { slot: 6 }, { slot: fromBigInt(1n << 60n)! }]) {
    expect(sign(changes)).toEqual(signature);
  }
  expect([5, 7, -1, 0.5].map((slot) => sign({ slot }))).toEqual(['slotUsed', 'slotUsed', 'badSlot', 'badSlot']);
});

test('nothing is signed unless the slot is on the disk', () => {
  const sign = signer();
  expect([sign({}, 'diskFull'), sign({ value: 'no' }), sign()]).toEqual(['diskFull', signature, 'slotUsed']);
});

test('a signature covers domain, slot and value', () => {
  const [key, signed] = [primitivesNode.verifyingKey(secret), signer()() as Uint8Array];
  const variants = [{}, { domain: 'other' }, { slot: 6 }, { value: 'no' }];
  expect(variants.map((changes) => verifyStatement(primitivesNode, key, { ...vote, ...changes }, signed))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
