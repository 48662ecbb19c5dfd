import { setImmediate } from 'node:timers/promises';
import { cachedDataVersionTag } from 'node:v8';
import { expect, test } from 'vitest';
import { BlobGarbage } from '../../src/compute/blob-garbage.ts';
import type { NamedBlob } from '../../src/compute/thread-messages.ts';

test('a dropped shared buffer is freed once enough blobs were counted, and cached code stays valid', async () => {
  const tag = cachedDataVersionTag();
  const garbage = new BlobGarbage({ youngBytes: 1, fullBytes: 2 ** 32, marginBytes: 0 });
  const half: NamedBlob = [{ blob: '', bytes: 2 ** 31 }, new Uint8Array()];
  const dropped = new WeakRef(new SharedArrayBuffer(1_024));
  await setImmediate(); // A weak reference holds its target until the turn ends.
  garbage.count([half]);
  garbage.count([half]);
  expect(dropped.deref()).toBeUndefined();
  expect(cachedDataVersionTag()).toBe(tag);
});
