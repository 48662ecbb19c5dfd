/**
 * One file for the answers to all calls of a run. Each entry is a line of JSON, `{ name, bytes }`, and then that many
 * bytes. Of two entries with one name, the later counts. An entry that the file's end cuts off does not count.
 */
import { appendFileSync, closeSync, openSync, readSync, statSync } from 'node:fs';
import { headLine, lineEnd, parseHead } from '../../kernel/user-code/programs.ts';
import { FolderRefused } from '../refused.ts';
import { replaceFile } from '../whole-file.ts';

const lineBytesMax = 256;
export const entryBytesMax = 2_147_483_647;

export const damagedAnswer = (path: string): FolderRefused =>
  new FolderRefused(`the kept answer ${path} is damaged, so the run cannot be repeated`, path);

function readAt(descriptor: number, at: number, bytes: number): Buffer {
  const buffer = Buffer.allocUnsafeSlow(bytes);
  let filled = 0;
  for (let count = 1; count > 0 && filled < bytes; filled += count) {
    count = readSync(descriptor, buffer, filled, bytes - filled, at + filled);
  }
  return buffer.subarray(0, filled);
}

/** Its methods throw the errors of the file system, and `FolderRefused`. */
export class CallFile {
  readonly path: string;
  readonly #places = new Map<string, { readonly at: number; readonly bytes: number }>();
  /** The end of the last entry that `#places` knows. */
  #end = 0;

  constructor(path: string) {
    this.path = path;
  }

  read(name: string): Buffer | undefined {
    this.#findNewEntries();
    const place = this.#places.get(name);
    return place && this.#withFile((descriptor) => readAt(descriptor, place.at, place.bytes));
  }

  append(name: string, start: Uint8Array, rest: Uint8Array = new Uint8Array()): void {
    this.#findNewEntries();
    const bytes = start.length + rest.length;
    const line = headLine({ name, bytes });
    appendFileSync(this.path, Buffer.concat([line, start]), { mode: 0o600 });
    if (rest.length > 0) appendFileSync(this.path, rest);
    this.#note(name, line.length, bytes);
  }

  /** Replaces the entries that `replacements` has by their names. All that remain must fit into memory. */
  replace(replacements: ReadonlyMap<string, readonly [name: string, content: Uint8Array]>): void {
    this.#findNewEntries();
    const parts = [...this.#places.keys()].flatMap((earlier) => {
      const [name, content] = replacements.get(earlier) ?? [earlier, this.read(earlier)!];
      return [headLine({ name, bytes: content.length }), content];
    });
    replaceFile(this.path, Buffer.concat(parts), { mode: 0o600 });
    this.#places.clear();
    this.#end = 0;
  }

  #note(name: string, lineBytes: number, bytes: number): void {
    this.#places.set(name, { at: this.#end + lineBytes, bytes });
    this.#end += lineBytes + bytes;
  }

  #findNewEntries(): void {
    const stats = statSync(this.path, { throwIfNoEntry: false });
    if (stats?.isFile() === false) throw damagedAnswer(this.path);
    if (stats === undefined || stats.size <= this.#end) return;

    this.#withFile((descriptor) => {
      while (this.#end < stats.size) {
        const start = readAt(descriptor, this.#end, lineBytesMax);
        const lineBytes = start.indexOf(lineEnd) + 1;
        if (lineBytes === 0 && start.length < lineBytesMax) return;
        const { name, bytes } = parseHead(start.subarray(0, lineBytes)) ?? {};
        const isSize = typeof bytes === 'number' && Number.isInteger(bytes) && bytes >= 0 && bytes <= entryBytesMax;
        if (typeof name !== 'string' || !isSize) throw damagedAnswer(this.path);
        if (this.#end + lineBytes + bytes > stats.size) return;
        this.#note(name, lineBytes, bytes);
      }
    });
  }

  #withFile<Result>(use: (descriptor: number) => Result): Result {
    const descriptor = openSync(this.path, 'r');
    try {
      return use(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}
