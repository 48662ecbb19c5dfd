/** More histories, and larger searches. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import placement from '../../../../examples/placement.ts';
import { checkedWith } from '../../../checker/intruder/attacks.ts';
import { histories, restsAfter } from './histories.ts';

it('after any history the servers rest on one plan', async () => {
  await fc.assert(fc.property(histories, restsAfter), { numRuns: 150 });
});

it('three servers that each hold a third come to rest, and so do two of which one joins late', () => {
  expect(checkedWith(placement, { layers: 6, deaths: 0 }).outcome).toBe('pass');
  expect(checkedWith(placement, { servers: 2, newcomers: 1 }).outcome).toBe('pass');
});
