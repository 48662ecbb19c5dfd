/** Declares the verb `check` and its flags; verbs/ has the implementation, which is imported when it is needed. */
import { InvalidArgumentError, Option } from 'commander';
import type { Command } from 'commander';
import { examples } from './examples.ts';
import type { CheckFlags, Surroundings } from './surroundings.ts';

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
  new Option('--set <name=value>', 'set a parameter of the model; may be repeated').argParser(collect).default([], 'none');

/** Declares `orrery check`. */
export function addCheck(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('check')
    .description('visit every state of a model, and judge what it promises')
    .argument('<model>', 'a model file (.ts)')
    .addOption(setOption())
    .addOption(
      new Option('--order <order>', 'level by level, or one path at a time').choices(['bfs', 'dfs']).default('bfs'),
    )
    .option('--symmetry', 'take states together that differ by the names of interchangeable nodes alone')
    .option('--reduction', 'leave out orders of actions that make no difference')
    .addOption(new Option('--states <n>', 'visit at most so many states').argParser(parseCount))
    .addOption(new Option('--depth <n>', 'take at most so many steps from a first state').argParser(parseDepth))
    .option('--out <dir>', 'a folder for the summary and the ways to what fails')
    .addOption(new Option('--json', 'print the summary as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText('after', examples(
      ['check every state of a model', 'orrery check examples/two-phase-commit.ts'],
      ['check a larger instance with symmetry reduction', 'orrery check examples/two-phase-commit.ts --set managers=5 --symmetry'],
    ))
    .action(async (file: string, flags: CheckFlags) => {
      const { checkModel } = await import('./verbs/check.ts');
      end(await checkModel(file, flags, surroundings));
    });
}
