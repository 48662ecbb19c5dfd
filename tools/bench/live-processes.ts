/**
 * Live runs with a process for each node: how soon fifty have joined, what memory they take, how fast a committee
 * commits, how soon it has another leader, and whether memory stays where it is.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Value, ValueMap } from '../../src/kernel/codec.ts';
import { parseNodeId } from '../../src/kernel/ids.ts';
import type { Observation } from '../../src/kernel/properties.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { openRunFolder } from '../../src/run/folder/open.ts';
import type { SoakVerdict } from '../../src/run/soak/soak-verdict.ts';
import { inTemporaryFolder, launcher } from './commands.ts';
import { commitDelays } from './committee/commit-delays.ts';
import { failOver } from './committee/fail-over.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const scenarioNamed = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const mebibyte = 1_024; // as /proc counts, in KiB

interface LiveRunOfProcesses {
  readonly verdict: string;
  readonly observations: readonly Observation[];
  /** Summed proportional set sizes of the nodes' processes, in MiB, as they were seen while the run went on. */
  readonly memory: readonly number[];
  /** The bytes in each node's folder at the end; `records` is everything but the journals. */
  readonly disk: Readonly<Record<string, { readonly records: number; readonly journals: number }>>;
}

/** What is counted of a process, by the names of proc(5): everything, or what it has for itself. */
type Counted = 'Pss' | 'Pss_Anon';

/** Runs a scenario over TCP from the command line, and looks at its processes meanwhile. */
export async function runProcesses(
  file: string,
  set: readonly string[],
  counted: Counted = 'Pss',
): Promise<LiveRunOfProcesses> {
  return inTemporaryFolder(async (folder) => {
    const out = join(folder, 'run');
    const sets = set.flatMap((one) => ['--set', one]);
    const words = ['run', scenarioNamed(file), '--world', 'tcp', '--quiet', '--no-report', '--out', out, ...sets];
    const child = spawn(process.execPath, [launcher, ...words], { stdio: 'ignore' });
    const ended = once(child, 'exit').then(() => true);
    const memory: number[] = [];
    while (!(await Promise.race([ended, sleep(2_000).then(() => false)]))) {
      const sum = memoryOfChildren(child, counted);
      if (sum > 0) memory.push(sum); // When its nodes have left, the run is judged.
    }
    const run = openRunFolder(out, { sha256: sha256Node, acceptPartial: true });
    try {
      const observations = [...run.observations!.reader.records()].map(observationOf);
      return { verdict: run.verdict.verdict, observations, memory, disk: diskOf(join(out, 'nodes')) };
    } finally {
      run.close();
    }
  });
}

function diskOf(nodes: string): LiveRunOfProcesses['disk'] {
  return Object.fromEntries(
    readdirSync(nodes)
      .filter((name) => parseNodeId(name) !== undefined)
      .map((node) => {
        const bytesOf = (isJournal: boolean): number =>
          readdirSync(join(nodes, node), { recursive: true, encoding: 'utf8' })
            .filter((file) => file.startsWith('journal') === isJournal)
            .reduce((sum, file) => sum + statSync(join(nodes, node, file)).size, 0);
        return [node, { records: bytesOf(false), journals: bytesOf(true) }];
      }),
  );
}

function observationOf({
  sequence,
  at,
  node,
  value,
}: {
  sequence: number;
  at: number;
  node: string;
  value: Value;
}): Observation {
  const [kind, data] = value as [string, ValueMap];
  return { sequence, at, node, role: parseNodeId(node)?.role ?? '', honest: true, kind, data };
}

