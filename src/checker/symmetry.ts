/**
 * The canonical form of a state under renaming of interchangeable nodes.
 *
 * Of all renamings that the model's symmetry allows, the one whose words are smallest wins. Where the
 * model says what a node looks like without names (`look`), only renamings that put the nodes of each
 * group into the order of their looks compete: every state of an orbit has such a renaming, and they
 * lead to the same forms, so the smallest among them is as canonical. This is the full canonical form;
 * Stateright 0.31 sorts nodes by one field and leaves others where they are, which keeps more states.
 */
import { assert, present } from '../kernel/assert.ts';
import type { Model, Renaming, Symmetry } from './model.ts';
import { writeState } from './state-words.ts';
import { compareWords, WordWriter } from './words.ts';

/** A place that a node gets: one number of a group, and which nodes may come there. */
interface Place {
  readonly number: number;
  readonly group: readonly number[];
}

/** Finds canonical words. Use one instance per exploration, because it reuses its buffers. */
export class CanonicalWords<State> {
  readonly #model: Model<State, unknown>;
  readonly #symmetry: Symmetry<State>;
  readonly #renamings: Renamings;
  readonly #places: readonly Place[];
  readonly #newNumberOf: number[];
  readonly #placed: Uint8Array;
  /** What each node looks like in the present state. */
  readonly #looks: Float64Array;
  /** The look that a node must have to come to a place, by place. */
  readonly #lookAt: Float64Array;
  /** A node with that look, by place. */
  readonly #nodeAt: Int32Array;
  #best = new WordWriter();
  #tried = new WordWriter();
  #found = false;

  constructor(model: Model<State, unknown>) {
    this.#model = model;
    this.#symmetry = present(model.symmetry, 'the symmetry of a model that is explored with symmetry');
    this.#renamings = new Renamings(this.#symmetry.nodes);
    this.#places = this.#symmetry.groups.flatMap((group) => group.map((number) => ({ number, group })));
    this.#newNumberOf = Array.from({ length: this.#symmetry.nodes }, (_, node) => node);
    this.#placed = new Uint8Array(this.#symmetry.nodes);
    this.#looks = new Float64Array(this.#symmetry.nodes);
    this.#lookAt = new Float64Array(this.#places.length);
    this.#nodeAt = new Int32Array(this.#places.length);
    const members = this.#places.map((place) => place.number);
    assert(new Set(members).size === members.length, 'a node must be in at most one group of a symmetry');
    assert(
      members.every((node) => node >= 0 && node < this.#symmetry.nodes),
      'groups of a symmetry must contain only its nodes',
    );
  }

  /** The words of the canonical form of `state`; valid until the next call. */
  of(state: State): WordWriter {
    this.#found = false;
    if (this.#look(state)) {
      const places = this.#places;
      for (let at = 0; at < places.length; at += 1) this.#newNumberOf[this.#nodeAt[at]!] = places[at]!.number;
      this.#try(state);
    } else {
      this.#place(state, 0);
    }
    return this.#best;
  }

  /** Sorts the looks of each group. Returns whether they all differ, so that they allow only one renaming. */
  #look(state: State): boolean {
    const symmetry = this.#symmetry;
    if (symmetry.look === undefined) return false;
    const lookAt = this.#lookAt;
    const nodeAt = this.#nodeAt;
    let allDiffer = true;
    let place = 0;
    for (const group of symmetry.groups) {
      // Groups are small, so insertion sort is enough.
      for (let sorted = 0; sorted < group.length; sorted += 1) {
        const node = group[sorted]!;
        this.#looks[node] = symmetry.look(state, node);
        const value = this.#looks[node];
        let at = place + sorted;
        for (; at > place && lookAt[at - 1]! > value; at -= 1) {
          lookAt[at] = lookAt[at - 1]!;
          nodeAt[at] = nodeAt[at - 1]!;
        }
        if (at > place && lookAt[at - 1] === value) allDiffer = false;
        lookAt[at] = value;
        nodeAt[at] = node;
      }
      place += group.length;
    }
    return allDiffer;
  }

  /** Fills the places from `from` on in every way that the looks allow. Returns whether to go on trying. */
  #place(state: State, from: number): boolean {
    const place = this.#places[from];
    if (place === undefined) return this.#try(state);
    for (const node of place.group) {
      if (this.#placed[node] === 1 || this.#looks[node] !== this.#lookAt[from]) continue;
      this.#placed[node] = 1;
      this.#newNumberOf[node] = place.number;
      const goOn = this.#place(state, from + 1);
      this.#placed[node] = 0;
      if (!goOn) return false;
    }
    return true;
  }

  #try(state: State): boolean {
    const renaming = this.#renamings.of(this.#newNumberOf);
    this.#tried.clear();
    if (this.#symmetry.fingerprintRenamed === undefined) {
      writeState(this.#model, this.#symmetry.renamed(state, renaming), this.#tried);
    } else {
      this.#symmetry.fingerprintRenamed(state, renaming, this.#tried);
    }
    if (!this.#found || compareWords(this.#tried, this.#best) < 0) {
      const beaten = this.#best;
      this.#best = this.#tried;
      this.#tried = beaten;
      this.#found = true;
    }
    return this.#symmetry.lookIsAll !== true;
  }
}

/** Renamings by their rank among all permutations, each made once. */
export class Renamings {
  readonly #nodes: number;
  readonly #byRank = new Map<number, Renaming>();

  constructor(nodes: number) {
    // 18! is the last factorial below 2^53, and far more than can be enumerated.
    assert(nodes <= 18, `a symmetry of ${nodes} nodes has more renamings than can be numbered`);
    this.#nodes = nodes;
  }

  /** The renaming with these new numbers; the list is copied when it was not seen before. */
  of(newNumberOf: readonly number[]): Renaming {
    const index = this.#rank(newNumberOf);
    let renaming = this.#byRank.get(index);
    if (renaming === undefined) {
      renaming = { index, newNumberOf: newNumberOf.slice() };
      this.#byRank.set(index, renaming);
    }
    return renaming;
  }

  /** Place of a permutation in lexicographic order, by its Lehmer code; the identity has 0. */
  #rank(numbers: readonly number[]): number {
    let rank = 0;
    for (let at = 0; at < this.#nodes; at += 1) {
      let smallerLater = 0;
      for (let later = at + 1; later < this.#nodes; later += 1) {
        if (numbers[later]! < numbers[at]!) smallerLater += 1;
      }
      rank = rank * (this.#nodes - at) + smallerLater;
    }
    return rank;
  }
}
