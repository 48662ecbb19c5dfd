/** A signature covers its chain and every field, and the largest transactions fit their limit. */
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { fromBigInt } from '../../../../src/kernel/numbers/integers.ts';
import { primitivesNode as primitives } from '../../../../src/platform/primitives.ts';
import {
  acceptedMax,
  bytesToSign,
  councilBytes,
  councilMax,
  evidenceChecksOf,
  possessionBytes,
  roundsMax,
  signatureChecksOf,
  transactionBytesMax,
  transactionId,
  transactionSize,
  type Action,
  type CouncilOrder,
  type Transaction,
} from '../../../../src/protocols/chain/ledger/transactions.ts';
import { passesCheck, type SignatureCheck } from '../../../../src/protocols/chain/simplex/signatures.ts';
import { ballotBytes, type SignedBallot } from '../../../../src/protocols/chain/simplex/votes.ts';
import { digest, doubleVote, transfer, v0 } from './test-chain.ts';

const chain = digest('chain');
const keyOf = (name: string): string => toHex(primitives.verifyingKey(fromHex(digest(name))));
const sign = (name: string, bytes: Uint8Array): Uint8Array => primitives.sign(fromHex(digest(name)), bytes);
const passing = (checks: readonly SignatureCheck[]): boolean[] =>
  checks.map((check) => passesCheck(primitives, 'ed25519', check));

function signed(name: string, action: Action): Transaction {
  const unsigned = { from: keyOf(name), nonce: 3, fee: 2, action };
  return { ...unsigned, signature: sign(name, bytesToSign(chain, unsigned)) };
}

test('the signature and the id cover every field, and the signature covers the chain', () => {
  const good = signed('alice', transfer('bob', 1));
  expect(passing([...signatureChecksOf(chain, good), ...signatureChecksOf(digest('another'), good)])).toEqual([
    true,
    false,
  ]);
  for (const change of [{ from: keyOf('bob') }, { nonce: 4 }, { fee: 3 }, { action: transfer('bob', 2) }]) {
    expect(passing(signatureChecksOf(chain, { ...good, ...change }))).toEqual([false]);
    expect(transactionId({ ...good, ...change })).not.toBe(transactionId(good));
  }
  const resigned: Transaction = { ...good, signature: new Uint8Array(64) };
  expect(transactionId(resigned)).toBe(transactionId(good));
});

test('a proof of possession serves one account', () => {
  const key = keyOf('vote');
  const action: Action = {
    type: 'register',
    node: v0,
    key,
    possession: sign('vote', possessionBytes(chain, keyOf('alice'), key)),
  };
  expect(passing(signatureChecksOf(chain, signed('alice', action)))).toEqual([true, true]);
  expect(passing(signatureChecksOf(chain, signed('mallory', action)))).toEqual([true, false]);
});

test('an approval serves one order and one nonce', () => {
  const order: CouncilOrder = { type: 'cancel', proposal: digest('one') };
  const approvals = ['a', 'b'].map((name) => ({
    signer: keyOf(name),
    signature: sign(name, councilBytes(chain, 0, order)),
  }));
  const checked = (change: object) =>
    passing(signatureChecksOf(chain, signed('alice', { type: 'council', nonce: 0, order, approvals, ...change })));
  expect(checked({})).toEqual([true, true, true]);
  expect(checked({ nonce: 1 })).toEqual([true, false, false]);
  expect(checked({ order: { ...order, proposal: digest('two') } })).toEqual([true, false, false]);
});

test('evidence needs both signatures of its key', () => {
  const { first, second } = doubleVote(v0, 0);
  const by = (name: string, { ballot }: SignedBallot): SignedBallot => ({
    ballot,
    signature: sign(name, ballotBytes(chain, ballot)),
  });
  expect(passing(evidenceChecksOf(chain, { key: keyOf('a'), first: by('a', first), second: by('b', second) }))).toEqual(
    [true, false],
  );
});

test('the largest actions fit into a transaction', () => {
  const [key, signature, nonce] = [digest('key'), new Uint8Array(96), Number.MAX_SAFE_INTEGER];
  const members = Array.from({ length: councilMax }, () => key);
  const approvals = members.map((signer) => ({ signer, signature }));
  const actions: Action[] = [
    {
      type: 'close-round',
      job: key,
      round: roundsMax,
      model: key,
      accepted: Array.from({ length: acceptedMax }, () => key),
    },
    { type: 'council', nonce, order: { type: 'set-members', members, threshold: councilMax }, approvals },
  ];
  for (const action of actions) {
    expect(transactionSize({ from: key, nonce, fee: fromBigInt(2n ** 255n)!, action, signature })).toBeLessThan(
      transactionBytesMax,
    );
  }
});
