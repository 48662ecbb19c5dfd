/** A live node signs frames and what its acts sign with one key. */
import { expect, it } from 'vitest';
import { frameBytesToSign } from '../../src/authoring/protocols/signed-frames.ts';
import { signaturesOf } from '../../src/live/node/host/node-vault.ts';
import { signerOf } from '../support/values/signatures.ts';

const signer = signerOf(1);
const [own, other] = [signaturesOf('worker-00', signer), signaturesOf('worker-01', signer)];
const frame = frameBytesToSign({
  from: 'worker-00',
  incarnation: 0,
  to: 'aggregator-00',
  message: { kind: 'UpdateClaimed' },
});

it("an act's signature is valid for its node and its bytes only", () => {
  const signature = own.sign(frame);
  expect(other.verify('worker-00', frame, signature)).toBe(true);
  expect(other.verify('worker-01', frame, signature)).toBe(false);
  expect(other.verify('worker-00', frame.subarray(1), signature)).toBe(false);
  expect(other.verify('worker-00', frame, signature.subarray(1))).toBe(false);
});

it("an act's signature is not valid for a frame, nor that of a frame for an act", () => {
  expect(signer.verify('worker-00', frame, own.sign(frame))).toBe(false);
  expect(other.verify('worker-00', frame, signer.sign('worker-00', frame))).toBe(false);
});
