/** Files and folders in memory. A tree changes only by `apply`, so a list of changes makes the same tree again. */
import type { Attributes, Change, NameChange } from './changes.ts';
import { Pages } from './pages.ts';

/** The bits of a mode that give the kind of an inode. */
export const kinds = {
  pipe: 0o010000,
  device: 0o020000,
  folder: 0o040000,
  file: 0o100000,
  link: 0o120000,
  socket: 0o140000,
} as const;
const kindMask = 0o170000;

export class Inode {
  readonly number: number;
  readonly attributes: Attributes;
  readonly entries: Map<string, Inode> | undefined;
  /** Gives the read-only entries that a folder has besides (packages.ts). */
  listMounted: (() => ReadonlyMap<string, Inode>) | undefined;
  /** See `NameChange`. A file of the bundle loses it with its first change. */
  target: string;
  /** The folder and the name that it got last. */
  parent: Inode = this;
  name = '';
  links = 0;
  subfolders = 0;
  openings = 0;
  readonly pages = new Pages();

  constructor(number: number, mode: number, timeUs: number, target = '') {
    this.number = number;
    this.attributes = { mode, uid: 0, gid: 0, atimeUs: timeUs, mtimeUs: timeUs, ctimeUs: timeUs, birthtimeUs: timeUs };
    this.entries = this.kind === kinds.folder ? new Map() : undefined;
    this.target = target;
  }

  get kind(): number {
    return this.attributes.mode & kindMask;
  }

  get isFromBundle(): boolean {
    return this.kind === kinds.file && this.target !== '';
  }

  get size(): number {
    return this.pages.size;
  }

  get path(): string {
    const names: string[] = [];
    for (let { name, parent } = this as Inode; name !== ''; { name, parent } = parent) names.push(name);
    return `/${names.toReversed().join('/')}`;
  }

  touch(timeUs: number): void {
    this.attributes.mtimeUs = this.attributes.ctimeUs = timeUs;
  }
}

export class Tree {
  readonly root = new Inode(1, kinds.folder | 0o755, 0);
  readonly inodes = new Map([[1, this.root]]);
  installed: ReadonlySet<string> = new Set();
  lastNumber = 1;
  usedBytes = 0;

  constructor(changes: Iterable<Change> = []) {
    this.root.links = 1;
    for (const change of changes) this.apply(change);
  }

  apply(change: Change): void {
    if (change.type === 'settle' || change.type === 'sync') return;
    if (change.type === 'install') return void (this.installed = new Set(change.paths));
    this.lastNumber = Math.max(this.lastNumber, change.inode);
    if (change.type === 'make') {
      this.inodes.set(change.inode, new Inode(change.inode, change.mode, change.timeUs, change.target));
    }
    // A file without a name can still be written, and a power failure can undo the making of one.
    const inode = this.inodes.get(change.inode);
    if (inode === undefined) return;
    if (change.type === 'set') return void Object.assign(inode.attributes, change.attributes);
    if ('folder' in change) return this.#name(inode, change);
    const { size } = inode;
    if (change.type === 'resize') inode.pages.resize(change.size);
    else inode.pages.write(change);
    this.usedBytes += inode.size - size;
    inode.target = '';
    if (change.type !== 'fill') inode.touch(change.timeUs);
  }

  #name(inode: Inode, change: Exclude<NameChange, { type: 'set' }>): void {
    const folder = this.inodes.get(change.folder)!;
    folder.touch(change.timeUs);
    inode.attributes.ctimeUs = change.timeUs;
    if (change.type === 'rename') {
      const toFolder = this.inodes.get(change.toFolder)!;
      toFolder.touch(change.timeUs);
      this.#remove(toFolder, change.toName);
      this.#add(toFolder, change.toName, inode);
    }
    if (change.type === 'make' || change.type === 'link') this.#add(folder, change.name, inode);
    else this.#remove(folder, change.name);
  }

  #add(folder: Inode, name: string, inode: Inode): void {
    folder.entries!.set(name, inode);
    if (inode.kind === kinds.folder) folder.subfolders += 1;
    inode.links += 1;
    inode.parent = folder;
    inode.name = name;
  }

  #remove(folder: Inode, name: string): void {
    const inode = folder.entries!.get(name);
    if (inode === undefined) return;
    folder.entries!.delete(name);
    if (inode.kind === kinds.folder) folder.subfolders -= 1;
    inode.links -= 1;
    this.release(inode);
  }

  /** Frees an inode that has no name and is not open. */
  release(inode: Inode): void {
    if (inode.links === 0 && inode.openings === 0 && this.inodes.delete(inode.number)) this.usedBytes -= inode.size;
  }

  /** Few changes that make this tree. */
  *summary(): Generator<Change> {
    yield { type: 'install', paths: [...this.installed] };
    const made = new Set([this.root]);
    for (const { number: folder, entries = [] } of made) {
      for (const [name, one] of entries) {
        const named = { folder, name, inode: one.number, timeUs: 0 };
        if (made.has(one)) yield { type: 'link', ...named };
        else yield { type: 'make', ...named, mode: one.attributes.mode, target: one.target };
        made.add(one);
      }
    }
    for (const { number: inode, size, pages, attributes } of made) {
      if (size > 0) yield { type: 'resize', inode, size, timeUs: 0 };
      for (const piece of pages.pieces()) yield { type: 'fill', inode, ...piece };
      yield { type: 'set', inode, attributes: { ...attributes } };
    }
  }
}
