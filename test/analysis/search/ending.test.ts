/** A search respects `finally`. */
import { expect, test } from 'vitest';
import { healedUs } from '../../../src/analysis/search/fault-spans.ts';
import { searchScenario } from '../../../src/testing/search-scenario.ts';
import { till } from './till.ts';

const search = (keys: string, runs = 1_000) =>
  searchScenario(`name: till\ndraws: 3\nnodes: { till: 1 }\n${keys}\n`, { roles: [till], runs });

const verified = `disk: { save: 100us }
workload: { clients: 1, calls: 3, mix: { move: 1 } }
finally: { heal: 2s, settle: 1s, verify: [{ name: total, expect: { result: 10 } }] }`;

test('the assumed faults end by heal, and final calls are judged', async () => {
  const { failure } = await search(`${verified}\ntill: { atomic: false }`);
  expect(failure?.message).toMatch(/total was answered with \d, and had to be answered with 10/u);
  expect(healedUs(failure!.scenario)).toBeLessThanOrEqual(2e6);
  expect((await search(verified, 40)).hunt).toBe('clean');
});

test('a system that does not recover gets more time to settle, within assumed chaos that fits', async () => {
  const { failure } = await search(`till: { sulks: true }
operate: [{ name: total }]
limits: { virtualTime: 15s }
expect: [{ eventually: recovers }]`);
  expect(failure?.message).toContain('"recovers"');
  expect(failure?.scenario.calls?.ending?.healAtUs).toBe(4e6);
  expect(failure?.scenario.calls?.ending?.settleUs).toBeGreaterThan(10e6);
});

test('a heal that leaves no time for faults is refused', async () => {
  await expect(search(verified.replace('heal: 2s', 'heal: 0s'))).rejects.toThrow('finally.heal leaves no time');
});
