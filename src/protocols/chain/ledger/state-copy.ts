/**
 * Puts the state of one block together from parts of successive blocks. A validator shows only its newest state, but a
 * subtree with the same hash has the same entries in every block. So only the parts that have changed are read again.
 */
import type { Digest } from '../simplex/votes.ts';
import type { ProvedPart, StateTreePart, Subtree } from './state-tree.ts';

/** Add parts until `assemble(root).missing` is empty. `entries` is then exactly the state with that root. */
export class StateCopy {
  readonly #subtrees = new Map<Digest, Subtree>();
  readonly #paths = new Set<string>();
  /** The paths of the parts that were read more than once. They are the likeliest to change again. */
  readonly #busyPaths = new Set<string>();

  /** How many different places of the tree were read. */
  get places(): number {
    return this.#paths.size;
  }

  add({ path, subtrees }: ProvedPart): void {
    (this.#paths.has(path) ? this.#busyPaths : this.#paths).add(path);
    for (const [hash, subtree] of subtrees) {
      // The halves of a subtree must not replace its entries, because one half may be unknown.
      if ('entries' in subtree || !this.#subtrees.has(hash)) this.#subtrees.set(hash, subtree);
    }
  }

  /** The known entries under `root`, and the starts of the parts to read next. */
  assemble(root: Digest): { readonly entries: StateTreePart['entries']; readonly missing: readonly string[] } {
    const known: StateTreePart['entries'][] = [];
    const missing: string[] = [];
    const visit = (hash: Digest, path: string): void => {
      const subtree = this.#subtrees.get(hash);
      if (subtree === undefined) missing.push(...this.#startsBelow(path));
      else if ('entries' in subtree) known.push(subtree.entries);
      else subtree.halves.forEach((half, bit) => visit(half, `${path}${bit}`));
    };
    visit(root, '');
    return { entries: known.flat(), missing };
  }

  /** Asking for the busy parts directly saves a descent, during which the next block could arrive. */
  #startsBelow(path: string): readonly string[] {
    const busy = [...this.#busyPaths].filter((one) => one.startsWith(path));
    return busy.length > 0 ? busy : [path];
  }
}
