/**
 * Real processes are backed up while they run, killed with SIGKILL, and restored into empty folders by the real
 * commands.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { countLives, journalBytes } from '../../src/live/node/storage/journals.ts';
import { entriesOf } from '../../src/live/node/storage/merged-journals.ts';
import { areConflicting, type Ballot } from '../../src/protocols/chain/simplex/votes.ts';
import { DeployedChain } from '../apps/chain/cli/deployed-chain.ts';
import { command } from '../apps/chain/cli/served-ledger.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { NodeProcess } from './node-process.ts';

async function succeeds(...words: readonly string[]): Promise<void> {
  const { exitCode, words: said } = await command([...words, '--json']);
  expect(exitCode, said).toBe(0);
}

/** The time decides nothing. `--reporter verbose` shows it. */
async function timed({ annotate }: TestContext, what: string, work: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await work();
  await annotate(`${what}: ${((performance.now() - startMs) / 1_000).toFixed(1)} s from the restore to its work`);
}

const roundsOf = ({ lines }: NodeProcess): number[] =>
  lines.filter(({ message }) => message === 'round-closed').map(({ data }) => Number(data!['round']));
const closes = (node: NodeProcess, round: number): Promise<unknown> =>
  node.says(({ message, data }) => message === 'round-closed' && Number(data!['round']) >= round);

it('a worker and a member are restored while the committee runs, and the whole network after a total loss', async (context) => {
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), { aggregators: 3, workers: 1, rounds: 10_000 });
  const backup = join(temporaryFolder(), 'backup');
  const running = new Map<string, NodeProcess>();
  const start = (ids: readonly string[]): void => ids.forEach((id) => running.set(id, new NodeProcess(folder, id)));
  const lose = async (ids: readonly string[]): Promise<void> => {
    await Promise.all(ids.map((id) => running.get(id)!.signal('SIGKILL')));
    for (const id of ids) rmSync(join(folder, 'nodes', id), { recursive: true });
  };
  start(nodes);
  const [witness, former] = [running.get('aggregator-00')!, running.get('aggregator-01')!];
  const newest = (): number => Math.max(...roundsOf(witness));
  // A backup leaves out a node that has not started yet.
  await Promise.all(nodes.filter((id) => id.startsWith('aggregator')).map((id) => closes(running.get(id)!, 3)));
  await running.get('client-00')!.says(({ message }) => message === 'client-started');
  const backedUp = newest();
  await succeeds('backup', folder, '--out', backup);
  await closes(former, newest() + 3);

  await lose(['aggregator-01', 'worker-00']);
  await timed(context, 'a member and the only worker', async () => {
    await succeeds('restore', backup, folder, '--node', 'aggregator-01', '--node', 'worker-00');
    const owed = newest();
    start(['aggregator-01', 'worker-00']);
    await running.get('aggregator-01')!.says(({ message }) => message === 'member-returned');
    await closes(running.get('aggregator-01')!, owed + 2);
  });
  await running.get('worker-00')!.says(({ message }) => message === 'worker-resumed');
  const modelsOf = ({ lines }: NodeProcess): Map<unknown, unknown> =>
    new Map(
      lines.filter(({ message }) => message === 'round-closed').map(({ data }) => [data!['round'], data!['weights']]),
    );
  // A member that catches up by a checkpoint logs no round before it. The margin puts this round well after the backup.
  const [restored, later] = [running.get('aggregator-01')!, newest() + 5];
  const shared = (): number | undefined => {
    const models = modelsOf(witness);
    return roundsOf(restored).find((round) => round >= later && models.has(round));
  };
  await restored.says((line) => line === restored.lines.at(-1) && shared() !== undefined);
  const last = shared()!;
  expect(modelsOf(restored).get(last)).toBe(String(modelsOf(witness).get(last)));

  await lose(nodes);
  await timed(context, 'a whole committee', async () => {
    await succeeds('restore', backup, folder, '--rewind');
    start(nodes);
    await running.get('worker-00')!.says(({ message }) => message === 'update-sent');
  });
  const resumed = Number(
    running.get('worker-00')!.lines.find(({ message }) => message === 'update-sent')!.data!['round'],
  );
  expect(resumed).toBeGreaterThan(backedUp);
  expect(resumed).toBeLessThan(last);
  await closes(running.get('aggregator-02')!, resumed + 2);
});

