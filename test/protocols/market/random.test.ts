/**
 * Under any mix of due moves, stale calls and silence, no block throws, the tokens add up, and every job and lock ends.
 */
import * as fc from 'fast-check';
import seedrandom from 'seedrandom';
import { expect, test } from 'vitest';
import { entriesOf } from '../../../src/protocols/chain/ledger/state-tree.ts';
import type { Call } from '../../../src/protocols/market/calls.ts';
import { pricesKey } from '../../../src/protocols/market/entries.ts';
import { callOf, type Pick } from './random-calls.ts';
import { names, TestMarket } from './test-market.ts';

test.each([1, 2, 3])('random histories of a market of rules %i end with nothing locked', async (rules) => {
  await fc.assert(
    fc.property(fc.noShrink(fc.nat()), (seed) => {
      const random = seedrandom(String(seed));
      const pick: Pick = (items) => items[Math.floor(random() * items.length)]!;
      const extremes = ['auditorSlashBps', 'auditorSilenceBps', 'silenceBps', 'bountyBps', 'depositBps'].filter(
        () => random() < 0.3,
      );
      const market = new TestMarket({
        auditRateBps: 5_000,
        rules,
        samples: rules === 1 ? 2 : 4,
        newcomerSpeed: 1_000_000,
        sweepBlocks: 4,
        failuresMax: 3,
        ...Object.fromEntries(extremes.map((name) => [name, pick([0, 10_000])])),
      });
      const sent: Call[] = [];
      while (market.height < 100) {
        const calls = names.flatMap((name) =>
          [callOf(market, name, sent, pick) ?? []].flat().map((call) => ({ name, call })),
        );
        sent.push(...calls.map(({ call }) => call));
        market.block(calls.map(({ name, call }) => market.transaction(name, { type: 'market', call })));
      }
      const entries = () => entriesOf(market.ledger.state).map(([key]) => key);
      while (entries().some((key) => key.startsWith('market/job/')) && market.height < 400) market.block();
      expect(
        entries().filter((key) => /^market\/(?:job|witness|uploads|sweep|queue|undrawn|referee)/u.test(key)),
      ).toEqual([]);
      expect(
        names
          .flatMap((name) => market.member(name) ?? [])
          .filter(({ locked, jobs }) => locked !== 0 || jobs.length > 0),
      ).toEqual([]);
      expect([market.entry(pricesKey).funded, market.events('lock-ended').length]).toEqual([
        0,
        market.events('lock-opened').length,
      ]);
      expect(market.violations()).toEqual([]);
    }),
    { numRuns: 4 },
  );
});
