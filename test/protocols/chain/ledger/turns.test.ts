/** The shares of turns against their formula in floating point, and leaders against the shares. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ledgerSection } from '../../../../src/protocols/chain/ledger/options.ts';
import { turnsOf } from '../../../../src/protocols/chain/ledger/turns.ts';
import { epochMax, leaderOf, powerMax, viewMax } from '../../../../src/protocols/chain/simplex/votes.ts';
import { configOf, sectionOf, stake, TestChain, v0, v3 } from './test-chain.ts';

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const membersOf = (powers: readonly number[]) =>
  powers.map((power, at) => ({ account: `${at}`, node: v0, key: '', power }));

test('shares follow the formula, and none exceeds its cap', async () => {
  const validators = fc.array(fc.tuple(fc.integer({ min: 1, max: powerMax }), fc.nat()), { minLength: 1 });
  const rules = fc.record({ workBps: fc.nat(100_000), capBps: fc.integer({ min: 10_000, max: 100_000 }) });
  await fc.assert(
    fc.property(validators, fc.nat(), rules, (rows, uncredited, { workBps, capBps }) => {
      const [powers, works] = [rows.map(([power]) => power), rows.map(([, work]) => work)];
      const all = sum(works) + uncredited;
      const stakes = powers.map((power) => power / sum(powers));
      const weights = stakes.map((s, at) => Math.min(10_000 * s + (workBps * works[at]!) / (all || 1), capBps * s));
      const turns = turnsOf(
        membersOf(powers),
        { all, credited: Object.fromEntries(works.entries()) },
        { workBps, capBps },
      );
      for (const [at, share] of turns.entries()) {
        expect(Math.abs(share - (10_000 * weights[at]!) / sum(weights))).toBeLessThan(1.001);
        expect(share).toBeLessThanOrEqual(capBps * stakes[at]! + 1);
      }
    }),
  );
});

test('in any 610 views, each member leads its share to within three views', async () => {
  const shares = fc.array(fc.integer({ min: 1, max: 10_000 }), { minLength: 1 });
  await fc.assert(
    fc.property(shares, fc.nat(epochMax), fc.nat(viewMax - 611), (turns, epoch, before) => {
      const set = { epoch, members: membersOf(turns), leaders: [], turns };
      const leaders = Array.from({ length: 610 }, (_, view) => leaderOf(set, before + view + 1));
      for (const [at, share] of turns.entries()) {
        const led = leaders.filter((leader) => leader === at).length;
        expect(Math.abs(led - (610 * share) / sum(turns))).toBeLessThan(3);
      }
    }),
  );
});

test('turns follow stake from the genesis on, and only a change begins an epoch', () => {
  const chain = new TestChain({ turns: { workBps: 0 }, epochBlocks: 2, stakes: { [v3]: 20_000 } });
  chain.until(3);
  expect(chain.ledger.set).toMatchObject({ epoch: 0, turns: [2_000, 2_000, 2_000, 4_000] });
  chain.send(v0, stake(50_000));
  expect(chain.events('turns-shared')).toMatchObject([{ epoch: 1, turns: [6_000, 1_000, 1_000, 2_000] }]);
  expect(new TestChain().ledger.set).not.toHaveProperty('turns');
});

test('a genesis in which work could earn nothing is refused, and short epochs get a warning', () => {
  expect(() => configOf({ turns: {}, blockReward: 1 })).toThrow('no work is audited');
  expect(() => configOf({ turns: {}, market: {} })).toThrow('set ledger.blockReward');
  expect(ledgerSection.advise!(sectionOf({ turns: {} }), {})).toEqual([]);
  expect(ledgerSection.advise!(sectionOf({ turns: {}, epochBlocks: 10 }), {}).join()).toContain('after 4000 blocks');
});
