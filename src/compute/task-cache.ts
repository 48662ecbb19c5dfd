/**
 * Caches task answers by content, so that the same work is done once.
 *
 * The key is the task's name, version and function, and the input, whose blobs are named by their hashes. A cache hit
 * does not change the trace. The size is bounded; the least recently used answers go first.
 */
import type { TaskJob, TaskAnswer, TaskRunner } from '../host/task-runner.ts';
import { assert } from '../kernel/assert.ts';
import { encode } from '../kernel/codec.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { encodedSize } from '../kernel/encoding/encoded-size.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { forEachBlobRef, type BlobStore, type Sha256 } from '../kernel/storage/blobs.ts';
import { holdBuffer, releaseBuffer } from '../kernel/storage/reused-buffers.ts';
import type { NamedBlob } from './thread-messages.ts';

interface Remembered {
  readonly answer: TaskAnswer;
  readonly blobs: readonly NamedBlob[];
  readonly sizeBytes: number;
}

/** A job that several nodes may wait for. */
interface SharedJob {
  readonly ready: TaskJob['ready'];
  readonly result: () => Remembered | undefined;
  /** The nodes that have not taken the result yet. Until then the job holds the memory of its blobs. */
  waiters: number;
}

/**
 * Jobs under way that are found again. The job of a node that died is never answered, and leaves only by this limit.
 */
const underWayMax = 8;

export interface TaskCacheOptions {
  readonly sha256: Sha256;
  readonly bytesMax: number;
}

const numbers = new WeakMap<TaskDefinition['run'], number>();
let functions = 0;

/** Numbers the functions of one process: two of its scenarios may give different tasks the same name. */
function numberOf(run: TaskDefinition['run']): number {
  const known = numbers.get(run);
  if (known !== undefined) return known;
  functions += 1;
  numbers.set(run, functions);
  return functions;
}

/** The cache of one process, which its runs share. */
export class TaskCache {
  readonly #options: TaskCacheOptions;
  readonly #answers = new Map<string, Remembered>();
  #bytes = 0;
  hits = 0;
  misses = 0;

  constructor(options: TaskCacheOptions) {
    assert(options.bytesMax >= 0, 'a cache has room for at least 0 bytes');
    this.#options = options;
  }

  /**
   * A runner that passes a task to `runner` only where the cache has no answer, and the same task is not under way: the
   * members of a committee ask for the same verification at nearly the same time.
   */
  over(runner: TaskRunner, blobs: BlobStore): TaskRunner {
    const underWay = new Map<string, SharedJob>();
    const forgetJobs = (): void => underWay.clear();
    return {
      begin: (task, input, caller, asker) => {
        caller?.signal?.addEventListener('abort', forgetJobs);
        if (task.isResident === true) return runner.begin(task, input, caller, asker);
        const key = toHex(this.#options.sha256(encode([task.name, task.version, numberOf(task.run), input])));
        let shared = this.#finished(key) ?? underWay.get(key);
        if (shared === undefined) {
          this.misses += 1;
          shared = sharedJob(runner.begin(task, input, caller, asker), blobs, (result) => {
            underWay.delete(key);
            this.#keep(key, result);
          });
          if (underWay.size === underWayMax) underWay.delete(underWay.keys().next().value!);
          underWay.set(key, shared);
        } else this.hits += 1;
        shared.waiters += 1;
        let answer: TaskAnswer | undefined;
        return { ready: shared.ready, answer: () => (answer ??= recall(shared, blobs)) };
      },
    };
  }

  #finished(key: string): SharedJob | undefined {
    const known = this.#answers.get(key);
    if (known === undefined) return undefined;
    this.#answers.delete(key);
    this.#answers.set(key, known); // marks it as the most recently used
    holdBlobs(known);
    return { waiters: 0, result: () => known, ready: () => Promise.resolve() };
  }

  #keep(key: string, result: Remembered): void {
    if (this.#answers.has(key)) return;
    this.#answers.set(key, result);
    holdBlobs(result);
    this.#bytes += result.sizeBytes;
    for (const [oldest, dropped] of this.#answers) {
      if (this.#bytes <= this.#options.bytesMax) return;
      this.#answers.delete(oldest);
      releaseBlobs(dropped);
      this.#bytes -= dropped.sizeBytes;
    }
  }
}

function sharedJob(job: TaskJob, blobs: BlobStore, onResult: (result: Remembered) => void): SharedJob {
  let result: Remembered | undefined;
  return {
    waiters: 0,
    ready: () => job.ready(),
    result() {
      const answer = result === undefined ? job.answer() : undefined;
      if (answer === undefined) return result;
      const made: NamedBlob[] = [];
      forEachBlobRef('result' in answer ? answer.result : null, (ref) => {
        if (blobs.has(ref)) made.push([ref, blobs.borrow(ref)]);
      });
      result = {
        answer,
        blobs: made,
        sizeBytes: made.reduce((sum, [ref]) => sum + ref.bytes, Math.max(512, encodedSize(answer))),
      };
      onResult(result);
      return result;
    },
  };
}

/** Puts the blobs of an answer into the store, which may have dropped them since another node got it. */
function recall(job: SharedJob, blobs: BlobStore): TaskAnswer | undefined {
  const known = job.result();
  if (known === undefined) return undefined;

  for (const [ref, bytes] of known.blobs) blobs.putHashed(ref, bytes);
  job.waiters -= 1;
  if (job.waiters === 0) releaseBlobs(known);
  return known.answer;
}

function holdBlobs({ blobs }: Remembered): void {
  for (const [, bytes] of blobs) holdBuffer(bytes);
}

function releaseBlobs({ blobs }: Remembered): void {
  for (const [, bytes] of blobs) releaseBuffer(bytes);
}
