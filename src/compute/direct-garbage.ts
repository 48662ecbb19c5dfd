/**
 * Keeps the memory of a large direct run small.
 *
 * While the modules load and the nodes start, most new objects survive, so V8 grows its young generation to 128 MB and
 * then fills all of it in turn. A round needs only a few megabytes. So the heap is shrunk once, and the young objects
 * are then collected between rounds, which leaves most pages of the young generation untouched.
 */
import { dropSpares } from '../kernel/storage/reused-buffers.ts';
import { collectYoungGarbage, shrinkHeap } from '../platform/memory.ts';

const mebibyte = 1024 * 1024;

/** Shrinking takes a fifth of a second, so a run that writes fewer bytes of blobs than this is left to V8. */
const largeRunBytesMin = 64 * mebibyte;

/** The bytes of blobs between two collections of the young objects. */
const youngIntervalBytes = 24 * mebibyte;

type Heap = Readonly<Record<'collectYoungGarbage' | 'shrinkHeap', () => void>>;

/** Schedules the collections of one run. */
export class DirectGarbage {
  readonly #heap: Heap;
  #hasShrunk = false;
  #bytesSinceCollection = 0;

  constructor(heap: Heap = { collectYoungGarbage, shrinkHeap }) {
    this.#heap = heap;
  }

  /** `writtenBytes` is the length of the blobs that the round has written. */
  endRound(writtenBytes: number): void {
    this.#bytesSinceCollection += writtenBytes;
    if (this.#bytesSinceCollection < (this.#hasShrunk ? youngIntervalBytes : largeRunBytesMin)) return;

    if (this.#hasShrunk) this.#heap.collectYoungGarbage();
    else this.#heap.shrinkHeap();
    this.#hasShrunk = true;
    this.#bytesSinceCollection = 0;
  }

  /** Makes room for the report, which reads all observations of the run. */
  endRun(): void {
    if (!this.#hasShrunk) return;
    dropSpares();
    this.#heap.shrinkHeap();
  }
}
