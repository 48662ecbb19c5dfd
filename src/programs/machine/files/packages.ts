/** The packages of an image, as read-only files below its node_modules folders. No disk or trace holds them. */
import { posix } from 'node:path';
import type { PackageFiles } from '../../program.ts';
import type { Change } from './changes.ts';
import { fail } from './paths.ts';
import { Inode, kinds, type Tree } from './tree.ts';

/** The inodes of a disk have lower numbers. */
export const firstPackageInode = 2 ** 30;

/** Whether a change would alter a file or folder of a package. */
export function changesPackage(change: Change): boolean {
  const { inode = 0, folder = 0, toFolder = 0 } = change as { inode?: number; folder?: number; toFolder?: number };
  return change.type !== 'sync' && Math.max(inode, folder, toFolder) >= firstPackageInode;
}

/** For each folder, the numbers of its entries by their names. */
type Listings = ReadonlyMap<string, ReadonlyMap<string, number>>;

const listingsByFiles = new WeakMap<PackageFiles, Listings>();

function listFolders(files: PackageFiles): Listings {
  const listings = new Map<string, Map<string, number>>();
  let number = firstPackageInode;
  for (const file of Object.keys(files)) {
    for (let path = file; path.includes('/node_modules/'); path = posix.dirname(path)) {
      const folder = posix.dirname(path);
      const name = posix.basename(path);
      const listing = listings.get(folder) ?? new Map<string, number>();
      if (listing.has(name)) break;
      listings.set(folder, listing.set(name, number++));
    }
  }
  return listings;
}

/** The packages on one machine. The inodes of a folder are made when it is first searched. */
export class Packages {
  readonly #files: PackageFiles;
  readonly #listings: Listings;
  readonly #reportLeftOut: (path: string) => void;

  /** `reportLeftOut` is called when a file is read whose contents the image lacks. */
  constructor(files: PackageFiles, reportLeftOut: (path: string) => void) {
    if (!listingsByFiles.has(files)) listingsByFiles.set(files, listFolders(files));
    this.#files = files;
    this.#listings = listingsByFiles.get(files)!;
    this.#reportLeftOut = reportLeftOut;
  }

  /** Shows the packages in the node_modules folders of a tree. */
  mount(tree: Tree): void {
    for (const inode of tree.inodes.values()) {
      if (inode.name === 'node_modules') this.#mountAt(inode, inode.path);
    }
  }

  #mountAt(folder: Inode, path: string): void {
    const listing = this.#listings.get(path);
    if (listing === undefined) return;

    let entries: Map<string, Inode> | undefined;
    const makeEntry = ([name, number]: [string, number]): [string, Inode] => {
      const inode = this.#makeInode(`${path}/${name}`, number);
      return [name, Object.assign(inode, { parent: folder, name, links: 1 })];
    };
    folder.listMounted = () => (entries ??= new Map(Array.from(listing, makeEntry)));
  }

  #makeInode(path: string, number: number): Inode {
    const file = this.#files[path];
    if (file?.link !== undefined) return new Inode(number, kinds.link | 0o777, 0, file.link);
    if (file !== undefined) return new Inode(number, kinds.file | 0o444, 0, path);

    const folder = new Inode(number, kinds.folder | 0o555, 0);
    this.#mountAt(folder, path);
    return folder;
  }

  /** Fails for a file whose contents the image lacks. */
  checkReadable(path: string): void {
    if (this.#files[path] !== null) return;
    this.#reportLeftOut(path);
    fail('EIO');
  }

  /** The contents of a file; undefined if no package has them. */
  read(path: string): Uint8Array | undefined {
    const { text, base64 } = this.#files[path] ?? {};
    if (text !== undefined) return Buffer.from(text);
    return base64 === undefined ? undefined : Buffer.from(base64, 'base64');
  }
}
