/** Declares the verb `check` and its flags; verbs/ has the implementation, which is imported when it is needed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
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

const collect = (value: string, values: readonly string[]): readonly string[] => [...values, value];

const setOption = (): Option =>
  new Option('--set <name=value>', 'set a parameter of the model; may be repeated')
    .argParser(collect)
    .default([], 'none');

/** Declares `orrery check`. */
export function addCheck(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('check')
    .description('explore every state of a model and check its properties')
    .argument('<model>', 'a model file (.ts)')
    .addOption(setOption())
    .addOption(
      new Option('--order <order>', 'breadth-first or depth-first search').choices(['bfs', 'dfs']).default('bfs'),
    )
    .option('--symmetry', 'merge states that differ only in the names of interchangeable nodes')
    .option('--reduction', 'partial-order reduction: skip equivalent orders of actions')
    .addOption(new Option('--states <n>', 'maximum number of states').argParser(parseCount))
    .addOption(new Option('--depth <n>', 'maximum number of steps from an initial state').argParser(parseDepth))
    .option('--out <dir>', 'a folder for the summary and the counterexamples')
    .addOption(new Option('--json', 'print the summary as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['check every state of a model', 'orrery check examples/two-phase-commit.ts'],
        [
          'check a larger instance with symmetry reduction',
          'orrery check examples/two-phase-commit.ts --set managers=5 --symmetry',
        ],
      ),
    )
    .action(async (file: string, flags: CheckFlags) => {
      const { checkModel } = await import('./verbs/check.ts');
      end(await checkModel(file, flags, surroundings));
    });
}
