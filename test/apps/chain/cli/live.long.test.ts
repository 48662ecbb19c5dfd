/**
 * Validators as processes: transfers become final exactly once under SIGKILL, partitions, and vaults that are lost or
 * old. A validator's life runs in the test's process unless a kill ends it.
 */
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { areConflicting, type Ballot } from '../../../../src/protocols/chain/simplex/votes.ts';
import { orrery } from '../../../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { DeployedChain } from './deployed-chain.ts';
import { command, type Json } from './served-ledger.ts';

const [first, second, third, fourth, fifth] = [
  'validator-00',
  'validator-01',
  'validator-02',
  'validator-03',
  'validator-04',
] as const;
const founders = [first, second, third, fourth];
const settings = (...more: readonly string[]): string[] =>
  ['simplex.delta=300ms', 'simplex.emptyBlockAfter=200ms', 'chain.statusEvery=300ms', ...more].flatMap((one) => [
    '--set',
    one,
  ]);

/** Pays carol until it is stopped. Its time limit is so short that most faults make it repeat a command. */
function payer(network: DeployedChain, name: string, amount: number) {
  const state = { paid: 0, goesOn: true };
  const done = (async () => {
    for (; state.goesOn; state.paid += 1) {
      await network.until([
        'transfer',
        'carol',
        String(amount),
        '--from',
        name,
        '--nonce',
        String(state.paid),
        '--timeout',
        '1',
        '--checkpoint',
        network.file('genesis.json'),
      ]);
    }
    return state.paid;
  })();
  const paysMore = async (): Promise<void> => {
    const nonce = state.paid + 2;
    await network.until(['account', name], (json) => json['nonce']! >= nonce);
  };
  return { paysMore, stop: () => ((state.goesOn = false), done) };
}

async function loseVaults(network: DeployedChain, progress: () => Promise<unknown>): Promise<void> {
  // Without a quorum of others, a validator cannot learn which views it may have used.
  await network.kill(second, third);
  copyFileSync(network.dataOf(third, 'vault'), network.file('old-vault'));
  rmSync(network.dataOf(second, 'vault'));
  network.start(second);
  await network.untilStanding(second, 'suspended');
  network.start(third);
  await network.untilStanding(second, 'voting');
  await progress();
  // The others then stand still in a view in which the old vault lacks votes.
  await network.kill(fourth);
  await network.until(['status', '--node', third]);
  await network.kill(third);
  copyFileSync(network.file('old-vault'), network.dataOf(third, 'vault'));
  network.start(third, fourth);
  await network.untilStanding(third, 'voting');
  await progress();
}

function expectOneHistory(network: DeployedChain, nodes: readonly string[]): void {
  const digests = new Map<unknown, unknown>();
  for (const node of nodes) {
    const observed = network.observed(node);
    const of = (kind: string) => observed.filter((one) => one.kind === kind).map(({ data }) => data);
    expect([...of('double-vote-found'), ...of('validator-slashed'), ...of('chain-halted')]).toEqual([]);
    const votes = of('vote-cast') as Ballot[];
    expect(
      votes.filter((one) => votes.some((other) => areConflicting(one, other))),
      node,
    ).toEqual([]);
    expect(of('block-finalized').length, node).toBeGreaterThan(0);
    for (const { height, digest } of of('block-finalized')) {
      expect(digest, `${node} at ${String(height)}`).toBe(digests.get(height) ?? digest);
      digests.set(height, digest);
    }
  }
}

