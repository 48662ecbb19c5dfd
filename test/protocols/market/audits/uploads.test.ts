/** The limit of a witness under rules 5, and the deadline and deposit that follow from it. */

import { expect, test } from 'vitest';
import { stateBytesMax } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { snapshotBytesMax } from '../../../../src/protocols/chain/messages.ts';
import { uploadsMax } from '../../../../src/protocols/market/audits/disputes.ts';
import { uploadBlocksOf } from '../../../../src/protocols/market/audits/uploads.ts';
import { marketKey } from '../../../../src/protocols/market/entries.ts';
import { witnessBounds } from '../../../../src/protocols/market/parameters.ts';
import { configOf, digest } from '../../chain/ledger/test-chain.ts';
import { TestMarket } from '../test-market.ts';
import { LargeDispute } from './large-jobs.ts';

const kibibyte = 1_024;
const marketOf = (parameters: object = {}) => new TestMarket({ rules: 5, ...parameters });

test('only rules 5 have the parameter, and it has its bounds', () => {
  expect(marketOf().entry(marketKey).witnessBytesMax).toBe(1_024 * kibibyte);
  expect(marketOf({ rules: 4 }).entry(marketKey)).not.toHaveProperty('witnessBytesMax');
  for (const rules of [1, 4]) {
    expect(() => configOf({ market: { rules, witnessBytesMax: 300_000 } })).toThrow('belongs to rules 5');
  }
  for (const witnessBytesMax of [16 * kibibyte - 1, 1_024 * kibibyte + 1]) {
    expect(() => configOf({ market: { rules: 5, witnessBytesMax } })).toThrow('witnessBytesMax');
  }
});

test.each([
  ['acquits a true step', 1, 'wen', 400],
  ['convicts a false step', 2, 'sponsor', -8_000],
])('the referee %s of 520,000 weights', (_, added, winner, gain) => {
  const market = marketOf();
  const dispute = new LargeDispute(market, 520, added);
  expect(dispute.bytes.length).toBeGreaterThan(1_040_000);
  expect(dispute.upload()).toBeUndefined();
  expect(market.events('step-refereed')[0]!.found).not.toBeNull();
  expect(market.events('dispute-resolved')).toMatchObject([{ winner: digest(winner), by: 'referee' }]);
  expect(market.violations()).toEqual([]);
  // An acquitted worker gets half of the deposit of 800, which covers the fees of its 204 parts.
  expect(market.gain('wen')).toBe(gain);
});

test.each([
  [{ rules: 4 }, 132, 51],
  [{ witnessBytesMax: 16 * kibibyte }, 9, 3],
])('with %j, a witness beyond the limit is refused', (parameters, rows, parts) => {
  const dispute = new LargeDispute(marketOf(parameters), rows, 1);
  expect([dispute.upload(), dispute.market.job(dispute.job).parts]).toEqual(['witnessTooLarge', parts]);
});

test.each([
  [{ rules: 4 }, 200],
  [{ witnessBytesMax: 16 * kibibyte }, 200],
  [{ witnessBytesMax: 384 * kibibyte }, 300],
  [{}, 800],
  [{ depositBps: 10_000 }, 1_600],
])('with %j, the deposit is %i', (parameters, deposit) => {
  const { market } = new LargeDispute(marketOf(parameters), 1, 1);
  expect([market.events('dispute-opened')[0]!.deposit, market.violations()]).toEqual([deposit, []]);
});

test('the time for an upload follows from the limit and from the time for a move', () => {
  const blocksOf = (parameters: object) => uploadBlocksOf(marketOf(parameters).entry(marketKey));
  expect(blocksOf({ moveBlocks: 120 })).toBe(120 + 205 * 16);
  expect(blocksOf({ moveBlocks: 120, witnessBytesMax: 256 * kibibyte })).toBe(120 + 52 * 16);
  expect(blocksOf({ moveBlocks: 800 })).toBe(800 + 205 * 100);
});

test.each([
  [{ witnessBytesMax: 32 * kibibyte }, 'deadline', 40 + 7 * 16 + 1],
  [{ rules: 4 }, 'referee', 5 * 40],
])('with %j, a defender that sends each part at the last moment is judged by the %s', (parameters, by, blocks) => {
  const market = marketOf({ ...parameters, moveBlocks: 40, sweepBlocks: 1 });
  const dispute = new LargeDispute(market, 15, 1);
  const firstPartAt = market.height + 1;
  while (market.job(dispute.job).dispute !== null) {
    market.call('wen', dispute.nextPart);
    const { deadline, dispute: open } = market.job(dispute.job);
    if (open !== null) market.until(market.height + 39 < deadline ? market.height + 39 : deadline + 1);
  }
  expect(market.events('dispute-resolved')).toMatchObject([{ by, height: firstPartAt + blocks }]);
});

test.each([
  ['goes on with its upload is acquitted', 1, { by: 'referee', winner: digest('wen') }],
  ['is too slow loses when the rest of its time is over', 39, { by: 'deadline', winner: digest('sponsor') }],
])('after a pause that outlasts the time for an upload, a defender that %s', (_, blocksBetweenParts, resolved) => {
  const parameters = { rules: 5, witnessBytesMax: 32 * kibibyte, moveBlocks: 40, sweepBlocks: 1 };
  const market = new TestMarket(parameters, 2, [], { council: { mayPause: true } });
  const dispute = new LargeDispute(market, 15, 1);
  market.call('wen', dispute.nextPart);
  const uploadDeadline = market.height + 40 + 7 * 16;

  market.send('stranger', market.council({ type: 'pause' }));
  const pausedBlocks = 200;
  market.until(market.height + pausedBlocks - 1);
  market.send('stranger', market.council({ type: 'resume' }));
  expect(market.height).toBeGreaterThan(uploadDeadline);
  expect(market.job(dispute.job).dispute).toMatchObject({ uploadDeadline });

  while (market.job(dispute.job).dispute !== null) {
    market.call('wen', dispute.nextPart);
    if (market.job(dispute.job).dispute !== null) market.until(market.height + blocksBetweenParts);
  }
  const height = resolved.by === 'deadline' ? uploadDeadline + pausedBlocks + 1 : market.height;
  expect(market.events('dispute-resolved')).toMatchObject([{ ...resolved, height }]);
  expect(market.violations()).toEqual([]);
});

test('a sponsor gets a block for reading each part of a delivered result', () => {
  const blocksLeft = (rules: number): number => {
    const dispute = new LargeDispute(marketOf({ rules }), 15, 1, 'delivery');
    dispute.upload();
    return dispute.market.job(dispute.job).deadline - dispute.market.height;
  };
  expect(blocksLeft(5) - blocksLeft(4)).toBe(6);
});

test('a snapshot holds a full state and the largest witnesses, with 2 MiB for its encoding', () => {
  expect(snapshotBytesMax - stateBytesMax - uploadsMax * witnessBounds.most).toBeGreaterThanOrEqual(2_048 * kibibyte);
});
