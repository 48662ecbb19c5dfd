/**
 * How fast a hunt is, and whether a process that makes run after run keeps its size.
 *
 * The hunt is that of scenarios/fifty-nodes-chaos.yaml, about 60 virtual seconds a run, over all
 * processors, from an empty ledger; its pace is taken once every process has warmed up. Beside it stands
 * one long run of the same nodes in one process, for what a hunt loses by starting so many runs.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systems } from '../../src/actors/systems.ts';
import { planHunt } from '../../src/analysis/hunt/plan.ts';
import { runSeeds } from '../../src/analysis/hunt/seed-runs.ts';
import { RunMaker } from '../../src/analysis/processes/make-run.ts';
import { PreparedSource } from '../../src/analysis/processes/prepared-source.ts';
import type { LedgerEntry } from '../../src/analysis/results/entry.ts';
import { Ledger } from '../../src/analysis/results/ledger.ts';
import { startBackends } from '../../src/compute/backends.ts';
import { installNodeTripwires } from '../../src/platform/tripwires.ts';
import type { Figure } from './figure.ts';
import { collectGarbage } from './heap-bytes.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const file = fileURLToPath(new URL('../../scenarios/fifty-nodes-chaos.yaml', import.meta.url));

/** Runs of a process before its pace counts. */
const warmRuns = bySize(6, 1);
const runsOfProcess = bySize(30, 2);

/**
 * Fewer nodes and rounds make a run short, so that many fit: what a run leaves behind does not depend on its length.
 */
const shortRun = ['training.rounds=1', 'nodes.client=1', 'nodes.worker=6', 'chaos.until=3s', 'warm.until=1s'];

const usualRun = bySize([], shortRun);
/** The same nodes for ten times as long. */
const longRun = [...bySize(['training.rounds=50'], shortRun), 'limits.virtualTime=1h'];

interface Pace {
  readonly runsPerSecond: number;
  readonly eventsPerSecond: number;
  readonly virtualSecondsOfRun: number;
}

/**
 * Hunts some seeds and gives the pace of the runs after the first ones. Throws when one failed, and its time with it.
 */
async function paceOf(seeds: number, jobs: number, warm: number, folder: string): Promise<Pace> {
  const entries: LedgerEntry[] = [];
  const moments: number[] = [];
  await hunted({ seeds, jobs, folder, overrides: usualRun, entries, onEnd: () => moments.push(performance.now()) });
  const seconds = (moments.at(-1)! - moments[warm - 1]!) / 1_000;
  const mean = (of: (entry: LedgerEntry) => number): number =>
    entries.reduce((sum, entry) => sum + of(entry), 0) / entries.length;
  const runsPerSecond = (moments.length - warm) / seconds;
  return {
    runsPerSecond,
    eventsPerSecond: runsPerSecond * mean(({ events }) => events),
    virtualSecondsOfRun: mean(({ virtualUs }) => virtualUs) / 1_000_000,
  };
}

interface Hunting {
  readonly seeds: number;
  readonly jobs: number;
  readonly folder: string;
  readonly overrides: readonly string[];
  /** Takes what the runs came to. */
  readonly entries: LedgerEntry[];
  /** Told of each run, the repeated ones left out. */
  readonly onEnd: () => void;
}

