/**
 * Declares the verb `why` and its flags; verbs/results/why has the implementation, which is imported when it is needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { seedOption, setOption } from '../terminal/shared-options.ts';
import type { Surroundings, WhyFlags } from '../terminal/surroundings.ts';

/** An option whose value is a whole number from `min` to `max`. */
function countOption(flags: string, about: string, max: number, standard?: number, min = 1): Option {
  const option = new Option(flags, about).argParser((text) => {
    const value = Number(text);
    if (/^\d+$/u.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`expected a whole number from ${min} to ${max}.`);
  });
  return standard === undefined ? option : option.default(standard);
}

/** Declares `orrery why`. */
export function addWhy(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('why')
    .description('explain the causes of a failure, and when it became inevitable')
    .argument(
      '[run]',
      'a run folder, a scenario file or name, or "latest" (default: the latest run if it failed, else the latest hunt)',
    )
    .addOption(seedOption())
    .addOption(setOption())
    .option('--property <name>', 'the broken expectation to explain (default: the most severe finding)')
    .addOption(
      countOption('--depth <n>', 'stop after this many consecutive causes that are unrelated to the failure', 1_000, 4),
    )
    .addOption(
      countOption('--seconds <n>', 'time limit for the runs that test which faults are needed', 604_800, 30, 0),
    )
    .option('--svg <file>', 'write a space-time diagram of the causal slice')
    .option('--out <dir>', 'write why.json, why.svg and, with --inevitable, inevitable.svg into a folder')
    .option('--inevitable', 'reseed the run at several points to find when the failure became inevitable')
    .addOption(countOption('--moments <n>', 'number of points at which to reseed', 10_000, 16))
    .addOption(countOption('--redraws <n>', 'runs per point', 10_000, 20))
    .addOption(countOption('--jobs <n>', 'number of worker processes (default: one per processor)', 256))
    .addOption(new Option('--json', 'print the graph of causes as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['explain the failure of the latest run or hunt', 'orrery why'],
        ['also find the event that made a failure inevitable', 'orrery why runs/lease/17 --inevitable'],
      ),
    )
    .action(async (run: string | undefined, flags: WhyFlags) => {
      const { why } = await import('./verbs/results/why.ts');
      const { subjectOf } = await import('./latest-failure.ts');
      end(await why(...(await subjectOf('why', run, flags, surroundings.terminal)), surroundings));
    });
}
