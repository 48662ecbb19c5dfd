import { expect, test } from 'vitest';
import { ledgerSection } from '../../../../src/protocols/chain/ledger/options.ts';
import { requestersSection } from '../../../../src/protocols/market/exchange/options.ts';
import { runScenario, scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { smallMarket, story } from '../../../actors/market/stories.ts';

test.each<[string, Record<string, unknown>]>([
  ['the ledger has no market for them', { ledger: {} }],
  ['ledger.market.stepGasMax is 50000', { 'ledger.market.stepGasMax': 50_000 }],
  ['a job has 4 units, and a block funds 2', { 'ledger.market.unitsTarget': 1 }],
  ['stepGas is 1000, but a step of this surrogate job uses', { 'market.stepGas': 1_000 }],
  ['nodes.auditor is 1, and the panel and the beacon need 2', { 'nodes.auditor': 1 }],
  ['market.workerStake is 500, and ledger.market.workerStakeMin is 1000', { 'market.workerStake': 500 }],
  ['each worker stakes 1000, and ledger.balance is 1000', { 'ledger.balance': 1_000 }],
  ['each worker stakes 1000, and ledger.balances.provider-00 is 5', { 'ledger.balances.provider-00': 5 }],
  ['one step locks a stake of 800000, and a worker stakes 500000', { 'market.price': 200_000 }],
  ['lower market.price or raise market.workerStake', { 'market.price': 1_000, 'market.workerStake': 3_999 }],
  ['escrow and base fee are 1200032, and ledger.balance is 1000000', { 'market.price': 100_000 }],
  ['the base fee never falls below 8', { 'market.baseFeeMax': 7 }],
  ['market.strategies.workers adds up to 5, and nodes.provider is 1', { 'market.strategies.workers.lazy': 5 }],
  ['market.strategies.auditors adds up to 3', { 'market.strategies.auditors': { colluding: '100%', griefing: 1 } }],
])('a scenario is refused: %s', async (message, set) => {
  await expect(runScenario(smallMarket, { set })).rejects.toThrow(message);
});

test.each([true, false])('steadyBlocks: %s decides the warning about deadlines', async (isSteady) => {
  const {
    scenario: { sections },
  } = await scenarioOf(smallMarket, { set: { 'simplex.steadyBlocks': isSteady } });
  expect(requestersSection.advise!(sections['requesters']!, smallMarket.nodes, sections)).toHaveLength(
    isSteady ? 0 : 1,
  );
});

test.each<[Record<string, unknown>, object, string[]]>([
  [{ 'market.price': 59 }, {}, ['raise the price']],
  [{ 'market.price': 60 }, {}, []],
  [{}, { provider: 0 }, ['add `provider`']],
  [{ 'market.strategies.workers.lazy': 1 }, {}, ['patient: false']],
  [{ 'market.strategies.workers.lazy': 1, 'market.jobs': 3 }, {}, []],
  [{ 'market.strategies.workers.lazy': 1, 'market.tactics.patient': false }, {}, []],
  [{}, { provider: 0, worker: 2 }, ['write `provider`', 'add `provider`']],
  [{}, { requester: 0, sponsor: 1 }, ['write `requester`']],
  [{}, { sponsor: 1, worker: 1 }, []],
])('with %j and the nodes %j, the advice is %j', async (set, nodes, advice) => {
  const [
    {
      scenario: { sections },
    },
    counts,
  ] = [await scenarioOf(smallMarket, { set }), { ...smallMarket.nodes, ...nodes }];
  expect(
    [ledgerSection, requestersSection].flatMap(({ key, advise }) => advise!(sections[key]!, counts, sections)),
  ).toEqual(advice.map((words) => expect.stringContaining(words)));
});

/** It also takes the acts of the vault through a dispute. */
test('the phrases of the exchange hold in a job with a dispute', async () => {
  const phrases = [
    { sometimes: 'an auditor checked openings' },
    { sometimes: 'a ticket was four times as hard as the first' },
    { eventually: 'a requester has the model of a settled job' },
    { eventually: 'every job of the requesters is settled' },
  ];
  const set = {
    'nodes.provider': 3,
    'ledger.market.ticketTries': 1,
    'ledger.market.admissionHalfLife': 8,
    'market.strategies.sponsors.griefing': 1,
  };
  const { fields, seed } = await story({ expect: phrases }, { set });
  expect(fields('dispute-resolved', 'by'), seed).toEqual(['referee']);
});

test.each<[object, string, number]>([
  [{ jobs: 0 }, 'every job of the requesters is settled', 1],
  [{ jobs: 0 }, 'every job of a present requester is settled', 0],
  [{ jobs: 1 }, 'every job of the requesters is settled', 0],
  [{ jobs: 0, surge: { jobs: 1 } }, 'every job of the requesters is settled', 0],
])('with %j, the expectation "%s" gets %i warnings that it cannot hold', async (jobs, eventually, count) => {
  const market = { ...smallMarket.market, ...jobs };
  const { notes } = await scenarioOf({ ...smallMarket, market, expect: [{ eventually }] });
  const remedy = /cannot hold.*Write "eventually: every job of a present requester is settled"/u;
  expect(notes.filter((note) => remedy.test(note))).toHaveLength(count);
});
