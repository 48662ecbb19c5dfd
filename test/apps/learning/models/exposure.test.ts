/** What the model `secure-sum` lets the server compute from the answers of honest clients and the shares of colluders. */
import { expect, it } from 'vitest';
import type { Clients, Given, Setting } from '../../../../src/apps/learning/models/secure-sum/clients.ts';
import { exposureOf, type Exposure } from '../../../../src/apps/learning/models/secure-sum/exposure.ts';

const size = 5;
const everyone = (1 << size) - 1;
const upTo = (last: number): number[] => Array.from({ length: last + 1 }, (_, number) => number);

interface Sum {
  readonly protocol: string;
  readonly colluders: number;
  readonly threshold: number;
  /** On a ring, how many neighbours on each side hold shares. */
  readonly reach?: number;
}

/** All five clients have dealt and masked. `answersAt` gives the answers of the honest client at a seat. */
function expose({ protocol, colluders, threshold, reach }: Sum, answersAt: (seat: number) => Given[]): Exposure {
  const honest = size - colluders;
  const clients: Record<'group' | 'client' | 'answersOf', unknown> = {
    group: { members: upTo(size - 1), threshold, sharesNeeded: threshold, reach: reach ?? null },
    client: (seat: number) => ({ seat, dealt: {}, dealers: everyone, isMasked: true }),
    answersOf: ({ seat }: { seat: number }) => answersAt(seat),
  };
  const setting = { options: { protocol }, clients: size, honest } as Setting;
  return exposureOf(clients as Clients, setting, upTo(honest - 1));
}

/** Every number of colluders, threshold, and number of honest clients that answer. */
const cases = upTo(2).flatMap((colluders) =>
  [2, 3, 4, 5].flatMap((threshold) =>
    upTo(size - colluders).map((answering) => ({
      colluders,
      threshold,
      answering,
      honestSeats: everyone >> colluders,
      isEnough: answering + colluders >= threshold,
    })),
  ),
);

it('a secret is restored exactly if honest clients and colluders together give enough shares of it', () => {
  for (const { answering, honestSeats, isEnough, ...sum } of cases) {
    for (const [scarce, plenty] of [
      ['seeds', 'keys'],
      ['keys', 'seeds'],
    ] as const) {
      const { bothSecrets } = expose({ ...sum, protocol: 'secagg' }, (seat) => [
        { list: everyone, [plenty]: everyone, [scarce]: seat < answering ? everyone : 0 } as Given,
      ]);
      expect(bothSecrets, JSON.stringify({ ...sum, answering, scarce })).toBe(isEnough ? honestSeats : 0);
    }
  }
});

it.each(['secagg', 'lightsecagg'])('under %s, the shares of colluders count towards unmasking a sum', (protocol) => {
  for (const { answering, honestSeats, isEnough, ...sum } of cases.filter((one) => one.answering > 0)) {
    // With as many colluders as the threshold, SecAgg gives away the pairwise keys too, and so each single update.
    const areKeysKnown = protocol === 'secagg' && sum.colluders >= sum.threshold;
    const unmasked = areKeysKnown ? upTo(size - sum.colluders - 1).map((seat) => 1 << seat) : [honestSeats];
    const answer = { list: everyone, seeds: everyone, keys: 0 };
    const { sums } = expose({ ...sum, protocol }, (seat) => (seat < answering ? [answer] : []));
    expect(sums, JSON.stringify({ ...sum, answering })).toEqual(isEnough ? unmasked : []);
  }
});

it('enough colluders restore both secrets although no honest client answers', () => {
  expect(expose({ protocol: 'secagg', colluders: 2, threshold: 2 }, () => []).bothSecrets).toBe(0b111);
  expect(expose({ protocol: 'secagg', colluders: 2, threshold: 3 }, () => []).bothSecrets).toBe(0);
});

it('on a ring, a colluder has shares of its neighbours only', () => {
  // Each honest client reveals one share of its own secrets. The colluder at seat 4 sits between the seats 3 and 0.
  const ownShares = (seat: number): Given[] => [{ list: everyone, seeds: 1 << seat, keys: 1 << seat }];
  expect(expose({ protocol: 'secagg+', colluders: 1, threshold: 2, reach: 1 }, ownShares).bothSecrets).toBe(0b1001);
});
