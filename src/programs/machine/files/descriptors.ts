/** Open files, and the system calls that take their numbers. */
import { programLimits } from '../../limits.ts';
import type { Machine } from '../machine.ts';
import type { Drive } from './drive.ts';
import type { Names } from './names.ts';
import { fail } from './paths.ts';
import { Inode, kinds } from './tree.ts';

/** The flags of `open`, as Linux has them on x64. */
export const openFlags = {
  O_RDONLY: 0,
  O_WRONLY: 1,
  O_RDWR: 2,
  O_CREAT: 0o100,
  O_EXCL: 0o200,
  O_NOCTTY: 0o400,
  O_TRUNC: 0o1000,
  O_APPEND: 0o2000,
  O_NONBLOCK: 0o4000,
  O_DSYNC: 0o10000,
  O_DIRECT: 0o40000,
  O_DIRECTORY: 0o200000,
  O_NOFOLLOW: 0o400000,
  O_NOATIME: 0o1000000,
  O_SYNC: 0o4010000,
} as const;

const { O_RDONLY, O_WRONLY, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_DSYNC, O_DIRECTORY, O_NOFOLLOW } = openFlags;
const accessMask = 3;
/** Node holds the lower numbers itself. */
const firstNumber = 17;

interface Opening {
  readonly inode: Inode;
  readonly flags: number;
  position: number;
}

export class Descriptors {
  readonly #machine: Machine;
  readonly #drive: Drive;
  readonly #names: Names;
  readonly #open = new Map<number, Opening>();
  /** No lower number is free. */
  #lowestFree = firstNumber;

  constructor(machine: Machine, drive: Drive, names: Names) {
    this.#machine = machine;
    this.#drive = drive;
    this.#names = names;
    for (const [number, name] of ['stdin', 'stdout', 'stderr'].entries()) {
      const inode = new Inode(0, kinds.pipe | 0o600, 0, name);
      this.#open.set(number, { inode, flags: number === 0 ? O_RDONLY : O_WRONLY, position: 0 });
    }
  }

  open(path: string, flags: number, mode: number): number {
    if (this.#open.size >= programLimits.openFilesMax) fail('EMFILE');
    const inode = this.#opened(path, flags, mode);
    while (this.#open.has(this.#lowestFree)) this.#lowestFree += 1;
    inode.openings += 1;
    this.#open.set(this.#lowestFree, { inode, flags, position: 0 });
    return this.#lowestFree;
  }

  #opened(path: string, flags: number, mode: number): Inode {
    const has = (flag: number): boolean => (flags & flag) !== 0;
    const follows = !has(O_NOFOLLOW) && !(has(O_CREAT) && has(O_EXCL));
    if (has(O_CREAT)) {
      const { folder, name, inode, endsInSlash } = this.#names.place(path, follows && !path.endsWith('/'));
      if (endsInSlash) fail('EISDIR');
      const { volume } = this.#drive;
      if (inode === undefined) return volume.make(folder, name, kinds.file | (mode & 0o7777 & ~this.#names.umask));
      if (has(O_EXCL)) fail('EEXIST');
    }
    // Packages such as dotenv go on in silence.
    if (/(?:^|\/)\.env$/u.test(path) && this.#names.place(path, follows).inode === undefined) {
      this.#machine.note('there is no file .env: give its values under `env` of the role');
    }
    const inode = this.#names.find(path, follows);
    if (has(O_DIRECTORY) && inode.kind !== kinds.folder) fail('ENOTDIR');
    if (inode.kind === kinds.link) fail('ELOOP');
    if (inode.kind === kinds.socket) fail('ENXIO');
    if (inode.kind === kinds.folder && has(accessMask | O_CREAT | O_TRUNC)) fail('EISDIR');
    if (inode.kind === kinds.file && has(O_TRUNC)) this.#drive.volume.resize(inode, 0);
    return inode;
  }

  #at(number: number): Opening {
    return this.#open.get(number) ?? fail('EBADF');
  }

  inodeOf(number: number): Inode {
    return this.#at(number).inode;
  }

  /** Whether a number stands for standard input or output. */
  isPipe(number: number): boolean {
    return this.#open.get(number)?.inode.kind === kinds.pipe;
  }

  close(number: number): void {
    const { inode } = this.#at(number);
    this.#open.delete(number);
    if (inode.kind === kinds.pipe) return;
    this.#lowestFree = Math.min(this.#lowestFree, number);
    inode.openings -= 1;
    this.#drive.volume.tree.release(inode);
  }

  /** A copy of at most `count` bytes. A negative `position` stands for the file's own. */
  read(number: number, count: number, position: number): Uint8Array {
    const opening = this.#at(number);
    const { inode, flags } = opening;
    if ((flags & accessMask) === O_WRONLY) fail('EBADF');
    if (inode.kind === kinds.folder) fail('EISDIR');
    if (inode.kind !== kinds.file) return this.#readDevice(inode.target, count);
    const start = position < 0 ? opening.position : position;
    const bytes = this.#drive.volume.read(inode, start, count);
    if (position < 0) opening.position += bytes.length;
    return bytes;
  }

  #readDevice(name: string, count: number): Uint8Array {
    if (name !== 'zero' && !name.endsWith('random')) return new Uint8Array(0);
    if (count === Infinity) fail('ENOMEM');
    return name === 'zero' ? new Uint8Array(count) : this.#machine.random('/dev/random').bytes(count);
  }

  /** Gives the number of bytes that were written. */
  write(number: number, bytes: Uint8Array, position: number): number {
    const opening = this.#at(number);
    const { inode, flags } = opening;
    if ((flags & accessMask) === O_RDONLY) fail('EBADF');
    if (inode.kind !== kinds.file) {
      if (inode.target === 'stdout' || inode.target === 'stderr') this.#machine[inode.target].write(bytes);
      return bytes.length;
    }
    const { volume } = this.#drive;
    const asked = position < 0 ? opening.position : position;
    const start = (flags & O_APPEND) === 0 ? asked : volume.sizeOf(inode);
    const count = volume.write(inode, start, bytes);
    if (position < 0 && count > 0) opening.position = start + count;
    if ((flags & O_DSYNC) !== 0) this.#drive.sync(inode);
    return count;
  }

  /** A short write is followed by one that fails. */
  writeAll(number: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) done += this.write(number, bytes.subarray(done), -1);
  }

  truncate(number: number, size: number): void {
    const { inode, flags } = this.#at(number);
    if (inode.kind !== kinds.file || (flags & accessMask) === O_RDONLY) fail('EINVAL');
    this.#drive.volume.resize(inode, size);
  }

  sync(number: number): void {
    const { inode } = this.#at(number);
    if (inode.kind !== kinds.file && inode.kind !== kinds.folder) fail('EINVAL');
    this.#drive.sync(inode);
  }
}
