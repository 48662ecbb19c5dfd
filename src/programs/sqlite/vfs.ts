/** SQLite's interface to its operating system (sqlite.org/vfs.html), over the files, clock and seed of a machine. */
import { posix } from 'node:path';
import { openFlags } from '../machine/files/descriptors.ts';
import { kinds, type Inode } from '../machine/files/tree.ts';
import { ignore } from '../runtime/binding.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { codes, openModes } from './codes.ts';
import { callDisk, fileMode, SqliteFile, syncFolderOf, type SharedState } from './file.ts';
import { FileLocks } from './locks.ts';
import { pointerBytes, type Pointer, type Signature, type Wasm } from './wasm.ts';

/** On the simulated disk. */
const temporaryFolder = '/tmp';
const pathBytesMax = 512;
const sectorBytes = 4_096;
/** SQLITE_IOCAP_POWERSAFE_OVERWRITE and SQLITE_IOCAP_SUBPAGE_READ, as on Linux. */
const deviceCharacteristics = 0x1000 | 0x8000;
/** SQLITE_FCNTL_HAS_MOVED */
const hasMovedControl = 20;
/** The start of 1970, in milliseconds of the Julian day count. */
const unixEpochMs = 210_866_760_000_000;

const lockResult = (isTaken: boolean): number => (isTaken ? codes.ok : codes.busy);

/** The default VFS of one instance of SQLite. */
export class Vfs {
  /** False while Orrery runs statements of its own, whose wait for a lock must take no time. */
  maySleep = true;
  readonly #runtime: Runtime;
  readonly #wasm: Wasm;
  readonly #files = new Map<Pointer, SqliteFile>();
  readonly #shared = new WeakMap<Inode, SharedState>();
  readonly #fileMethods: Pointer;

