/**
 * The processor time of one deployed training on loopback: directly, and with its workers behind a tunnel. Both have
 * one process for the aggregator's machine and one for each worker. Start-up counts. Linux only.
 */
import { execFileSync, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { nodeEnvironment } from '../../src/live/service/configuration/node-environment.ts';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import { reservePorts } from '../../src/run/live/ports.ts';
import { inTemporaryFolder, launcher } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const workers = bySize(4, 1);
const all = `0..${workers - 1}`;
const rounds = bySize(20, 1);
const coordinators = { bootstrap: 0, aggregator: 0, client: 0 };

/** The 784–100–10 network, of 318 kB. A tiny run trains the bowl, which needs no data. */
const learning = bySize<object>({ dataset: 'digits', model: 'mlp' }, { model: 'bowl' });

const direct = {
  name: 'carried-training',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: workers },
  training: { ...learning, rounds, quorum: '100%', roundTimeout: 'off', joinTimeout: 'off' },
  machines: [coordinators],
  expect: [{ eventually: 'training finished' }],
};

const tunnelled = (address: string): object => ({
  ...direct,
  nodes: { ...direct.nodes, 'tunnel-client': workers, 'tunnel-server': 1 },
  machines: [
    { ...coordinators, 'tunnel-server': 0 },
    { worker: all, 'tunnel-client': all },
  ],
  carry: [{ nodes: 'worker', over: 'tunnels' }],
  tunnels: { routes: [{ name: 'web', address }] },
});

/** User and system time of all child processes that have ended (proc(5)). */
function secondsOfChildren(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** Runs all machines until the client has finished, and gives their processor time. */
async function runMachines(folder: string): Promise<number> {
  const before = secondsOfChildren();
  const machines = globSync(join(folder, 'net/*/*/node.yaml')).map((file) =>
    spawn(process.execPath, [launcher, 'node', '--config', file], {
      env: { ...nodeEnvironment, ...process.env },
      stdio: ['ignore', 'ignore', 'pipe'],
    }),
  );
  const ends = machines.map((machine) => once(machine, 'close'));
  const trained = new Promise<void>((resolve, reject) => {
    for (const machine of machines) {
      let last = '';
      createInterface(machine.stderr).on('line', (line) => {
        last = line;
        if (line.includes('"client-finished"')) resolve();
      });
      machine.on('close', (code) => code !== 0 && reject(new Error(`a machine ended with ${code}: ${last}`)));
    }
  });
  await trained.finally(async () => {
    for (const machine of machines) machine.kill('SIGTERM');
    await Promise.all(ends);
  });
  return secondsOfChildren() - before;
}

function train(scenarioOf: (port: number) => object): Promise<{ seconds: number; model: string }> {
  return inTemporaryFolder(async (folder) => {
    const { ports, release } = await reservePorts(1);
    writeFileSync(join(folder, 'package.json'), '{}');
    writeFileSync(join(folder, 'training.yaml'), JSON.stringify(scenarioOf(ports[0]!)));
    const words = ['deploy', 'training.yaml', '--target', 'systemd', '--out', 'net', '--port', `${ports[0]! + 1}`];
    execFileSync(process.execPath, [launcher, ...words], { cwd: folder, stdio: 'pipe' });
    const seconds = await runMachines(folder).finally(release);
    const [file] = globSync(join(folder, 'net/*/aggregator-00/data/aggregator-00/model.safetensors'));
    return { seconds, model: hash('sha256', JSON.stringify(readSafetensors(readFileSync(file!)).tensors)) };
  });
}

export async function carriedTrainingFigures(repeat: number): Promise<readonly Figure[]> {
  const pairs: (readonly [direct: number, carried: number])[] = [];
  // The first pair fills the cache of compiled code.
  for (let pair = bySize(0, 1); pair <= repeat; pair += 1) {
    const plain = await train(() => direct);
    const carried = await train((port) => tunnelled(`websocket://127.0.0.1:${port}/feed`));
    if (plain.model !== carried.model) throw new Error('the two trainings gave different models');
    if (pair > 0) pairs.push([plain.seconds, carried.seconds]);
  }
  const figure = (
    what: string,
    unit: string,
    digits: number,
    of: (pair: (typeof pairs)[number]) => number,
  ): Figure => ({
    name: 'carried-training',
    what,
    unit,
    digits,
    spread: spreadOf(pairs.map(of)),
  });
  return [
    figure('processor time, directly', 's', 1, ([plain]) => plain),
    figure('processor time, over a tunnel', 's', 1, ([, carried]) => carried),
    figure('ratio', '×', 2, ([plain, carried]) => carried / plain),
  ];
}
