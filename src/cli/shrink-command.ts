/**
 * Declares the verb `shrink` and its flags; verbs/results/shrink has the implementation, which is imported when it is
 * needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { collect, seedOption } from '../terminal/shared-options.ts';
import type { ShrinkFlags, Surroundings } from '../terminal/surroundings.ts';

/** A week: a longer time for one failure is a mistake. */
const minutesMax = 10_080;
const minutesDefault = 5;

function parseMinutes(text: string): number {
  const minutes = Number(text);
  const isValid = /^(?:\d*\.)?\d+$/u.test(text) && minutes > 0 && minutes <= minutesMax;
  if (!isValid) throw new InvalidArgumentError(`minutes are a number above 0 and up to ${minutesMax}.`);
  return minutes;
}

/** Declares `orrery shrink`. */
export function addShrink(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('shrink')
    .description('reduce a failure to a minimal scenario that fails in the same way')
    .argument(
      '[run]',
      'a run folder, a scenario file or name, or "latest" (default: the latest run if it failed, else the latest hunt)',
    )
    .addOption(seedOption())
    .addOption(
      new Option('--set <path=value>', 'replace one value of the scenario; may be repeated')
        .argParser(collect)
        .default([], 'none'),
    )
    .option('--out <file>', 'the file to write (default: beside the run, as <seed>.shrunk.yaml)')
    .option('--keep', 'write it to scenarios/found instead, to stay under version control')
    .addOption(new Option('--minutes <m>', 'time limit for shrinking').argParser(parseMinutes).default(minutesDefault))
    .addOption(new Option('--json', 'print the result as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['shrink the failure of the latest run or hunt', 'orrery shrink'],
        [
          'shrink a failing seed, and keep the result in scenarios/found',
          'orrery shrink scenarios/lease.yaml --seed 17 --keep',
        ],
      ),
    )
    .action(async (run: string | undefined, flags: ShrinkFlags) => {
      const { shrink } = await import('./verbs/results/shrink.ts');
      const { subjectOf } = await import('./latest-failure.ts');
      end(await shrink(...(await subjectOf('shrink', run, flags, surroundings.terminal)), surroundings));
    });
}
