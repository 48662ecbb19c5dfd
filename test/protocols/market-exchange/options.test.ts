import { expect, test } from 'vitest';
import { requestersSection } from '../../../src/protocols/market-exchange/options.ts';
import { runScenario, scenarioOf } from '../../../src/testing/run-scenario.ts';
import { smallMarket, story } from '../../actors/market/stories.ts';

test.each<[string, Record<string, unknown>]>([
  ['the ledger has no market for them', { ledger: {} }],
  ['ledger.market.stepGasMax is 50000', { 'ledger.market.stepGasMax': 50_000 }],
  ['a job has 4 units, and a block funds 2', { 'ledger.market.unitsTarget': 1 }],
  ['stepGas is 1000, but a step of this surrogate job uses', { 'market.stepGas': 1_000 }],
])('a scenario is refused: %s', async (message, set) => {
  await expect(runScenario(smallMarket, { set })).rejects.toThrow(message);
});

test.each([true, false])('steadyBlocks: %s decides the warning about deadlines', async (isSteady) => {
  const { scenario: { sections } } = await scenarioOf(smallMarket, { set: { 'simplex.steadyBlocks': isSteady } });
  expect(requestersSection.advise!(sections['requesters']!, {}, sections)).toHaveLength(isSteady ? 0 : 1);
});

/** It also takes the acts of the vault through a dispute. */
test('the phrases of the exchange hold in a job with a dispute', async () => {
  const phrases = [
    { sometimes: 'an auditor checked openings' }, { sometimes: 'a ticket was four times as hard as the first' },
    { eventually: 'a requester has the model of a settled job' }, { eventually: 'every job of the requesters is settled' },
  ];
  const set = {
    'nodes.provider': 3, 'ledger.market.ticketTries': 1, 'ledger.market.admissionHalfLife': 8, 'market.strategies.sponsors.griefing': 1,
  };
  const { fields, seed } = await story({ expect: phrases }, { set });
  expect(fields('dispute-resolved', 'by'), seed).toEqual(['referee']);
});
