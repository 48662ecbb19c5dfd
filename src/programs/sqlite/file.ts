/** A file that SQLite has open on the simulated disk. It makes the writes and syncs that os_unix.c makes on Linux. */
import { posix } from 'node:path';
import { openFlags } from '../machine/files/descriptors.ts';
import { FileError } from '../machine/files/paths.ts';
import type { Inode } from '../machine/files/tree.ts';
import type { Machine } from '../machine/machine.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { codes, openModes } from './codes.ts';
import type { FileLocks, Holder } from './locks.ts';
import { refuseUtf16File } from './missing.ts';
import type { Pointer, Wasm } from './wasm.ts';

export const fileMode = 0o644;

/** What all connections to one file share. */
export interface SharedState {
  readonly locks: FileLocks;
  /** The WAL index. It is in memory; the first connection rebuilds it from the log, as it does on Linux. */
  readonly regions: Pointer[];
  readonly indexUsers: Set<SqliteFile>;
}

/** Makes a synchronous file call, with its time and kill points. Gives `failure` if the call fails. */
export function callDisk({ machine, hasEnded }: Runtime, failure: number, work: (machine: Machine) => void): number {
  if (hasEnded) return failure;
  return machine.drive.call(() => work(machine)) instanceof FileError ? failure : codes.ok;
}

/** Makes the creation or removal of a file durable. SQLite ignores a folder that cannot be opened. */
export function syncFolderOf(runtime: Runtime, path: string): void {
  callDisk(runtime, codes.ok, ({ drive, names }) => drive.sync(names.find(posix.dirname(path))));
}

interface Opening {
  readonly path: string;
  readonly descriptor: number;
  readonly inode: Inode;
  readonly flags: number;
  readonly shared: SharedState;
}

/** The methods of `sqlite3_io_methods`. The methods that can fail return a result code. */
export class SqliteFile {
  readonly locks: FileLocks;
  readonly holder: Holder;
  readonly #runtime: Runtime;
  readonly #wasm: Wasm;
  readonly #opening: Opening;
  #mustSyncFolder: boolean;

  constructor(runtime: Runtime, wasm: Wasm, opening: Opening) {
    this.#runtime = runtime;
    this.#wasm = wasm;
    this.#opening = opening;
    this.locks = opening.shared.locks;
    this.holder = this.locks.join();
    this.#mustSyncFolder = (opening.flags & openModes.create) !== 0 && (opening.flags & openModes.anyJournal) !== 0;
  }

  get sizeBytes(): number {
    return this.#runtime.machine.drive.volume.sizeOf(this.#opening.inode);
  }

  get hasMoved(): boolean {
    return this.#runtime.machine.names.lookUp(this.#opening.path) !== this.#opening.inode;
  }

  close(): void {
    this.locks.leave(this.holder);
    callDisk(this.#runtime, codes.ok, ({ descriptors }) => descriptors.close(this.#opening.descriptor));
  }

  read(target: Pointer, count: number, offset: bigint): number {
    let bytes: Uint8Array = new Uint8Array(0);
    const code = callDisk(this.#runtime, codes.ioRead, ({ descriptors }) => {
      bytes = descriptors.read(this.#opening.descriptor, count, Number(offset));
    });
    if (code !== codes.ok) return code;
    if (offset === 0n && (this.#opening.flags & openModes.mainDatabase) !== 0) refuseUtf16File(this.#runtime, bytes);

    this.#wasm.heap.fill(0, target + bytes.length, target + count).set(bytes, target);
    return bytes.length < count ? codes.ioShortRead : codes.ok;
  }

  write(source: Pointer, count: number, offset: bigint): number {
    const bytes = this.#wasm.copyOut(source, count);
    return callDisk(this.#runtime, codes.full, ({ descriptors }) => {
      for (let done = 0; done < count;) {
        done += descriptors.write(this.#opening.descriptor, bytes.subarray(done), Number(offset) + done);
      }
    });
  }

  truncate(sizeBytes: bigint): number {
    const { descriptor } = this.#opening;
    return callDisk(this.#runtime, codes.ioTruncate, ({ descriptors }) =>
      descriptors.truncate(descriptor, Number(sizeBytes)),
    );
  }

  sync(): number {
    const code = callDisk(this.#runtime, codes.ioSync, ({ descriptors }) => descriptors.sync(this.#opening.descriptor));
    if (this.#mustSyncFolder) syncFolderOf(this.#runtime, this.#opening.path);
    this.#mustSyncFolder = false;
    return code;
  }

  /** Writes the address of a region of the WAL index to `output`, or NULL if it does not exist and is not to be made. */
  mapIndex(region: number, regionBytes: number, mayExtend: number, output: Pointer): number {
    const { regions, indexUsers } = this.#opening.shared;
    this.#wasm.writeInts(output, 0);
    if (indexUsers.size === 0 && !this.#resizeIndexFile(0)) return codes.cannotOpen;
    indexUsers.add(this);

    if (region >= regions.length && mayExtend !== 0) {
      if (!this.#resizeIndexFile((region + 1) * regionBytes)) return codes.ioSharedMemorySize;
      while (regions.length <= region) regions.push(this.#wasm.allocate(regionBytes));
    }
    this.#wasm.writeInts(output, regions[region] ?? 0);
    return codes.ok;
  }

  /** The `-shm` file holds only zeros. It exists because a program can see it, and because it needs room. */
  #resizeIndexFile(sizeBytes: number): boolean {
    const code = callDisk(this.#runtime, codes.error, ({ descriptors }) => {
      const descriptor = descriptors.open(`${this.#opening.path}-shm`, openFlags.O_RDWR | openFlags.O_CREAT, fileMode);
      try {
        descriptors.truncate(descriptor, sizeBytes);
      } finally {
        descriptors.close(descriptor);
      }
    });
    return code === codes.ok;
  }

  unmapIndex(mustDelete: number): void {
    const { regions, indexUsers } = this.#opening.shared;
    if (!indexUsers.delete(this) || indexUsers.size > 0) return;
    for (const region of regions.splice(0)) this.#wasm.free(region);
    if (mustDelete !== 0) callDisk(this.#runtime, codes.ok, ({ names }) => names.unlink(`${this.#opening.path}-shm`));
  }
}
