/**
 * Finds the file call that destroyed a value, by replacing, truncating or removing a file that held it. No promise or
 * message leads from a read to that call. Bytes that are overwritten in place are not noticed.
 */
import { posix } from 'node:path';
import type { NodeId } from '../../kernel/ids.ts';
import type { Change } from '../machine/files/changes.ts';
import type { Inode, Tree } from '../machine/files/tree.ts';
import type { Volume } from '../machine/files/volume.ts';
import type { FileCall } from './activity.ts';
import type { Follower } from './follower.ts';

const searchedBytesMax = 16 * 1024 * 1024;

/** An inode with a target has its contents elsewhere: it is a symbolic link, or an unchanged file of the bundle. */
const isSearchable = ({ size, target }: Inode): boolean => size <= searchedBytesMax && target === '';

interface ErasedFile {
  readonly file: Inode;
  readonly paths: readonly string[];
}

/** The path of each hard link to a file. `Inode.path` is only that of the latest, which may have been removed. */
function listPaths(inodes: Tree['inodes'], file: Inode): string[] {
  if (file.links === 1 && file.parent.entries?.get(file.name) === file) return [file.path];

  const paths: string[] = [];
  for (const folder of inodes.values()) {
    for (const [name, entry] of folder.entries ?? []) {
      if (entry === file) paths.push(posix.join(folder.path, name));
    }
  }
  return paths;
}

/** Marks at each node the calls that erased a value, unless the node wrote the value again afterwards. */
export class Erasures {
  readonly #follower: Follower;
  readonly #value: string;
  readonly #wholeWord: RegExp;
  readonly #watched = new WeakSet<Volume>();
  readonly #marked = new Map<NodeId, readonly FileCall[]>();
  /** By node, the inode to which the value was written last. */
  readonly #latestCopies = new Map<NodeId, number>();
  #running: FileCall | undefined;

  constructor(follower: Follower, value: string) {
    this.#follower = follower;
    this.#value = value;
    this.#wholeWord = new RegExp(`(?<![\\w-])${value.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&')}(?![\\w-])`, 'u');
  }

  /** Does the work of a call, and attributes the changes of watched volumes to it. */
  run<Result>(call: FileCall | undefined, work: () => Result): Result {
    this.#running = call;
    try {
      return work();
    } finally {
      this.#running = undefined;
    }
  }

  watch(volume: Volume): void {
    if (this.#watched.has(volume)) return;
    this.#watched.add(volume);
    volume.watchers.add((change) => this.#noteChange(volume.tree, change));
  }

  #noteChange(tree: Tree, change: Change): void {
    const call = this.#running;
    const node = this.#follower.current?.node;
    if (node === undefined) return;

    if (change.type === 'write' && this.#writesValue(tree, change)) {
      for (const marked of this.#marked.get(node) ?? []) delete marked.erased;
      this.#marked.set(node, []);
      this.#latestCopies.set(node, change.inode);
    }

    if (call === undefined) return;
    const erased = this.#findErasedFile(tree, change);
    if (erased === undefined) return;

    // A log that is emptied after a snapshot or a checkpoint loses nothing.
    const copy = tree.inodes.get(this.#latestCopies.get(node) ?? erased.file.number);
    if (copy !== undefined && copy !== erased.file && copy.links > 0 && !this.#lacks(copy)) return;

    call.erased = { value: this.#value, paths: erased.paths };
    this.#marked.set(node, [...(this.#marked.get(node) ?? []), call]);
  }

  /** The value may begin in the write before this one. */
  #writesValue({ inodes }: Tree, { inode, offset, bytes }: Change & { type: 'write' }): boolean {
    const overlapBytes = Math.min(offset, Buffer.byteLength(this.#value) - 1);
    const before = inodes.get(inode)?.pages.read(offset - overlapBytes, overlapBytes) ?? new Uint8Array();
    return this.#isIn(bytes) || this.#isIn(Buffer.concat([before, bytes]));
  }

  /** The file from which a change is about to take the value. */
  #findErasedFile({ inodes }: Tree, change: Change): ErasedFile | undefined {
    const file = 'inode' in change ? inodes.get(change.inode) : undefined;
    if (file === undefined) return undefined;

    if (change.type === 'unlink') return this.#findSoleHolder(inodes.get(change.folder), change.name);
    if (change.type === 'rename' && this.#lacks(file)) {
      return this.#findSoleHolder(inodes.get(change.toFolder), change.toName);
    }
    if (change.type !== 'resize' || change.size >= file.size || file.links === 0) return undefined;
    return this.#holds(file) && this.#lacks(file, change.size) ? { file, paths: listPaths(inodes, file) } : undefined;
  }

  /** The file of this name, if it holds the value and has no other name. */
  #findSoleHolder(folder: Inode | undefined, name: string): ErasedFile | undefined {
    const file = folder?.entries?.get(name);
    return file?.links === 1 && this.#holds(file) ? { file, paths: [posix.join(folder!.path, name)] } : undefined;
  }

  #holds(file: Inode): boolean {
    return isSearchable(file) && !this.#lacks(file);
  }

  /** A file that cannot be searched neither holds nor lacks the value. */
  #lacks(file: Inode, firstBytes = file.size): boolean {
    return isSearchable(file) && !this.#isIn(file.pages.read(0, firstBytes));
  }

  #isIn(bytes: Uint8Array): boolean {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    return buffer.includes(this.#value) && this.#wholeWord.test(buffer.toString());
  }
}
