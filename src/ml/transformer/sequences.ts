/**
 * The key-value caches of one thread. Losing one costs time and changes no result.
 *
 * A sequence holds the caches of one request in the blocks of one span, and the rows that came out. It is found under a
 * key for each step that it has taken, so simulated nodes that compute the same tokens one after another share it, and
 * only the first does the work.
 */
import { pageTokens, type KeyValueCache } from './key-value-cache.ts';
import type { LoadedLayer } from './loaded-layers.ts';

export class Sequence {
  readonly layers: readonly LoadedLayer[];
  /** One for each block. */
  readonly caches: readonly KeyValueCache[];
  /** The output of the last layer before the head, for each token. */
  readonly rows: Float32Array[] = [];
  /** The keys under which it is found, with the number of tokens that each stands for, in ascending order. */
  readonly keys: { readonly key: string; readonly tokens: number }[] = [];
  readonly bytesPerToken: number;

  constructor(layers: readonly LoadedLayer[], caches: readonly KeyValueCache[], bytesPerToken: number) {
    this.layers = layers;
    this.caches = caches;
    this.bytesPerToken = bytesPerToken;
  }
}

export interface SequenceLimits {
  readonly cacheBytesMax: number;
  readonly sequencesMax: number;
  /** A block never returns pages to the system, so a bound on the sum over all blocks is not enough. */
  readonly pagesPerBlockMax: number;
}

const pagesOf = (tokens: number): number => Math.ceil(tokens / pageTokens);

export class Sequences {
  limits: SequenceLimits;
  /** The least recently used one is first. */
  readonly #all = new Set<Sequence>();
  readonly #byKey = new Map<string, Sequence>();
  #bytes = 0;

  constructor(limits: SequenceLimits) {
    this.limits = limits;
  }

  get bytes(): number {
    return this.#bytes;
  }

  find(key: string): Sequence | undefined {
    const sequence = this.#byKey.get(key);
    if (sequence !== undefined && this.#all.delete(sequence)) this.#all.add(sequence);
    return sequence;
  }

  add(sequence: Sequence): Sequence {
    this.#all.add(sequence);
    return sequence;
  }

  /** Records a step that the caches have taken. */
  extend(sequence: Sequence, rows: readonly Float32Array[], key: string): void {
    for (const row of rows) sequence.rows.push(row);
    sequence.keys.push({ key, tokens: sequence.rows.length });
    this.#byKey.set(key, sequence);
    this.#bytes += rows.length * sequence.bytesPerToken;
  }

  truncate(sequence: Sequence, tokens: number): void {
    this.#shorten(sequence, tokens);
    for (const cache of sequence.caches) cache.truncate(tokens);
  }

  #shorten(sequence: Sequence, tokens: number): void {
    const { keys, rows, bytesPerToken } = sequence;
    while (keys.length > 0 && keys.at(-1)!.tokens > tokens) {
      const { key } = keys.pop()!;
      if (this.#byKey.get(key) === sequence) this.#byKey.delete(key);
    }
    this.#bytes -= (rows.length - tokens) * bytesPerToken;
    rows.length = tokens;
  }

  drop(sequence: Sequence): void {
    if (!this.#all.delete(sequence)) return;
    this.#shorten(sequence, 0);
    for (const cache of sequence.caches) cache.release();
  }

  dropThoseOf(layer: LoadedLayer): void {
    for (const sequence of this.#all) if (sequence.layers.includes(layer)) this.drop(sequence);
  }

  /**
   * Drops the least recently used other sequences until these, which are of one span, can grow to the given numbers of
   * tokens.
   */
  makeRoom(growing: ReadonlyMap<Sequence, number>): void {
    const { cacheBytesMax, sequencesMax } = this.limits;
    const comingBytes = [...growing].reduce(
      (sum, [{ rows, bytesPerToken }, tokens]) => sum + (tokens - rows.length) * bytesPerToken,
      0,
    );
    for (const sequence of this.#all) {
      if (this.#bytes + comingBytes <= cacheBytesMax && this.#all.size <= sequencesMax) break;
      if (!growing.has(sequence)) this.drop(sequence);
    }
    if (this.limits.pagesPerBlockMax === Infinity) return;
    const needsPages = [...growing].find(([{ rows }, tokens]) => pagesOf(tokens) > pagesOf(rows.length));
    for (const layer of needsPages?.[0].layers ?? []) this.#freePages(layer, growing);
  }

  #freePages(layer: LoadedLayer, growing: ReadonlyMap<Sequence, number>): void {
    const users = [...this.#all].filter(({ layers }) => layers.includes(layer));
    let pages = users.reduce((sum, user) => sum + pagesOf(growing.get(user) ?? user.rows.length), 0);
    for (const user of users) {
      if (pages <= this.limits.pagesPerBlockMax) return;
      if (growing.has(user)) continue;
      pages -= pagesOf(user.rows.length);
      this.drop(user);
    }
  }
}
