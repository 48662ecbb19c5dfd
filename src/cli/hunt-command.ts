/**
 * Declares the verb `hunt` and its flags; verbs/hunt/hunt has the implementation, which is imported when it is needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { readPercentage } from '../kernel/text/units.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import { examples } from '../terminal/examples.ts';
import { collect, parseSeed } from '../terminal/shared-options.ts';
import type { HuntFlags, Surroundings } from '../terminal/surroundings.ts';
import { connectOption, queueOption, takeOverOption } from './queue-options.ts';

/** More processes than any expected machine has processors. */
const jobsMax = 256;
/** Thirty days: a longer time is a mistake, and exceeds the range of a Node timer. */
const minutesMax = 43_200;
const runSecondsMax = 86_400;

function parseJobs(text: string): number {
  const jobs = Number(text);
  const isValid = /^\d+$/u.test(text) && jobs <= jobsMax;
  if (!isValid) {
    throw new InvalidArgumentError(
      `jobs are a whole number up to ${jobsMax}; 0 leaves all runs to the workers of a queue.`,
    );
  }
  return jobs;
}

function parseMinutes(text: string): number {
  const minutes = Number(text);
  const isValid = /^(?:\d*\.)?\d+$/u.test(text) && minutes <= minutesMax;
  if (!isValid) throw new InvalidArgumentError(`minutes are a number above 0 and up to ${minutesMax}.`);
  if (minutes === 0) throw new InvalidArgumentError('0 minutes allow no run; omit --minutes for no limit.');
  return minutes;
}

function parseRunSeconds(text: string): number {
  const seconds = Number(text);
  const isValid = /^\d+(?:\.\d+)?$/u.test(text) && seconds > 0 && seconds <= runSecondsMax;
  if (!isValid) throw new InvalidArgumentError(`seconds are a number above 0 and up to ${runSecondsMax}.`);
  return seconds;
}

function parseRuns(text: string): number {
  if (/^[1-9]\d{0,14}$/u.test(text)) return Number(text);
  throw new InvalidArgumentError('runs are a whole number above 0, of at most 15 digits.');
}

function parseMutants(text: string): readonly [number, number] {
  const [first = 0, last = first] = /^\d{1,6}(?:\.\.\d{1,6})?$/u.test(text) ? text.split('..').map(Number) : [];
  if (first < 1 || last < first) throw new InvalidArgumentError('expected a range such as 1..40, counted from 1.');
  return [first, last];
}

function parseCoverage(text: string): string {
  if (!text.endsWith('.json')) {
    throw new InvalidArgumentError('expected a file that ends in .json; the table is written beside it.');
  }
  return text;
}

function parseKillShare(text: string): number {
  const share = readPercentage(text);
  if (share === undefined || share < 0 || share > 1) {
    throw new InvalidArgumentError('expected a share from 0% to 100%.');
  }
  return share;
}

const searchOption = (): Option =>
  new Option('--search <kind>', 'run independent seeds, or mix them with aimed faults and branches')
    .choices(['seeds', 'guided'])
    .default('seeds');

/** Refuses flags that the chosen search cannot follow, and takes the seed of a guided one from `--seeds`. */
async function fittedFlags(parsed: HuntFlags, command: Command, { terminal }: Surroundings): Promise<HuntFlags> {
  const isGuided = parsed.search === 'guided';
  const isGiven = (flag: string): boolean => command.getOptionValueSource(flag) === 'cli';
  const flags = { ...parsed, defaulted: (['seeds', 'runSeconds'] as const).filter((flag) => !isGiven(flag)) };
  const unfit = (isGuided ? ['mutate', 'coverage'] : ['seed', 'runs']).find(isGiven);
  if (unfit !== undefined) {
    const needed = isGuided ? '--search seeds' : '--search guided; a hunt of seeds takes --seeds, such as 1..100';
    throw new CommandRefused(`--${unfit} needs ${needed}`);
  }
  if (!isGuided || !isGiven('seeds')) return flags;
  if (isGiven('seed')) throw new CommandRefused('a guided search has one seed: keep --seed, and leave out --seeds');
  const { huntSeeds } = await import('../analysis/hunt/seeds.ts');
  const seeds = huntSeeds(flags.seeds);
  if (typeof seeds === 'string') throw new CommandRefused(`--seeds ${flags.seeds}: ${seeds}`);
  const seed = seeds[0]!;
  terminal.words(`warning: a guided search takes --seeds as --seed ${seed}; --runs or --minutes sets its length.`);
  return { ...flags, seed };
}

