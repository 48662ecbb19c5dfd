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

/** The pages of a file from the bundle are empty until the program changes it. */
const isSearchable = ({ size, target }: Inode): boolean => size <= searchedBytesMax && target === '';

interface ErasedFile {
  readonly file: Inode;
  readonly path: string;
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
    const [call, node] = [this.#running, this.#follower.current?.node];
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

    call.erased = { value: this.#value, path: erased.path };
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
    if (change.type !== 'resize' || change.size >= file.size) return undefined;
    return this.#holds(file) && this.#lacks(file, change.size) ? { file, path: file.path } : undefined;
  }

  /** The file of this name, if it holds the value and has no other name. */
  #findSoleHolder(folder: Inode | undefined, name: string): ErasedFile | undefined {
    const file = folder?.entries?.get(name);
    return file?.links === 1 && this.#holds(file) ? { file, path: posix.join(folder!.path, name) } : undefined;
  }

  #holds(file: Inode): boolean {
    return isSearchable(file) && !this.#lacks(file);
  }

  /** A file that cannot be searched neither holds nor lacks the value. */
  #lacks(file: Inode, firstBytes = file.size): boolean {
    return isSearchable(file) && !this.#isIn(file.pages.read(0, firstBytes));
  }

  #isIn(bytes: Uint8Array): boolean {
    return this.#wholeWord.test(new TextDecoder().decode(bytes));
  }
}