it('four deployed validators lose and double nothing, slash no honest one, and take in a fifth', async () => {
  const network = new DeployedChain();
  const accounts = ['alice', 'bob', 'carol=0', 'dave'].flatMap((account) => ['--account', account]);
  await network.chain('init', ...accounts, ...settings('ledger.epochBlocks=5', 'chain.snapshotEvery=10'));
  await network.deploy();
  network.start(...founders);
  const payers = [payer(network, 'alice', 1), payer(network, 'bob', 1_000)];
  const progress = () => Promise.all(payers.map(({ paysMore }) => paysMore()));
  await progress();
  // One that has started late skips two views.
  for (const node of founders) await network.untilStanding(node, 'voting');
  await network.kill(first);
  await progress();
  network.start(first);
  await network.untilStanding(first, 'voting');
  await loseVaults(network, progress);

  await network.kill(...founders);
  await network.deploy('--set', 'nodes.validator=5');
  network.startHere(...founders, fifth);
  await network.until(['stake', '5000', '--from', 'dave', '--nonce', '0']);
  await network.until(['register', fifth, '--from', 'dave', '--nonce', '1']);
  await network.untilStanding(fifth, 'voting');
  await progress();

  const [ofAlice, ofBob] = (await Promise.all(payers.map(({ stop }) => stop()))) as [number, number];
  const trusted = ['--checkpoint', network.file('genesis.json')];
  const { height } = await network.until(['account', 'carol', ...trusted]);
  for (const node of [...founders, fifth]) {
    const read = (...words: readonly string[]) =>
      network.until([...words, '--node', node, ...trusted], (json) => json['height']! >= height!);
    expect(await read('account', 'carol')).toMatchObject({ balance: String(ofAlice + 1_000 * ofBob) });
    expect(await read('account', 'bob')).toMatchObject({ balance: String(1_000_000 - 1_001 * ofBob), nonce: ofBob });
    const members = (await read('validators'))['validators'] as unknown as Json[];
    expect(members.map(({ standing, bonded }) => `${standing} ${bonded}`)).toEqual([
      ...founders.map(() => 'member 10000'),
      'member 5000',
    ]);
  }
  expect((await command(['status', network.folder])).exitCode).toBe(0);
  await network.stop(...founders, fifth);
  expectOneHistory(network, [...founders, fifth]);
  for (const node of [second, third]) {
    expect(
      network.observed(node).map(({ kind }) => kind),
      node,
    ).toContain('signing-resumed');
  }
});

it('a newcomer to an old chain of BLS keys waits for a checkpoint from its owner', async () => {
  const network = new DeployedChain();
  const genesis = [
    'ledger.signatures=bls',
    'ledger.validators=2',
    'ledger.unbondingBlocks=4',
    'chain.keepBlocks=1',
    'simplex.delta=5s',
  ];
  await network.chain('init', '--validators', '3', ...settings(...genesis));
  await network.deploy();
  await network.inForeground([first], async () => {
    network.startHere(second);
    await network.until(
      ['status', '--node', first],
      ({ validators }) => (validators as unknown as Json[])[0]!['height']! > 4,
    );
    // The chain now stands still, so the new checkpoint cannot expire before it is used.
    await network.stop(second);
    network.startHere(third);
    expect((await network.chain('account', first, '--checkpoint', network.file('genesis.json'))).json).toMatchObject({
      reason: 'expired',
    });
    await network.untilStanding(third, 'expired');
    expect((await network.chain('status')).exitCode).toBe(20);
    const fresh = network.file('new.json');
    await network.until(['checkpoint', fresh, '--node', first]);
    expect((await network.chain('trust', fresh, '--node', third)).json).toMatchObject({
      validators: [{ outcome: 'trusted' }],
    });
    expect(await network.until(['account', first, '--node', third, '--checkpoint', fresh])).toMatchObject({
      bonded: '10000',
    });
  });
  expect((await network.chain('status', '--node', first)).exitCode).toBe(22);
});

it('a short form of the soak passes over TCP, and its journals replay', async () => {
  const folder = temporaryFolder();
  const after = (nonce: number) => ({ observe: 'transaction-finalized', where: { nonce } });
  writeFileSync(
    join(folder, 'soak.yaml'),
    JSON.stringify({
      name: 'soak',
      roles: { bystander: relative(folder, join(import.meta.dirname, 'bystander.ts')) },
      nodes: { validator: 4, 'light-client': 1, bystander: 1 },
      lightClients: { transfers: { payers: 1, count: 30, every: '100ms' } },
      faults: [
        { id: 'one', at: after(2), kill: { validator: 1 }, restart: '100ms' },
        { id: 'halves', at: after(10), partition: [{ validator: '0..1' }, 'rest'], for: '2s' },
        { id: 'two', at: after(20), kill: { validator: '1..2' }, restart: '100ms' },
        { id: 'end', at: { observe: 'transfers-finished' }, kill: { bystander: 1 } },
      ],
      expect: [
        { always: 'nothing is lost or doubled' },
        { eventually: 'every transfer is confirmed' },
        { sometimes: 'a view was nullified' },
      ],
      limits: { virtualTime: '10m' },
    }),
  );
  for (const words of [
    ['run', 'soak.yaml', '--world', 'tcp', '--out', 'run'],
    ['replay', 'run'],
  ]) {
    const { stdout, stderr } = await orrery([...words, '--quiet'], { folder });
    expect(stdout, stderr).toMatch(/^verdict=pass .* world=tcp /u);
  }
});
