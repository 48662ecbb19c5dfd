/**
 * Double masking (K. Bonawitz et al., "Practical Secure Aggregation for Privacy-Preserving Machine Learning", CCS 2017,
 * figure 4), on the complete graph or on that of SecAgg+ (J. Bell et al., CCS 2020).
 *
 * A client adds a mask of its own, and one for each neighbour, which that neighbour subtracts. Holders reveal their
 * share of the seed of a survivor's own mask, and of the pairwise key of a client that dropped out. Both secrets of one
 * client would unmask its vector.
 */
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { joinShares, splitSecret } from '../../../crypto/shamir.ts';
import { encode } from '../../../kernel/codec.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { shareHoldersOf, type SumGroup } from './rules.ts';
import type { Scheme, Unmasking } from './scheme.ts';
import { applyMask } from './words.ts';

const none = new Uint8Array(0);

type Pair = {
  readonly seat: number;
  readonly secret: Uint8Array;
  readonly other: number;
  readonly otherKey: Uint8Array;
};

/**
 * The client with the lower seat adds the mask of a pair. False for a key of low order. The seats enter the seed:
 * otherwise a colluder could advertise the key of an honest client as its own, and the two masks would cancel in the
 * vector of a client seated between them.
 */
function addPairMask(primitives: Primitives, { seat, secret, other, otherKey }: Pair, vector: BigUint64Array): boolean {
  const shared = primitives.agree(secret, otherKey);
  if (shared === undefined) return false;
  const label = encode(['secure-sum/pairwise mask', Math.min(seat, other), Math.max(seat, other)]);
  const [seed] = primitives.deriveKeys('SHA256', none, shared, label, 1);
  applyMask(primitives, seed!, seat < other ? 'add' : 'subtract', vector);
  return true;
}

/** The revealed shares of each dealer, by their index. An answer of the wrong length counts as none. */
function sharesByDealer(
  group: SumGroup,
  { dealers, revealed }: Unmasking,
): ReadonlyMap<number, Map<number, Uint8Array>> {
  const shares = new Map([...dealers.keys()].map((dealer) => [dealer, new Map<number, Uint8Array>()]));
  for (const [holder, bytes] of revealed) {
    // Neighbourhood is mutual, so the holders of this seat's shares are also the dealers whose shares it holds.
    const held = shareHoldersOf(group, holder)
      .filter((dealer) => dealers.has(dealer))
      .sort((a, b) => a - b);
    if (bytes.length !== held.length * keyBytes) continue;
    for (const [place, dealer] of held.entries()) {
      const known = shares.get(dealer)!;
      const share = bytes.subarray(place * keyBytes, (place + 1) * keyBytes);
      if (known.size < group.sharesNeeded) known.set(shareHoldersOf(group, dealer).indexOf(holder), share);
    }
  }
  return shares;
}

export const pairwiseMasks: Scheme = {
  shareBytes: () => 2 * keyBytes,

  deal: ({ random }, group, seat, { seed, maskSecret }) =>
    splitSecret(concatBytes(seed, maskSecret), shareHoldersOf(group, seat).length, group.sharesNeeded, random),

  mask(primitives, _group, seat, { seed, maskSecret }, neighbours, vector) {
    applyMask(primitives, seed, 'add', vector);
    return [...neighbours].every(([other, { maskKey }]) =>
      addPairMask(primitives, { seat, secret: maskSecret, other, otherKey: maskKey }, vector),
    );
  },

  reveal: (_group, held, survivors) =>
    concatBytes(
      ...Array.from(held, ([dealer, share]) =>
        survivors.includes(dealer) ? share.slice(0, keyBytes) : share.slice(keyBytes),
      ),
    ),

  unmask(primitives, group, unmasking, total) {
    const { dealers, survivors } = unmasking;
    for (const [dealer, shares] of sharesByDealer(group, unmasking)) {
      if (shares.size < group.sharesNeeded) return false;
      const secret = joinShares(shares);
      const { seedDigest, maskKey } = dealers.get(dealer)!;
      if (survivors.includes(dealer)) {
        if (!equalBytes(primitives.hash('SHA256', secret), seedDigest)) return false;
        applyMask(primitives, secret, 'subtract', total);
        continue;
      }
      if (!equalBytes(primitives.publicKey(secret), maskKey)) return false;
      // The masks that this client would have added cancel those of its neighbours.
      for (const other of shareHoldersOf(group, dealer).filter((seat) => survivors.includes(seat))) {
        if (!addPairMask(primitives, { seat: dealer, secret, other, otherKey: dealers.get(other)!.maskKey }, total)) {
          return false;
        }
      }
    }
    return true;
  },
};
