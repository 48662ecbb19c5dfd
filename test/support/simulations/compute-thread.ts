/**
 * A compute thread for tests of the pool: it knows the puppets' task, and one word that kills it.
 *
 * It speaks the same messages as compute/compute-thread and computes nothing that takes long.
 */
import { parentPort } from 'node:worker_threads';
import { runTask } from '../../../src/compute/inline-runner.ts';
import type { FromThread, NamedBlob, ToThread } from '../../../src/compute/thread-messages.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { doubling } from '../actors/puppet.ts';

/** A value at which a thread dies without a word, one at which its task throws, one at which it hangs. */
const [deadly, faulty, endless] = [666, 667, 668];

parentPort!.on('message', ({ number, input, blobs }: ToThread) => {
  const { value } = input as { value: number };
  if (value === deadly) process.exit(3);
  if (value === endless) return;
  const given = new Map(blobs.map(([ref, bytes]) => [ref.blob, bytes]));
  const store = new BlobStore(sha256Node);
  const made: NamedBlob[] = [];
  const answer = runTask(doubling, input, {
    get: (ref) => given.get(ref.blob)!,
    put: (bytes) => {
      const ref = store.put(bytes);
      made.push([ref, bytes]);
      return ref;
    },
  });
  const answered: FromThread = { kind: 'answered', number, answer, blobs: made };
  const threw: FromThread = { kind: 'threw', number, words: 'a planted bug' };
  parentPort!.postMessage(value === faulty ? threw : answered, []);
});