/** Proportional set sizes count memory that processes share once; Linux alone knows them. */
function memoryOfChildren({ pid }: ChildProcess, counted: Counted): number {
  let sum = 0;
  for (const entry of readdirSync('/proc').filter((name) => /^\d+$/u.test(name))) {
    try {
      const parent = /^\d+ \(.*\) \S (?<parent>\d+)/u.exec(readFileSync(`/proc/${entry}/stat`, 'utf8'))?.groups?.[
        'parent'
      ];
      if (Number(parent) !== pid) continue;
      const rows = readFileSync(`/proc/${entry}/smaps_rollup`, 'utf8').split('\n');
      sum += Number.parseInt(rows.find((row) => row.startsWith(`${counted}:`))?.split(/\s+/u)[1] ?? '0', 10);
    } catch {
      // It has ended meanwhile.
    }
  }
  return sum / mebibyte;
}

const figure = (name: string, what: string, unit: string, digits: number, values: readonly number[]): Figure => ({
  name,
  what,
  unit,
  digits,
  spread: spreadOf(values),
});

const firstAt = (observations: readonly Observation[], kind: string): number =>
  observations.find((one) => one.kind === kind)!.at;

/** Fifty nodes as fifty processes, five of which are killed. */
export async function fiftyProcesses(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const [model, set] of [
    ['softmax', ['training.model=softmax']],
    ['mlp', []],
  ] as const) {
    const joined: number[] = [];
    const memory: number[] = [];
    const coordination: number[] = [];
    for (let run = 0; run < repeat; run += 1) {
      const taken = await runProcesses('scenarios/kill-five-workers.yaml', set);
      if (taken.verdict !== 'pass') throw new Error(`fifty processes ended as ${taken.verdict}`);
      joined.push(firstAt(taken.observations, 'round-opened') / 1_000_000);
      memory.push(Math.max(...taken.memory));
      coordination.push(...commitDelays(taken.observations, 5).map((us) => us / 1_000));
    }
    const name = 'fifty-processes';
    figures.push(figure(name, `${model}, from the start of the run to the first round`, 's', 1, joined));
    figures.push(figure(name, `${model}, most memory of all nodes`, 'MiB', 0, memory));
    figures.push(figure(name, `${model}, last update to commit everywhere`, 'ms', 0, coordination));
  }
  return figures;
}

/** Time from a SIGKILL of the leader to the election of the next. */
export async function liveFailOver(repeat: number): Promise<readonly Figure[]> {
  const elected: number[] = [];
  for (let run = 0; run < repeat; run += 1) {
    const { observations } = await runProcesses('tools/bench/scenarios/fail-over.yaml', ['nodes.worker=5']);
    elected.push(failOver(observations).electedUs / electionTimeoutUs);
  }
  return [figure('live-fail-over', 'leader killed, next leader', 'election time-outs', 2, elected)];
}

/** The committee's default. */
const electionTimeoutUs = 800_000;

/** Ten nodes that train as fast as they can for so many minutes, under `orrery soak` without faults. */
export async function soak(minutes: number): Promise<readonly Figure[]> {
  const { verdict, findings, networks, trends } = await inTemporaryFolder(async (out) => {
    const words = [
      'soak',
      scenarioNamed('tools/bench/scenarios/soak.yaml'),
      '--for',
      `${minutes}m`,
      '--fault-every',
      'off',
      '--out',
      out,
    ];
    const child = spawn(process.execPath, [launcher, ...words, '--json', '--quiet'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    return (await json(child.stdout)) as SoakVerdict;
  });
  if (verdict !== 'flat' && verdict !== 'inconclusive') {
    throw new Error(`the soak ended as ${verdict}: ${findings[0]!.message}`);
  }
  const resident = trends.filter(({ network, measure }) => network !== '' && measure === 'resident memory');
  const sum = (window: number): number => resident.reduce((total, { windows }) => total + windows.at(window)!, 0);
  return [
    figure('soak', `${minutes} minutes, ${verdict}: ends of rounds that nodes saw`, '', 0, [
      networks[0]!.work[0]!.count,
    ]),
    figure('soak', 'memory of ten nodes after the warm-up', 'MiB', 0, [sum(0)]),
    figure('soak', 'at the end', 'MiB', 0, [sum(-1)]),
  ];
}
