/**
 * Live runs with a process for each node: how soon fifty have joined, what memory they take, how fast a committee
 * commits, and how soon it has another leader.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Value, ValueMap } from '../../src/kernel/codec.ts';
import { parseNodeId } from '../../src/kernel/ids.ts';
import type { Observation } from '../../src/kernel/properties.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { openRunFolder } from '../../src/run/folder/open.ts';
import { inTemporaryFolder, launcher, tinyTraining } from './commands.ts';
import { commitDelays } from './committee/commit-delays.ts';
import { failOver } from './committee/fail-over.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const scenarioNamed = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const mebibyte = 1_024; // as /proc counts, in KiB
const sampleEveryMs = bySize(2_000, 250);
/** In a tiny run, only the nodes that a fault may hit have processes of their own. */
const packing = bySize([], ['--pack', '6']);

interface LiveRunOfProcesses {
  readonly verdict: string;
  readonly observations: readonly Observation[];
  /** Summed proportional set sizes of the nodes' processes, in MiB, as they were seen while the run went on. */
  readonly memory: readonly number[];
}

/** Runs a scenario over TCP from the command line, and looks at its processes meanwhile. */
async function runProcesses(file: string, set: readonly string[]): Promise<LiveRunOfProcesses> {
  return inTemporaryFolder(async (folder) => {
    const out = join(folder, 'run');
    const sets = set.flatMap((one) => ['--set', one]);
    const words = ['run', scenarioNamed(file), '--world', 'tcp', '--quiet', '--no-report', '--out', out, ...sets];
    const child = spawn(process.execPath, [launcher, ...words, ...packing], { stdio: 'ignore' });
    const ended = once(child, 'exit').then(() => true);
    const memory: number[] = [];
    while (!(await Promise.race([ended, sleep(sampleEveryMs).then(() => false)]))) {
      const sum = memoryOfChildren(child);
      if (sum > 0) memory.push(sum); // When its nodes have left, the run is judged.
    }
    const run = openRunFolder(out, { sha256: sha256Node, acceptPartial: true });
    try {
      const observations = [...run.observations!.reader.records()].map(observationOf);
      return { verdict: run.verdict.verdict, observations, memory };
    } finally {
      run.close();
    }
  });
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
function memoryOfChildren({ pid }: ChildProcess): number {
  let sum = 0;
  for (const entry of readdirSync('/proc').filter((name) => /^\d+$/u.test(name))) {
    try {
      const parent = /^\d+ \(.*\) \S (?<parent>\d+)/u.exec(readFileSync(`/proc/${entry}/stat`, 'utf8'))?.groups?.[
        'parent'
      ];
      if (Number(parent) !== pid) continue;
      const rows = readFileSync(`/proc/${entry}/smaps_rollup`, 'utf8').split('\n');
      sum += Number.parseInt(rows.find((row) => row.startsWith('Pss:'))?.split(/\s+/u)[1] ?? '0', 10);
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
  for (const [model, set] of firstIfTiny([
    ['softmax', ['training.model=softmax']],
    ['mlp', []],
  ] as const)) {
    const joined: number[] = [];
    const memory: number[] = [];
    const coordination: number[] = [];
    for (let run = 0; run < repeat; run += 1) {
      const taken = await runProcesses(
        'scenarios/kill-five-workers.yaml',
        bySize<readonly string[]>(set, tinyTraining),
      );
      if (taken.verdict !== 'pass') throw new Error(`fifty processes ended as ${taken.verdict}`);
      joined.push(firstAt(taken.observations, 'round-opened') / 1_000_000);
      memory.push(Math.max(...taken.memory));
      coordination.push(...commitDelays(taken.observations, bySize(5, 1)).map((us) => us / 1_000));
    }
    const name = 'fifty-processes';
    figures.push(figure(name, `${model}, from the start of the run to the first round`, 's', 1, joined));
    figures.push(figure(name, `${model}, most memory of all nodes`, 'MiB', 0, memory));
    figures.push(figure(name, `${model}, last update to commit everywhere`, 'ms', 0, coordination));
  }
  return figures;
}

/** The time-outs are long and many rounds follow the kill, to leave a busy machine enough time. */
const tinyFailOver = [
  'nodes={ bootstrap: 1, aggregator: 3, worker: 1, client: 1 }',
  'training={ model: bowl, rounds: 40, roundTimeout: off, joinTimeout: off }',
  'committee.electionTimeout=5s',
];

/** Time from a SIGKILL of the leader to the election of the next. */
export async function liveFailOver(repeat: number): Promise<readonly Figure[]> {
  const elected: number[] = [];
  for (let run = 0; run < repeat; run += 1) {
    const { observations } = await runProcesses(
      'tools/bench/scenarios/fail-over.yaml',
      bySize(['nodes.worker=5'], tinyFailOver),
    );
    elected.push(failOver(observations).electedUs / electionTimeoutUs);
  }
  return [figure('live-fail-over', 'leader killed, next leader', 'election time-outs', 2, elected)];
}

/** The committee's default. */
const electionTimeoutUs = 800_000;