async function hunted({ seeds, jobs, folder, overrides, entries, onEnd }: Hunting): Promise<void> {
  const listed = Array.from({ length: seeds }, (_, index) => index + 1);
  const planned = await planHunt({ files: [file], overrides, seeds: listed, systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(planned.messages.join('\n'));
  const ledger = await Ledger.open(join(folder, `${performance.now()}.sqlite`));
  try {
    let done = 0;
    const conducted = await runSeeds(planned.plan, {
      ledger,
      jobs,
      dataFolder: undefined,
      again: false,
      memoryMebibytes: 1_024,
      timeMsMax: 600_000,
      timeMsBudget: Infinity,
      signal: new AbortController().signal,
      onProgress: (progress) => {
        if (progress.done > done) onEnd();
        done = progress.done;
      },
    });
    conducted.eachEntry((_, entry) => entries.push(entry));
  } finally {
    ledger.close();
  }
  const failed = entries.find(({ verdict }) => verdict !== 'pass');
  if (failed !== undefined) {
    throw new Error(`seed ${failed.seed} ended as ${failed.verdict}: ${failed.findings[0]?.message}`);
  }
}

/** Events a second of one run in one process, ten times as long as a run of the hunt. */
async function longRunPace(folder: string): Promise<number> {
  const entries: LedgerEntry[] = [];
  await hunted({ seeds: 1, jobs: 1, folder, overrides: longRun, entries, onEnd: () => {} });
  return entries[0]!.events / entries[0]!.wallSeconds;
}

/** A process as a hunt has it, without its parent. */
async function processOf(overrides: readonly string[]): Promise<(seed: number) => Promise<void>> {
  installNodeTripwires();
  await startBackends();
  const source = await PreparedSource.load(
    { roleFiles: [], text: readFileSync(file, 'utf8'), file, overrides },
    undefined,
  );
  const [maker, files] = [new RunMaker(), new Map<string, Uint8Array>()];
  return async (seed) => {
    const resolved = source.resolve(seed);
    if (resolved.kind === 'refused') throw new Error(`seed ${seed} is refused`);
    await maker.make(resolved.scenario, {
      registry: source.registry,
      files,
      measures: [],
      watchIntent: true,
      quick: true,
    });
  };
}

/** Processor time of a run in a warm process, in milliseconds: what a busy machine does not change much. */
async function processorMsOfRun(): Promise<number> {
  const makeRun = await processOf(usualRun);
  for (let seed = 1; seed <= runsOfProcess; seed += 1) await makeRun(seed);
  const from = process.cpuUsage();
  for (let seed = runsOfProcess + 1; seed <= 2 * runsOfProcess; seed += 1) await makeRun(seed);
  const { user, system } = process.cpuUsage(from);
  return (user + system) / 1_000 / runsOfProcess;
}

/** Takes hunt and long run in turn, so that a machine that slows down slows both. */
export async function huntSpeed(repeat: number): Promise<readonly Figure[]> {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'));
  const jobs = bySize(availableParallelism(), 1);
  try {
    const [runs, events, share, virtual]: [number[], number[], number[], number[]] = [[], [], [], []];
    for (let repetition = 0; repetition < repeat; repetition += 1) {
      const long = await longRunPace(folder);
      const pace = await paceOf(runsOfProcess * jobs, jobs, warmRuns * jobs, folder);
      runs.push(pace.runsPerSecond);
      events.push(pace.eventsPerSecond);
      virtual.push(pace.virtualSecondsOfRun);
      share.push(pace.eventsPerSecond / (jobs * long));
    }
    const name = 'hunt';
    const processorMs = await processorMsOfRun();
    return [
      { name, what: `fifty nodes, ${jobs} processes`, unit: 'runs/s', digits: 2, spread: spreadOf(runs) },
      { name, what: 'processor time of a run', unit: 'ms', digits: 0, spread: spreadOf([processorMs]) },
      { name, what: 'virtual time of a run', unit: 's', digits: 1, spread: spreadOf(virtual) },
      { name, what: `events, ${jobs} processes`, unit: 'events/s', digits: 0, spread: spreadOf(events) },
      { name, what: `events over ${jobs} × those of one long run`, unit: '×', digits: 2, spread: spreadOf(share) },
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Runs in one process; the first fifth warms it up and is left out of the slope. */
const memoryRuns = bySize(10_000, 4);
const memoryEvery = bySize(500, 2);
const mebibyte = 1_048_576;

/**
 * Makes runs as a process of a hunt does, and says how its memory went. Done once, however many repetitions are asked
 * for.
 */
export async function huntMemory(): Promise<readonly Figure[]> {
  const makeRun = await processOf(shortRun);
  const samples: { run: number; resident: number; heap: number }[] = [];
  const from = process.cpuUsage();
  for (let run = 1; run <= memoryRuns; run += 1) {
    await makeRun(run);
    if (run % memoryEvery !== 0 || run <= memoryRuns / 5) continue;
    collectGarbage();
    const { rss, heapUsed } = process.memoryUsage();
    samples.push({ run, resident: rss / mebibyte, heap: heapUsed / mebibyte });
  }
  const { user, system } = process.cpuUsage(from);
  const one = (what: string, unit: string, digits: number, value: number): Figure => ({
    name: 'hunt-memory',
    what,
    unit,
    digits,
    spread: spreadOf([value]),
  });
  return [
    ...[samples[0]!, samples.at(-1)!].flatMap(({ run, resident, heap }) => [
      one(`resident after run ${run}`, 'MiB', 1, resident),
      one(`live heap after run ${run}`, 'MiB', 1, heap),
    ]),
    one(
      'growth of the resident memory',
      'KiB a run',
      2,
      slopeOf(samples.map(({ run, resident }) => [run, resident])) * 1_024,
    ),
    one('growth of the heap', 'KiB a run', 2, slopeOf(samples.map(({ run, heap }) => [run, heap])) * 1_024),
    one('processor time of a short run', 'ms', 1, (user + system) / 1_000 / memoryRuns),
  ];
}

/** The slope of the line of least squares. */
function slopeOf(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
  const [x, y] = [mean(points.map(([px]) => px)), mean(points.map(([, py]) => py))];
  const products = points.reduce((sum, [px, py]) => sum + (px - x) * (py - y), 0);
  return products / points.reduce((sum, [px]) => sum + (px - x) * (px - x), 0);
}