it('a validator is restored while the chain runs, and the whole chain after a total loss', async (context) => {
  const network = new DeployedChain();
  const [backup, validators] = [
    join(temporaryFolder(), 'backup'),
    ['validator-00', 'validator-01', 'validator-02', 'validator-03'],
  ];
  const settings = ['simplex.delta=300ms', 'simplex.emptyBlockAfter=200ms', 'chain.statusEvery=300ms'].flatMap(
    (one) => ['--set', one],
  );
  const pay = (nonce: number, amount: number): Promise<unknown> =>
    network.until([
      'transfer',
      'carol',
      String(amount),
      '--from',
      'alice',
      '--nonce',
      String(nonce),
      '--checkpoint',
      network.file('genesis.json'),
    ]);
  const balanceAt = async (node: string, nonce: number): Promise<unknown> => {
    const at = ['--node', node, '--checkpoint', network.file('genesis.json')];
    await network.until(['account', 'alice', ...at], (json) => json['nonce']! >= nonce);
    return Number((await network.until(['account', 'carol', ...at]))['balance']);
  };
  const lose = async (...nodes: readonly string[]): Promise<void> => {
    await network.kill(...nodes);
    for (const node of nodes) rmSync(network.dataOf(node), { recursive: true });
  };
  await network.chain('init', '--account', 'alice', '--account', 'carol=0', ...settings);
  await network.deploy();
  network.start(...validators);
  await pay(0, 1);
  // One that has started late skips two views.
  for (const node of validators) await network.untilStanding(node, 'voting');
  await succeeds('backup', network.folder, '--out', backup, '--unencrypted');
  await pay(1, 10);
  await balanceAt('validator-01', 2);

  await network.kill('validator-01');
  const formerVotes = network
    .observed('validator-01')
    .filter(({ kind }) => kind === 'vote-cast')
    .map(({ data }) => data as Ballot);
  await lose('validator-01');
  await timed(context, 'a validator', async () => {
    await succeeds('restore', backup, network.folder, '--node', 'validator-01');
    network.start('validator-01');
    await network.untilStanding('validator-01', 'voting');
  });
  expect(await balanceAt('validator-01', 2)).toBe(11);
  const data = network.dataOf('validator-01');
  const life = countLives(data) - 1;
  expect(journalBytes(data, 0)).toBeUndefined();
  const observed = [...entriesOf(data, 'validator-01', life)].flatMap(({ entry }) =>
    entry.entry === 'observed' ? [entry] : [],
  );
  const floor = observed.find(({ kind }) => kind === 'signing-resumed')!.data['view'] as number;
  expect(floor).toBeGreaterThanOrEqual(Math.max(...formerVotes.map(({ view }) => view)));
  const votes = observed.filter(({ kind }) => kind === 'vote-cast').map((entry) => entry.data as Ballot);
  expect(votes.filter((one) => formerVotes.some((other) => areConflicting(one, other)))).toEqual([]);

  await lose(...validators);
  await timed(context, 'a whole chain', async () => {
    await succeeds('restore', backup, network.folder, '--rewind');
    network.start(...validators);
    await pay(1, 100);
  });
  // The payment before the backup stays, and the one after it is lost.
  expect(await balanceAt('validator-03', 2)).toBe(101);
});

it('the drill of the committee passes with live nodes', async () => {
  const flags = ['--world', 'memory', '--out', join(temporaryFolder(), 'run'), '--no-report', '--quiet'];
  const brief = [
    'faults.0.for=2s',
    'faults.1.for=2500ms',
    'faults.2.at=round 2 + 2s',
    'faults.2.restart=1s',
    'training.rounds=25',
  ];
  const set = [...brief, 'faults.0.restore.recoversWithin=5m'].flatMap((one) => ['--set', one]);
  const { json, words } = await command(['run', 'committee-drill', ...flags, ...set, '--json']);
  expect(json, words).toMatchObject({ verdict: 'pass' });
});
