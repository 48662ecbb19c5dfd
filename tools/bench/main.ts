/**
 * `npm run bench`: figures of speed and size, none of which is a test.
 *
 * Workloads are compared with a bare loop in the same run, and with `--compare` against another version;
 * figures of whole commands are wall time, processor time and memory. Everything is a median over
 * repetitions with its spread beside it. docs/project/benchmarks.md tells the flags.
 */
import { statSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { coldCommands } from './cold-commands.ts';
import { coldHeading, coldRow, compareCold, type ColdComparison } from './cold-comparison.ts';
import type { CommitteeFigures } from './committee/measure.ts';
import { committeeName } from './committee/name.ts';
import {
  compareWithKept,
  describeComparison,
  keptFigures,
  measureInTurns,
  withRevision,
  type Comparison,
  type Version,
} from './comparison.ts';
import type { Figure } from './figure.ts';
import { figures } from './figures.ts';
import { firstFailureNames, measureFirstFailures, type HuntPlan } from './first-failure.ts';
import { guidedEventsName, measureGuidedEvents } from './guided-events.ts';
import { describeWorkload, measure, type WorkloadFigures } from './measure.ts';
import { benchmarkNames, groups } from './names.ts';
import { bySize } from './size.ts';
import { spreadText } from './spread.ts';
import { whole } from './whole.ts';
import { workloads } from './workloads.ts';

/** The flags; undefined, after one line of words, when they are not understood. */
function readFlags() {
  try {
    return parseArgs({
      options: {
        json: { type: 'string' },
        only: { type: 'string', multiple: true, default: [] },
        repeat: { type: 'string', default: bySize('5', '1') },
        bug: { type: 'string', multiple: true, default: [] },
        'budget-seconds': { type: 'string', default: '60' },
        'repeat-seeds': { type: 'string' },
        long: { type: 'boolean', default: false },
        tiny: { type: 'boolean', default: false },
        compare: { type: 'string' },
        'cpu-prof': { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    process.stderr.write(`bench: ${wordsOf(error)}\n`);
    return undefined;
  }
}

type Flags = NonNullable<ReturnType<typeof readFlags>>;

const wordsOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
const root = fileURLToPath(new URL('../..', import.meta.url));
/** Where profiles go; git leaves it alone. */
const profiles = 'profiles';

const names = [...benchmarkNames, ...groups.keys()];

/** What `--compare` names, unless that is a file. */
function revisionOf({ compare }: Flags): string | undefined {
  const isFile = compare !== undefined && statSync(compare, { throwIfNoEntry: false })?.isFile() === true;
  return isFile ? undefined : compare;
}

/** The benchmarks that the flags name. A revision alone names the whole commands. */
function selectedBy(flags: Flags): readonly string[] {
  const isRevisionAlone =
    revisionOf(flags) !== undefined && flags.only.length === 0 && !flags['cpu-prof'] && !flags.long;
  return (isRevisionAlone ? ['commands'] : flags.only).flatMap((name) => groups.get(name) ?? name);
}

/** What is in the JSON as `machine`. */
const machine = {
  processor: cpus()[0]?.model ?? 'unknown',
  processors: availableParallelism(),
  memoryBytes: totalmem(),
  node: process.version,
  platform: `${process.platform}-${process.arch}`,
};

const describeFigure = ({ name, what, unit, digits, spread }: Figure): string =>
  `${name} ${what}: ${spreadText(spread, (value) => value.toFixed(digits))} ${unit}`;

/** Figures a line each, and for each model a table of what a round sends, heaviest first. */
function describeCommittee({ figures: lines, traffic }: CommitteeFigures): string {
  const tables = traffic.flatMap(({ model, kinds }) => [
    `  a round of ${model}, bytes by kind and × its updates`,
    ...kinds.map(
      ({ kind, bytesPerRound, share }) =>
        `    ${kind.padEnd(16)} ${whole(bytesPerRound).padStart(12)}  ${share.toFixed(4)}`,
    ),
  ]);
  return [...lines.map(describeFigure), ...tables].join('\n');
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);

interface MeasuredWorkloads {
  readonly workloads: readonly WorkloadFigures[];
  readonly comparisons: readonly Comparison[];
}

/** Measures workloads one after another and prints each when it is done. */
async function measureWorkloads(wanted: readonly string[], repeat: number, flags: Flags): Promise<MeasuredWorkloads> {
  const measured: { workloads: WorkloadFigures[]; comparisons: Comparison[] } = { workloads: [], comparisons: [] };
  if (wanted.length === 0) return measured;
  const against = flags.compare;
  const isFile = against !== undefined && revisionOf(flags) === undefined;
  const kept = isFile ? keptFigures(against) : undefined;
  const how = { root, repeat, long: flags.long, ...(flags['cpu-prof'] ? { profiles } : {}) };
  const compare = async (result: WorkloadFigures, checkout: string | undefined): Promise<void> => {
    const known = kept?.get(result.name);
    if (against === undefined || (known === undefined && checkout === undefined)) return;
    const comparison =
      known === undefined
        ? await measureInTurns(result.name, how, { root: checkout!, revision: against })
        : compareWithKept(result, known, against);
    measured.comparisons.push(comparison);
    print(describeComparison(comparison));
  };
  const measureEach = async (checkout: string | undefined): Promise<void> => {
    for (const name of wanted) {
      const { figures: result, hottest } = await measure(name, how);
      measured.workloads.push(result);
      print([describeWorkload(result), ...hottest.map((line) => `    ${line}`)].join('\n'));
      // A workload may be younger than what it is compared with.
      await compare(result, checkout).catch((error: unknown) =>
        print(`  against ${against}: ${wordsOf(error).split('\n')[0]}`),
      );
    }
  };
  if (against === undefined || isFile) await measureEach(undefined);
  else await withRevision(root, against, measureEach);
  return measured;
}

/** For a benchmark that needs two versions. A tiny run without a revision has this checkout on both sides. */
function withOtherVersion<T>(name: string, flags: Flags, work: (other: Version) => Promise<T>): Promise<T> {
  const revision = revisionOf(flags);
  if (revision !== undefined) return withRevision(root, revision, (checkout) => work({ revision, root: checkout }));
  if (flags.tiny) return work({ revision: 'the same checkout', root });
  throw new Error(`${name} needs --compare REVISION`);
}

/** Prints the table of whole commands, each row when it is done. */
async function measureCommands(selected: readonly string[], repeat: number, flags: Flags): Promise<ColdComparison[]> {
  const wanted = coldCommands.filter(({ name }) => selected.includes(name));
  if (wanted.length === 0) return [];
  return withOtherVersion(wanted[0]!.name, flags, async ({ revision, root: checkout }) => {
    const rows: ColdComparison[] = [];
    print(coldHeading(revision));
    for (const command of wanted) {
      try {
        const row = await compareCold(command, repeat, { own: root, other: checkout });
        rows.push(row);
        print(coldRow(row));
      } catch (error) {
        // A scenario may be younger than the revision, so the other rows are still measured.
        process.stderr.write(`bench: ${command.name} is not measured: ${wordsOf(error)}\n`);
        process.exitCode = 1;
      }
    }
    return rows;
  });
}

/** Hunts bugs and their twins, and prints each figure when it is known. */
async function measureHunts(repeat: number, flags: Flags): Promise<Figure[]> {
  const budgetSeconds = Number(flags['budget-seconds']);
  const seeds = Number(flags['repeat-seeds'] ?? repeat);
  if (![budgetSeconds, seeds].every(Number.isSafeInteger) || budgetSeconds < 1 || seeds < 0) {
    throw new Error('expected whole numbers: --budget-seconds of at least 1 and --repeat-seeds of at least 0');
  }
  const plan = { bugs: flags.bug, budgetSeconds, repeats: { guided: repeat, seeds }, print };
  const taken: Figure[] = [];
  const wanted = flags.only.filter((name) => firstFailureNames.includes(name));
  const measureEach = async (hunts: HuntPlan): Promise<void> => {
    for (const name of wanted) {
      for await (const figure of measureFirstFailures(name, hunts)) {
        print(describeFigure(figure));
        taken.push(figure);
      }
    }
  };

  const revision = wanted.length === 0 ? undefined : revisionOf(flags);
  if (revision === undefined) await measureEach(plan);
  else await withRevision(root, revision, (checkout) => measureEach({ ...plan, other: { revision, root: checkout } }));
  return taken;
}

async function main(): Promise<void> {
  const flags = readFlags();
  if (flags === undefined) {
    process.exitCode = 2;
    return;
  }
  const repeat = Number(flags.repeat);
  const unknown = flags.only.filter((name) => !names.includes(name));
  if (!Number.isSafeInteger(repeat) || repeat < 1 || unknown.length > 0) {
    process.stderr.write(`bench: expected --repeat of at least 1 and --only of ${names.join(', ')}\n`);
    process.exitCode = 2;
    return;
  }
  const selected = selectedBy(flags);
  const isWanted = ({ name, byNameOnly = false }: { readonly name: string; readonly byNameOnly?: boolean }): boolean =>
    selected.includes(name) || (selected.length === 0 && !byNameOnly);
  print(`${machine.processors} × ${machine.processor}, Node ${machine.node}, ${repeat} repetitions, min–median–max`);
  if (flags.tiny) print('This is a tiny run. Its figures mean nothing, and its sizes differ from those in the labels.');
  const commands = await measureCommands(selected, repeat, flags);
  const measured = await measureWorkloads(
    workloads.filter(isWanted).map(({ name }) => name),
    repeat,
    flags,
  );
  const taken = await measureHunts(repeat, flags);
  // Figures are neither compared nor profiled.
  const others = flags.compare === undefined && !flags['cpu-prof'];
  for (const { take } of figures.filter((one) => others && isWanted(one))) {
    for (const figure of await take(repeat)) {
      print(describeFigure(figure));
      taken.push(figure);
    }
  }
  if (flags.only.includes(guidedEventsName)) {
    const rates = await withOtherVersion(guidedEventsName, flags, (other) => measureGuidedEvents(root, repeat, other));
    print(rates.map(describeFigure).join('\n'));
    taken.push(...rates);
  }
  const wantsCommittee = others && isWanted({ name: committeeName });
  const committee = wantsCommittee ? await (await import('./committee/measure.ts')).measureCommittee() : undefined;
  if (committee !== undefined) print(describeCommittee(committee));
  if (flags.json !== undefined) {
    const all = { machine, tiny: flags.tiny, commands, ...measured, figures: taken, committee };
    writeFileSync(flags.json, `${JSON.stringify(all, undefined, 2)}\n`);
  }
}

try {
  await main();
} catch (error) {
  process.stderr.write(`bench: ${wordsOf(error)}\n`);
  process.exitCode = 1;
}