async function runHunt(named: readonly string[], flags: HuntFlags, surroundings: Surroundings): Promise<number> {
  const { onlyScenario, scenarioFile } = await import('../terminal/scenario-names.ts');
  const scenarios =
    named.length === 0
      ? [await onlyScenario('hunt', surroundings.terminal)]
      : await Promise.all(named.map((name) => scenarioFile(name)));
  if (flags.mutate !== undefined) {
    const { huntMutants } = await import('./verbs/hunt/hunt-mutants.ts');
    return huntMutants(scenarios, flags, surroundings);
  }
  const { hunt } = await import('./verbs/hunt/hunt.ts');
  return hunt(scenarios, flags, surroundings);
}

function addHuntFlags(hunt: Command): void {
  hunt
    .optionsGroup('What to search:')
    .addOption(searchOption())
    .option('--seeds <seeds>', 'seeds, such as 1..10000', '1..1000')
    .option('--seed <n>', 'the seed of a guided search (default: 1)', parseSeed)
    .addOption(
      new Option('--set <path=value>', 'replace one value of the scenarios; may be repeated')
        .argParser(collect)
        .default([], 'none'),
    )
    .optionsGroup('When to stop:')
    .option('--first', 'stop at the first failure')
    .option('--runs <n>', 'end the guided search of each scenario after this many runs', parseRuns)
    .addOption(
      new Option(
        '--minutes <m>',
        'start no new run after this time (default: no limit; a Flower project without --seeds: 5; guided without --runs: 1)',
      ).argParser(parseMinutes),
    )
    .addOption(
      new Option('--run-seconds <s>', 'wall time after which a run is aborted; a slow Flower project gets more')
        .argParser(parseRunSeconds)
        .default(120),
    )
    .optionsGroup('Results:')
    .option('--out <dir>', 'folder for report.html and the results (default: none; guided: hunts/NAME)')
    .addOption(new Option('--junit <file>', 'write the results as JUnit XML').conflicts('mutate'))
    .addOption(new Option('--json', 'print the outcome as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .option('--verbose', 'print up to 20 failures, what the runs judged and hit, and the coverage of each role')
    .option('--ledger <file>', 'the database of finished runs', 'hunts/ledger.sqlite')
    .option('--resume', 'reuse the runs of the last hunt, although a trainer, project or package may have changed')
    .option(
      '--again',
      'repeat runs that are already in the ledger, and compare their traces; guided: ignore the corpus',
    )
    .optionsGroup('Processes and machines:')
    .addOption(new Option('--jobs <n>', 'number of worker processes (default: one per processor)').argParser(parseJobs))
    .option('--slice <index/count>', 'split the seeds or lanes into count parts and run one, counted from 0')
    .addOption(queueOption().conflicts('mutate'))
    .addOption(takeOverOption())
    .addOption(connectOption())
    .optionsGroup('Coverage and mutation testing:')
    .addOption(
      new Option('--coverage <file>', 'write statechart coverage: a .json file, and a table beside it').argParser(
        parseCoverage,
      ),
    )
    .addOption(new Option('--mutate <role>', 'mutation testing: report which mutants of a role these seeds detect'))
    .addOption(new Option('--mutants <n..m>', 'hunt only these mutants, counted from 1').argParser(parseMutants))
    .addOption(new Option('--equivalent <file>', 'mutants that are declared equivalent, each with its reason'))
    .addOption(
      new Option('--kill-share <share>', 'share of the mutants that must be killed')
        .argParser(parseKillShare)
        .default(0.9, '90%'),
    );
}

/** Declares `orrery hunt`. */
export function addHunt(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  const hunt = program
    .command('hunt')
    .description('search scenarios for failures, and group them')
    .argument(
      '[scenarios...]',
      'scenario files, names, or folders of Flower projects (default: the only scenario of this folder)',
    )
    .addHelpText(
      'after',
      examples(
        ['look for a deep bug in the only scenario of this folder', 'orrery hunt --search guided --first'],
        [
          'run seeds of a shipped scenario for five minutes',
          'orrery hunt committee-chaos --seeds 1..100000 --minutes 5',
        ],
      ),
    )
    .action(async (named: readonly string[], flags: HuntFlags, command: Command) => {
      end(await startHunt(named, await fittedFlags(flags, command, surroundings), surroundings));
    });
  addHuntFlags(hunt);
}

/** The first lane loads its modules while this process plans. A hunt of seeds may need no process at all. */
async function startHunt(named: readonly string[], flags: HuntFlags, surroundings: Surroundings): Promise<number> {
  const needsLane = flags.search === 'guided' && flags.jobs !== 0;
  const endSpare = needsLane ? (await import('../analysis/hunt/guided/lane.ts')).startSpareLane() : undefined;
  return runHunt(named, flags, surroundings).finally(endSpare);
}
