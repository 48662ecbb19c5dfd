/** Clients on real validators: under drawn faults beside a forger, and with every action of the ledger. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { randomInt } from '../../../support/random.ts';

const chaos = `
name: clients-in-chaos
nodes: { validator: 4, light-client: 3, sponsor: 1, contributor: 3 }
ledger: { epochBlocks: 5, timelockBlocks: 3 }
chain: { statusEvery: 500ms }
lightClients:
  transfers: { payers: 2, count: 20, every: 400ms }
  script:
    - { at: 2, account: validator-00, do: { stake: 100 } }
    - { at: 7, account: validator-01, do: { stake: 100 } }
    - { at: 9, account: validator-01, do: { unstake: 100000 }, refused: insufficientStake }
    - at: 12
      account: validator-01
      do: { council: { signers: [council-a, council-b, council-c], schedule: { changes: { minimumFee: 3 } } } }
chainTraining: { model: bowl, dimensions: 10, rounds: 5, roundTimeout: 1s }
wrap: { validator: [{ ids: [validator-03], as: forger }] }
chaos:
  until: 10s
  strikes: 6..14
  atOnce: { validator: 1, light-client: all, sponsor: all, contributor: all }
  dead: { contributor: 1 }
  at: [order-signed, order-confirmed, model-merged, update-trained]
  recovery: 2s
limits: { virtualTime: 50s }
expect:
  - sometimes: a light client verified a proof
  - eventually: every transfer is confirmed
  - eventually: the script ends
  - eventually: a light client verifies the last model
`;

// Seed 30 tears the write of a model.
const seeds = [30, ...Array.from({ length: 7 }, () => randomInt(1, 1_000_000))];

test.each(seeds)('payments and a job end under faults with seed %i', async (seed) => {
  expect((await runScenario(chaos, { seed, records: [] })).findings).toEqual([]);
});

const everyAction = `
name: every-action
nodes: { validator: 6, light-client: 1 }
ledger: { validators: 5, epochBlocks: 4, downtimeWindowTurns: 2, downtimeMissesMax: 1, jailBlocks: 2 }
simplex: { delta: 50ms, emptyBlockAfter: 50ms }
network: { profile: lan }
lightClients:
  script:
    - { account: validator-00, label: funded, do: { transfer: { to: alice, amount: 9000 } } }
    - { account: alice, after: funded, do: { stake: 2000 } }
    - { account: alice, do: { register: validator-05 } }
    - { account: alice, do: { unstake: 500 } }
    - { account: alice, label: jail, do: { propose: { changes: { jailBlocks: 3 } } } }
    - { account: alice, do: { vote: { proposal: jail, choice: abstain } } }
    - { account: alice, do: { council: { signers: [council-a, council-b, council-c], replace: { members: [alice], threshold: 1 } } } }
    - { account: alice, label: job, do: { postJob: { model: first, rounds: 1, reward: 10, deadline: 900 } } }
    - { account: validator-01, label: sent, do: { contribute: { job: job, round: 1, base: first, update: mine, samples: 3 } } }
    - { account: alice, after: sent, do: { closeRound: { job: job, round: 1, model: second, accepted: [validator-01] } } }
    - { at: 40, account: validator-04, do: { unjail: true } }
faults: [{ id: down, at: 100ms, kill: { id: validator-04 } }]
limits: { virtualTime: 12s }
expect:
  - sometimes: a validator joined the set
  - sometimes: a job finished
  - eventually: the script ends
`;

test.each(['ed25519', 'bls'])('a script sends every action of the ledger, with %s votes', async (signatures) => {
  const seed = randomInt(1, 1_000_000);
  const run = await runScenario(everyAction, {
    seed,
    set: { 'ledger.signatures': signatures },
    records: ['transaction-finalized'],
  });
  expect(run.findings, `seed ${seed}`).toEqual([]);
  expect(new Set(run.observations.map(({ data }) => data['type'])).size).toBe(11);
});
