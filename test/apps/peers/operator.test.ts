/** What the operator adds to the operations of a peer's actor: the check of the input, and the form of the result. */
import { expect, test, vi } from 'vitest';
import { Operator } from '../../../src/apps/peers/operator.ts';

function operatorAnswering(result: object) {
  const operate = vi.fn<() => Promise<object>>(async () => result);
  const operator = new Operator({ peer: { calls: { operate } }, changes: { note() {} } } as never);
  return { call: operator.call, operate };
}

test.each(['db637c4a', 'AB'.repeat(32), 'ab'.repeat(33)])(
  'the digest %s of a bundle is refused in words',
  async (digest) => {
    const { call, operate } = operatorAnswering({});
    await expect(call('bundle.install', { digest, trainer: 'python3 train.py' })).rejects.toThrow(
      "digest: expected all 64 lower-case digits, which work.status shows as the bundle's root, got",
    );
    expect(operate).not.toHaveBeenCalled();
  },
);
