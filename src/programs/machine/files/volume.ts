/** The mounted disk of a machine: its tree, its log of changes, its free room, and the files of the bundle. */
import type { ValueMap } from '../../../kernel/codec.ts';
import { programLimits } from '../../limits.ts';
import { programFolder } from '../../program.ts';
import { describeChange } from './change-words.ts';
import type { Attributes, Change } from './changes.ts';
import type { Drive } from './drive.ts';
import { ChangeLog } from './log.ts';
import { changesPackage, firstPackageInode, type Packages } from './packages.ts';
import { piecesOf } from './pages.ts';
import { fail } from './paths.ts';
import { kinds, type Inode, type Tree } from './tree.ts';

/** Base64, by absolute path. The path of an empty folder ends with a slash. */
export type BundleFiles = Readonly<Record<string, string>>;

const firstFolders = [programFolder, '/tmp', '/root'];
const devices = ['null', 'zero', 'random', 'urandom', 'stdin', 'stdout', 'stderr'];

export class Volume {
  readonly log: ChangeLog;
  readonly tree: Tree;
  /** Each is told of a change before it is made. */
  readonly watchers = new Set<(change: Change) => void>();
  /** The bytes that have been read and written. */
  movedBytes = 0;
  /** The changes that install the bundle are not the program's, so no kill falls between them. */
  #isInstalled = false;
  readonly #drive: Drive;
  readonly #bundle: BundleFiles;
  readonly #decoded = new Map<string, Uint8Array>();
  #packages: Packages | undefined;

  constructor(drive: Drive, records: ValueMap, bundle: BundleFiles) {
    this.#drive = drive;
    this.#bundle = bundle;
    this.log = new ChangeLog(records);
    this.tree = this.log.tree();
    this.#install();
    this.#isInstalled = true;
  }

  /** A file of the bundle is put on the disk once, as a reference. So an upgrade renews it, unless it was changed. */
  #install(): void {
    const { installed } = this.tree;
    const paths = [...firstFolders, ...Object.keys(this.#bundle)];
    const added = paths.filter((path) => !installed.has(path));
    if (added.length === 0 && paths.length === installed.size) return;
    for (const { number: inode, isFromBundle, target, parent, name } of this.tree.inodes.values()) {
      if (!isFromBundle || target in this.#bundle) continue;
      this.change({ type: 'unlink', folder: parent.number, name, inode, timeUs: this.timeUs });
    }
    if (installed.size === 0) for (const name of devices) this.#put(`/dev/${name}`, kinds.device | 0o666, name);
    for (const path of added) {
      if (firstFolders.includes(path) || path.endsWith('/')) {
        this.#put(path.replace(/\/$/u, ''), kinds.folder | 0o755, '');
      } else this.#put(path, kinds.file | 0o644, path);
    }
    this.change({ type: 'install', paths });
    this.change({ type: 'settle' });
  }

  /** Shows the packages of an image in its node_modules folders. */
  mount(packages: Packages): void {
    this.#packages = packages;
    packages.mount(this.tree);
  }

  #put(path: string, mode: number, target: string): void {
    const names = path.split('/').filter(Boolean);
    let folder = this.tree.root;
    for (const name of names.slice(0, -1)) {
      folder = folder.entries!.get(name) ?? this.#make(folder, name, kinds.folder | 0o755, '');
      if (folder.kind !== kinds.folder) return;
    }
    if (!folder.entries!.has(names.at(-1)!)) this.#make(folder, names.at(-1)!, mode, target);
  }

  /** Makes a change, before or after which a kill may fall. */
  change(change: Change): void {
    if (changesPackage(change)) fail('EROFS');
    const { killPoints } = this.#drive;
    if (!killPoints.isAwaited || !this.#isInstalled || change.type === 'sync') return this.#apply(change);
    killPoints.passChange(describeChange(this.tree, change), () => this.#apply(change));
  }

  #apply(change: Change): void {
    for (const watcher of this.watchers) watcher(change);
    this.tree.apply(change);
    this.log.add(change, this.#drive.nowUs);
  }

  get timeUs(): number {
    return this.#drive.wallUs;
  }

  get freeBytes(): number {
    const { isFull, bytesMax } = this.#drive.state;
    return isFull ? 0 : Math.max(0, Math.min(bytesMax, programLimits.fileBytesMax) - this.tree.usedBytes);
  }

  #noSpace(): never {
    this.#drive.reportFull();
    return fail('ENOSPC');
  }

  make(folder: Inode, name: string, mode: number, target = ''): Inode {
    if (folder.links === 0) fail('ENOENT');
    if (this.#drive.state.isFull || this.tree.inodes.size >= programLimits.filesMax) this.#noSpace();
    return this.#make(folder, name, mode, target);
  }

  #make(folder: Inode, name: string, mode: number, target: string): Inode {
    const inode = this.tree.lastNumber + 1;
    this.change({ type: 'make', folder: folder.number, name, inode, mode, target, timeUs: this.timeUs });
    return this.tree.inodes.get(inode)!;
  }

  set({ number }: Inode, attributes: Partial<Attributes>): void {
    this.change({ type: 'set', inode: number, attributes: { ...attributes, ctimeUs: this.timeUs } });
  }

  sizeOf(file: Inode): number {
    return file.isFromBundle ? this.#bundled(file).length : file.size;
  }

  /** A copy of at most `count` bytes. */
  read(file: Inode, offset: number, count: number): Uint8Array {
    this.movedBytes += Math.max(0, Math.min(count, this.sizeOf(file) - offset));
    if (!file.isFromBundle) return file.pages.read(offset, count);
    this.#packages?.checkReadable(file.target);
    this.#drive.onBundleRead(file.target);
    return new Uint8Array(this.#bundled(file).subarray(offset, offset + count));
  }

  #bundled({ target }: Inode): Uint8Array {
    if (!this.#decoded.has(target)) {
      this.#decoded.set(target, this.#packages?.read(target) ?? Buffer.from(this.#bundle[target] ?? '', 'base64'));
    }
    return this.#decoded.get(target)!;
  }

  #detach(file: Inode): void {
    if (!file.isFromBundle) return;
    if (file.number >= firstPackageInode) fail('EROFS');
    this.#drive.onBundleRead(file.target);
    for (const piece of piecesOf(this.#bundled(file), 0)) this.#apply({ type: 'fill', inode: file.number, ...piece });
  }

  /** Writes as many bytes as fit, and gives their number. */
  write(file: Inode, offset: number, bytes: Uint8Array): number {
    if (bytes.length === 0) return 0;
    this.#detach(file);
    const count = Math.min(bytes.length, file.size + this.freeBytes - offset);
    if (count <= 0) this.#noSpace();

    const writePart = (start: number, end: number): void => {
      for (const piece of piecesOf(bytes.subarray(start, end), offset + start)) {
        this.#apply({ type: 'write', inode: file.number, ...piece, timeUs: this.timeUs });
      }
    };
    const { killPoints } = this.#drive;
    if (killPoints.isAwaited) killPoints.passWrite(file.path, offset, count, writePart);
    else writePart(0, count);

    this.movedBytes += count;
    return count;
  }

  resize(file: Inode, size: number): void {
    this.#detach(file);
    if (size - file.size > this.freeBytes) this.#noSpace();
    this.change({ type: 'resize', inode: file.number, size, timeUs: this.timeUs });
  }
}
