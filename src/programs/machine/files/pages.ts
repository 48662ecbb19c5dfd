/** The contents of a file. A page that one change has filled is not copied, so the log and all trees share it. */

export const pageBytes = 64 * 1024;

export interface Piece {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Copies of the parts of `bytes` that lie in one page each. */
export function* piecesOf(bytes: Uint8Array, offset: number): Generator<Piece> {
  for (let start = 0; start < bytes.length;) {
    const end = start + pageBytes - ((offset + start) % pageBytes);
    yield { offset: offset + start, bytes: new Uint8Array(bytes.subarray(start, end)) };
    start = end;
  }
}

/** What lies beyond the end of its bytes is zeros. */
interface Page {
  readonly bytes: Uint8Array;
  readonly isShared: boolean;
}

export class Pages {
  size = 0;
  /** A page that is missing holds zeros. */
  readonly #pages: (Page | undefined)[] = [];

  /** The piece lies in one page, and never changes. */
  write({ offset, bytes }: Piece): void {
    const index = Math.floor(offset / pageBytes);
    const start = offset % pageBytes;
    const replacesPage = start === 0 && bytes.length >= (this.#pages[index]?.bytes.length ?? 0);
    if (replacesPage) this.#pages[index] = { bytes, isShared: true };
    else this.#writable(index, start + bytes.length).set(bytes, start);
    this.size = Math.max(this.size, offset + bytes.length);
  }

  #writable(index: number, lengthMin: number): Uint8Array {
    const page = this.#pages[index];
    const length = page?.bytes.length ?? 0;
    if (page?.isShared === false && length >= lengthMin) return page.bytes;
    const bytes = new Uint8Array(length >= lengthMin ? length : Math.min(pageBytes, Math.max(lengthMin, 2 * length)));
    bytes.set(page?.bytes ?? []);
    this.#pages[index] = { bytes, isShared: false };
    return bytes;
  }

  resize(size: number): void {
    const index = Math.floor(size / pageBytes);
    const end = size % pageBytes;
    this.#pages.splice(Math.ceil(size / pageBytes));
    if (size < this.size && this.#pages[index] !== undefined) this.#writable(index, 0).fill(0, end);
    this.size = size;
  }

  /** A copy of at most `count` bytes. */
  read(offset: number, count: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(count, this.size - offset)));
    for (let done = 0; done < bytes.length;) {
      const index = Math.floor((offset + done) / pageBytes);
      const start = (offset + done) % pageBytes;
      bytes.set(this.#pages[index]?.bytes.subarray(start, start + bytes.length - done) ?? [], done);
      done += pageBytes - start;
    }
    return bytes;
  }

  /** Pieces that make these contents in a file of the same size. */
  *pieces(): Generator<Piece> {
    for (const [index, page] of this.#pages.entries()) {
      if (page === undefined) continue;
      const offset = index * pageBytes;
      yield { offset, bytes: page.isShared ? page.bytes : page.bytes.slice(0, this.size - offset) };
    }
  }
}
