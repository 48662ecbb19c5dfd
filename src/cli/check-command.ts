/** Declares the verb `check` and its flags; verbs/ has the implementation, which is imported when it is needed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { collect, parseSeed } from '../terminal/shared-options.ts';
import type { CheckFlags, Surroundings } from '../terminal/surroundings.ts';

function parseCount(text: string): number {
  const count = Number(text);
  if (!/^\d{1,15}$/u.test(text) || count < 1) throw new InvalidArgumentError('expected a whole number from 1.');
  return count;
}

function parseDepth(text: string): number {
  if (!/^\d{1,9}$/u.test(text)) throw new InvalidArgumentError('expected a whole number from 0.');
  return Number(text);
}

function parseMinutes(text: string): number {
  if (!/^(?:\d{1,5}|\d{0,5}\.\d+)$/u.test(text) || Number(text) === 0) {
    throw new InvalidArgumentError('expected a number above 0 and below 100000.');
  }
  return Number(text);
}

/** The steps of the longest walks, unless `--depth` sets them. */
export const walkDepthDefault = 1_000;

const setOption = (): Option =>
  new Option('--set <name=value>', 'set a key of the scenario or a parameter of the model; may be repeated')
    .argParser(collect)
    .default([], 'none');

/** `--budget`, which `run` and `ui` take too, so that they follow the paths of a check. */
export const budgetOption = (about: string): Option => new Option('--budget <name=n>', about).argParser(collect);

/** Declares `orrery check`. */
export function addCheck(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('check')
    .description('check a scenario or a model in every order of events')
    .argument('<model>', 'a scenario file or name, or a model file (.ts)')
    .addOption(setOption())
    .addOption(
      budgetOption('scenarios: the most crashes, losses, duplications, firings or calls of a path; may be repeated'),
    )
    .addOption(
      new Option('--order <order>', 'breadth-first or depth-first search, or deep walks: random or by priorities')
        .choices(['bfs', 'dfs', 'random', 'pct'])
        .default('bfs'),
    )
    .option('--symmetry', 'merge states that differ only in the names of interchangeable nodes')
    .option('--reduction', 'partial-order reduction: skip equivalent orders of actions')
    .addOption(new Option('--states <n>', 'maximum number of states').argParser(parseCount))
    .addOption(
      new Option(
        '--depth <n>',
        `maximum number of steps from an initial state (default for walks: ${walkDepthDefault})`,
      ).argParser(parseDepth),
    )
    .addOption(new Option('--walks <n>', 'maximum number of walks').argParser(parseCount))
    .addOption(new Option('--seed <n>', 'seed of the walks (default: 1)').argParser(parseSeed))
    .addOption(
      new Option(
        '--minutes <m>',
        'time limit (default: 1 for scenarios and walks, none with --states or --walks)',
      ).argParser(parseMinutes),
    )
    .option('--out <dir>', 'a folder for the summary and the counterexamples')
    .addOption(new Option('--json', 'print the summary as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['check every state of a model', 'orrery check examples/two-phase-commit.ts'],
        ['take deep walks through a scenario', 'orrery check examples/kv-store/kv.yaml --order pct --walks 2'],
      ),
    )
    .action(async (file: string, flags: CheckFlags) => {
      const { checkModel } = await import('./verbs/check/check.ts');
      end(await checkModel(file, flags, surroundings));
    });
}
