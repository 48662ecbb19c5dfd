/** The invariant that compares a leader's state with what the committee has decided. */
import { expect, test } from 'vitest';
import { aggregatorInvariants } from '../../../../src/actors/learning/aggregator/chart.ts';
import { aggregatorWith } from './states.ts';

const { holds } = aggregatorInvariants.find(({ name }) => name.startsWith('a leader is as far'));

test.each([
  ['collecting', {}, { stopReason: 'asked' }],
  ['merging', { stopReason: 'asked' }, { ledger: { round: 9 } }],
  ['finished', { ledger: { round: 9 } }, { ledger: { round: 8 } }],
  ['stopping', { stopReason: 'asked' }, {}],
  ['stopped', { ledger: { stopReason: 'asked' } }, { stopReason: 'asked' }],
  ['dormant', { ledger: { model: null } }, {}],
])('the state %s fits %j, and not %j', (here, fitting, unfit) => {
  expect([fitting, unfit].map((changes) => holds({ lead: { here } }, aggregatorWith(changes)))).toEqual([true, false]);
});
