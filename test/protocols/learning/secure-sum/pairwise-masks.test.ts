/** Double masking among four clients, of which the second drops out after it has dealt its shares. */
import { expect, it } from 'vitest';
import { standInPrimitives as primitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { pairwiseMasks } from '../../../../src/protocols/learning/secure-sum/pairwise-masks.ts';

const seats = [0, 1, 2, 3];
const survivors = [0, 2, 3];
const group = { members: seats, reach: null, sharesNeeded: 3 };
const bytesOf = (salt: number, count = 32) => primitives.keystream(new Uint8Array(32).fill(salt), count);
const secrets = seats.map((seat) => ({ seed: bytesOf(seat), maskSecret: bytesOf(10 + seat) }));
const dealers = new Map(
  secrets.map(({ seed, maskSecret }, seat) => [
    seat,
    { seedDigest: primitives.hash('SHA256', seed), maskKey: primitives.publicKey(maskSecret) },
  ]),
);
let draws = 20;
const shares = seats.map((seat) =>
  pairwiseMasks.deal({ random: (count) => bytesOf((draws += 1), count) }, group, seat, secrets[seat]),
);
const reveal = (holder: number) =>
  pairwiseMasks.reveal(group, new Map(seats.map((dealer) => [dealer, shares[dealer][holder]])), survivors);

function maskOf(seat: number, neighbours = [...dealers].filter(([other]) => other !== seat)) {
  const vector = BigUint64Array.of(BigInt(10 ** seat));
  expect(pairwiseMasks.mask(primitives, group, seat, secrets[seat], new Map(neighbours), vector)).toBe(true);
  return vector[0];
}

function unmask(change = (bytes) => bytes) {
  const total = BigUint64Array.of(survivors.reduce((sum, seat) => sum + maskOf(seat), 0n));
  const revealed = new Map(survivors.map((holder) => [holder, holder === 2 ? change(reveal(holder)) : reveal(holder)]));
  return pairwiseMasks.unmask(primitives, group, { dealers, survivors, revealed }, total) && total[0];
}

it("the revealed shares give the survivors' sum, and nothing if one is missing or wrong", () => {
  expect(unmask()).toBe(1_101n);
  expect(unmask((bytes) => bytes.subarray(1))).toBe(false);
  for (const place of [5, 32 + 5]) expect(unmask((bytes) => bytes.with(place, bytes[place] ^ 1))).toBe(false);
});

it("a holder reveals a survivor's seed or a dropout's key, and never both", () => {
  const halves = seats.map((dealer) => shares[dealer][0].subarray(dealer === 1 ? 32 : 0).subarray(0, 32));
  expect(Buffer.from(reveal(0))).toEqual(Buffer.concat(halves));
});

it('a client has a mask of its own, and a copied key on its other side does not cancel the mask of a pair', () => {
  expect(maskOf(1, [])).not.toBe(10n);
  expect(
    maskOf(1, [
      [0, dealers.get(0)],
      [2, dealers.get(0)],
    ]),
  ).not.toBe(maskOf(1, []));
});
