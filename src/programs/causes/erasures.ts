/**
 * Finds the file call that destroyed a value, by replacing, truncating or removing a file that held it. No promise or
 * message leads from a read to that call. Bytes that are overwritten in place are not noticed.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Change } from '../machine/files/changes.ts';
import type { Inode, Tree } from '../machine/files/tree.ts';
import type { Volume } from '../machine/files/volume.ts';
import type { FileCall } from './activity.ts';
import type { Follower } from './follower.ts';

/** A larger file is not searched. */
const searchedBytesMax = 16 * 1024 * 1024;

/** Marks at each node the last call that erased a value, unless the node wrote the value again afterwards. */
export class Erasures {
  readonly #follower: Follower;
  readonly #value: string;
  readonly #wholeWord: RegExp;
  readonly #watched = new WeakSet<Volume>();
  readonly #marked = new Map<NodeId, FileCall>();
  /** By node, the inode to which the value was written last. */
  readonly #latestCopies = new Map<NodeId, number>();
  #running: FileCall | undefined;

  constructor(follower: Follower, value: string) {
    this.#follower = follower;
    this.#value = value;
    this.#wholeWord = new RegExp(`(?<!\\w)${value.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&')}(?!\\w)`, 'u');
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
    if (call === undefined || node === undefined) return;

    if (change.type === 'write' && this.#isIn(change.bytes)) {
      delete this.#marked.get(node)?.erased;
      this.#latestCopies.set(node, change.inode);
    }

    const file = this.#findErasedFile(tree, change);
    if (file === undefined) return;

    // A log that is emptied after a snapshot or a checkpoint loses nothing.
    const copy = tree.inodes.get(this.#latestCopies.get(node) ?? file.number);
    if (copy !== file && copy?.links !== 0 && this.#isInFile(copy)) return;

    delete this.#marked.get(node)?.erased;
    call.erased = { value: this.#value, path: file.path };
    this.#marked.set(node, call);
  }

  /** The file from which a change is about to take the value. */
  #findErasedFile({ inodes }: Tree, change: Change): Inode | undefined {
    const file = 'inode' in change ? inodes.get(change.inode) : undefined;
    if (change.type === 'unlink' && file?.links === 1 && this.#isInFile(file)) return file;
    if (change.type === 'resize' && this.#isInFile(file, change.size)) return file;
    if (change.type !== 'rename') return undefined;

    const replaced = inodes.get(change.toFolder)?.entries?.get(change.toName);
    return this.#isInFile(replaced) && !this.#isInFile(file) ? replaced : undefined;
  }

  #isInFile(file: Inode | undefined, fromByte = 0): boolean {
    return file !== undefined && file.size <= searchedBytesMax && this.#isIn(file.pages.read(fromByte, file.size));
  }

  #isIn(bytes: Uint8Array): boolean {
    return this.#wholeWord.test(new TextDecoder().decode(bytes));
  }
}
