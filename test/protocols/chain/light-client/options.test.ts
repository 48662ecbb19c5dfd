import { expect, test } from 'vitest';
import { deploymentProblems } from '../../../../src/scenario/live-refusals.ts';
import { runScenario, scenarioOf } from '../../../../src/testing/run-scenario.ts';

const scenario = (words: object, nodes: object = {}) => ({
  name: 'words',
  nodes: { validator: 4, 'light-client': 1, ...nodes },
  ...words,
  expect: [{ sometimes: 'head-verified' }],
});
const script = (...steps: object[]) => ({
  lightClients: { script: steps.map((step) => ({ account: 'alice', do: { stake: 1 }, ...step })) },
});
const vote = { vote: { proposal: 'raise', choice: 'for' } };

test.each<[string, object, object?]>([
  ['unknown action "stak"', script({ do: { stak: 1 } })],
  ['needs one of transfer, stake', script({ do: {} })],
  ['has stake and unstake: write one step for each', script({ do: { stake: 1, unstake: 1 } })],
  ['needs one of cancel, schedule, replace', script({ do: { council: { signers: [] } } })],
  ['no earlier step has the label raise (did you mean raize?)', script({ label: 'raize' }, { do: vote })],
  ['the step raise makes no proposal', script({ label: 'raise' }, { do: vote })],
  ['an earlier step has the label one', script({ label: 'one' }, { label: 'one' })],
  [
    'is no parameter of `ledger` (did you mean minimumFee?)',
    script({ do: { propose: { changes: { minimumFe: 2 } } } }),
  ],
  ['validator-04 is no validator node', script({ do: { register: 'validator-04' } })],
  [
    'mix up its nonces',
    { lightClients: { transfers: { payers: 1 }, script: [{ account: 'light-client-00', do: vote }] } },
  ],
  ['asks for 2 of 1 light clients', { lightClients: { transfers: { payers: 2 } } }],
  ['a job has one sponsor, and the scenario has 0', {}, { contributor: 1 }],
  ['a job needs 1 to 64 contributors', {}, { sponsor: 1 }],
])('a scenario is refused: %s', async (message, words, nodes) => {
  await expect(runScenario(scenario(words, nodes))).rejects.toThrow(message);
});

test('a script cannot be deployed, and a workload can', async () => {
  const problemsOf = async (words: object) =>
    deploymentProblems(await scenarioOf(scenario(words))).filter(({ message }) => !message.includes('`keys` lacks'));
  expect(await problemsOf(script({}))).toMatchObject([
    { message: expect.stringContaining('keys that follow from names') },
  ]);
  expect(await problemsOf({ lightClients: { transfers: { payers: 1 } } })).toEqual([]);
});