  constructor(runtime: Runtime, wasm: Wasm) {
    this.#runtime = runtime;
    this.#wasm = wasm;
    this.#fileMethods = this.#allocateFileMethods();
    wasm.call('sqlite3_vfs_register', this.#allocateVfs(), true);
  }

  #allocateVfs(): Pointer {
    const wasm = this.#wasm;
    const { machine } = this.#runtime;
    const method = (signature: Signature, call: (...given: number[]) => unknown): Pointer =>
      wasm.addFunction(`i${signature}`, (_vfs: Pointer, ...given: number[]) => call(...given));

    return wasm.allocateStruct({
      iVersion: 2,
      szOsFile: pointerBytes,
      mxPathname: pathBytesMax,
      pNext: 0,
      zName: wasm.copyIn('unix'),
      pAppData: 0,
      xOpen: method('iiii:i', (name, file, flags, output) => this.#open(wasm.readText(name), file, flags, output)),
      xDelete: method('ii:i', (name, mustSync) => this.#delete(wasm.readText(name)!, mustSync !== 0)),
      xAccess: method('iii:i', (name, _, output) => wasm.writeInts(output, Number(this.#exists(wasm.readText(name)!)))),
      xFullPathname: method('iii:i', (name, roomBytes, output) => {
        const path = `${this.#resolve(posix.resolve(machine.names.cwd, wasm.readText(name)!))}\0`;
        if (Buffer.byteLength(path) > roomBytes) return codes.cannotOpen;
        wasm.heap.write(path, output);
        return codes.ok;
      }),
      xDlOpen: 0,
      xDlError: 0,
      xDlSym: 0,
      xDlClose: 0,
      xRandomness: method('ii:i', (count, output) => machine.random('SQLite').bytes(count).copy(wasm.heap, output)),
      xSleep: method('i:i', (spanUs) => {
        if (this.maySleep) machine.clock.spend(spanUs);
        return spanUs;
      }),
      xCurrentTime: 0,
      xGetLastError: 0,
      xCurrentTimeInt64: method('i:i', (output) => {
        wasm.heap.writeBigInt64LE(BigInt(unixEpochMs + Math.floor(machine.clock.readWallUs() / 1_000)), output);
      }),
    });
  }

  #allocateFileMethods(): Pointer {
    const wasm = this.#wasm;
    const method = (signature: Signature, call: (file: SqliteFile, ...given: never[]) => unknown): Pointer =>
      wasm.addFunction(`i${signature}`, (file: Pointer, ...given: never[]) => call(this.#files.get(file)!, ...given));

    return wasm.allocateStruct({
      iVersion: 2,
      xClose: wasm.addFunction('i:i', (file: Pointer) => {
        this.#files.get(file)!.close();
        this.#files.delete(file);
      }),
      xRead: method('iij:i', (file, target, count, offset) => file.read(target, count, offset)),
      xWrite: method('iij:i', (file, source, count, offset) => file.write(source, count, offset)),
      xTruncate: method('j:i', (file, sizeBytes) => file.truncate(sizeBytes)),
      xSync: method('i:i', (file) => file.sync()),
      xFileSize: method('i:i', (file, output) => void wasm.heap.writeBigInt64LE(BigInt(file.sizeBytes), output)),
      xLock: method('i:i', ({ locks, holder }, level) => lockResult(locks.raise(holder, level))),
      xUnlock: method('i:i', ({ locks, holder }, level) => locks.lower(holder, level)),
      xCheckReservedLock: method('i:i', ({ locks }, output) => wasm.writeInts(output, Number(locks.hasWriter))),
      xFileControl: method('ii:i', (file, control, output) =>
        control === hasMovedControl ? wasm.writeInts(output, Number(file.hasMoved)) : codes.notFound,
      ),
      xSectorSize: method(':i', () => sectorBytes),
      xDeviceCharacteristics: method(':i', () => deviceCharacteristics),
      xShmMap: method('iiii:i', (file, region, size, mayExtend, output) =>
        file.mapIndex(region, size, mayExtend, output),
      ),
      xShmLock: method('iii:i', ({ locks, holder }, first, count, flags) =>
        lockResult(locks.changeWalLocks(holder, first, count, flags)),
      ),
      xShmBarrier: method(':', ignore),
      xShmUnmap: method('i:i', (file, mustDelete) => file.unmapIndex(mustDelete)),
    });
  }

  /** A file without a name is temporary. */
  #open(name: string | null, file: Pointer, flags: number, flagsOutput: Pointer): number {
    const path = name ?? `${temporaryFolder}/etilqs_${this.#runtime.machine.random('SQLite').bytes(8).toString('hex')}`;
    const has = (flag: number): boolean => (flags & flag) !== 0;
    const access = has(openModes.readWrite) ? openFlags.O_RDWR : openFlags.O_RDONLY;
    const creation =
      (has(openModes.create) ? openFlags.O_CREAT : 0) | (has(openModes.exclusive) ? openFlags.O_EXCL : 0);

    // SQLite closes a file that has methods, even if it was not opened.
    this.#wasm.writeInts(file, 0);
    return callDisk(this.#runtime, codes.cannotOpen, ({ descriptors, names }) => {
      const descriptor = descriptors.open(path, access | creation, fileMode);
      const inode = descriptors.inodeOf(descriptor);
      if (has(openModes.deleteOnClose)) names.unlink(path);

      const shared = this.#shared.get(inode) ?? { locks: new FileLocks(), regions: [], indexUsers: new Set() };
      this.#shared.set(inode, shared);
      this.#files.set(file, new SqliteFile(this.#runtime, this.#wasm, { path, descriptor, inode, flags, shared }));
      this.#wasm.writeInts(file, this.#fileMethods);
      if (flagsOutput !== 0) this.#wasm.writeInts(flagsOutput, flags);
    });
  }

  #delete(path: string, mustSyncFolder: boolean): number {
    if (this.#runtime.machine.names.lookUp(path, false) === undefined) return codes.ioDeleteMissing;
    const code = callDisk(this.#runtime, codes.ioDelete, ({ names }) => names.unlink(path));
    if (code === codes.ok && mustSyncFolder) syncFolderOf(this.#runtime, path);
    return code;
  }

  /** For SQLite, an empty file does not exist. */
  #exists(path: string): boolean {
    const { names, drive } = this.#runtime.machine;
    const inode = names.lookUp(path);
    return inode !== undefined && (inode.kind !== kinds.file || drive.volume.sizeOf(inode) > 0);
  }

  /** Follows the links in an absolute path, so that all names of a database lead to one journal. */
  #resolve(path: string): string {
    const { names } = this.#runtime.machine;
    if (names.lookUp(path) !== undefined) return names.realPath(path);
    return posix.join(this.#resolve(posix.dirname(path)), posix.basename(path));
  }
}
