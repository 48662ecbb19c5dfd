/** The commands that write files, and start other processes or ask them. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { introduce, livePeer } from '../../apps/peers/live-peers.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { NodeProcess } from '../node-process.ts';
import { deployChain, moreFaulty, moreTickers, withChain } from './inputs.ts';
import { simulatedMachine } from './machines.ts';
import type { Writer } from './project.ts';

const exitCodeOf = async (folder: string, line: string): Promise<number | null> =>
  (await simulatedMachine({ folder, line })).exitCode;

async function withValidator(project: string): Promise<string> {
  const folder = temporaryFolder();
  withChain(folder);
  execFileSync('cp', [join(project, 'package.json'), folder]);
  expect(await exitCodeOf(folder, `${deployChain} --port ${await freeRange(2)}`)).toBe(0);
  await new NodeProcess(join(folder, 'chain/127.0.0.1/validator-00'), 'node').says(({ message }) =>
    message.includes('begins'),
  );
  await expect.poll(() => exitCodeOf(folder, 'chain account alice'), patiently).toBe(0);
  return `--net ${join(folder, 'chain')}`;
}

/** A new market, of which only these nodes run. */
async function openMarket(project: string, ...nodes: readonly string[]): Promise<{ folder: string; port: number }> {
  const [folder, port] = [temporaryFolder(), await freeRange(12)];
  execFileSync('cp', [join(project, 'package.json'), folder]);
  expect(await exitCodeOf(folder, 'chain init --market --validators 1')).toBe(0);
  expect(await exitCodeOf(folder, `${deployChain} --port ${port}`)).toBe(0);
  for (const node of nodes) {
    await new NodeProcess(join(folder, 'chain/127.0.0.1', node), 'node').says(({ message }) =>
      message.includes('begins'),
    );
  }
  return { folder, port };
}

async function withOpenMarket(project: string): Promise<string> {
  const { folder, port } = await openMarket(project, 'validator-00');
  return `${join(folder, 'chain/genesis.json')} /ip4/127.0.0.1/tcp/${port + 10}`;
}

/** A cancelled job has a model too, and needs no provider. */
async function withEndedJob(project: string): Promise<string> {
  const { folder } = await openMarket(project, 'validator-00', 'requester-00');
  const table = join(repositoryRoot, 'scenarios/data/fruit.csv');
  expect(await exitCodeOf(folder, `market post ${table} --label kind --name fruit --queue`)).toBe(0);
  expect(await exitCodeOf(folder, 'market cancel fruit')).toBe(0);
  return `--net ${join(folder, 'chain')}`;
}

/** The peer has a model, and a bundle from bob. */
async function withPeer(project: string): Promise<string> {
  const [alice, bob] = [await livePeer(), await livePeer()];
  await introduce(alice, bob, 'bob');
  await bob.ask('work authorize alice');
  await alice.ask('work authorize bob');
  await alice.ask('dataset distribute bob');
  execFileSync('tar', ['-cf', 'sent.tar', 'small.yaml'], { cwd: project });
  await bob.ask('bundle send alice notes --tar', join(project, 'sent.tar'));
  await alice.ask('training start --rounds 1');
  await expect.poll(async () => (await alice.ask('training status'))['round'], patiently).toBe(1);
  return `--data ${alice.folder}`;
}

async function withMirror(): Promise<string> {
  const mirror = createServer(({ url }, response) =>
    createReadStream(join(process.env['ORRERY_DATA']!, basename(url!))).pipe(response),
  );
  onTestFinished(() => mirror.close().closeAllConnections());
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  return `--from http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
}

async function withNode(folder: string): Promise<void> {
  expect(await exitCodeOf(folder, `deploy sound.yaml --target systemd --out net --port ${await freeRange(2)}`)).toBe(0);
}

export const fetchingData: Writer = { line: 'data fetch mnist --to data', prepare: withMirror };

/** A process of its own makes the runs, which costs a second each time. */
export const writersWithWorkers: readonly Writer[] = [
  {
    line: 'hunt faulty.yaml --seeds 1..2 --jobs 1 --out hunted --coverage coverage.json',
    replaces: /^(?:hunted|coverage)/u,
    exitCode: 20,
    edit: moreFaulty,
  },
  { line: 'study sweep.yaml --jobs 1', replaces: /^studies\/sweep\//u, edit: moreTickers },
];

export const writersWithProcesses: readonly Writer[] = [
  { line: 'study sweep.yaml --jobs 1 --gallery gallery', replaces: /^gallery\//u, edit: moreTickers },
  { line: 'hunt-worker --queue pglite:queue --once --jobs 1', varying: /^queue\/.+\//u },
  {
    line: 'run sound.yaml --world tcp --no-report --out live',
    edit: moreTickers,
    movesAside: true,
    varying: /^live\/nodes/u,
  },
  { line: 'soak faulty.yaml --for 10m --fault-every off --seed 1', exitCode: 20, isOnce: true, varying: /./u },
  {
    line: 'node --config net/127.0.0.1/sound-00/node.yaml',
    prepare: withNode,
    edit: moreTickers,
    until: /finish/u,
    refusesEdit: true,
  },
  {
    line: 'privacy model small.yaml live/nodes/aggregator-00',
    after: ['run small.yaml --world tcp --pack 5 --no-report --out live'],
    isOnce: true,
  },
  { line: 'peer model get --out model.safetensors', replaces: /./u, prepare: withPeer },
  { line: 'peer bundle get bob notes --out notes.tar', replaces: /./u, prepare: withPeer },
  {
    line: 'market join --net mine --timeout 400',
    prepare: withOpenMarket,
    until: /A holder/u,
    usedBy: 'chain key show provider --net mine',
  },
  { line: 'market model fruit --unfinished --state fruit.ovt', prepare: withEndedJob },
  { line: 'chain checkpoint mine.json', prepare: withValidator },
  { line: 'chain prove account/alice proof.json', prepare: withValidator },
  { line: 'chain council schedule order.json Fee minimumFee=2', prepare: withValidator, isOnce: true },
];
