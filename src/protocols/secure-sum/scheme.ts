/** What differs between the protocols: how masks are made, shared and removed. Keys, encryption and all guards are common. */
import type { ActContext } from '../../crypto/acts.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import type { Group } from './rules.ts';

/** A client's fresh secrets for one sum, of 32 bytes each: the seed of its own mask, and the X25519 key of its pairwise masks. */
export type Secrets = { readonly seed: Uint8Array; readonly maskSecret: Uint8Array };

/** What is public of a client that dealt shares. `digests` are in the order of `holdersOf`. */
export type Dealer = { readonly maskKey: Uint8Array; readonly seedDigest: Uint8Array; readonly digests: readonly Uint8Array[] };

export type BySeat<Item> = ReadonlyMap<number, Item>;

export interface Unmasking {
  readonly dealers: BySeat<Dealer>;
  readonly survivors: readonly number[];
  /** What clients sent as their results of `reveal`. Unchecked. */
  readonly revealed: BySeat<Uint8Array>;
  /** Names a client that revealed a wrong share, or dealt shares that do not restore its secret. */
  blame(seat: number, reason: 'wrongShare' | 'wrongDealing'): void;
}

export interface Scheme {
  shareBytes(group: Group): number;
  /** One share for each of `holdersOf(group, seat)`. */
  deal(vault: ActContext, group: Group, seat: number, secrets: Secrets): readonly Uint8Array[];
  /** A public commitment to a share, of at most 64 bytes. */
  digest?(primitives: Primitives, share: Uint8Array): Uint8Array;
  /** Masks `vector` in place. `maskKeys` are those of the other neighbours that dealt. */
  mask(primitives: Primitives, group: Group, seat: number, secrets: Secrets, maskKeys: BySeat<Uint8Array>, vector: Uint8Array): void;
  /** `held` has the client's shares by dealer, its own too, but not those that arrived damaged. May throw `ActRefused`. */
  reveal(group: Group, seat: number, held: BySeat<Uint8Array>, survivors: readonly number[]): Uint8Array;
  /** Unmasks `total` in place. False if the shares that fit do not suffice. */
  unmask(primitives: Primitives, group: Group, unmasking: Unmasking, total: Uint8Array): boolean;
}
