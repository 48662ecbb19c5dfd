/**
 * What differs between the protocols of a secure sum: how masks are made, shared and removed. Keys, encryption and all
 * guards are common. A *dealer* is a client that splits its secrets into shares, a *holder* keeps one such share, and a
 * *survivor* is a client whose masked vector is in the sum. rules.ts defines seats.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import type { SumGroup } from './rules.ts';

/**
 * A client's fresh secrets for one sum, of 32 bytes each: the seed of its own mask, and the X25519 key of its pairwise
 * masks.
 */
export type Secrets = { readonly seed: Uint8Array; readonly maskSecret: Uint8Array };

/** What a client publishes of its secrets. */
export type Commitment = { readonly seedDigest: Uint8Array; readonly maskKey: Uint8Array };

export type BySeat<Item> = ReadonlyMap<number, Item>;

export interface Unmasking {
  /** The commitments of the clients that dealt shares. */
  readonly dealers: BySeat<Commitment>;
  readonly survivors: readonly number[];
  /** What survivors sent as their results of `reveal`. Unchecked. */
  readonly revealed: BySeat<Uint8Array>;
}

export interface Scheme {
  shareBytes(group: SumGroup): number;
  /** One share for each of `shareHoldersOf(group, seat)`. */
  deal(
    vault: Pick<ActContext, 'primitives' | 'random'>,
    group: SumGroup,
    seat: number,
    secrets: Secrets,
  ): readonly Uint8Array[];
  /** Masks `vector` in place. `neighbours` are the other holders that dealt. False if the key of one is invalid. */
  mask(
    primitives: Primitives,
    group: SumGroup,
    seat: number,
    secrets: Secrets,
    neighbours: BySeat<Commitment>,
    vector: BigUint64Array,
  ): boolean;
  /** `held` has the client's shares by dealer, in the order of seats, its own too. */
  reveal(group: SumGroup, held: BySeat<Uint8Array>, survivors: readonly number[]): Uint8Array;
  /** Unmasks `total` in place. False if the shares are too few or do not fit. */
  unmask(primitives: Primitives, group: SumGroup, unmasking: Unmasking, total: BigUint64Array): boolean;
}
