/**
 * The two files in shared memory through which large bodies go to and from one process: a pipe takes several times as
 * long.
 */
import { closeSync, ftruncateSync, openSync, readSync, rmSync, writevSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryPlace, type TemporaryPlace } from '../guard.ts';
import { reusedBytesMax } from './reply-memory.ts';

/** Larger bodies go through the files. */
export const pipedBytesMax: number = 64 * 1024;

function sharedPlace(): TemporaryPlace {
  try {
    return temporaryPlace('trainer', '/dev/shm');
  } catch {
    return temporaryPlace('trainer'); // Without /dev/shm, as on macOS, the page cache serves nearly as well.
  }
}

export class SharedFiles {
  readonly #place: TemporaryPlace = sharedPlace();
  #request: number = this.#create('request');
  readonly #reply: number = this.#create('reply');
  #isRequestKept = false;

  get folder(): string {
    return this.#place.path;
  }

  /** False where there is no room: containers have 64 MB of shared memory by default. */
  write(body: readonly Uint8Array[], bytes: number): boolean {
    try {
      if (this.#isRequestKept) this.#replaceRequest();
      return writevSync(this.#request, [...body], 0) === bytes;
    } catch {
      return false;
    }
  }

  /** Reads a reply, which the process may have left in place of the request. False where the file is too short. */
  read(body: Uint8Array, isInPlace: boolean): boolean {
    const [file, other] = isInPlace ? [this.#request, this.#reply] : [this.#reply, this.#request];
    const isLarge = body.length > reusedBytesMax;
    if (isLarge || isInPlace) this.#free(other);
    const isWhole = readSync(file, body, 0, body.length, 0) === body.length;
    if (isLarge) this.#free(file);
    return isWhole;
  }

  /** Leaves the file of the latest request as it is, because the process goes on using it as memory. */
  keepRequest(): void {
    this.#isRequestKept = true;
  }

  remove(): void {
    closeSync(this.#request);
    closeSync(this.#reply);
    this.#place.remove();
  }

  #create(name: string): number {
    return openSync(join(this.folder, name), 'w+', 0o600);
  }

  #replaceRequest(): void {
    const kept = this.#request;
    rmSync(join(this.folder, 'request'), { force: true });
    this.#request = this.#create('request');
    this.#isRequestKept = false;
    closeSync(kept);
  }

  /** The process may still map a freed file, but touches it only after the next request has filled it. */
  #free(file: number): void {
    if (file !== this.#request || !this.#isRequestKept) ftruncateSync(file);
  }
}
